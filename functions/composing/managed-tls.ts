/** Expands `spec.tls.managed` into the cert-manager settings that it stands for, so that no later step has to know it. */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { managedCAName } from '../../api/names.ts';

export const withManagedTls = (cluster: string, spec: EtcdClusterSpec): EtcdClusterSpec => {
  if (spec.tls?.managed !== true) return spec;
  const clients = { name: managedCAName(cluster, 'client'), kind: 'Issuer' };
  const peers = { name: managedCAName(cluster, 'peer'), kind: 'Issuer' };
  const client = { certManager: { serverIssuerRef: clients, operatorClientIssuerRef: clients } };
  const peer = { certManager: { issuerRef: peers } };
  return { ...spec, tls: { ...(spec.tls.plaintextClients !== true && { client }), peer, ...spec.tls } };
};

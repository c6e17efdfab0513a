/** The TLS Secrets for the tests, and a cluster that is bootstrapped with them. */
import type { CertificateAuthority, Identity } from '../../../functions/server/certificates.fixture.ts';
import { type KubeObject, resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, peerIdentity, serverIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { installCertManager } from './cert-manager.ts';

export const clusterIdentity = { cluster: CLUSTER, namespace: NAMESPACE };
export const DAY = 24 * 3_600_000;
/** The fake clock starts in 2030, so certificates need a longer validity than usual. */
export const longValidity = { notAfter: 8 * 365 * DAY };

export const ca = createCa('clients');
export const peerCA = createCa('peers');
export const server = serverIdentity(ca, clusterIdentity, longValidity);
export const peer = peerIdentity(peerCA, clusterIdentity, longValidity);
export const operator = clientIdentity(ca, longValidity);

/** A name that ends in `-tls` stands for a Secret that cert-manager has issued. */
export const putTlsSecret = (harness: Harness, name: string, identity: Identity, by = ca.certificate): void => {
  if (name.endsWith('-tls')) installCertManager(harness);
  const secret = tlsSecret(name, identity, by) as KubeObject & { metadata: { name: string } };
  const annotations = name.endsWith('-tls') ? { 'cert-manager.io/certificate-name': name.replace(/-tls$/, '') } : {};
  harness.store.put(resources.secrets, { ...secret, metadata: { name, namespace: NAMESPACE, annotations } } as never);
};

export const fullTls = {
  client: { serverSecretRef: { name: 'server' }, operatorClientSecretRef: { name: 'operator' } },
  peer: { secretRef: { name: 'peer' } },
};

export const putCertificates = (harness: Harness): void => {
  putTlsSecret(harness, 'server', server);
  putTlsSecret(harness, 'operator', operator);
  putTlsSecret(harness, 'peer', peer, peerCA.certificate);
};

export const bootstrappedWithTls = async (harness: Harness): Promise<void> => {
  putCertificates(harness);
  harness.apply({ replicas: 3, tls: fullTls });
  await harness.settled();
  await harness.put('canary', 'alive');
};

/** Replaces all certificates one Secret at a time, as a tool that rotates the CA would. */
export const reissueCertificates = (
  harness: Harness,
  clients: CertificateAuthority,
  peers: CertificateAuthority,
): void => {
  putTlsSecret(harness, 'server', serverIdentity(clients, clusterIdentity, longValidity), clients.certificate);
  putTlsSecret(harness, 'operator', clientIdentity(clients, longValidity), clients.certificate);
  putTlsSecret(harness, 'peer', peerIdentity(peers, clusterIdentity, longValidity), peers.certificate);
};

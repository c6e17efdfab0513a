/** Keeps the clients of a converted or migrated cluster connected. */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { OPEN_NETWORK_POLICY } from '../../api/network-access.ts';
import type { Json } from './reader.ts';

const authenticatesClients = ({
  auth,
  tls: { client, managed, plaintextClients } = {},
}: Partial<EtcdClusterSpec>): boolean => {
  const isMutual =
    client === undefined
      ? managed === true
      : (client.operatorClientSecretRef ?? client.certManager?.operatorClientIssuerRef) !== undefined;
  return auth?.enabled === true || (isMutual && plaintextClients !== true);
};

/**
 * The addition to a spec that would otherwise admit only its own namespace, whereas the old cluster admitted everyone.
 * @param say receives a sentence without its full stop
 */
export const keepClients = (spec: Json, say: (text: string) => void): Json => {
  if (spec.networkPolicy !== undefined || authenticatesClients(spec)) return {};
  say(
    'Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace',
  );
  return { networkPolicy: OPEN_NETWORK_POLICY };
};

/**
 * Reports which changes have not taken effect, so that the API server accepts their revert. The controller knows those
 * that wait in the EtcdQuorum and the EtcdMembers. Those that the function rejects or postpones never get there.
 */

import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumPendingTLS } from '../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare } from '../../api/util/quantity.ts';
import type { AcceptedSpec } from '../composing/accepted.ts';
import { asRecord, clusterAsWritten, DEFAULT_VOLUME_SIZE } from '../composing/cluster.ts';
import { isOwnStatus, isTlsPending, observedQuorum } from '../composing/cluster-state.ts';
import { withManagedTls } from '../composing/managed-tls.ts';
import { smallestSizeInUse } from '../composing/preserve-storage.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import type { Contribution } from '../composing/response.ts';

const TLS_PARTS: readonly EtcdQuorumPendingTLS[] = ['Client', 'Mutual', 'Peer'];

const hasTlsPart = ({ tls: { client, peer } = {} }: EtcdClusterSpec, part: EtcdQuorumPendingTLS): boolean => {
  const mutual = client?.operatorClientSecretRef ?? client?.certManager?.operatorClientIssuerRef;
  return { Client: client, Mutual: mutual, Peer: peer }[part] !== undefined;
};

const pendingChanges = (request: RunFunctionRequest, { etcdCluster, refusal }: AcceptedSpec): EtcdCluster['status'] => {
  const { name, uid, spec: accepted } = etcdCluster;
  const isOwn = isOwnStatus(observedQuorum(request)?.status ?? {}, uid);
  const written = withManagedTls(name, clusterAsWritten(request).spec);
  const pendingTLS = TLS_PARTS.filter(
    (part) => (isOwn && isTlsPending(request, part)) || (hasTlsPart(written, part) && !hasTlsPart(accepted, part)),
  );
  const size = smallestSizeInUse(request) ?? String(accepted.storage?.size ?? DEFAULT_VOLUME_SIZE);
  // Without a refusal, another class than the written one is a policy's default.
  const isClassRefused =
    refusal !== undefined && written.storage?.storageClassName !== accepted.storage?.storageClassName;
  return omitUndefined({
    pendingTLS: pendingTLS.length === 0 ? undefined : pendingTLS,
    smallestVolumeSize: compare(size, written.storage?.size ?? size) < 0 ? size : undefined,
    pendingStorageClass: observedQuorum(request)?.status?.volumeClass !== undefined || isClassRefused || undefined,
  });
};

export const reportPendingChanges = (request: RunFunctionRequest, accepted: AcceptedSpec): Contribution => {
  const pending = pendingChanges(request, accepted) ?? {};
  if (Object.keys(pending).length === 0) return {};
  const before = asRecord(request.desired?.composite?.resource);
  return { composite: { resource: { ...before, status: { ...asRecord(before.status), ...pending } } } };
};

/** Decides whether a cluster's quota can be derived from its volume size. Existing data must never exceed it. */

import { fitsQuota, quotaForVolume } from '../../api/default-quota.ts';
import { quantityToNumber } from '../../api/util/quantity.ts';
import { type Cluster, DEFAULT_VOLUME_SIZE } from '../composing/cluster.ts';
import { hasBootstrapped, isNonEmptyString, observedQuorum } from '../composing/cluster-state.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import { activeMembers } from '../composing/slots.ts';

/** The sizes that the volumes of a running cluster are known to have, because an expansion may be refused or fail. */
const existingSizes = (request: RunFunctionRequest, cluster: Cluster): readonly number[] =>
  [
    observedQuorum(request)?.status?.smallestVolumeSize,
    ...activeMembers(request, cluster).map(({ spec }) => spec?.volumeClaimTemplate?.spec.resources?.requests?.storage),
  ].flatMap((size) => (size === undefined ? [] : (quantityToNumber(size) ?? [])));

/** The quota that fits the cluster's volumes. Undefined if the spec sets a quota, or its size is not a quantity. */
export const derivedQuota = (request: RunFunctionRequest, cluster: Cluster): number | undefined => {
  const { storage, options } = cluster.spec;
  const bytes = quantityToNumber(storage?.size ?? DEFAULT_VOLUME_SIZE);
  if (options?.quotaBackendBytes !== undefined || bytes === undefined) return undefined;
  const existing = hasBootstrapped(request, cluster) === 'yes' ? existingSizes(request, cluster) : [];
  return quotaForVolume(Math.min(bytes, ...existing));
};

/** Whether the cluster has, or starts with, data that was written without this quota and may exceed it. */
export const mayExceedQuota = (request: RunFunctionRequest, cluster: Cluster, quota: number): boolean => {
  const { bootstrap, takeover } = cluster.spec;
  const { returning, retainedQuota, pastRestores, recovered, restored, operation } =
    observedQuorum(request)?.status ?? {};
  const restoredBytes = restored?.sizeBytes ?? operation?.recovery?.sizeBytes;
  return (
    bootstrap?.restore !== undefined ||
    (restoredBytes !== undefined && !fitsQuota(restoredBytes, quota)) ||
    takeover !== undefined ||
    (returning !== undefined && (retainedQuota ?? Number.POSITIVE_INFINITY) > quota) ||
    asArray(pastRestores).some(
      ({ outcome, verified }) => outcome === 'Complete' && !fitsQuota(verified?.sizeBytes, quota),
    ) ||
    // A recovery does not record the size of its snapshot.
    asArray(recovered).some(({ uri }) => uri !== undefined)
  );
};

/** Whether a pending restore or recovery would bring in such data. It can still fail or be cancelled. */
export const maySoonExceedQuota = (request: RunFunctionRequest, quota: number): boolean => {
  const { restoring, operation } = observedQuorum(request)?.status ?? {};
  const verified = restoring?.failed === undefined ? restoring?.verified : undefined;
  return (
    (verified !== undefined && !fitsQuota(verified.sizeBytes, quota)) || operation?.recovery?.location !== undefined
  );
};

const asArray = <T>(items: readonly T[] | undefined): readonly T[] => (Array.isArray(items) ? items : []);

/** Whether the EtcdQuorum shows that the cluster was bootstrapped from empty members. */
export const wasBootstrapped = (request: RunFunctionRequest): boolean => {
  const { clusterID, bootstrap } = observedQuorum(request)?.status ?? {};
  return isNonEmptyString(clusterID) && bootstrap !== undefined && bootstrap.abandoned === undefined;
};

/** Whether the controller has just found data that it did not bootstrap, such as volumes restored by a backup tool. */
export const hasFoundData = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const { clusterID, clusterUID, restored } = observedQuorum(request)?.status ?? {};
  return (
    restored?.sizeBytes === undefined &&
    clusterUID === cluster.uid &&
    isNonEmptyString(clusterID) &&
    !isNonEmptyString(cluster.status.clusterID) &&
    !wasBootstrapped(request)
  );
};

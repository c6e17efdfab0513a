/** Applies what the controller has decided under `storage.growUpTo`. The EtcdCluster itself is never changed. */
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare } from '../../api/util/quantity.ts';
import { type Cluster, DEFAULT_VOLUME_SIZE } from './cluster.ts';
import { observedQuorum } from './cluster-state.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers } from './slots.ts';

export const growthCeiling = ({ spec: { storage } }: Cluster): string | undefined =>
  storage?.growUpTo === undefined || storage.medium === 'Memory' ? undefined : String(storage.growUpTo);

/**
 * Neither the size nor the quota falls back when the ceiling is removed, because the data may no longer fit. Only
 * `replaceVolumes`, which checks that, lowers them. An expansion that has not completed can be reverted.
 */
export const withGrownStorage = (request: RunFunctionRequest, cluster: Cluster): Cluster => {
  const { storage = {}, options } = cluster.spec;
  const ceiling = growthCeiling(cluster);
  const { growth, smallestVolumeSize } = observedQuorum(request)?.status ?? {};
  if (ceiling === undefined && growth === undefined) return cluster;
  // The members also remember, in case the EtcdQuorum is recreated without its status.
  const members = activeMembers(request, cluster).flatMap(({ spec }) => spec ?? []);
  const hasGrown = ceiling !== undefined || (growth?.size !== undefined && storage.replaceVolumes !== true);
  const sizes = [
    ...(hasGrown
      ? members.map((spec) => smallestVolumeSize ?? spec.volumeClaimTemplate?.spec.resources?.requests?.storage)
      : []),
    // The ceiling may have been lowered since.
    ceiling === undefined || growth?.size === undefined ? undefined : [growth.size, ceiling].toSorted(compare)[0],
  ].filter((quantity) => quantity !== undefined);
  const size = sizes
    .toSorted(compare)
    .findLast((candidate) => compare(candidate, storage.size ?? DEFAULT_VOLUME_SIZE) > 0);
  const quotas = [
    growth?.quotaBackendBytes ?? 0,
    ...members.map((spec) => (ceiling === undefined || spec.derivedQuota ? 0 : (spec.options?.quotaBackendBytes ?? 0))),
  ];
  const written = options?.quotaBackendBytes;
  const quota =
    ceiling === undefined && written !== undefined && storage.replaceVolumes === true ? 0 : Math.max(...quotas);
  return {
    ...cluster,
    spec: {
      ...cluster.spec,
      storage: { ...storage, ...omitUndefined({ size }) },
      ...(quota > (written ?? 0) ? { options: { ...options, quotaBackendBytes: quota } } : {}),
    },
  };
};

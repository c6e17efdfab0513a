/** Follows the size and revision of a cluster's database between reconciles. See runtime/core/cluster/history.ts. */

import { mayHideFreePages } from '../../core/cluster/alarms.ts';
import { maxOf, minOf } from '../../core/cluster/bigints.ts';
import { type History, trackHistory } from '../../core/cluster/history.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

/** Undefined while no voter of this cluster responds. */
export const observeHistory = (
  { state: { histories }, clock }: Pick<ControllerContext, 'state' | 'clock'>,
  cluster: ClusterName,
  clusterID: string | undefined,
  members: readonly Pick<ObservedPod, 'etcd'>[],
): History | undefined => {
  const voters = members.flatMap(({ etcd }) =>
    etcd.known && etcd.value.clusterId === clusterID && !etcd.value.isLearner ? [etcd.value] : [],
  );
  if (clusterID === undefined || voters.length === 0) return undefined;
  const key = clusterKey(cluster);
  const tracked = trackHistory(histories.get(key), {
    clusterID,
    at: clock.now(),
    revision: maxOf(voters.map(({ revision }) => revision)),
    inUse: minOf(voters.map(({ dbSizeInUse }) => dbSizeInUse)),
    isFull: members.some(mayHideFreePages),
  });
  histories.set(key, tracked);
  return tracked.history;
};

export const recordCompaction = ({ state: { histories } }: ControllerContext, key: string, compacted: bigint): void => {
  const tracked = histories.get(key);
  if (tracked !== undefined) histories.set(key, { ...tracked, history: { ...tracked.history, compacted } });
};

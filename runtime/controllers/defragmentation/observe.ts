/** Reads a cluster's EtcdDefrags from the cache. */
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Observed, ObservedDefrag } from '../../core/cluster/observed.ts';
import { isFinished } from '../../core/defragmentation/waiting.ts';
import type { Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { milliseconds } from '../observe/metadata.ts';
import { originalOf } from '../origin.ts';

export const observedDefrag = ({ metadata, spec, status = {} }: Stored<EtcdDefrag>): ObservedDefrag => ({
  name: metadata.name,
  uid: metadata.uid,
  resourceVersion: metadata.resourceVersion,
  generation: metadata.generation ?? 0,
  createdAt: milliseconds(metadata.creationTimestamp) ?? 0,
  rule: spec.rule,
  status,
});

/** Returns the unfinished EtcdDefrags, and the snapshots that every defragmentation must wait for. */
export const observedDefrags = (
  { caches, isTakingBase }: Pick<ControllerContext, 'caches' | 'isTakingBase'>,
  cluster: ClusterName,
): Pick<Observed, 'defrags' | 'snapshotting' | 'takingBase'> => {
  const defrags = caches.defrags
    .byIndex(clusterKey(cluster))
    .filter(({ metadata, status = {} }) => metadata.deletionTimestamp === undefined && !isFinished(status))
    .filter((defrag) => originalOf(defrag) === undefined)
    .map(observedDefrag);
  // A snapshot whose Pod cannot start reads nothing, and would delay the repair of a full database for hours.
  const running = caches.snapshots
    .byIndex(clusterKey(cluster))
    .find(({ status }) => status?.phase === 'Started' && status.blockedSince === undefined);
  return omitUndefined({
    defrags: defrags.length === 0 ? undefined : defrags,
    snapshotting: running?.metadata.name,
    takingBase: isTakingBase?.(cluster) === true || undefined,
  });
};

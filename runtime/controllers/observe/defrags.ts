/** Reads the EtcdDefrags of a cluster from the caches. */
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import type { Observed, SeenDefrag } from '../../core/cluster/observed.ts';
import { isOver } from '../../core/defragmentation/waiting.ts';
import type { Stored } from '../../ports/kube.ts';
import { type ClusterName, clusterKey, type World } from '../context.ts';
import { milliseconds } from './metadata.ts';

export const seenDefrag = ({ metadata, spec, status = {} }: Stored<EtcdDefrag>): SeenDefrag => ({
  name: metadata.name,
  uid: metadata.uid,
  resourceVersion: metadata.resourceVersion,
  generation: metadata.generation ?? 0,
  createdAt: milliseconds(metadata.creationTimestamp) ?? 0,
  rule: spec.rule,
  status,
});

/** Those that are left to carry out, and the EtcdSnapshot that they have to wait for. */
export const seenDefrags = (
  { caches }: Pick<World, 'caches'>,
  cluster: ClusterName,
): Pick<Observed, 'defrags' | 'snapshotting'> => {
  const defrags = caches.defrags
    .byIndex(clusterKey(cluster))
    .filter(({ metadata, status = {} }) => metadata.deletionTimestamp === undefined && !isOver(status))
    .map(seenDefrag);
  if (defrags.length === 0) return {};
  const taken = caches.snapshots.byIndex(clusterKey(cluster)).find(({ status }) => status?.phase === 'Started');
  return { defrags, ...(taken === undefined ? {} : { snapshotting: taken.metadata.name }) };
};

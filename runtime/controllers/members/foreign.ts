/** Finds Pods and volumes that have a cluster's label but do not belong to any of its EtcdMembers. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, ROLE_LEAVING } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedForeign } from '../../core/cluster/observed.ts';
import { readLocation, storeOf } from '../../core/store/stores.ts';
import type { Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { hasTerminated } from '../observe/helper-pods.ts';
import { isServing } from '../observe/pods.ts';

const common = ({ metadata }: Stored<Pod | PersistentVolumeClaim>): Pick<ObservedForeign, 'name' | 'slot'> => ({
  name: metadata.name,
  slot: metadata.labels?.[LABELS.member],
});

/**
 * Returns the names of the volumes that store the cluster's snapshots, to which a user may have added the cluster's
 * label.
 */
const snapshotVolumeNames = ({ caches }: ControllerContext, cluster: ClusterName): ReadonlySet<string | undefined> => {
  const key = clusterKey(cluster);
  const { restore, recovery } = caches.quorums.get(cluster.namespace, cluster.name)?.spec ?? {};
  const locations = [
    restore?.source,
    recovery?.source,
    ...caches.restores.byIndex(key).map(({ spec }) => spec.source),
    ...[...caches.schedules.byIndex(key), ...caches.snapshots.byIndex(key)].map(({ spec }) => spec.destination),
  ];
  return new Set(
    locations
      .map((place) => readLocation(place ?? {}))
      .flatMap((location) => (location.kind === 'unclear' ? [] : storeOf(location).access.volumes))
      .map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName),
  );
};

/** `slots` holds the names of the cluster's EtcdMembers. */
export const observeForeign = (
  ctx: ControllerContext,
  cluster: ClusterName,
  slots: ReadonlySet<string>,
): readonly ObservedForeign[] => {
  const { caches } = ctx;
  const key = clusterKey(cluster);
  // A terminating object counts as ours even after its EtcdMember has been deleted, because deletion can take a long
  // time on an unavailable node.
  const isOwn = ({ metadata: { labels, deletionTimestamp } }: Stored<Pod | PersistentVolumeClaim>): boolean =>
    labels?.[LABELS.member] !== undefined &&
    (slots.has(labels[LABELS.member] ?? '') || deletionTimestamp !== undefined);
  // A terminated Pod holds no data itself, and its volume is found separately.
  const pods = [...caches.pods.byIndex(key), ...caches.foreignPods.byIndex(key)].filter(
    (pod) => !isOwn(pod) && !hasTerminated(pod),
  );
  const foreign = caches.foreignVolumes.byIndex(key);
  const stores = foreign.length === 0 ? new Set() : snapshotVolumeNames(ctx, cluster);
  const volumes = [
    ...caches.volumes.byIndex(key).filter((volume) => !isOwn(volume)),
    ...foreign.filter(({ metadata }) => !stores.has(metadata.name)),
  ];
  return [
    ...pods.map((pod) => ({
      kind: 'Pod' as const,
      ...common(pod),
      serving: isServing(pod),
      ...(pod.metadata.labels?.[LABELS.role] === ROLE_LEAVING ? { leaving: true as const } : {}),
    })),
    ...volumes.map((volume) => ({
      kind: 'volume' as const,
      ...common(volume),
      serving: false,
      ...omitUndefined({ clusterID: volume.metadata.annotations?.[ANNOTATIONS.clusterID] }),
    })),
  ].toSorted((a, b) => a.kind.localeCompare(b.kind) || (a.name < b.name ? -1 : 1));
};

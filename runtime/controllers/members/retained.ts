/** Finds the volumes that were retained when an EtcdCluster with this name was deleted. */

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { type RetainedVolume, readRetainedVolume } from '../../../api/retained-volume.ts';
import { type Fact, known, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedQuorum } from '../../core/cluster/observed.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { isDeleting } from '../observe/metadata.ts';

const observedRetained = (ctx: ControllerContext, volume: Stored<PersistentVolumeClaim>): RetainedVolume => ({
  ...readRetainedVolume(volume.metadata),
  deleting: isDeleting(ctx, volume),
});

/**
 * Whether the final snapshot was on a PersistentVolumeClaim that has been deleted since, as happens when a prune removes
 * it along with the cluster. The retained volume then has the last copy again.
 */
const hasLostSnapshot = async (
  { kube }: ControllerContext,
  { metadata: { namespace = '', annotations = {} } }: Stored<PersistentVolumeClaim>,
  { of }: RetainedVolume,
  signal: AbortSignal,
): Promise<boolean> => {
  const name = /^pvc:\/\/([^/]+)/.exec(annotations[ANNOTATIONS.finalSnapshot] ?? '')?.[1];
  if (name === undefined) return false;
  const store = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
  const { deletionTimestamp, creationTimestamp = '' } = store?.metadata ?? {};
  return deletionTimestamp !== undefined || !(Date.parse(creationTimestamp) <= (of?.deletedAt ?? 0));
};

/**
 * Whether a stale cache could do harm in this reconcile, either by bootstrapping a new cluster in place of the deleted
 * one or by treating a returning cluster's volumes as deleted.
 */
const needsFreshRead = ({ status }: ObservedQuorum): boolean =>
  status.returning !== undefined ||
  (status.clusterID === undefined && (status.bootstrap === undefined || status.bootstrap.abandoned !== undefined));

/**
 * Lists the retained volumes from the API server, because the cache may be stale. Returns undefined if there are none.
 */
export const observeRetainedVolumes = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly RetainedVolume[]> | undefined> => {
  const { namespace, name } = cluster;
  const isCached = ctx.caches.retainedVolumes.byIndex(clusterKey(cluster)).length > 0;
  if (!isCached && (quorum === undefined || !needsFreshRead(quorum))) return undefined;
  try {
    const labelSelector = `${LABELS.retained}=${name}`;
    const { items } = await ctx.kube.list(resources.persistentvolumeclaims, { namespace, labelSelector, signal });
    const volumes = items.map(async (volume) => {
      const observed = observedRetained(ctx, volume);
      return observed.until !== undefined && (await hasLostSnapshot(ctx, volume, observed, signal))
        ? { ...observed, until: undefined }
        : observed;
    });
    return items.length === 0 ? undefined : known(await Promise.all(volumes));
  } catch (error) {
    return unknownFromError(error);
  }
};

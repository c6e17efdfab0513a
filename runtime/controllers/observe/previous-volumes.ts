/** Finds the volumes that a previous etcd with the cluster's name has left. No informer has them. */
import { LABELS } from '../../../api/names.ts';
import { isPreviousVolume, previousVolumesMatterSince } from '../../core/bootstrap/previous-volumes.ts';
import { known, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { resources } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { milliseconds } from './metadata.ts';

/** The limit of `status.previousVolumes`. */
const MAX_VOLUMES = 9;

export const observePreviousVolumes = async (
  { kube }: ControllerContext,
  { namespace, name }: ClusterName,
  quorum: ObservedQuorum | undefined,
  members: Observed['members'],
  signal: AbortSignal,
): Promise<Observed['previousVolumes']> => {
  const since = quorum && previousVolumesMatterSince(quorum, members);
  if (since === undefined) return undefined;
  try {
    const labelSelector = `!${LABELS.cluster},!${LABELS.retained}`;
    const { items } = await kube.list(resources.persistentvolumeclaims, { namespace, labelSelector, signal });
    // They count while Pods use them too, because Helm creates the new objects before it deletes the old ones.
    const names = items
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined && isPreviousVolume(name, metadata))
      .filter(({ metadata }) => (milliseconds(metadata.creationTimestamp) ?? Number.POSITIVE_INFINITY) > since)
      .map(({ metadata }) => metadata.name);
    return names.length === 0 ? undefined : known(names.toSorted().slice(0, MAX_VOLUMES));
  } catch (error) {
    return unknownFromError(error);
  }
};

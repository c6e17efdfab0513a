/** Finds volumes that were made before their members, and their placeholder Pods. Neither counts as part of a member. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, PLACEHOLDER_ROLE } from '../../../api/names.ts';
import type { Observed, SeenPlaceholder } from '../../core/cluster/observed.ts';
import type { KubeObject, Stored } from '../../ports/kube.ts';
import { type ClusterName, clusterKey, type World } from '../world.ts';
import { isDeleting } from './metadata.ts';

/** The scheduler writes this on a PersistentVolumeClaim. From then on the provisioner needs no Pod. */
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';

export const isPlaceholder = ({ metadata }: Stored<Pod>): boolean =>
  metadata.labels?.[LABELS.role] === PLACEHOLDER_ROLE && owningMember({ metadata }) !== undefined;

const owningMember = ({ metadata }: Stored<KubeObject>): string | undefined =>
  metadata.ownerReferences?.find(({ kind }) => kind === 'EtcdMember')?.uid;

/** The runtime removes the owner before a member starts on the volume. */
export const isEarlyVolume = ({ metadata }: Stored<PersistentVolumeClaim>): boolean =>
  metadata.annotations?.[ANNOTATIONS.madeEarly] !== undefined &&
  metadata.annotations[ANNOTATIONS.memberID] === undefined &&
  owningMember({ metadata }) !== undefined;

const identified = ({ metadata: { name, uid, labels } }: Stored<KubeObject>): SeenPlaceholder => ({
  name,
  uid,
  member: labels?.[LABELS.member] ?? '',
  incarnation: labels?.[LABELS.incarnation] ?? '',
});

export const seenEarly = (world: World, cluster: ClusterName): Pick<Observed, 'earlyVolumes' | 'placeholders'> => {
  const { pods, volumes } = world.caches;
  const key = clusterKey(cluster);
  const stays = (object: Stored<KubeObject>): boolean => !isDeleting(world, object);
  return {
    placeholders: pods.byIndex(key).filter(isPlaceholder).filter(stays).map(identified),
    earlyVolumes: volumes
      .byIndex(key)
      .filter(isEarlyVolume)
      .filter(stays)
      .map((volume) => ({
        ...identified(volume),
        memberUID: owningMember(volume),
        madeWith: volume.metadata.annotations?.[ANNOTATIONS.volume],
        isPlaced: volume.status?.phase === 'Bound' || volume.metadata.annotations?.[SELECTED_NODE] !== undefined,
      }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
};

/**
 * Finds volumes that were provisioned before their members, and their placeholder Pods. Neither counts as part of a
 * member.
 */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, PLACEHOLDER_ROLE } from '../../../api/names.ts';
import type { Observed, ObservedPlaceholder } from '../../core/cluster/observed.ts';
import { UNUSED } from '../../core/pods/placeholder.ts';
import type { KubeObject, Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { isDeleting } from '../observe/metadata.ts';
import { SELECTED_NODE } from '../observe/nodes.ts';

/** How long early provisioning is skipped for a member after it failed. */
const RETRY_MS = 60_000;

/** Checks the name too, because anyone could put the label on a member's Pod. */
export const isPlaceholder = ({ metadata: { name, labels } }: Stored<Pod>): boolean =>
  labels?.[LABELS.role] === PLACEHOLDER_ROLE && name.endsWith(`-${PLACEHOLDER_ROLE}`);

/**
 * Whether the volume was provisioned early and no member has started on it. The annotation alone is not enough, because
 * after a crash or an operator rollback the member may have started without it being updated.
 */
export const isEarlyVolume = ({ caches }: ControllerContext, { metadata }: Stored<PersistentVolumeClaim>): boolean => {
  const { namespace = '', name, labels, annotations } = metadata;
  if (annotations?.[ANNOTATIONS.madeEarly] !== UNUSED || annotations[ANNOTATIONS.memberID] !== undefined) return false;
  if (caches.pods.get(namespace, name) !== undefined) return false;
  const member = caches.members.get(namespace, labels?.[LABELS.member] ?? '');
  return !(member?.spec.resourceRefs ?? []).some((reference) => reference.name === name);
};

const toPlaceholder = ({ metadata: { name, uid, labels } }: Stored<KubeObject>): ObservedPlaceholder => ({
  name,
  uid,
  incarnation: labels?.[LABELS.incarnation] ?? '',
});

export const observedEarly = (ctx: ControllerContext, cluster: ClusterName): NonNullable<Observed['early']> => {
  const { pods, volumes, members } = ctx.caches;
  const key = clusterKey(cluster);
  const isNotDeleting = (object: Stored<KubeObject>): boolean => !isDeleting(ctx, object);
  return {
    placeholders: pods.byIndex(key).filter(isPlaceholder).filter(isNotDeleting).map(toPlaceholder),
    volumes: volumes
      .byIndex(key)
      .filter((volume) => isEarlyVolume(ctx, volume) && isNotDeleting(volume))
      .map((volume) => ({
        ...toPlaceholder(volume),
        createdWith: volume.metadata.annotations?.[ANNOTATIONS.volume],
        isPlaced: volume.status?.phase === 'Bound' || volume.metadata.annotations?.[SELECTED_NODE] !== undefined,
      }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    failed: members
      .byIndex(key)
      .filter(
        (member) =>
          ctx.clock.now() - (ctx.state.earlyVolumeFailedAt.get(member) ?? Number.NEGATIVE_INFINITY) < RETRY_MS,
      )
      .map(({ metadata }) => metadata.name),
  };
};

/**
 * Provisions the next member's volume while the preceding learner starts. Such an early volume is empty and belongs to
 * no slot until its member is added. It is only an optimization: without it, the member gets a volume in the usual way.
 * See docs/design/bootstrap.md#provisioning-the-next-volume-early.
 */

import { incarnationName } from '../../../api/names.ts';
import type { ObservedEarlyVolume } from '../cluster/observed.ts';
import { named, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { volumeRecord } from '../cluster/volume-record.ts';
import { freeSlot } from '../pods/member-predicates.ts';
import { desiredSize } from '../takeover/state/old-members.ts';

/** The scheduler briefly reports a Pod as unschedulable even after its volume was bound. */
const UNSCHEDULABLE_MS = 30_000;

/**
 * Not during a recovery or restore, which may need the volume's share of a ResourceQuota. Nor during a deletion,
 * because the cluster may never be reconciled again once its last finalizer is gone.
 */
const mayHaveEarlyVolume = ({ quorum, slots }: ClusterState): boolean =>
  quorum !== undefined &&
  (quorum.status.operation?.kind ?? 'AddMember') === 'AddMember' &&
  quorum.status.restoring === undefined &&
  !slots.some(({ member }) => member.deleting);

const nextSlot = (s: ClusterState): Slot | undefined =>
  mayHaveEarlyVolume(s) && s.occupied.length < desiredSize(s) ? freeSlot(s) : undefined;

/** The early volume on which the next member can start. */
export const nextVolume = (s: ClusterState): ObservedEarlyVolume | undefined => {
  const next = nextSlot(s)?.member;
  if (next === undefined) return undefined;
  return s.observed.early?.volumes.find(
    ({ name, incarnation, createdWith }) =>
      name === incarnationName(next.name, incarnation) && createdWith === volumeRecord(next.spec),
  );
};

/** Waits until the learner has a node, because the scheduler might otherwise choose the same node for both members. */
export const provisionVolumeEarly = (s: ClusterState, learner: Slot | undefined): Step | undefined => {
  const next = nextSlot(s);
  if (learner?.pod?.node === undefined || next === undefined || next.wantsMemoryStorage) return undefined;
  const member = next.member.name;
  const wasTried = nextVolume(s) !== undefined || s.observed.early?.failed.includes(member) === true;
  return wasTried ? undefined : { do: 'MakeVolumeEarly', member };
};

/** Deletes early volumes that no member will use, and placeholder Pods that are no longer needed. */
export const deleteUnusedEarly: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const { early } = s.observed;
    if (early === undefined || early.volumes.length + early.placeholders.length === 0) return undefined;
    const next = nextVolume(s);
    const isBeingAdded = (volume: ObservedEarlyVolume): boolean =>
      mayHaveEarlyVolume(s) && s.occupied.some(({ incarnation }) => incarnation === volume.incarnation);
    const volumes = early.volumes.filter((volume) => volume !== next && !isBeingAdded(volume));
    // A placeholder must be gone before its member starts, or it could take that member's resources on the node.
    const pods = early.placeholders.filter(({ incarnation }) => incarnation !== next?.incarnation || next.isPlaced);
    return pods.length + volumes.length === 0
      ? undefined
      : { do: 'DeleteEarly', pods: pods.map(named), volumes: volumes.map(named) };
  },
};

/** Whether a learner cannot be scheduled onto the node of its early volume, which other Pods may have filled since. */
export const cannotReachEarlyVolume = (s: ClusterState, { pod, volume }: Slot): boolean =>
  volume?.madeEarly === true &&
  volume.phase === 'Bound' &&
  pod?.unschedulable !== undefined &&
  s.observed.now - pod.createdAt >= UNSCHEDULABLE_MS;

/**
 * Makes the volume of the next member while the learner before it starts. Such an early volume is empty and belongs to no slot
 * until its member is added. Without it, the member gets a volume in the usual way. See docs/decisions/0016.
 */
import type { SeenEarlyVolume } from '../cluster/observed.ts';
import { wantedSize } from '../cluster/old-members.ts';
import { named } from '../cluster/rule.ts';
import type { Situation, Slot } from '../cluster/situation.ts';
import type { Step } from '../cluster/steps.ts';
import { volumeRecord } from '../pods/member-pod.ts';
import { freeSlot, wasBegun } from './standing.ts';

/** The scheduler also reports a Pod as unschedulable for a moment after its volume was bound. */
const UNSCHEDULABLE_MS = 30_000;

const nextSlot = (s: Situation): Slot | undefined => (s.occupied.length < wantedSize(s) ? freeSlot(s) : undefined);

/** The early volume on which the next member can start. */
export const nextVolume = (s: Situation): SeenEarlyVolume | undefined => {
  const slot = nextSlot(s);
  if (slot === undefined) return undefined;
  return s.seen.earlyVolumes?.find(
    ({ memberUID, madeWith, incarnation }) =>
      memberUID === slot.member.uid && madeWith === volumeRecord(slot.member.spec) && !wasBegun(slot, incarnation),
  );
};

/** Waits until the learner has a node. Otherwise the scheduler might choose the same node for both members. */
export const makeVolumeEarly = (s: Situation, learner: Slot | undefined): Step | undefined => {
  const member = nextSlot(s)?.member;
  if (learner?.pod?.node === undefined || member === undefined || member.spec.storage.medium === 'Memory')
    return undefined;
  return nextVolume(s) === undefined ? { do: 'MakeVolumeEarly', member: named(member) } : undefined;
};

/** Deletes early volumes that no member will use, and placeholders that no volume waits for. */
export const deleteUnusedEarly = (s: Situation): Step | undefined => {
  const { membership, earlyVolumes = [], placeholders = [] } = s.seen;
  if (!membership.known) return undefined;
  const next = nextVolume(s);
  const volumes = earlyVolumes.filter(
    (volume) => volume !== next && !s.occupied.some(({ incarnation }) => incarnation === volume.incarnation),
  );
  const pods = placeholders.filter(({ incarnation }) => incarnation !== next?.incarnation || next.isPlaced);
  const [first] = [...pods, ...volumes];
  return first === undefined
    ? undefined
    : { do: 'Retire', target: first.member, pods: pods.map(named), volumes: volumes.map(named) };
};

/** Whether a learner cannot get to its early volume. Other Pods may have filled that node since the scheduler chose it. */
export const cannotReachEarlyVolume = (s: Situation, { pod, volume }: Slot): boolean =>
  volume?.madeEarly === true &&
  volume.phase === 'Bound' &&
  pod?.unschedulable !== undefined &&
  s.seen.now - pod.createdAt >= UNSCHEDULABLE_MS;

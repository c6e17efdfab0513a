/**
 * Clears the alarm of a database that has reached its quota. Until the alarm is disarmed, etcd refuses every write, even if there
 * is room again. The runtime never compacts, because it does not know which history is needed. The user makes room, or etcd's own
 * compaction if the claim asks for it. The runtime then defragments the databases and disarms the alarm.
 */

import { bytes } from '../../../api/bytes.ts';
import type { EtcdAlarm } from '../../ports/etcd.ts';
import { alarmsIn, hasRoom, isFragmented, type Space, spaceOf } from '../cluster/alarms.ts';
import { named, type Rule } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { mayRepair, repairHeld } from './repair-budget.ts';

export type Measured = { readonly slot: Slot; readonly space: Space };

/**
 * Takes the smallest size in use of all voters for each of them, because they have the same keys. etcd counts free pages one
 * commit late, and commits nothing while it refuses writes. So a member may report a size that is too large, and would seem full
 * for ever.
 */
const counted = (all: readonly Measured[]): readonly Measured[] => {
  const [least] = all.map(({ space }) => space.inUse).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  return least === undefined ? all : all.map(({ slot, space }) => ({ slot, space: { ...space, inUse: least } }));
};

/** All members with their space, the leader last. Undefined unless each one is a healthy voter and reports its space. */
export const measured = (s: Listed): readonly Measured[] | undefined => {
  const all: Measured[] = [];
  for (const { id, isLearner } of s.observed.membership.value.members) {
    const slot = s.occupied.find(({ memberID }) => memberID === id);
    const space = slot === undefined ? undefined : spaceOf(slot);
    if (isLearner || slot === undefined || space === undefined || !isHealthyVoter(slot)) return undefined;
    all.push({ slot, space });
  }
  return counted(all).toSorted(
    (a, b) =>
      Number(isLeader(s, a.slot)) - Number(isLeader(s, b.slot)) || a.slot.member.ordinal - b.slot.member.ordinal,
  );
};

/**
 * Defragments one member at a time, because it does not answer meanwhile. Disarms the alarm once all have room: before that, etcd
 * would raise it again at once.
 */
const makeRoom = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const full = all.filter(({ space }) => !hasRoom(space));
  if (full.some(({ space }) => !isFragmented(space))) return undefined;
  const [next] = full;
  if (next === undefined) return disarm(s, all);
  const { slot, space } = next;
  if (slot.pod === undefined || slot.memberID === undefined) return undefined;
  if (mayRepair(s, slot, 'SpaceFragmented').may !== 'begin') return undefined;
  const successor = all.find((other) => other.slot !== slot)?.slot.memberID;
  if (isLeader(s, slot) && successor !== undefined) return { do: 'MoveLeader', from: slot.memberID, to: successor };
  return {
    do: 'Defragment',
    target: slot.member.name,
    pod: named(slot.pod),
    inUse: space.inUse,
    why: `its database file has grown to ${bytes(space.size)}, with a quota of ${bytes(space.quota)}, but only ${bytes(space.inUse)} are in use`,
    repair: { member: slot.member.name, cause: 'SpaceFragmented' },
  };
};

const alarmsOfSpace = (s: ClusterState): readonly EtcdAlarm[] => alarmsIn(s).filter(({ alarm }) => alarm === 'NOSPACE');

/**
 * The member for which the repair budget counts the disarming. An alarm that returns again and again needs a person. Undefined if
 * the members that raised it have left.
 */
const alarmedMember = (s: ClusterState, all: readonly Measured[]): Slot | undefined =>
  alarmsOfSpace(s).flatMap(({ memberId }) => all.find(({ slot }) => slot.memberID === memberId)?.slot ?? [])[0];

const disarm = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const alarms = alarmsOfSpace(s);
  const one = alarmedMember(s, all);
  if (one !== undefined && mayRepair(s, one, 'SpaceExhausted').may !== 'begin') return undefined;
  return {
    do: 'Disarm',
    alarms,
    reason: 'SpaceExhausted',
    why: 'every database has room below its quota again',
    ...(one === undefined ? {} : { repair: { member: one.member.name, cause: 'SpaceExhausted' } }),
  };
};

export const clearSpaceAlarm: Rule<Listed> = {
  answer: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    if (alarmsOfSpace(s).length === 0) return undefined;
    const all = measured(s);
    return all === undefined ? undefined : makeRoom(s, all);
  },
};

/** The step to take instead of a repair that the repair budget does not allow now, or not without a person. */
const repairRefused = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const full = all.filter(({ space: of }) => !hasRoom(of));
  const one = full.length === 0 ? alarmedMember(s, all) : undefined;
  if (one !== undefined) {
    return repairHeld(
      s,
      one,
      'SpaceExhausted',
      'every database had room, writes were allowed, and they filled it again: find what writes so much, or raise options.quotaBackendBytes',
    );
  }
  return full
    .filter(({ space: of }) => isFragmented(of))
    .map(({ slot, space: of }) =>
      repairHeld(
        s,
        slot,
        'SpaceFragmented',
        `its database file has grown to ${bytes(of.size)} again, with a quota of ${bytes(of.quota)}`,
      ),
    )
    .find((step) => step !== undefined);
};

/** Asks a person. Comes after all rules that could help: a rollout that raises the quota must not wait for a person. */
export const spaceExhausted: Rule<Listed> = {
  answer: (s) => {
    if (alarmsOfSpace(s).length === 0) return undefined;
    const all = measured(s) ?? [];
    const refused = repairRefused(s, all);
    if (refused !== undefined) return refused;
    const sizes = s.occupied.flatMap((slot) => {
      const of = spaceOf(slot);
      return of === undefined
        ? []
        : [
            `${slot.member.name} uses ${bytes(of.inUse)} of its file of ${bytes(of.size)}, with a quota of ${bytes(of.quota)}`,
          ];
    });
    return {
      do: 'AskHuman',
      reason: 'SpaceExhausted',
      message: `etcd refuses writes because a database has reached its quota: ${sizes.join('; ')}. Delete keys and compact until at most three quarters of the quota are in use, or raise options.quotaBackendBytes`,
    };
  },
};

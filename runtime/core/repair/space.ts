/**
 * Clears the NOSPACE alarm of a database that has reached its quota. etcd rejects all writes until the alarm is
 * disarmed, even after space has been freed. The controller never compacts, because it cannot know which history
 * clients need. Once the user or etcd's auto-compaction has freed space, it defragments the databases and disarms the
 * alarm.
 */

import { formatBytes } from '../../../api/bytes.ts';
import type { EtcdAlarm } from '../../ports/etcd.ts';
import { activeAlarms, hasHeadroom, isFragmented, type Space, spaceOf } from '../cluster/alarms.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { holdRepair, mayRepair } from './repair-budget.ts';

export type Measured = { readonly slot: Slot; readonly space: Space };

/**
 * Applies the smallest in-use size of any voter to all of them, since they hold the same keys. etcd counts free pages
 * one commit late and commits nothing while it rejects writes, so a member could otherwise overstate its size and
 * appear full forever.
 */
const withSmallestInUse = (all: readonly Measured[]): readonly Measured[] => {
  const [least] = all.map(({ space }) => space.inUse).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  return least === undefined ? all : all.map(({ slot, space }) => ({ slot, space: { ...space, inUse: least } }));
};

/**
 * All members with their database sizes, the leader last. Undefined unless each is a healthy voter that reports them.
 */
export const measureVoters = (s: Listed): readonly Measured[] | undefined => {
  const all: Measured[] = [];
  for (const { id, isLearner } of s.observed.membership.value.members) {
    const slot = s.occupied.find(({ memberID }) => memberID === id);
    const space = slot === undefined ? undefined : spaceOf(slot);
    if (isLearner || slot === undefined || space === undefined || !isHealthyVoter(slot)) return undefined;
    all.push({ slot, space });
  }
  return withSmallestInUse(all).toSorted(
    (a, b) =>
      Number(isLeader(s, a.slot)) - Number(isLeader(s, b.slot)) || a.slot.member.ordinal - b.slot.member.ordinal,
  );
};

/**
 * Defragments one member at a time, because it is unresponsive meanwhile. The alarm is disarmed only once all have
 * headroom, or etcd would immediately raise it again.
 */
const reclaimSpace = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const full = all.filter(({ space }) => !hasHeadroom(space));
  if (full.some(({ space }) => !isFragmented(space))) return undefined;
  const [next] = full;
  if (next === undefined) return disarm(s, all);
  const { slot, space } = next;
  if (slot.pod === undefined || slot.memberID === undefined) return undefined;
  if (mayRepair(s, slot, 'SpaceFragmented').may !== 'begin') return undefined;
  // etcd would block reads as well until the snapshot has been read to its end. spaceExhausted reports the wait.
  if (s.observed.snapshotting !== undefined) return undefined;
  const successor = all.find((other) => other.slot !== slot)?.slot.memberID;
  if (isLeader(s, slot) && successor !== undefined) return { do: 'MoveLeader', from: slot.memberID, to: successor };
  return {
    do: 'Defragment',
    target: slot.member.name,
    pod: named(slot.pod),
    inUse: space.inUse,
    why: `its database file has grown to ${formatBytes(space.size)} with a quota of ${formatBytes(space.quota)}, but only ${formatBytes(space.inUse)} are in use`,
    repair: { member: slot.member.name, cause: 'SpaceFragmented' },
  };
};

const spaceAlarms = (s: ClusterState): readonly EtcdAlarm[] =>
  activeAlarms(s).filter(({ alarm }) => alarm === 'NOSPACE');

/**
 * The member whose repair budget is charged for disarming, since a recurring alarm needs manual action. Undefined if
 * the members that raised it have been removed.
 */
const alarmedMember = (s: ClusterState, all: readonly Measured[]): Slot | undefined =>
  spaceAlarms(s).flatMap(({ memberId }) => all.find(({ slot }) => slot.memberID === memberId)?.slot ?? [])[0];

const disarm = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const alarms = spaceAlarms(s);
  const one = alarmedMember(s, all);
  if (one !== undefined && mayRepair(s, one, 'SpaceExhausted').may !== 'begin') return undefined;
  return {
    do: 'Disarm',
    alarms,
    reason: 'SpaceExhausted',
    why: 'every database is below its quota again',
    ...(one === undefined ? {} : { repair: { member: one.member.name, cause: 'SpaceExhausted' } }),
  };
};

export const clearSpaceAlarm: Rule<Listed> = {
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    if (spaceAlarms(s).length === 0) return undefined;
    const all = measureVoters(s);
    return all === undefined ? undefined : reclaimSpace(s, all);
  },
};

/** The step to execute instead of a repair that the repair budget delays or forbids. */
const repairRefused = (s: ClusterState, all: readonly Measured[]): Step | undefined => {
  const full = all.filter(({ space: of }) => !hasHeadroom(of));
  const one = full.length === 0 ? alarmedMember(s, all) : undefined;
  if (one !== undefined) {
    return holdRepair(
      s,
      one,
      'SpaceExhausted',
      'the database filled up again after writes were re-enabled: find the source of the writes, or raise options.quotaBackendBytes',
    );
  }
  return full
    .filter(({ space: of }) => isFragmented(of))
    .map(({ slot, space: of }) =>
      holdRepair(
        s,
        slot,
        'SpaceFragmented',
        `its database file has grown to ${formatBytes(of.size)} again, with a quota of ${formatBytes(of.quota)}`,
      ),
    )
    .find((step) => step !== undefined);
};

/**
 * Requests manual action. Follows all rules that could help, so that it never blocks a rollout that raises the quota.
 */
export const spaceExhausted: Rule<Listed> = {
  evaluate: (s) => {
    if (spaceAlarms(s).length === 0) return undefined;
    const all = measureVoters(s) ?? [];
    const refused = repairRefused(s, all);
    if (refused !== undefined) return refused;
    const { snapshotting } = s.observed;
    const full = all.filter(({ space }) => !hasHeadroom(space));
    if (snapshotting !== undefined && full.length > 0 && full.every(({ space }) => isFragmented(space))) {
      const message = `etcd rejects writes until its databases are defragmented, which has to wait for EtcdSnapshot ${snapshotting}. Delete that EtcdSnapshot to end the wait`;
      return wait('DefragWaiting', message, RETRY_MS);
    }
    const sizes = s.occupied.flatMap((slot) => {
      const of = spaceOf(slot);
      return of === undefined
        ? []
        : [
            `${slot.member.name} uses ${formatBytes(of.inUse)} of its ${formatBytes(of.size)} file, with a quota of ${formatBytes(of.quota)}`,
          ];
    });
    return {
      do: 'AskHuman',
      reason: 'SpaceExhausted',
      message: `etcd rejects writes because a database has reached its quota: ${sizes.join('; ')}. Delete keys and compact until at most three quarters of the quota is in use, or raise options.quotaBackendBytes`,
    };
  },
};

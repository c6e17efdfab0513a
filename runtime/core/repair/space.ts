/**
 * Clears the NOSPACE alarm of a database that has reached its quota. etcd rejects all writes until the alarm is
 * disarmed, even after space has been freed. Once a compaction has freed space, the controller defragments the
 * databases and disarms the alarm.
 */

import { formatBytes } from '../../../api/util/bytes.ts';
import type { EtcdAlarm } from '../../ports/etcd.ts';
import {
  activeAlarms,
  allIsolateAlarms,
  hasHeadroom,
  isFragmented,
  reportedSpace,
  type Space,
  spaceOf,
} from '../cluster/alarms.ts';
import { wait } from '../cluster/hold.ts';
import { handOver } from '../cluster/maintenance.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Listed, Slot } from '../cluster/state.ts';
import type { ObjectName, Step } from '../cluster/steps.ts';
import { healthyOldMember, isAdopted, isHealthy } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';
import { holdRepair, mayRepair, type RepairRecord } from './repair-budget.ts';

export type Measured = {
  readonly name: string;
  readonly id: string;
  readonly pod: ObjectName;
  /** Its slot, which is charged for repairs. A member that is adopted in place borrows an empty one. */
  readonly slot: Slot;
  readonly space: Space;
  readonly revision: bigint;
};

const measureOwn = (s: ClusterState): readonly Measured[] =>
  s.occupied.flatMap((slot) => {
    const { member, memberID: id, pod } = slot;
    const space = spaceOf(slot);
    return space === undefined || id === undefined || pod?.etcd.known !== true
      ? []
      : [{ name: member.name, id, pod: named(pod), slot, space, revision: pod.etcd.value.revision }];
  });

export const measureAdopted = (s: ClusterState): readonly Measured[] =>
  statefulSetMembers(s).flatMap(({ name, id, pod }, index) => {
    const [slot, etcd] = [s.slots[index], healthyOldMember(s, id)?.etcd];
    return slot === undefined || etcd?.known !== true || pod?.deleting !== false
      ? []
      : [
          {
            name,
            id,
            pod: named(pod),
            slot,
            space: reportedSpace(etcd.value, slot.member),
            revision: etcd.value.revision,
          },
        ];
  });

/** The members that report their database size. */
const measure = (s: ClusterState): readonly Measured[] => (isAdopted(s) ? measureAdopted(s) : measureOwn(s));

/**
 * Applies the smallest in-use size of any voter to all of them, since they hold the same keys. etcd counts free pages
 * one commit late and commits nothing while it rejects writes, so a member could otherwise overstate its size and
 * appear full forever.
 */
const withSmallestInUse = (all: readonly Measured[]): readonly Measured[] => {
  const [least] = all.map(({ space }) => space.inUse).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  return least === undefined
    ? all
    : all.map((measured) => ({ ...measured, space: { ...measured.space, inUse: least } }));
};

/** The healthy voters that report their database size. */
export const measureHealthy = (s: Listed): readonly Measured[] =>
  withSmallestInUse(measure(s).filter(({ id }) => isHealthy(s, id)));

/**
 * All members with their database sizes, the leader last. Undefined unless each is a healthy voter that reports them.
 */
export const measureVoters = (s: Listed): readonly Measured[] | undefined => {
  const all = measureHealthy(s);
  if (!s.observed.membership.value.members.every(({ id }) => all.some((measured) => measured.id === id)))
    return undefined;
  return all.toSorted(
    (a, b) =>
      Number(a.id === s.leaderID) - Number(b.id === s.leaderID) || a.slot.member.ordinal - b.slot.member.ordinal,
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
  // etcd would block reads as well until the snapshot has been read to its end. spaceExhausted reports the wait. The
  // archiver gives its base snapshot up by itself.
  return s.observed.snapshotting === undefined ? defragmentForSpace(s, next) : undefined;
};

/** The next step towards defragmenting this member, if its repair budget for that cause allows it. */
export const defragmentForSpace = (
  s: ClusterState,
  target: Measured,
  cause: 'SpaceFragmented' | 'SpaceLow' = 'SpaceFragmented',
): Step | undefined => {
  const { name, pod, slot, space } = target;
  if (mayRepair(s, slot, cause).may !== 'begin') return undefined;
  return (
    handOver(s, target.id) ?? {
      do: 'Defragment',
      target: name,
      pod,
      inUse: space.inUse,
      why: `its database file has grown to ${formatBytes(space.size)} with a quota of ${formatBytes(space.quota)}, but only ${formatBytes(space.inUse)} are in use`,
      repair: { member: slot.member.name, cause },
    }
  );
};

/** The members' `autoCompactionRetention`, as the spec has it now. */
export const retentions = ({ observed }: ClusterState): readonly string[] =>
  observed.members.flatMap(({ spec }) => spec.options?.autoCompactionRetention ?? []);

/** A retention of zero, in any unit, asks for all revisions to be kept. */
export const isCompactionForbidden = (s: ClusterState): boolean =>
  retentions(s).some((retention) => !/[1-9]/.test(retention));

const spaceAlarms = (s: ClusterState): readonly EtcdAlarm[] =>
  activeAlarms(s).filter(({ alarm }) => alarm === 'NOSPACE');

/**
 * The member whose repair budget is charged for disarming, since a recurring alarm needs manual action. Undefined if
 * the members that raised it have been removed.
 */
const alarmedMember = (s: ClusterState, all: readonly Measured[]): Slot | undefined =>
  spaceAlarms(s).flatMap(({ memberId }) => all.find(({ id }) => id === memberId)?.slot ?? [])[0];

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

/**
 * The repairs that still count when there are new revisions to compact. Clients have written those since the last alarm
 * was cleared, so that repair has worked, and a client that writes in bursts must not use up the budget.
 */
export const withoutSpaceRepairs = (repairs: readonly RepairRecord[]): RepairRecord[] =>
  repairs.filter(({ cause }) => cause !== 'SpaceFragmented' && cause !== 'SpaceExhausted');

export const clearSpaceAlarm: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    if (spaceAlarms(s).length === 0) return undefined;
    // etcd 3.5 would accept writes again although the members' data may differ.
    if (!allIsolateAlarms(s) && activeAlarms(s).some(({ alarm }) => alarm === 'CORRUPT')) return undefined;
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
 * Requests manual action. Follows all rules that could help, such as a rollout that raises the quota.
 */
export const spaceExhausted: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (spaceAlarms(s).length === 0) return undefined;
    const all = measureVoters(s) ?? [];
    const refused = repairRefused(s, all);
    if (refused !== undefined) return refused;
    const { snapshotting, history } = s.observed;
    const mayHaveHistory = ({ revision }: Measured): boolean =>
      history !== undefined && history.compacted < revision && !isCompactionForbidden(s);
    const full = all.filter(({ space }) => !hasHeadroom(space));
    const canShrink = full.length > 0 && full.every((member) => isFragmented(member.space) || mayHaveHistory(member));
    if (snapshotting !== undefined && canShrink) {
      const message = `etcd rejects writes until its databases are defragmented, which has to wait for EtcdSnapshot ${snapshotting}. Delete that EtcdSnapshot to end the wait`;
      return { ...wait('DefragWaiting', message, RETRY_MS), report: 'Cause' };
    }
    const sizes = measure(s).map(
      ({ name, space: { inUse, size, quota } }) =>
        `${name} uses ${formatBytes(inUse)} of its ${formatBytes(size)} file, with a quota of ${formatBytes(quota)}`,
    );
    const remedy = isCompactionForbidden(s)
      ? 'Remove options.autoCompactionRetention so that the operator may compact it'
      : 'Delete keys until at most 85% of the quota is in use';
    return {
      do: 'AskHuman',
      reason: 'SpaceExhausted',
      message: `etcd rejects writes because a database has reached its quota: ${sizes.join('; ')}. ${remedy}, or raise options.quotaBackendBytes`,
    };
  },
};

/**
 * Chooses the canaries: the members that get the update revision before it is promoted. state/assignment.ts reads that
 * record, and the ordinary rules then start, restart or replace the members.
 */

import { compareMinors, minorOf } from '../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Rule } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { hasNodeForMember } from '../cluster/surge.ts';
import { isRegainingMembers } from '../members/regaining.ts';
import { canUseStandIn } from '../members/stand-in.ts';
import { checkMemberSpecs, unreadySince } from '../pods/member-predicates.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { lingeringProblems } from './harm.ts';
import { currentTrial } from './record.ts';
import { runsRevision } from './state/revision.ts';
import type { Canary, Rollout } from './state/rollout.ts';
import { canaryState, isUnderWay } from './state/rollout.ts';

/** How long a running member must have been out of service before the update revision may be meant to repair it. */
const DOWN_AFTER_MS = 60_000;

/** etcd 3.6's default. It is also more than the entries that a leader keeps for a new member. */
const SNAPSHOT_COUNT = 10_000;

/**
 * etcd replays all entries since its last Raft snapshot when it starts, and 3.7 panics on the v2 requests that 3.5 wrote.
 * A quiet cluster may not have saved a snapshot since it ran 3.5. etcd has no request for one, and does not say when it
 * saved the last, so the controller commits enough entries to cause one before any member gets 3.7.
 */
const fillerEntries = (s: ClusterState, { state, current, update }: Rollout): number | undefined => {
  const isTo37 =
    minorOf(current.spec.version) === '3.6' && compareMinors(update.spec.version, current.spec.version) > 0;
  return state === 'Pending' && isTo37 && s.observed.membership.known
    ? Math.max(SNAPSHOT_COUNT, current.spec.options?.snapshotCount ?? 0) + 1
    : undefined;
};

const recordCanaries = (
  s: ClusterState,
  rollout: Rollout,
  canaries: readonly Canary[],
  why: string,
): StepOf<'RecordTrial'> => {
  const problems = rollout.state === 'Pending' ? lingeringProblems(s) : [];
  const before = problems.length === 0 ? {} : { problemsBefore: [...problems] };
  return {
    do: 'RecordTrial',
    why,
    field: 'trial',
    trial: { ...currentTrial(s, rollout), ...before, members: [...canaries] },
    ...omitUndefined({ fillerEntries: fillerEntries(s, rollout) }),
  };
};

/** Records the member as a canary before it is restarted or resized, unless that has been done or is not needed. */
export const beforeUpdate = (s: ClusterState, slot: Slot): Step | undefined => {
  const { rollout } = s;
  if (rollout === undefined || slot.member.restartHash !== rollout.update.restartHash) return undefined;
  const isPromoted = rollout.state === 'Promoted' || rollout.state === 'Irreversible';
  // The end of the soak has to be on record before a second member follows. While one of two members restarts, the other
  // does not serve, and the state falls back to Canary.
  if (isPromoted ? rollout.trial.soak?.passed === true && s.occupied.length > 2 : !isUnderWay(rollout))
    return undefined;
  // The canary for an in-memory member is its stand-in, which chooseCanaries chooses when it joins.
  const hasStandIn = (slot.hasMemoryStorage || slot.wantsMemoryStorage) && canUseStandIn(s);
  if (hasStandIn || canaryState(rollout, slot) !== undefined) return undefined;
  const { name } = slot.member;
  const canary = { name, was: slot.serving ? 'Serving' : 'Failing' } as const;
  const why = `${name} gets the new settings ${isPromoted ? 'next' : 'first'}`;
  return checkMemberSpecs([slot]) ?? { ...recordCanaries(s, rollout, [canary], why), starts: name };
};

/** The recorded canaries, except those that still or again serve with the current revision, which can be chosen anew. */
const remainingCanaries = (s: ClusterState, rollout: Rollout): readonly Canary[] =>
  s.occupied.flatMap((slot) => {
    const was = canaryState(rollout, slot);
    const isUntouched = runsRevision(slot, rollout.current) && (slot.serving || was === 'Serving');
    return was === undefined || isUntouched ? [] : [{ name: slot.member.name, was }];
  });

/** The members that have the update revision or are about to get it. */
const triedMembers = (s: ClusterState, rollout: Rollout): readonly Slot[] => {
  const names = remainingCanaries(s, rollout).map(({ name }) => name);
  return s.occupied.filter((slot) => names.includes(slot.member.name) || runsRevision(slot, rollout.update));
};

const addCanaries = (s: ClusterState, rollout: Rollout, slots: readonly Slot[], was: Canary['was'], why: string) => {
  const names = slots.map(({ member }) => member.name);
  const kept = remainingCanaries(s, rollout).filter(({ name }) => !names.includes(name));
  return recordCanaries(s, rollout, [...kept, ...names.map((name) => ({ name, was }))], `${names.join(', ')} ${why}`);
};

const isLongDown = (s: ClusterState, slot: Slot): boolean => {
  const { member, pod, serving } = slot;
  const isRunning = pod?.container.state === 'running' && pod.host?.is === 'ready';
  const since = Math.max(unreadySince(slot) ?? s.observed.now, pod?.createdAt ?? 0);
  return !serving && isRunning && member.status.isVoter === true && s.observed.now - since >= DOWN_AFTER_MS;
};

/** `Failing` if the member is down because of the revision that it runs, and `Down` if the cause may be another. */
const stateWithoutUpdate = (s: ClusterState, rollout: Rollout, slot: Slot): 'Failing' | 'Down' | undefined => {
  if (runsRevision(slot, rollout.update)) return undefined;
  // A Pod with an earlier update revision returns to the current one first, unless that has failed on it too.
  const { members = [] } = s.quorum?.status.trial ?? {};
  const hasFailedBefore = members.some(({ name, was }) => name === slot.member.name && was === 'Failing');
  if (!runsRevision(slot, rollout.current) && !hasFailedBefore) return undefined;
  const failure = settingsFailure(s, slot);
  if (failure?.isLasting === true || failure?.reason === 'OutOfMemory') return 'Failing';
  return failure !== undefined || isLongDown(s, slot) ? 'Down' : undefined;
};

type Choice = (s: Bootstrapped, rollout: Rollout) => Step | undefined;

/** A member that was chosen because it was down, and has come back by itself, needs no repair any more. */
const dropRecovered: Choice = (s, rollout) => {
  const recovered = s.occupied.find(
    (slot) =>
      slot.serving && runsRevision(slot, rollout.current) && (canaryState(rollout, slot) ?? 'Serving') !== 'Serving',
  );
  const why = `${recovered?.member.name} serves with the previous settings`;
  return recovered && recordCanaries(s, rollout, remainingCanaries(s, rollout), why);
};

/** All members that the current revision keeps down get the update revision at once, since they have nothing to lose. */
const chooseFailing: Choice = (s, rollout) => {
  const failing = s.occupied.filter(
    (slot) => canaryState(rollout, slot) !== 'Failing' && stateWithoutUpdate(s, rollout, slot) === 'Failing',
  );
  return failing.length === 0
    ? undefined
    : addCanaries(s, rollout, failing, 'Failing', 'cannot run with the previous settings');
};

/** Members that are down for an unknown cause get it one at a time. */
const chooseDown: Choice = (s, rollout) => {
  const tried = triedMembers(s, rollout);
  const down = s.occupied.find((slot) => stateWithoutUpdate(s, rollout, slot) === 'Down');
  // Members cannot serve before a majority is back, so until then it has to be enough that the others have started.
  const hasMajority = s.occupied.filter(({ serving }) => serving).length * 2 > s.occupied.length;
  const hasStarted = (slot: Slot) =>
    runsRevision(slot, rollout.update) && (hasMajority ? slot.serving : slot.pod?.container.state === 'running');
  return down !== undefined && tried.every(hasStarted)
    ? addCanaries(s, rollout, [down], 'Down', 'is down, which the new settings may repair')
    : undefined;
};

/** A leader without TLS could not send it a snapshot. An in-memory member listens without TLS at first. */
export const needsPeerTlsFirst = ({ current, update }: Rollout, slot: Slot): boolean =>
  current.spec.tls?.peer === undefined && update.spec.tls?.peer !== undefined && !slot.wantsMemoryStorage;

/**
 * Whether the member that is being added should be the canary, which costs no vote. A cluster that has lost a member
 * needs it back first, and so does one whose member has left without a stand-in if no node can take the new Pod.
 */
const mayJoinAsCanary = (s: Bootstrapped, rollout: Rollout, slot: Slot): boolean => {
  const { operation, surge } = s.quorum.status;
  if (operation?.kind !== 'AddMember' || operation.target !== slot.member.name || slot.pod !== undefined) return false;
  if (needsPeerTlsFirst(rollout, slot)) return false;
  if (surge !== undefined) return surge.noRoom === undefined || hasNodeForMember(s);
  // During an alarm, a rollout replaces an in-memory member without a stand-in.
  const isSuccessor = rollout.trial.members.some(({ name }) => !s.occupied.some((other) => other.member.name === name));
  return (isSuccessor && !canUseStandIn(s)) || !isRegainingMembers(s);
};

const chooseJoining: Choice = (s, rollout) => {
  const hasCanary = triedMembers(s, rollout).some((slot) => !runsRevision(slot, rollout.current));
  const joining = hasCanary ? undefined : s.occupied.find((slot) => mayJoinAsCanary(s, rollout, slot));
  if (joining === undefined || checkMemberSpecs([{ ...joining, member: rollout.update }]) !== undefined)
    return undefined;
  const step = addCanaries(s, rollout, [joining], 'Joining', 'joins with the new settings');
  return { ...step, starts: joining.member.name };
};

/** Chooses canaries among the members that no rollout restarts: those that are down, and those that are joining. */
export const chooseCanaries: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { rollout } = s;
    if (!isUnderWay(rollout) || s.quorum.spec.replicas === 0) return undefined;
    return (
      dropRecovered(s, rollout) ?? chooseFailing(s, rollout) ?? chooseDown(s, rollout) ?? chooseJoining(s, rollout)
    );
  },
};

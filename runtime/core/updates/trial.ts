/**
 * Chooses the members that get new settings first, and gives the settings up if they fail. cluster/settings.ts derives
 * each member's spec from that record, and the ordinary rules then restart or replace the members that differ.
 */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import { named, type Rule, wait } from '../cluster/rule.ts';
import {
  hasSettingsOf,
  lowersMemoryLimit,
  type SettingsChange,
  stateBeforeTrial,
  type Trial,
} from '../cluster/settings.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { hasNodeForMember } from '../cluster/surge.ts';
import { isRegainingMembers } from '../members/regaining.ts';
import { canUseStandIn } from '../members/stand-in.ts';
import { exitProblem, type PodProblem } from '../pods/container-problems.ts';
import { checkMemberSpecs } from '../pods/member-predicates.ts';
import { settingsFailure } from '../pods/settings-failure.ts';

type TrialMember = Trial['members'][number];

/** The time that the startup probe allows. */
const START_TIMEOUT_MS = 600_000;
/** How long a running member must have been out of service before new settings may be meant to repair it. */
const DOWN_AFTER_MS = 60_000;
const MAX_CAUSE_LENGTH = 600;

const recordMembers = (
  { wanted }: SettingsChange,
  members: readonly TrialMember[],
  why: string,
): StepOf<'RecordTrial'> => ({
  do: 'RecordTrial',
  why,
  trial: { restartHash: wanted.restartHash, members: [...members] },
});

export const recordFailure = (
  s: ClusterState,
  { wanted }: SettingsChange,
  member: string,
  { reason, message }: PodProblem,
  inImageCheck?: true,
): Step => {
  const time = new Date(s.observed.now).toISOString();
  const cause = truncateMessage(message, MAX_CAUSE_LENGTH);
  const failure = { member, reason, message: cause, time, ...omitUndefined({ inImageCheck }) };
  return {
    do: 'RecordTrial',
    why: `the new settings failed on ${member}: ${cause}`,
    reason: 'RolloutFailed',
    trial: { restartHash: wanted.restartHash, members: [], failure },
  };
};

/** What has to happen before a rollout stops this member, or undefined if it may stop now. */
export const beforeRestart = (s: ClusterState, slot: Slot): Step | undefined => {
  const { change } = s;
  if (change === undefined || slot.member.restartHash !== change.wanted.restartHash) return undefined;
  if (change.watchedUntil !== undefined) {
    const message = 'the first member has to keep serving with the new settings before the next one restarts';
    return wait('RollingOut', message, change.watchedUntil - s.observed.now);
  }
  // A restart of one of two members interrupts the other, which then no longer shows that the settings work.
  const staysProven = change.isProven && s.occupied.length > 2;
  // offerSettings chooses the stand-in of an in-memory member.
  const hasStandIn = (slot.hasMemoryStorage || slot.wantsMemoryStorage) && canUseStandIn(s);
  if (!change.canReturn || staysProven || hasStandIn || stateBeforeTrial(change, slot) !== undefined) return undefined;
  const { name } = slot.member;
  const was = slot.serving ? 'Serving' : 'Failing';
  return (
    checkMemberSpecs([slot]) ?? {
      ...recordMembers(change, [{ name, was }], `${name} gets the new settings ${change.isProven ? 'next' : 'first'}`),
      starts: name,
    }
  );
};

/** Why this member cannot run with the new settings, once that is certain enough to give them up. */
const findFailure = (s: ClusterState, change: SettingsChange, slot: Slot): PodProblem | undefined => {
  const { pod, entry } = slot;
  if (pod === undefined || !hasSettingsOf(slot, change.wanted) || stateBeforeTrial(change, slot) === 'Failing')
    return undefined;
  const failure = settingsFailure(s, slot);
  if (failure?.isLasting === true) return failure;
  // A limit that is too low may let etcd run for minutes between two kills, which never becomes a crash loop.
  const exit = exitProblem(slot, pod, false, 'was killed');
  if (exit?.reason === 'OutOfMemory' && lowersMemoryLimit(change)) return exit;
  // Without quorum, a member does not respond whatever its settings.
  const couldServe = entry.known ? entry.value?.isLearner === false : s.occupied.length === 1;
  const isSilent = pod.host?.is === 'ready' && !pod.ready && !pod.etcd.known && pod.verifiedContainer === undefined;
  return couldServe && isSilent && s.observed.now - pod.createdAt >= START_TIMEOUT_MS
    ? { reason: 'NotAnswering', message: `etcd in Pod ${pod.name} has not responded within ten minutes` }
    : undefined;
};

/** Gives up settings that have failed. They are tried again only at the user's request. */
export const giveUpSettings: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { change } = s;
    if (change?.canReturn !== true) return undefined;
    if (change.failure !== undefined) {
      // For a member that is down, the annotation asks for its repair.
      const asked = s.occupied.find(({ member, serving }) => serving && member.requests.includes('retry'))?.member;
      return asked && { do: 'RecordTrial', why: 'a retry was requested', trial: undefined, askedBy: named(asked) };
    }
    for (const slot of s.occupied) {
      const problem = findFailure(s, change, slot);
      if (problem !== undefined) return recordFailure(s, change, slot.member.name, problem);
    }
    return undefined;
  },
};

const isLongDown = (s: ClusterState, { member, pod, serving }: Slot): boolean => {
  const ready = member.status.conditions?.find(({ type, status }) => type === 'Ready' && status === 'False');
  const isRunning = pod?.container.state === 'running' && pod.host?.is === 'ready';
  const since = Math.max(Date.parse(ready?.lastTransitionTime ?? ''), pod?.createdAt ?? 0);
  return !serving && isRunning && member.status.isVoter === true && s.observed.now - since >= DOWN_AFTER_MS;
};

/** Whether a member is down with the previous settings, and whether they are known to be the cause. */
const stateWithPrevious = (s: ClusterState, change: SettingsChange, slot: Slot): 'Failing' | 'Down' | undefined => {
  if (slot.pod === undefined || hasSettingsOf(slot, change.wanted)) return undefined;
  // Any other Pod returns to the previous settings first, unless they have failed on it.
  const { members = [] } = s.quorum?.status.trial ?? {};
  const hasFailedBefore = members.some(({ name, was }) => name === slot.member.name && was === 'Failing');
  if (!hasSettingsOf(slot, change.previous) && !hasFailedBefore) return undefined;
  const failure = settingsFailure(s, slot);
  if (failure?.isLasting === true || failure?.reason === 'OutOfMemory') return 'Failing';
  return failure !== undefined || isLongDown(s, slot) ? 'Down' : undefined;
};

/**
 * Whether the member that is being added should try the new settings, which costs no vote. A cluster that has lost a
 * member needs it back first, and so does one whose member has left without a stand-in if no node can take the new Pod.
 */
const mayJoinWithNew = (s: Bootstrapped, { first, previous, wanted }: SettingsChange, slot: Slot): boolean => {
  const { operation, surge } = s.quorum.status;
  if (operation?.kind !== 'AddMember' || operation.target !== slot.member.name || slot.pod !== undefined) return false;
  // A leader without TLS could not send it a snapshot. In-memory members have no other way to get new settings.
  if (!slot.wantsMemoryStorage && previous.spec.tls?.peer === undefined && wanted.spec.tls?.peer !== undefined)
    return false;
  if (surge !== undefined) return surge.noRoom === undefined || hasNodeForMember(s);
  // During an alarm, a rollout replaces an in-memory member without a stand-in.
  const isSuccessor = first.some(({ name }) => !s.occupied.some((other) => other.member.name === name));
  return (isSuccessor && !canUseStandIn(s)) || !isRegainingMembers(s);
};

/** Gives new settings to the members that no rollout restarts: those that are down, and those that are joining. */
export const offerSettings: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { change } = s;
    if (change?.canReturn !== true || change.failure !== undefined || s.quorum.spec.replicas === 0) return undefined;
    // A member that still, or again, serves with the previous settings can be chosen again later.
    const isUntouched = (slot: Slot): boolean =>
      hasSettingsOf(slot, change.previous) && (slot.serving || stateBeforeTrial(change, slot) === 'Serving');
    const chosen = s.occupied.flatMap((slot) => {
      const was = stateBeforeTrial(change, slot);
      return was === undefined || isUntouched(slot) ? [] : [{ slot, name: slot.member.name, was }];
    });
    const recovered = s.occupied.find(
      (slot) => isUntouched(slot) && (stateBeforeTrial(change, slot) ?? 'Serving') !== 'Serving',
    );
    if (recovered !== undefined) {
      const members = chosen.map(({ name, was }) => ({ name, was }));
      return recordMembers(change, members, `${recovered.member.name} serves with the previous settings`);
    }
    const record = (slots: readonly Slot[], was: TrialMember['was'], why: string): StepOf<'RecordTrial'> => {
      const kept = chosen.flatMap(({ slot, ...one }) => (slots.includes(slot) ? [] : [one]));
      const added = slots.map(({ member: { name } }) => ({ name, was }));
      return recordMembers(change, [...kept, ...added], `${added.map(({ name }) => name).join(', ')} ${why}`);
    };
    const before = (slot: Slot) => chosen.find((one) => one.slot === slot)?.was;
    const failing = s.occupied.filter(
      (slot) => before(slot) !== 'Failing' && stateWithPrevious(s, change, slot) === 'Failing',
    );
    if (failing.length > 0) return record(failing, 'Failing', 'cannot run with the previous settings');
    const trying = s.occupied.filter((slot) => before(slot) !== undefined || hasSettingsOf(slot, change.wanted));
    const down = s.occupied.find((slot) => before(slot) === undefined && stateWithPrevious(s, change, slot) === 'Down');
    // Members cannot serve before a majority is back, so it has to be enough that the others have started.
    if (down !== undefined && trying.every(({ pod }) => pod?.container.state === 'running'))
      return record([down], 'Down', 'is down, which the new settings may repair');
    const isTried = change.isProven || trying.some((slot) => !hasSettingsOf(slot, change.previous));
    const joining = isTried ? undefined : s.occupied.find((slot) => mayJoinWithNew(s, change, slot));
    if (joining === undefined || checkMemberSpecs([{ ...joining, member: change.wanted }]) !== undefined)
      return undefined;
    return { ...record([joining], 'Joining', 'joins with the new settings'), starts: joining.member.name };
  },
};

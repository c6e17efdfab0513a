/** Rules for clusters without quorum. */

import { incarnationName, LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { compareVersions } from '../../../api/upgrade-path.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import { describeForeignObjects } from '../bootstrap/foreign-members.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule, STARTING_RECHECK_MS, withTraits } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, majority, type Slot, type Unlisted } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { reportOnly, SUSPENDED } from '../cluster/suspension.ts';
import { findUnconfirmedVoters } from '../cluster/unknown-members.ts';
import { copiedFrom, copyWarning } from '../members/copied-volumes.ts';
import { findStartBlocker } from '../members/restart.ts';
import { allPods, allVolumes, checkMemberSpecs, hasLostData, isVerifiedStart } from '../pods/member-predicates.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { runsRevision } from '../rollout/state/revision.ts';
import { canaryState, failureOf } from '../rollout/state/rollout.ts';
import { lostWithOldMembers, mayOldMembersHaveData } from '../takeover/quorum-loss.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';
import { type Confirmation, evaluateConfirmation } from './confirmation.ts';
import {
  adviceForCopiedVolumes,
  adviceWithoutSnapshot,
  adviceWithoutSource,
  describeRemainingData,
  joinAdvice,
  recoveryAdvice,
} from './recovery-options.ts';
import { lastKnownRevision } from './survivors.ts';

const postponeRecovery: Rule['whileSuspended'] = (step) =>
  step.do === 'BeginRecovery'
    ? {
        do: 'AskHuman',
        reason: SUSPENDED.reason,
        message: 'quorum is lost; remove spec.suspend to begin the confirmed recovery',
      }
    : reportOnly(step);

/** The step that starts the recovery that the user has confirmed. */
const beginRecoveryStep = (s: Bootstrapped, confirmation: Extract<Confirmation, { is: 'given' }>): Step | undefined => {
  const lastRevision = lastKnownRevision(s)?.revision;
  const common = { do: 'BeginRecovery', clusterID: s.clusterID, lastRevision } as const;
  if (confirmation.to === 'snapshot') {
    const { stored, target } = confirmation;
    const { member, incarnation } = target;
    return {
      ...common,
      target: member.name,
      source: stored.uri,
      revision: stored.revision ?? 0n,
      stored,
      replaces: incarnation === undefined ? undefined : incarnationName(member.name, incarnation),
    };
  }
  const { slot, revision } = confirmation.survivor;
  return slot.volume === undefined
    ? undefined
    : { ...common, target: slot.member.name, source: slot.volume.name, revision, replaces: slot.volume.name };
};

/** Applies if no member has a Pod or volume with data any more. */
export const dataLost: Rule<Unlisted> = {
  traits: (hold) => (hold.do === 'AskHuman' ? { report: 'Outage' } : {}),
  whileSuspended: postponeRecovery,
  evaluate: (s) => {
    if (s.slots.length === 0) return wait('Creating', 'waiting for Crossplane to create the EtcdMembers');
    if (mayOldMembersHaveData(s) || !s.occupied.every(hasLostData)) return undefined;
    // Ignore the members' own Pods, which have no data because they have terminated or never ran before losing their
    // volume.
    const known = s.occupied.flatMap(({ pod }) => (pod === undefined ? [] : [pod.uid]));
    const [one] = [...allPods(s), ...allVolumes(s)].filter(({ deleting, uid }) => !deleting && !known.includes(uid));
    if (one !== undefined) {
      const why = `${one.name} exists but is not recorded for any member; it may hold the data, so the operator does not discard anything yet`;
      return wait('ClusterUnreachable', why, RETRY_MS);
    }
    const lost = hasOldMembers(s)
      ? 'the old members have no Pods. If their volumes are intact, recreate or scale up their StatefulSet instead of recovering'
      : 'no member has a Pod or volume with its data any more';
    const foreign = describeForeignObjects(s);
    if (foreign !== undefined)
      return { ...wait('ForeignMembers', `${lost}, but ${foreign}`, RETRY_MS), report: 'Cause' };
    const confirmation = evaluateConfirmation(s);
    if (confirmation.is === 'refused') {
      return { do: 'AskHuman', reason: 'RecoveryRefused', ...joinAdvice(lost, confirmation.why) };
    }
    const begin = confirmation.is === 'given' ? beginRecoveryStep(s, confirmation) : undefined;
    return (
      begin ?? {
        do: 'AskHuman',
        reason: 'AllDataLost',
        ...joinAdvice(lost, recoveryAdvice(s) ?? adviceWithoutSnapshot(s)),
      }
    );
  },
};

/** Applies if a missing Pod is not recreated because etcd could not start with the current spec. */
export const refusedToStart = (s: ClusterState): Step | undefined =>
  withTraits(checkMemberSpecs(s.occupied.filter((slot) => slot.pod === undefined && !slot.member.deleting)), {
    holdsBack: 'UnknownSettings',
  });

/**
 * How long members get to restart before the condition offers a recovery with data loss. On a busy node, startup takes
 * tens of seconds.
 */
const RESTART_GRACE_MS = 60_000;
/** Added while a majority is running, because restarted members find each other only once DNS caches have expired. */
const DNS_GRACE_MS = 60_000;

const QUORUM_MAY_RETURN = 'a majority still has its data and may serve again by itself';

/** Whether the member was a voter in the last observed member list. A member that was being added is not. */
const isVoter = ({ quorum }: ClusterState, { member }: Slot): boolean =>
  quorum?.status.voters?.includes(member.name) !== false;

const intactVoters = (s: ClusterState): readonly Slot[] =>
  s.occupied.filter((slot) => !hasLostData(slot) && isVoter(s, slot));

const outageMs = ({ quorum, observed: { now } }: ClusterState): number =>
  quorum?.status.loss === undefined ? 0 : now - Date.parse(quorum.status.loss.since);

/** After this time, the settings may be impossible to correct, for example because a node pool is gone for good. */
const CORRECTION_MS = 30 * 60_000;

/** Whether the loss is recent enough for members to be restarting. */
const isRecent = (s: ClusterState, voters: number): boolean => {
  // A member that has not been verified since it started has not had a leader yet.
  const running = intactVoters(s).flatMap(({ pod }) =>
    pod?.container.state === 'running' && !pod.deleting ? [pod] : [],
  );
  const isReconnecting = running.length >= majority(voters) && !running.every(isVerifiedStart);
  const graceMs = RESTART_GRACE_MS + (isReconnecting ? DNS_GRACE_MS : 0);
  return outageMs(s) < graceMs;
};

/** etcd has had `/readyz` since 3.5.11. The Pod of an earlier version stays ready without quorum. */
export const isReadyWithoutQuorum = (version: string): boolean => compareVersions(version, '3.5.11') < 0;

/**
 * A ready Pod counts even if the controller cannot reach it, because then only the controller is cut off and the member
 * can still vote. It also counts without a leader, because it had one seconds ago and can elect another.
 */
const canVote = ({ pod, member }: Slot): boolean => {
  if (pod === undefined) return false;
  const byMetrics = pod.metrics?.known === true ? pod.metrics.value.hasLeader : undefined;
  const hasLeader = pod.etcd.known ? pod.etcd.value.leaderId !== undefined : byMetrics;
  if (pod.etcd.known && hasLeader === true) return true;
  const version = pod.etcd.known ? pod.etcd.value.version : member.spec.version;
  return pod.ready && !pod.deleting && (hasLeader !== false || !isReadyWithoutQuorum(version));
};

/** Reasons that leave a member's data intact. Other failures may come from its volume, unless its settings are new. */
const SETTINGS_REASONS: readonly Reason[] = [
  'ImagePullFailed',
  'OptionsRefused',
  'OtherContainerFails',
  'OutOfMemory',
  'Unschedulable',
  'VersionUnsupported',
];

/** Whether the member is down because a small cluster is trying a change on it, which is rolled back if it fails. */
const isBeingTried = ({ rollout, occupied, observed }: ClusterState, slot: Slot): boolean => {
  const { pod, member } = slot;
  if (rollout === undefined || pod === undefined || occupied.length > 2) return false;
  if (pod.etcd.known || (pod.host?.is ?? 'ready') !== 'ready') return false;
  if (failureOf(rollout)?.member === member.name)
    return pod.deleting || runsRevision(slot, rollout.update) || observed.now - pod.createdAt < RESTART_GRACE_MS;
  return rollout.state === 'Canary' && canaryState(rollout, slot) === 'Serving' && runsRevision(slot, rollout.update);
};

/** The voters that only their settings or a refused Pod keep from starting, if quorum would return with them. */
const heldBySettings = (s: ClusterState, voters: number): readonly Slot[] => {
  const intact = intactVoters(s);
  const held = intact.filter((slot) => {
    // The operator keeps trying to create a missing Pod.
    if (slot.pod === undefined) return findStartBlocker(s, slot) === undefined;
    if (isBeingTried(s, slot)) return true;
    const reason = settingsFailure(s, slot)?.reason;
    const isNew = s.rollout !== undefined && runsRevision(slot, s.rollout.update);
    return reason !== undefined && (isNew || SETTINGS_REASONS.includes(reason));
  });
  const running = intact.filter(
    (slot) =>
      slot.pod?.container.state === 'running' && !slot.pod.deleting && (slot.pod.host?.is ?? 'ready') === 'ready',
  );
  return new Set([...held, ...running]).size >= majority(voters) ? held : [];
};

/** Copied volumes never regain quorum by themselves, so a recovery is offered immediately. */
const copiedCluster = (s: ClusterState, confirmation: Confirmation): Step | undefined => {
  const [origin] = s.occupied.flatMap((slot) => copiedFrom(s, slot) ?? []);
  if (origin === undefined) return undefined;
  const cause = `no member is started because the volumes were ${copyWarning(origin)}`;
  if (confirmation.is === 'refused')
    return { do: 'AskHuman', reason: 'RecoveryRefused', ...joinAdvice(cause, confirmation.why) };
  const remedy = adviceForCopiedVolumes(s) ?? 'a recovery will be offered once the restored Pods have terminated';
  return { do: 'AskHuman', reason: 'VolumeCopied', ...joinAdvice(cause, remedy) };
};

const describeUnknownVoter = ({ id, peerURLs }: EtcdMember): string =>
  `${id} (${peerURLs.join(', ')}, without an EtcdMember)`;

/**
 * Only voters are named, including those of which nothing is left, so that the numbers add up.
 * @param others the voters that the controller cannot query
 */
const describeVotes = (s: ClusterState, own: readonly string[], others: readonly string[]): string => {
  const voters = own.length + others.length;
  const responses = s.occupied.flatMap(({ member, pod }) =>
    pod?.etcd.known === true ? [{ name: member.name, leaderId: pod.etcd.value.leaderId }] : [],
  );
  const missing = [...own.filter((name) => !responses.some((response) => response.name === name)), ...others];
  const withLeader = responses.filter(({ leaderId }) => leaderId !== undefined).length;
  return missing.length === 0
    ? `all ${voters} voters respond, but only ${withLeader} have a leader`
    : `${voters - missing.length} of ${voters} voters respond, ${majority(voters)} ${voters === 1 ? 'is' : 'are'} needed; missing: ${missing.join(', ')}`;
};

export const quorumLost: Rule<Unlisted> = {
  traits: ({ details }, s) => ({
    // The operator waits for the members to return, but the recovery that it offers needs the user's confirmation.
    needsUser: details?.recoveryOptions !== undefined,
    // That the user can recover from a survivor or a snapshot matters more than why the members are down.
    report: recoveryAdvice(s) === undefined ? 'Outage' : 'Recovery',
  }),
  whileSuspended: postponeRecovery,
  evaluate: (s) => {
    const duringTakeover = lostWithOldMembers(s);
    if (duringTakeover !== undefined) return duringTakeover;
    if (s.occupied.length === 0) return undefined;
    const old = s.quorum.status.takingOver?.oldMembers ?? [];
    const voterNames = s.quorum.status.voters ?? s.occupied.map(({ member }) => member.name);
    if (s.occupied.filter(canVote).length >= majority(voterNames.length + old.length)) return undefined;
    const refused = refusedToStart(s);
    if (refused !== undefined) return refused;
    const foreign = describeForeignObjects(s);
    const confirmation = evaluateConfirmation(s);
    const begin = confirmation.is === 'given' && foreign === undefined ? beginRecoveryStep(s, confirmation) : undefined;
    if (begin !== undefined) return begin;
    const copied = foreign === undefined ? copiedCluster(s, confirmation) : undefined;
    if (copied !== undefined) return copied;
    const added = findUnconfirmedVoters(s);
    const others = [...old.map(({ name }) => name), ...added.map(describeUnknownVoter)];
    const voters = voterNames.length + others.length;
    const lost = describeVotes(s, voterNames, others);
    if (confirmation.is === 'refused') {
      return { do: 'AskHuman', reason: 'RecoveryRefused', ...joinAdvice(lost, confirmation.why) };
    }
    if (foreign !== undefined) {
      const next = `No recovery starts while they exist. Only if none of them has data of this cluster, remove their label ${LABELS.cluster}`;
      return wait('QuorumLost', `${lost}; ${foreign}. ${next}`, RETRY_MS);
    }
    // Do not offer a recovery while members may still come back, because the user might discard data needlessly.
    const held = heldBySettings(s, voters).map(({ member }) => member.name);
    if (held.length > 0 && outageMs(s) < CORRECTION_MS) {
      const cure = `no recovery is needed, because quorum returns once ${held.join(', ')} can start; see the Degraded condition for what to correct`;
      return wait('QuorumLost', `${lost}; ${cure}`, RETRY_MS, { quorumMayReturn: true });
    }
    const advised = recoveryAdvice(s);
    const isEarly = isRecent(s, voters);
    // Whoever added a voter may be about to start it.
    if (advised !== undefined && isEarly && intactVoters(s).length + added.length >= majority(voters)) {
      return wait('QuorumLost', [lost, ...describeRemainingData(s), QUORUM_MAY_RETURN].join('; '), RETRY_MS, {
        quorumMayReturn: true,
      });
    }
    const hasOffer = advised?.details !== undefined;
    const { message, details } = joinAdvice(lost, advised, hasOffer || isEarly ? undefined : adviceWithoutSource(s));
    return wait('QuorumLost', message, RETRY_MS, details);
  },
};

export const waitForMemberList: Rule<Unlisted> = {
  traits: () => ({ report: 'Symptom' }),
  whileSuspended: 'report',
  evaluate: ({ observed: { membership } }) =>
    wait('ClusterUnreachable', `the member list cannot be read: ${membership.why}`, STARTING_RECHECK_MS),
};

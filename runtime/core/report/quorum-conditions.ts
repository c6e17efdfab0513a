/** Builds the conditions of an EtcdQuorum, with one function per condition type. */

import type { ProjectedConditionType } from '../../../api/conditions.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { foreignServiceWarning, isServedByOthers } from '../bootstrap/foreign-members.ts';
import { previousVolumesWarning } from '../bootstrap/previous-volumes.ts';
import { currentCaRotation, describeCaRotation } from '../certificates/ca-change.ts';
import { activeAlarms, isNearQuota } from '../cluster/alarms.ts';
import { historyWarning } from '../cluster/compaction.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { isHealthyVoter, isListed, isSuspended, majority } from '../cluster/state.ts';
import { SUSPENDED } from '../cluster/suspension.ts';
import { expiredInUse } from '../cluster/trust.ts';
import { allPods, isTerminal } from '../pods/member-predicates.ts';
import { measureAdopted, spaceExhausted } from '../repair/space.ts';
import { scaledUpWarning } from '../takeover/report.ts';
import { hasOldMembers, isAdopted } from '../takeover/state/old-members.ts';
import { expansionFailure } from '../updates/volume-expansion.ts';
import { failedChange, failingMembers } from './failed-settings.ts';
import { mayGetNewNode } from './planned.ts';
import { type Cause, type StatusInput, summarizeProblems } from './status-input.ts';
import { evaluateProgress, type Progress } from './waiting.ts';

type State = StatusInput & Progress;

/** How long a seed Pod may wait for its node and volume before that is reported. */
const RESTORE_GRACE_MS = 10_000;

const available = (state: State): ConditionValue => {
  const { s, decision, phase, replicas, serving, voters, isReconciled, membershipChange, notReadyCause } = state;
  const { step, about } = decision;
  if (phase === 'Paused')
    return { status: 'False', reason: 'Paused', message: 'replicas is 0: identity and volumes are kept' };
  if (phase === 'QuorumLost') {
    const fallback =
      about === 'Recovery' ? 'recovery is in progress; see status.operation of the EtcdQuorum' : 'no quorum';
    return {
      status: 'False',
      reason: step.do === 'AskHuman' && step.reason === 'AllDataLost' ? 'AllDataLost' : 'QuorumLost',
      message: 'message' in step ? step.message : fallback,
      ...omitUndefined({ details: 'message' in step ? step.details : undefined }),
    };
  }
  const expired = expiredInUse(s.observed.certificates, s.observed.now);
  if (expired?.role === 'server') return { status: 'False', reason: expired.reason, message: expired.message };
  const failure = handshakeFailure(s);
  if (failure !== undefined && s.occupied.every((slot) => !slot.serving || slot.pod?.tlsFailure !== undefined)) {
    // With mutual TLS, the members may be rejecting only the controller's certificate.
    return { ...failure, status: serving > 0 && s.quorum?.spec.tls?.client?.mutual === true ? 'Unknown' : 'False' };
  }
  // The Pods of a StatefulSet may be ready whatever the state of etcd.
  if (serving > 0 && s.occupied.length === 0 && phase === 'Degraded' && !s.observed.membership.known)
    return { ...notReadyCause, status: 'Unknown' };
  // A second member votes as soon as it is promoted, which is a moment before its Pod is ready.
  const isPromoting = s.quorum?.status.operation?.kind === 'AddMember' && phase !== 'Degraded';
  const voting = isPromoting ? s.occupied.filter((slot) => slot.serving || isHealthyVoter(slot)).length : serving;
  if (s.clusterID !== undefined && serving > 0 && voting >= majority(voters)) {
    const isResizing = membershipChange !== undefined && !isReconciled && phase !== 'Degraded';
    return {
      status: 'True',
      reason: serving >= replicas ? 'QuorumHealthy' : 'QuorumAvailable',
      message: isResizing
        ? 'a quorum is serving while the cluster scales'
        : `${serving} of ${replicas} members are serving`,
    };
  }
  if (hasOldMembers(s) && s.observed.membership.known) {
    return {
      status: 'True',
      reason: 'TakingOver',
      message: 'etcd has quorum, and the old members are still voters',
    };
  }
  // A majority has just confirmed the member list, so etcd has quorum. Kubernetes may still report Pods as not ready,
  // for example because their nodes are unreachable.
  if (
    (phase === 'Degraded' || phase === 'Updating') &&
    s.observed.membership.known &&
    serving > 0 &&
    activeAlarms(s).length === 0
  ) {
    const message = `etcd has quorum, but Kubernetes reports Pods as not ready, so the Service routes clients to only ${serving} of ${replicas} members`;
    return { status: 'True', reason: 'PodsNotReady', message };
  }
  // Another operator's members may be serving clients, which this operator does not check.
  return {
    ...notReadyCause,
    status: hasTrait(notReadyCause.reason, 'dataElsewhere') && isServedByOthers(s) ? 'Unknown' : 'False',
  };
};

/** Whether the current change has exceeded `progressDeadlineSeconds`. */
const isPastDeadline = ({ s: { quorum, observed } }: StatusInput): boolean => {
  const progressing = quorum?.status.conditions?.find(({ type }) => type === 'Progressing');
  if (progressing?.reason === 'DeadlineExceeded') return true;
  const seconds = quorum?.spec.progressDeadlineSeconds ?? 600;
  return progressing?.status === 'True' && observed.now - Date.parse(progressing.lastTransitionTime) > seconds * 1_000;
};

/**
 * Describes what the controller is currently waiting for, as a suffix to the overall progress message. It is added only
 * after the deadline, because otherwise every step would cost a status write. Starting members and an unreadable member
 * list are covered by other messages.
 */
const describeCurrentWait = ({ decision: { about, step }, notReadyCause }: State): string =>
  step.do !== 'Wait' ||
  about === 'MemberList' ||
  about === 'StartingMembers' ||
  hasTrait(step.reason, 'dataRefused') ||
  notReadyCause.message.includes(step.message)
    ? ''
    : `; now: ${step.message}`;

const progressing = (state: State): ConditionValue => {
  const { s, decision, phase, isReconciled, notReadyCause } = state;
  if (isSuspended(s)) return { status: 'False', ...SUSPENDED };
  // The other conditions report the full database, which would hide that the attempt to enlarge it has failed.
  const isFull = decision.step.do === 'AskHuman' && decision.step.reason === 'SpaceExhausted';
  const [notGrown] = isFull ? s.occupied.flatMap((slot) => expansionFailure(s, slot) ?? []) : [];
  if (notGrown !== undefined) return { status: 'False', reason: 'VolumeNotGrown', message: notGrown };
  if (decision.step.do === 'AskHuman') return { ...decision.step, status: 'False' };
  const failed = failedChange(s);
  if (failed !== undefined) return { ...failed, status: 'False' };
  // False, so that the progress deadline starts with the rollout itself.
  if (decision.step.do === 'Wait' && decision.step.reason === 'RolloutQueued')
    return { ...decision.step, status: 'False' };
  // Members keep serving during volume expansion, but the cluster does not match the spec until it completes.
  if (decision.step.do === 'Wait' && decision.step.reason === 'VolumeGrowing')
    return { ...decision.step, status: 'True' };
  if (state.error?.reason === 'VolumeNotGrown') return { ...state.error, status: 'False' };
  const change = isReconciled ? currentCaRotation(s) : undefined;
  if (change !== undefined) return { status: 'True', reason: 'CaChanging', message: describeCaRotation(change) };
  if (isReconciled && isAdopted(s)) {
    const message =
      "the adopted members keep running until one fails or a spec change requires new Pods. They have no continuous backup, restores, EtcdUsers, hash checks or slow member detection, and the operator's PodMonitor does not scrape them: to get these, set spec.takeover.mode to Join";
    return { status: 'False', reason: 'AdoptedInPlace', message };
  }
  if (isReconciled || phase === 'Paused') {
    const reason = phase === 'Paused' ? 'Paused' : 'Settled';
    return { status: 'False', reason, message: 'the cluster matches the spec' };
  }
  if (!isPastDeadline(state)) return { ...notReadyCause, status: 'True' };
  const message = `the change has exceeded progressDeadlineSeconds: ${notReadyCause.message}${describeCurrentWait(state)}`;
  return { status: 'False', reason: 'DeadlineExceeded', message };
};

/** A risk to clients or data that no individual member reports. */
const clusterLevelRisk = ({ s, serving, voters }: StatusInput): Cause | undefined => {
  const other = s.clusterID !== undefined && serving > 0 ? foreignServiceWarning(s) : undefined;
  if (other !== undefined) return { reason: 'ForeignMembers', message: other };
  const previous = previousVolumesWarning(s);
  if (previous !== undefined) return { reason: 'VolumesExist', message: previous };
  // Adopted members have no EtcdMember that could report this.
  const low = isAdopted(s) ? measureAdopted(s).find(({ space }) => isNearQuota(space)) : undefined;
  if (low !== undefined) {
    const message = `${low.name}: its database uses more than 80% of its quota of ${formatBytes(low.space.quota)}`;
    return { reason: 'SpaceLow', message };
  }
  const scaledUp = scaledUpWarning(s);
  if (scaledUp !== undefined) return { reason: 'StatefulSetScaledUp', message: scaledUp };
  if (s.observed.budgetTaken === true && voters > 1) {
    return {
      reason: 'BudgetTaken',
      message: `PodDisruptionBudget ${s.observed.cluster} was not created for this cluster, so a drain may evict a majority of the members at once: delete it and recreate it under another name`,
    };
  }
  const history = historyWarning(s);
  return history === undefined ? undefined : { reason: 'HistoryGrowing', message: history };
};

/** Why the initial restore of a new cluster is not progressing. No member exists yet that could report it. */
const failingRestore = ({ s, decision: { about, step } }: StatusInput): Cause | undefined => {
  const { operation, conditions = [] } = s.quorum?.status ?? {};
  if (operation?.kind !== 'Restore') {
    const isBlocked = about === 'RestoreAtStart' && 'message' in step && !hasTrait(step.reason, 'normalBeforeRestore');
    return isBlocked ? step : undefined;
  }
  const began = Date.parse(operation.since);
  if (s.observed.now - began < RESTORE_GRACE_MS) return undefined;
  const waitsForNode = allPods(s).some((pod) => mayGetNewNode(s, pod));
  if (step.do === 'Wait' && step.reason !== 'Restoring' && !waitsForNode) return step;
  // Every retry looks healthy at first. Setting the condition to False would reset an alert's `for` timer, so the alert
  // would never fire.
  const before = conditions.find(({ type, status }) => type === 'Degraded' && status === 'True');
  if (before === undefined || operation.step !== 'filling') return undefined;
  const failedAt = Date.parse(before.lastTransitionTime);
  const isRetry = allPods(s).every((pod) => pod.deleting || isTerminal(pod) || pod.createdAt >= failedAt);
  return failedAt > began && isRetry ? { reason: before.reason as Reason, message: before.message ?? '' } : undefined;
};

const degraded = (state: State): ConditionValue => {
  const { error, phase, problems, notReadyCause } = state;
  const [problem] = problems;
  if (problem !== undefined) return { ...summarizeProblems(problems, problem.report.reason), status: 'True' };
  if (error !== undefined) return { ...error, status: 'True' };
  if (phase === 'QuorumLost' || phase === 'Degraded') return { ...notReadyCause, status: 'True' };
  const risk = failingRestore(state) ?? clusterLevelRisk(state);
  if (risk !== undefined) return { ...risk, status: 'True' };
  return { status: 'False', reason: phase === 'Paused' ? 'Paused' : 'Settled', message: 'no member reports a problem' };
};

const stalled = (state: State): ConditionValue => {
  const { s, decision, phase, problems, membershipChange } = state;
  const { about, step } = decision;
  if (step.do === 'AskHuman') return { ...step, status: 'True' };
  const failed = failedChange(s) ?? failingMembers(state);
  if (failed !== undefined) return { ...failed, status: 'True' };
  const failing = failingRestore(state);
  if (failing !== undefined && hasTrait(failing.reason, 'stallsBootstrap')) return { ...failing, status: 'True' };
  // A rejected expansion is retried, so the rule that asks for space is not reached.
  const full = step.do === 'GrowVolumes' && isListed(s) ? spaceExhausted.evaluate(s) : undefined;
  if (full?.do === 'AskHuman') return { ...full, status: 'True' };
  // Members that need manual action. With quorum, the controller replaces an unrecoverable member by itself.
  const stuck = problems.find(
    ({ report }) => hasTrait(report.reason, 'dataRefused') || (phase === 'QuorumLost' && report.phase === 'Failed'),
  );
  if (stuck !== undefined) return { ...summarizeProblems([stuck], stuck.report.reason), status: 'True' };
  // The operator waits for the members to return, but the recovery that it offers needs the user's confirmation.
  if (phase === 'QuorumLost' && step.do === 'Wait' && step.details?.recoveryOptions !== undefined)
    return { ...step, status: 'True' };
  if (membershipChange?.reason === 'TakeoverConsent') return { ...membershipChange, status: 'True' };
  // A single member cannot be replaced until replicas is increased. The cluster is healthy, so no other condition
  // reports this.
  if (about === 'BlockedReplacement' && step.do === 'Wait' && s.occupied.length === 1)
    return { ...step, status: 'True' };
  return { status: 'False', reason: 'Settled', message: 'no manual action is needed' };
};

const ready = ({ phase, replicas, serving, isReconciled, notReadyCause }: State): ConditionValue => {
  if (isReconciled)
    return { status: 'True', reason: 'QuorumHealthy', message: `${serving} of ${replicas} members are serving` };
  if (phase === 'Paused') return { status: 'False', reason: 'Paused', message: 'replicas is 0' };
  return { ...notReadyCause, status: 'False' };
};

const synced = ({ s, decision: { about, step }, error }: State): ConditionValue => {
  if (error !== undefined) return { ...error, status: 'False' };
  // Report this only if no member responds, because a single timeout is not significant.
  const isCutOff =
    s.clusterID !== undefined &&
    about === 'MemberList' &&
    s.occupied.length > 0 &&
    s.occupied.every(({ pod }) => pod?.etcd.known !== true);
  return isCutOff
    ? { status: 'False', reason: 'ClusterUnreachable', message: step.do === 'Wait' ? step.message : '' }
    : { status: 'True', reason: 'Settled', message: 'this cluster is managed by the operator' };
};

type AlwaysPresent = ProjectedConditionType | 'Ready' | 'Synced';

export const quorumConditions = (input: StatusInput): Readonly<Record<AlwaysPresent, ConditionValue>> => {
  const state = { ...input, ...evaluateProgress(input) };
  return {
    Available: available(state),
    Progressing: progressing(state),
    Degraded: degraded(state),
    Stalled: stalled(state),
    Ready: ready(state),
    Synced: synced(state),
  };
};

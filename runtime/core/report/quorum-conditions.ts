/** Builds the conditions of an EtcdQuorum, with one function per condition type. */

import type { ProjectedConditionType } from '../../../api/conditions.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { foreignServiceWarning, isServedByOthers } from '../bootstrap/foreign-members.ts';
import { currentCaRotation, describeCaRotation } from '../certificates/ca-change.ts';
import { activeAlarms, isNearQuota } from '../cluster/alarms.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { toConditionStatus } from '../cluster/conditions.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { isHealthyVoter, isSuspended, majority } from '../cluster/state.ts';
import { SUSPENDED } from '../cluster/suspension.ts';
import { expiredInUse } from '../cluster/trust.ts';
import { allPods, isTerminal } from '../pods/member-predicates.ts';
import { measureAdopted } from '../repair/space.ts';
import { describeWrongVersion } from '../rollout/state/revision.ts';
import { scaledUpWarning } from '../takeover/report.ts';
import { hasOldMembers, isAdopted } from '../takeover/state/old-members.ts';
import { expansionFailure } from '../updates/volume-expansion.ts';
import { failedChange, failingMembers } from './failed-settings.ts';
import { mayGetNewNode } from './planned.ts';
import { byUrgency, type Cause, findQuestion, type StatusInput, summarizeProblems } from './status-input.ts';
import { evaluateProgress, type Progress } from './waiting.ts';

type State = StatusInput & Progress;

/** How long a seed Pod may wait for its node and volume before that is reported. */
const RESTORE_GRACE_MS = 10_000;

const causeOfOutage = ({ s, holds }: State): ConditionValue => {
  const outage = holds.find(({ isOutage }) => isOutage);
  const fallback =
    s.quorum?.status.operation?.kind === 'RecoverQuorum'
      ? 'recovery is in progress; see status.operation of the EtcdQuorum'
      : 'no quorum';
  return {
    status: 'False',
    reason: outage?.reason === 'AllDataLost' ? 'AllDataLost' : 'QuorumLost',
    message: outage?.message ?? fallback,
    ...omitUndefined({ details: outage?.details }),
  };
};

/** Why new clients cannot connect, even to members that serve. */
const causeOfTlsFailure = ({ s, serving }: State): ConditionValue | undefined => {
  const expired = expiredInUse(s.observed.certificates, s.observed.now);
  if (expired?.role === 'server') return { status: 'False', reason: expired.reason, message: expired.message };
  const failure = handshakeFailure(s);
  if (failure === undefined || s.occupied.some((slot) => slot.serving && slot.pod?.tlsFailure === undefined))
    return undefined;
  // With mutual TLS, the members may be rejecting only the controller's certificate.
  return { ...failure, status: serving > 0 && s.quorum?.spec.tls?.client?.mutual === true ? 'Unknown' : 'False' };
};

const available = (state: State): ConditionValue => {
  if (state.phase === 'Paused')
    return { status: 'False', reason: 'Paused', message: 'replicas is 0: identity and volumes are kept' };
  return state.phase === 'QuorumLost' ? causeOfOutage(state) : (causeOfTlsFailure(state) ?? availableByMembers(state));
};

const availableByMembers = (state: State): ConditionValue => {
  const { s, phase, replicas, serving, voters, isReconciled, membershipChange, notReadyCause } = state;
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

/** Whether the current change has exceeded `progressDeadlineSeconds`, in which waiting for the network does not count. */
const isPastDeadline = ({ s: { quorum, observed } }: StatusInput): boolean => {
  const progressing = quorum?.status.conditions?.find(({ type }) => type === 'Progressing');
  if (progressing?.reason === 'DeadlineExceeded') return true;
  const { progressDeadlineSeconds = 600, minReadySeconds = 0, replicas = 0 } = quorum?.spec ?? {};
  const seconds = progressDeadlineSeconds + 2 * replicas * minReadySeconds;
  return progressing?.status === 'True' && observed.now - Date.parse(progressing.lastTransitionTime) > seconds * 1_000;
};

/**
 * Describes what the controller is currently waiting for, as a suffix to the overall progress message. It is added only
 * after the deadline, because otherwise every step would cost a status write.
 */
const describeCurrentWait = ({ holds, notReadyCause }: State): string => {
  const hold = holds.find(({ rank, reason }) => rank !== 'symptom' && !hasTrait(reason, 'dataRefused'));
  return hold === undefined || notReadyCause.message.includes(hold.message) ? '' : `; now: ${hold.message}`;
};

/** An expansion that was refused, or that has failed while the database is full, which the other conditions report. */
const failedExpansion = ({ s, holds }: State): Cause | undefined => {
  const isFull = holds.some(({ reason }) => reason === 'SpaceExhausted');
  const [message] = isFull ? s.occupied.flatMap((slot) => expansionFailure(s, slot) ?? []) : [];
  const refusal = holds.find(({ reason, isRefusal }) => isRefusal && reason === 'VolumeNotGrown');
  return refusal ?? (message === undefined ? undefined : { reason: 'VolumeNotGrown', message });
};

const progressing = (state: State): ConditionValue => {
  const { s, holds, phase, isReconciled, notReadyCause } = state;
  if (isSuspended(s)) return { status: 'False', ...SUSPENDED };
  const stopped = failedExpansion(state) ?? findQuestion(state) ?? failedChange(s);
  if (stopped !== undefined) return { ...stopped, status: 'False' };
  const decisive = holds.find(({ isProgressing }) => isProgressing !== undefined);
  if (decisive !== undefined) return { ...decisive, status: toConditionStatus(decisive.isProgressing === true) };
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
  const second = s.observed.budget?.overlappedBy;
  // During a takeover, the old members still need their own budget.
  if (second !== undefined && (s.quorum?.status.takingOver?.oldMembers.length ?? 0) === 0) {
    return {
      reason: 'BudgetTaken',
      message: `PodDisruptionBudget ${second} selects the members too, and Kubernetes cannot evict a Pod that has two budgets: delete it or change its selector`,
    };
  }
  const [wrongVersion] = s.occupied.flatMap((slot) => (slot.serving ? (describeWrongVersion(slot) ?? []) : []));
  return wrongVersion === undefined ? undefined : { reason: 'VersionUnsupported', message: wrongVersion };
};

/** Why the initial restore of a new cluster is not progressing. No member exists yet that could report it. */
const failingRestore = ({ s, holds }: StatusInput): Cause | undefined => {
  const { operation, conditions = [] } = s.quorum?.status ?? {};
  const fault = holds.find(({ isFault }) => isFault);
  if (operation?.kind !== 'Restore') return fault;
  const began = Date.parse(operation.since);
  if (s.observed.now - began < RESTORE_GRACE_MS) return undefined;
  const waitsForNode = allPods(s).some((pod) => mayGetNewNode(s, pod));
  if (fault !== undefined && !waitsForNode) return fault;
  // Every retry looks healthy at first. Setting the condition to False would reset an alert's `for` timer, so the alert
  // would never fire.
  const before = conditions.find(({ type, status }) => type === 'Degraded' && status === 'True');
  if (before === undefined || operation.step !== 'filling') return undefined;
  const failedAt = Date.parse(before.lastTransitionTime);
  const isRetry = allPods(s).every((pod) => pod.deleting || isTerminal(pod) || pod.createdAt >= failedAt);
  return failedAt > began && isRetry ? { reason: before.reason as Reason, message: before.message ?? '' } : undefined;
};

const degraded = (state: State): ConditionValue => {
  const { holds, phase, problems, notReadyCause } = state;
  const [problem] = problems;
  if (problem !== undefined) return { ...summarizeProblems(problems, problem.report.reason), status: 'True' };
  const refusal = holds.find(({ isRefusal }) => isRefusal);
  if (refusal !== undefined) return { ...refusal, status: 'True' };
  if (phase === 'QuorumLost' || phase === 'Degraded') return { ...notReadyCause, status: 'True' };
  const risk = failingRestore(state) ?? clusterLevelRisk(state);
  if (risk !== undefined) return { ...risk, status: 'True' };
  return { status: 'False', reason: phase === 'Paused' ? 'Paused' : 'Settled', message: 'no member reports a problem' };
};

/** With quorum, the controller replaces a member that cannot recover by itself, unless it has rejected its data. */
const stuckMember = ({ phase, problems }: State): Cause | undefined => {
  const stuck = problems.find(
    ({ report }) => hasTrait(report.reason, 'dataRefused') || (phase === 'QuorumLost' && report.phase === 'Failed'),
  );
  return stuck && summarizeProblems([stuck], stuck.report.reason);
};

/** What the user has to do something about. */
const findStall = (state: State): Cause | undefined => {
  const restore = failingRestore(state);
  return (
    findQuestion(state) ??
    failedChange(state.s) ??
    failingMembers(state) ??
    (restore !== undefined && hasTrait(restore.reason, 'stallsBootstrap') ? restore : undefined) ??
    stuckMember(state) ??
    byUrgency(state.holds).find(({ needsUser }) => needsUser) ??
    (state.membershipChange?.reason === 'TakeoverConsent' ? state.membershipChange : undefined)
  );
};

const ready = (state: State, stall: Cause | undefined): ConditionValue => {
  const { phase, replicas, serving, isReconciled, notReadyCause } = state;
  if (phase === 'Paused') return { status: 'False', reason: 'Paused', message: 'replicas is 0' };
  if (!isReconciled) return { ...notReadyCause, status: 'False' };
  return stall === undefined
    ? { status: 'True', reason: 'QuorumHealthy', message: `${serving} of ${replicas} members are serving` }
    : { ...stall, status: 'False' };
};

const synced = ({ s, holds }: State): ConditionValue => {
  // Report a missing member list only if no member responds, because a single timeout is not significant.
  const isCutOff = s.occupied.length > 0 && s.occupied.every(({ pod }) => pod?.etcd.known !== true);
  const hold =
    holds.find(({ isRefusal }) => isRefusal) ??
    holds.find(({ reason, rank }) => isCutOff && reason === 'ClusterUnreachable' && rank === 'symptom');
  return hold === undefined
    ? { status: 'True', reason: 'Settled', message: 'this cluster is managed by the operator' }
    : { ...hold, status: 'False' };
};

type AlwaysPresent = ProjectedConditionType | 'Ready' | 'Synced';

export const quorumConditions = (input: StatusInput): Readonly<Record<AlwaysPresent, ConditionValue>> => {
  const state = { ...input, ...evaluateProgress(input) };
  const stall = findStall(state);
  return {
    Available: available(state),
    Progressing: progressing(state),
    Degraded: degraded(state),
    // Other conditions may still report something for the user to do, such as a certificate that was not renewed.
    Stalled:
      stall === undefined
        ? { status: 'False', reason: 'Settled', message: 'the operator is not waiting for a decision' }
        : { ...stall, status: 'True' },
    Ready: ready(state, stall),
    Synced: synced(state),
  };
};

/** Builds the conditions of an EtcdQuorum, with one function per condition type. */

import type { ProjectedConditionType } from '../../../api/conditions.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { anotherDatabase, isServedByOthers } from '../bootstrap/foreign-members.ts';
import { caChangeMessage, caChangeOf } from '../certificates/ca-change.ts';
import { alarmsIn } from '../cluster/alarms.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { hasOldMembers } from '../cluster/old-members.ts';
import { majority } from '../cluster/state.ts';
import { expiredInUse } from '../cluster/trust.ts';
import { allPods, isTerminal, REFUSALS } from '../pods/member-predicates.ts';
import { type Cause, DATA_ELSEWHERE, type StatusInput, summarize } from './status-input.ts';
import { type Progress, progressOf } from './waiting.ts';

type State = StatusInput & Progress;

/** How long a seed Pod may wait for its node and volume before that is reported. */
const RESTORE_PATIENCE_MS = 10_000;

const available = (state: State): ConditionValue => {
  const { s, decision, phase, replicas, serving, voters, whole, underway, waiting } = state;
  const { step, about } = decision;
  if (phase === 'Paused')
    return { status: 'False', reason: 'Paused', message: 'replicas is 0: identity and volumes are kept' };
  if (phase === 'QuorumLost') {
    const otherwise =
      about === 'Recovery' ? 'recovery is in progress; see status.operation of the EtcdQuorum' : 'no quorum';
    return {
      status: 'False',
      reason: step.do === 'AskHuman' && step.reason === 'AllDataLost' ? 'AllDataLost' : 'QuorumLost',
      message: 'message' in step ? step.message : otherwise,
      ...present({ details: 'message' in step ? step.details : undefined }),
    };
  }
  const expired = expiredInUse(s.observed.certificates, s.observed.now);
  if (expired?.role === 'server') return { status: 'False', reason: expired.reason, message: expired.message };
  const failure = handshakeFailure(s);
  if (failure !== undefined && s.occupied.every((slot) => !slot.serving || slot.pod?.tlsFailure !== undefined)) {
    // With mutual TLS, the members may be rejecting only the controller's certificate.
    return { ...failure, status: serving > 0 && s.quorum?.spec.tls?.client?.mutual === true ? 'Unknown' : 'False' };
  }
  if (s.clusterID !== undefined && serving > 0 && serving >= majority(voters)) {
    const isResizing = underway !== undefined && !whole && phase !== 'Degraded';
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
    alarmsIn(s).length === 0
  ) {
    const message = `etcd has quorum, but Kubernetes reports Pods as not ready, so the Service routes clients to only ${serving} of ${replicas} members`;
    return { status: 'True', reason: 'PodsNotReady', message };
  }
  // Another operator's members may be serving clients, which this operator does not check.
  return { ...waiting, status: DATA_ELSEWHERE.has(waiting.reason) && isServedByOthers(s) ? 'Unknown' : 'False' };
};

/** Whether the current change has exceeded `progressDeadlineSeconds`. */
const isLate = ({ s: { quorum, observed } }: StatusInput): boolean => {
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
const presentWait = ({ decision: { about, step }, waiting }: State): string =>
  step.do !== 'Wait' ||
  about === 'MemberList' ||
  about === 'StartingMembers' ||
  REFUSALS.includes(step.reason) ||
  waiting.message.includes(step.message)
    ? ''
    : `; now: ${step.message}`;

const progressing = (state: State): ConditionValue => {
  const { s, decision, phase, whole, waiting } = state;
  if (decision.step.do === 'AskHuman') return { ...decision.step, status: 'False' };
  // Members keep serving during volume expansion, but the cluster does not match the spec until it completes.
  if (decision.step.do === 'Wait' && decision.step.reason === 'VolumeGrowing')
    return { ...decision.step, status: 'True' };
  if (state.fault?.reason === 'VolumeNotGrown') return { ...state.fault, status: 'False' };
  const change = whole ? caChangeOf(s) : undefined;
  if (change !== undefined) return { status: 'True', reason: 'CaChanging', message: caChangeMessage(change) };
  if (whole || phase === 'Paused') {
    const reason = phase === 'Paused' ? 'Paused' : 'Settled';
    return { status: 'False', reason, message: 'the cluster matches the spec' };
  }
  if (!isLate(state)) return { ...waiting, status: 'True' };
  const message = `the change has exceeded progressDeadlineSeconds: ${waiting.message}${presentWait(state)}`;
  return { status: 'False', reason: 'DeadlineExceeded', message };
};

/** A risk to clients or data that no individual member reports. */
const dangerBeside = ({ s, serving, voters }: StatusInput): Cause | undefined => {
  const other = s.clusterID !== undefined && serving > 0 ? anotherDatabase(s) : undefined;
  if (other !== undefined) return { reason: 'ForeignMembers', message: other };
  return s.observed.budgetTaken === true && voters > 1
    ? {
        reason: 'BudgetTaken',
        message: `PodDisruptionBudget ${s.observed.cluster} was not created for this cluster, so a drain may evict a majority of the members at once: delete it and recreate it under another name`,
      }
    : undefined;
};

/** Why the initial restore of a new cluster is not progressing. No member exists yet that could report it. */
const failingRestore = ({ s, decision: { step } }: StatusInput): Cause | undefined => {
  const { operation, conditions = [] } = s.quorum?.status ?? {};
  if (operation?.kind !== 'Restore') return undefined;
  const began = Date.parse(operation.since);
  if (s.observed.now - began < RESTORE_PATIENCE_MS) return undefined;
  if (step.do === 'Wait' && step.reason !== 'Restoring') return step;
  // Every retry looks healthy at first. Setting the condition to False would reset an alert's `for` timer, so the alert
  // would never fire.
  const before = conditions.find(({ type, status }) => type === 'Degraded' && status === 'True');
  if (before === undefined || operation.step !== 'filling') return undefined;
  const failedAt = Date.parse(before.lastTransitionTime);
  const isNewTry = allPods(s).every((pod) => pod.deleting || isTerminal(pod) || pod.createdAt >= failedAt);
  return failedAt > began && isNewTry ? { reason: before.reason as Reason, message: before.message ?? '' } : undefined;
};

const degraded = (state: State): ConditionValue => {
  const { fault, phase, troubles, waiting } = state;
  const [trouble] = troubles;
  if (trouble !== undefined) return { ...summarize(troubles, trouble.said.reason), status: 'True' };
  if (fault !== undefined) return { ...fault, status: 'True' };
  if (phase === 'QuorumLost' || phase === 'Degraded') return { ...waiting, status: 'True' };
  const danger = failingRestore(state) ?? dangerBeside(state);
  if (danger !== undefined) return { ...danger, status: 'True' };
  return { status: 'False', reason: phase === 'Paused' ? 'Paused' : 'Settled', message: 'no member reports a problem' };
};

const stalled = ({ s, decision: { about, step }, phase, troubles, underway }: State): ConditionValue => {
  if (step.do === 'AskHuman') return { ...step, status: 'True' };
  // Members that need manual action. With quorum, the controller replaces an unrecoverable member by itself.
  const stuck = troubles.find(
    ({ said }) => REFUSALS.includes(said.reason) || (phase === 'QuorumLost' && said.phase === 'Failed'),
  );
  if (stuck !== undefined) return { ...summarize([stuck], stuck.said.reason), status: 'True' };
  if (underway?.reason === 'TakeoverConsent') return { ...underway, status: 'True' };
  // A single member cannot be replaced until replicas is increased. The cluster is healthy, so no other condition
  // reports this.
  if (about === 'BlockedReplacement' && step.do === 'Wait' && s.occupied.length === 1)
    return { ...step, status: 'True' };
  return { status: 'False', reason: 'Settled', message: 'no manual action is needed' };
};

const ready = ({ phase, replicas, serving, whole, waiting }: State): ConditionValue => {
  if (whole)
    return { status: 'True', reason: 'QuorumHealthy', message: `${serving} of ${replicas} members are serving` };
  if (phase === 'Paused') return { status: 'False', reason: 'Paused', message: 'replicas is 0' };
  return { ...waiting, status: 'False' };
};

const synced = ({ s, decision: { about, step }, fault }: State): ConditionValue => {
  if (fault !== undefined) return { ...fault, status: 'False' };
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
  const state = { ...input, ...progressOf(input) };
  return {
    Available: available(state),
    Progressing: progressing(state),
    Degraded: degraded(state),
    Stalled: stalled(state),
    Ready: ready(state),
    Synced: synced(state),
  };
};

/** Makes the conditions of an EtcdQuorum, one function for each type. */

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

/** The Pod that fills a volume may wait this long for a node and for that volume. */
const RESTORE_PATIENCE_MS = 10_000;

const available = (state: State): ConditionValue => {
  const { s, decision, phase, replicas, serving, voters, whole, underway, waiting } = state;
  const { step, about } = decision;
  if (phase === 'Paused')
    return { status: 'False', reason: 'Paused', message: 'replicas is 0: identity and volumes are kept' };
  if (phase === 'QuorumLost') {
    const otherwise =
      about === 'Recovery'
        ? 'the runtime recovers the cluster; status.operation of the EtcdQuorum shows how far it is'
        : 'no quorum';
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
    // With mutual TLS, members may refuse only the certificate of the runtime.
    return { ...failure, status: serving > 0 && s.quorum?.spec.tls?.client?.mutual === true ? 'Unknown' : 'False' };
  }
  if (s.clusterID !== undefined && serving > 0 && serving >= majority(voters)) {
    const isResizing = underway !== undefined && !whole && phase !== 'Degraded';
    return {
      status: 'True',
      reason: serving >= replicas ? 'QuorumHealthy' : 'QuorumAvailable',
      message: isResizing ? 'a quorum serves while the size changes' : `${serving} of ${replicas} members serve`,
    };
  }
  if (hasOldMembers(s) && s.observed.membership.known) {
    return {
      status: 'True',
      reason: 'TakingOver',
      message: 'etcd has its quorum, and old members still vote',
    };
  }
  // A majority has just confirmed the member list, so etcd has its quorum. Kubernetes may call Pods not ready all the same, for
  // example because it has lost contact to their nodes.
  if (
    (phase === 'Degraded' || phase === 'Updating') &&
    s.observed.membership.known &&
    serving > 0 &&
    alarmsIn(s).length === 0
  ) {
    const message = `etcd has its quorum, but Kubernetes calls Pods not ready, so the Service leads clients to only ${serving} of ${replicas} members`;
    return { status: 'True', reason: 'PodsNotReady', message };
  }
  // Members of another operator may serve the clients, and this operator does not check whether they do.
  return { ...waiting, status: DATA_ELSEWHERE.has(waiting.reason) && isServedByOthers(s) ? 'Unknown' : 'False' };
};

/** Whether the present change takes longer than the claim allows. */
const isLate = ({ s: { quorum, observed } }: StatusInput): boolean => {
  const progressing = quorum?.status.conditions?.find(({ type }) => type === 'Progressing');
  if (progressing?.reason === 'DeadlineExceeded') return true;
  const seconds = quorum?.spec.progressDeadlineSeconds ?? 600;
  return progressing?.status === 'True' && observed.now - Date.parse(progressing.lastTransitionTime) > seconds * 1_000;
};

/**
 * What the runtime waits for right now, to add to the message about the whole change. Only for a change that is late: otherwise
 * every step of every change would cost a write. Other messages tell of members that start, and of a member list that cannot be
 * read.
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
  // Members serve while their volumes grow, but the cluster does not have the size that the spec asks for yet.
  if (decision.step.do === 'Wait' && decision.step.reason === 'VolumeGrowing')
    return { ...decision.step, status: 'True' };
  if (state.fault?.reason === 'VolumeNotGrown') return { ...state.fault, status: 'False' };
  const change = whole ? caChangeOf(s) : undefined;
  if (change !== undefined) return { status: 'True', reason: 'CaChanging', message: caChangeMessage(change) };
  if (whole || phase === 'Paused') {
    const reason = phase === 'Paused' ? 'Paused' : 'Settled';
    return { status: 'False', reason, message: 'the cluster is as the claim asks' };
  }
  if (!isLate(state)) return { ...waiting, status: 'True' };
  const message = `the change takes longer than progressDeadlineSeconds: ${waiting.message}${presentWait(state)}`;
  return { status: 'False', reason: 'DeadlineExceeded', message };
};

/** A danger for clients or data that no member reports. */
const dangerBeside = ({ s, serving, voters }: StatusInput): Cause | undefined => {
  const other = s.clusterID !== undefined && serving > 0 ? anotherDatabase(s) : undefined;
  if (other !== undefined) return { reason: 'ForeignMembers', message: other };
  return s.observed.budgetTaken === true && voters > 1
    ? {
        reason: 'BudgetTaken',
        message: `PodDisruptionBudget ${s.observed.cluster} was made for something else, so a drain may take a majority of the members at once: delete it and create it again under another name`,
      }
    : undefined;
};

/** Why the restore with which a new cluster begins does not go on. No member exists yet that could report it. */
const failingRestore = ({ s, decision: { step } }: StatusInput): Cause | undefined => {
  const { operation, conditions = [] } = s.quorum?.status ?? {};
  if (operation?.kind !== 'Restore') return undefined;
  const began = Date.parse(operation.since);
  if (s.observed.now - began < RESTORE_PATIENCE_MS) return undefined;
  if (step.do === 'Wait' && step.reason !== 'Restoring') return step;
  // Each new try looks good at first. If the condition became False for it, an alert would begin to count anew and never fire.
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
  return { status: 'False', reason: phase === 'Paused' ? 'Paused' : 'Settled', message: 'no member is in trouble' };
};

const stalled = ({ s, decision: { about, step }, phase, troubles, underway }: State): ConditionValue => {
  if (step.do === 'AskHuman') return { ...step, status: 'True' };
  // Members that need a person. With a quorum, the runtime itself replaces a member that cannot come back.
  const stuck = troubles.find(
    ({ said }) => REFUSALS.includes(said.reason) || (phase === 'QuorumLost' && said.phase === 'Failed'),
  );
  if (stuck !== undefined) return { ...summarize([stuck], stuck.said.reason), status: 'True' };
  if (underway?.reason === 'TakeoverConsent') return { ...underway, status: 'True' };
  // An only member cannot be replaced until the claim asks for more members. Nothing is wrong, so no other condition tells that.
  if (about === 'BlockedReplacement' && step.do === 'Wait' && s.occupied.length === 1)
    return { ...step, status: 'True' };
  return { status: 'False', reason: 'Settled', message: 'no manual action is needed' };
};

const ready = ({ phase, replicas, serving, whole, waiting }: State): ConditionValue => {
  if (whole) return { status: 'True', reason: 'QuorumHealthy', message: `${serving} of ${replicas} members serve` };
  if (phase === 'Paused') return { status: 'False', reason: 'Paused', message: 'replicas is 0' };
  return { ...waiting, status: 'False' };
};

const synced = ({ s, decision: { about, step }, fault }: State): ConditionValue => {
  if (fault !== undefined) return { ...fault, status: 'False' };
  // Only if no member answers: a single call that ran into its deadline is not worth a report.
  const isCutOff =
    s.clusterID !== undefined &&
    about === 'MemberList' &&
    s.occupied.length > 0 &&
    s.occupied.every(({ pod }) => pod?.etcd.known !== true);
  return isCutOff
    ? { status: 'False', reason: 'ClusterUnreachable', message: step.do === 'Wait' ? step.message : '' }
    : { status: 'True', reason: 'Settled', message: 'the runtime manages this cluster' };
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

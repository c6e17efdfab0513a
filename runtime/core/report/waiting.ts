/** Tells whether a cluster is as its claim asks, and if not, why. */
import type { Reason } from '../../../api/reasons.ts';
import { caChangeMessage, caChangeOf } from '../certificates/ca-change.ts';
import { alarmsIn } from '../cluster/alarms.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { hasConsent, hasOldMembers, isGivenBack } from '../cluster/old-members.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { expiredInUse } from '../cluster/trust.ts';
import { isOutdated } from '../pods/outdated.ts';
import { advice } from '../quorum-loss/recovery-options.ts';
import { trustsOthers } from '../updates/rollout.ts';
import { waitsAfterDrain } from './planned.ts';
import { authGap } from './security.ts';
import { type Cause, DATA_ELSEWHERE, type Phase, type StatusInput, summarize } from './status-input.ts';

/** Reasons of members that do not answer. Without a quorum they say nothing new: they are the loss itself. */
const AWAY = new Set<string>(['NodeLost', 'NotAnswering'] satisfies Reason[]);

const SLOW_JOIN_MS = 30_000;

/** The phases in which every member serves that should, except for those that the runtime itself has stopped. */
const COMPLETE = new Set<Phase>(['Running', 'Updating', 'Moving', 'Growing', 'Shrinking', 'Restoring']);

/** What a joining member waits for. Most members join within seconds. If one does not, the cause is worth the tokens. */
const slowJoin = ({ s, decision: { step } }: StatusInput): string => {
  const since = s.quorum?.status.operation?.since;
  const isSlow = since !== undefined && s.observed.now - Date.parse(since) > SLOW_JOIN_MS;
  return isSlow && step.do === 'Wait' ? `; now: ${step.message}` : '';
};

/** How far a takeover is. Undefined if there is none, or if a person wants the old members to stay for now. */
const takeoverOf = (input: StatusInput): Cause | undefined => {
  const { s, replicas } = input;
  const { step } = input.decision;
  if (!hasOldMembers(s)) return undefined;
  // A person may have to start an old member.
  if (step.do === 'Wait' && (step.reason === 'TakingOver' || step.reason === 'Removing')) return step;
  const { takingOver: { oldMembers = [], size = 0, clusterID = '' } = {} } = s.quorum?.status ?? {};
  const reason = 'TakingOver';
  if (isGivenBack(s)) {
    return { reason, message: 'the claim does not consent to the takeover any more, so the new members leave' };
  }
  if (!hasConsent(s)) {
    const message = `${size - oldMembers.length} of ${size} old members have left, so the takeover can only be finished; set spec.takeover.clusterID to "${clusterID}" again`;
    return { reason: 'TakeoverConsent', message };
  }
  const stay = s.quorum?.spec.takeover?.keepOldMembers === true;
  if (stay && s.occupied.length >= replicas) return undefined;
  return {
    reason,
    message: `new members join the cluster that ran before${stay ? '' : ', then its old members leave'}${slowJoin(input)}`,
  };
};

/**
 * The message stays the same while the size changes, because each change of a condition costs the claim tokens (see
 * docs/design/architecture.md). Other fields of the status tell how many members there are and which one is next.
 */
const underwayOf = (input: StatusInput): Cause | undefined => {
  const { s, phase, replicas } = input;
  const { kind, target } = s.quorum?.status.operation ?? {};
  const takeover = takeoverOf(input);
  if (takeover !== undefined) return takeover;
  const missing = s.clusterID !== undefined && COMPLETE.has(phase) ? replicas - s.occupied.length : 0;
  if (kind === 'RemoveOrphan') {
    const message = `etcd still lists ${target}, of which nothing is left; the runtime removes it from the list`;
    return { reason: 'MemberListOrphan', message };
  }
  if (kind === 'ReplaceMember')
    return {
      reason: 'Replacing',
      message: `${target} is being replaced`,
      details: { members: target === undefined ? [] : [target] },
    };
  if (kind === 'AddMember' || missing > 0) {
    return { reason: 'Adding', message: `members are added until there are ${replicas}${slowJoin(input)}` };
  }
  if (kind === 'RemoveMember' || missing < 0) {
    return { reason: 'Removing', message: `members are removed until ${replicas} are left` };
  }
  return undefined;
};

/** The message stays the same during the restore. Only a step that has to wait for something else gives another one. */
const restoringInPlace = ({ s, decision: { step } }: StatusInput): Cause | undefined => {
  const { operation, restoring } = s.quorum?.status ?? {};
  if (operation?.kind !== 'RestoreInPlace') return undefined;
  if (step.do === 'Wait' && step.reason !== 'Restoring') return step;
  return {
    reason: 'Restoring',
    message: `EtcdRestore ${restoring?.restore ?? '?'} replaces the data of this cluster with that of a snapshot; delete it to bring the cluster's own data back`,
  };
};

/** Whether mutual TLS was turned on or off after the Pod was created. That changes no template. */
const hasOtherClientAuth = ({ pod, member }: Slot): boolean =>
  pod?.deleting === false && (pod.trust?.client !== undefined) !== (member.spec.tls?.client?.mutual === true);

/**
 * Members that do not run what the claim asks for. Crossplane changes the EtcdQuorum and the EtcdMembers one after the other, and
 * gives members a lower minor only later.
 */
const countOutdated = ({ quorum, occupied }: ClusterState): number =>
  occupied.filter(
    (slot) =>
      isOutdated(slot) ||
      hasOtherClientAuth(slot) ||
      (quorum !== undefined && slot.member.spec.version !== quorum.spec.version),
  ).length;

/**
 * How many members the change has reached. A member counts when it serves again, so the message changes once for each. The recorded
 * version also tells what a member ran that is just restarting.
 */
const updating = (s: ClusterState): Cause => {
  const { occupied, quorum } = s;
  if (countOutdated(s) === 0) {
    const change = caChangeOf(s);
    if (change !== undefined) return { reason: 'CaChanging', message: caChangeMessage(change) };
    // While the last member restarts, no running one shows the change any more.
    const before = quorum?.status.conditions?.find(({ type }) => type === 'Progressing');
    if (before?.reason === 'CaChanging') return { reason: 'CaChanging', message: before.message ?? '' };
  }
  const version = quorum?.spec.version;
  const isDone = (slot: Slot): boolean =>
    slot.serving && !isOutdated(slot) && !trustsOthers(s, slot) && slot.member.spec.version === version;
  const runs = ({ pod, serving, member }: Slot): string | undefined =>
    serving && pod?.etcd.known === true ? pod.etcd.value.version : member.status.version;
  const isUpgrade = occupied.some((slot) => runs(slot) !== undefined && runs(slot) !== version);
  const what = isUpgrade ? `etcd ${version}` : 'what the claim asks for';
  return {
    reason: 'RollingOut',
    message: `${occupied.filter(isDone).length} of ${occupied.length} members run ${what}`,
  };
};

/** While no member answers, the runtime cannot see whether alarms are raised. So Ready keeps its last value. */
const hasNoAlarm = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => pod?.etcd.known === true)
    ? alarmsIn(s).length === 0
    : s.quorum?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

/** Why a new client cannot connect with the security that the spec asks for, even if all members serve. */
const accessProblem = (s: ClusterState): Cause | undefined =>
  expiredInUse(s.observed.certificates, s.observed.now) ?? handshakeFailure(s) ?? authGap(s);

/** Why the cluster is not as the claim asks. The most important cause comes first, and only that one is reported. */
const waitingFor = (input: StatusInput, whole: boolean, underway: Cause | undefined): Cause => {
  const { s, decision, fault, phase, replicas, serving, troubles } = input;
  const { step, about } = decision;
  const [trouble] = troubles;
  if (step.do === 'AskHuman') return step;
  if (fault !== undefined) return fault;
  const replacing = restoringInPlace(input);
  if (replacing !== undefined) return replacing;
  const wait = step.do === 'Wait' ? step : undefined;
  if (wait !== undefined && DATA_ELSEWHERE.has(wait.reason)) return wait;
  // If a survivor or a snapshot is left, a person can choose to go on from it. That matters more than any other trouble.
  const wayOut = about === 'Recovery' || advice(s) !== undefined;
  if (wait !== undefined && phase === 'QuorumLost' && wayOut) return wait;
  if (wait !== undefined && about === 'Certificates' && !whole) return wait;
  if (wait?.reason === 'NodeLost' && about === 'RestoreAtStart') return wait;
  if (trouble !== undefined && !(phase === 'QuorumLost' && AWAY.has(trouble.said.reason))) {
    return summarize(troubles, trouble.said.reason);
  }
  if (wait?.reason === 'Downgrading') return wait;
  if (phase === 'Updating') return updating(s);
  const drained = s.occupied.find((slot) => waitsAfterDrain(s, slot));
  if (drained !== undefined && phase === 'Moving') {
    const message = `${drained.member.name} waits for a node after a drain; if its volume is on the drained node, it starts when you uncordon that node`;
    return { reason: 'Unschedulable', message, details: { members: [drained.member.name] } };
  }
  if (phase === 'Resuming') return { reason: 'Starting', message: `${replicas} members start again on their data` };
  if (wait !== undefined && about === 'RestoreAtStart') return wait;
  if (phase === 'Pending' || phase === 'Bootstrapping') {
    // No count of started members here: each change of the message would cost the claim tokens.
    return { reason: 'Bootstrapping', message: `${replicas} members are starting for the first time` };
  }
  if (underway !== undefined && phase !== 'QuorumLost') return underway;
  const gap = wait === undefined && serving === replicas ? accessProblem(s) : undefined;
  if (gap !== undefined) return gap;
  // The member list is missing for a moment, because of an election or a slow call. Then the count of members tells more.
  if (wait !== undefined && (about !== 'MemberList' || serving === 0)) return wait;
  return { reason: 'Starting', message: `${serving} of ${replicas} members serve` };
};

export type Progress = {
  /** The cluster is as the claim asks. */
  readonly whole: boolean;
  /** The change of the member list that is in flight or comes next. */
  readonly underway: Cause | undefined;
  /** Why the cluster is not as the claim asks. */
  readonly waiting: Cause;
};

export const progressOf = (input: StatusInput): Progress => {
  const { s, phase, serving, replicas } = input;
  const outdated = countOutdated(s);
  const whole =
    COMPLETE.has(phase) &&
    s.occupied.length === replicas &&
    serving === replicas &&
    s.quorum?.status.operation === undefined &&
    outdated === 0 &&
    takeoverOf(input) === undefined &&
    hasNoAlarm(s) &&
    accessProblem(s) === undefined;
  const underway = underwayOf(input);
  return { whole, underway, waiting: waitingFor(input, whole, underway) };
};

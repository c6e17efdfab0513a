/** The common input for all parts of a cluster's status: the planner's holds, the member states and the phase. */

import type { ConditionDetails } from '../../../api/conditions.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ActiveHold } from '../cluster/hold.ts';
import { holdsBackWork } from '../cluster/hold.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import { isReplacingData } from '../cluster/seeding-view.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { activeSurge, findStandIn } from '../cluster/surge.ts';
import { findSearchProblem, isCheckingVolumes } from '../lineage/compare-volumes.ts';
import type { Decision } from '../plan.ts';
import { countServing, oldMemberProblem } from '../takeover/report.ts';
import { isPaused } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';
import { type MemberReport, memberReport } from './member-report.ts';
import { phaseInService, plannedOutage } from './planned.ts';

export type Cause = { readonly reason: Reason; readonly message: string; readonly details?: ConditionDetails };

export type Phase = NonNullable<EtcdQuorumStatus['phase']>;

type MemberProblem = { readonly name: string; readonly report: MemberReport };

export type StatusInput = {
  readonly s: ClusterState;
  readonly holds: readonly ActiveHold[];
  readonly phase: Phase;
  readonly replicas: number;
  readonly serving: number;
  readonly voters: number;
  readonly problems: readonly MemberProblem[];
  /** The members that wait for a new node, which is not a problem yet. */
  readonly unscheduled: readonly MemberProblem[];
};

/**
 * Whether this is a new voter that the kubelet has not yet reported as ready while the next member is being added.
 * Without this exception, the cluster would briefly be Degraded after each new member.
 */
const isNewVoter = (s: ClusterState, { member, identity, pod }: Slot): boolean =>
  s.quorum?.status.operation?.kind === 'AddMember' &&
  identity.is === 'verified' &&
  pod?.deleting === false &&
  (member.status.phase === undefined ||
    ['Pending', 'Removed', 'Provisioning', 'Learner'].includes(member.status.phase));

/** Whether the member is joining or leaving because of scaling or a move, in which case it is not expected to serve. */
const isJoiningOrLeaving = (s: ClusterState, slot: Slot): boolean => {
  const { kind, target } = s.quorum?.status.operation ?? {};
  const isMoving = kind === 'ReplaceMember' && activeSurge(s)?.member === target && findStandIn(s)?.serving === true;
  const isTarget = (kind === 'AddMember' || kind === 'RemoveMember' || isMoving) && target === slot.member.name;
  return isTarget || isNewVoter(s, slot);
};

/** The hold that only the user can end, as opposed to one that the operator keeps working on. */
export const findQuestion = ({ holds }: Pick<StatusInput, 'holds'>): ActiveHold | undefined =>
  byUrgency(holds).find((hold) => hold.do === 'AskHuman');

/** An outage comes first, and a refused step last, because a rule's own hold says what the refusal leads to. */
export const byUrgency = (holds: readonly ActiveHold[]): readonly ActiveHold[] => {
  const rank = ({ isOutage, isRefusal }: ActiveHold): number => (isRefusal ? 2 : isOutage ? 0 : 1);
  return holds.toSorted((a, b) => rank(a) - rank(b));
};

type PhaseInput = Omit<StatusInput, 'phase'>;

const phaseBeforeBootstrap = (input: PhaseInput): Phase => {
  const { operation, bootstrap } = input.s.quorum?.status ?? {};
  if (findQuestion(input) !== undefined) return 'Failed';
  if ((bootstrap ?? operation) !== undefined) return 'Bootstrapping';
  return input.replicas === 0 ? 'Paused' : 'Pending';
};

const phaseOnRecreatedVolumes = ({ s, holds }: PhaseInput): Phase => {
  if (s.quorum?.status.restoring !== undefined) return 'Restoring';
  const reason = (holds.find(({ rank }) => rank === 'cause') ?? findSearchProblem(s))?.reason;
  return reason === undefined || reason === 'Returning' ? 'Resuming' : 'Degraded';
};

const phaseWithoutQuorum = ({ s, holds }: PhaseInput, problemMembers: ReadonlySet<string>): Phase | undefined => {
  const { operation, phase } = s.quorum?.status ?? {};
  if (operation?.kind === 'RecoverQuorum') return 'QuorumLost';
  const outage = holds.find(({ isOutage }) => isOutage);
  if (outage !== undefined) return (outage.needsUser ? undefined : plannedOutage(s, problemMembers)) ?? 'QuorumLost';
  // A step that writes the status has ended the plan before the rules that would have seen the end of the outage.
  const isUnexamined = !holds.some(({ holdsBack }) => holdsBackWork(holdsBack, 'Recovery'));
  return phase === 'QuorumLost' && !s.observed.membership.known && isUnexamined ? phase : undefined;
};

const phaseWithQuorum = (input: PhaseInput, problemMembers: ReadonlySet<string>): Phase => {
  const { s, serving, replicas } = input;
  if (findQuestion(input) !== undefined && serving === 0) return 'Failed';
  // The restore is blocked, for example by a lost node, an image pull or a damaged snapshot.
  if (findRestoreBlocker(input) !== undefined) return 'Degraded';
  // The cluster has bootstrapped, but some members have not served yet.
  if (s.quorum?.status.phase === 'Bootstrapping' && serving < Math.min(replicas, s.occupied.length))
    return 'Bootstrapping';
  if (oldMemberProblem(s) !== undefined) return 'Degraded';
  const down = s.occupied.filter((slot) => !slot.serving && !isJoiningOrLeaving(s, slot));
  return phaseInService(s, down, problemMembers);
};

/** What keeps a restore in place that has stopped the members from going on. */
export const findRestoreBlocker = ({ holds }: Pick<StatusInput, 'holds'>): ActiveHold | undefined =>
  holds.find(({ holdsBack, reason }) => holdsBack === 'RestoreInPlace' && reason !== 'Restoring');

const determinePhase = (input: PhaseInput): Phase => {
  const { s, holds, problems } = input;
  // The controller has created nothing for this cluster yet, although another operator may be serving its data.
  if (holds.some(({ reason }) => hasTrait(reason, 'dataElsewhere'))) return 'Pending';
  if (s.clusterID === undefined) return phaseBeforeBootstrap(input);
  if (isPaused(s)) return 'Paused';
  // A deleted cluster is resuming from its retained volumes.
  if (s.quorum?.status.returning !== undefined) return 'Resuming';
  if (
    isCheckingVolumes(s) &&
    findQuestion(input) === undefined &&
    problems.length === 0 &&
    !isReplacingData(s.quorum?.status)
  )
    return phaseOnRecreatedVolumes(input);
  const problemMembers = new Set(problems.map(({ name }) => name));
  return phaseWithoutQuorum(input, problemMembers) ?? phaseWithQuorum(input, problemMembers);
};

/** These steps write the status before the cluster ID or the volumes that they bring about have been observed. */
const PHASE_AFTER_STEP: Partial<Record<Step['do'], Phase>> = {
  BeginReturn: 'Resuming',
  TakeBack: 'Resuming',
  CompleteRecovery: 'Restoring',
};

/** A member that is only slow must not provide the reason while another one is down. */
const urgency = ({ report }: MemberProblem): number => Number(!['MemberSlow', 'MemoryLow'].includes(report.reason));

export const buildStatusInput = (
  { clusterState: s, holds, step, isRetry }: Decision,
  { spec, status }: ObservedQuorum,
): StatusInput => {
  const { membership } = s.observed;
  const reports = s.slots.map((slot) => ({ name: slot.member.name, report: memberReport(s, slot) }));
  const input: Omit<StatusInput, 'phase'> = {
    s,
    holds,
    replicas: spec.replicas,
    serving: countServing(s),
    voters: membership.known
      ? membership.value.members.filter(({ isLearner }) => !isLearner).length
      : (status.voters?.length ?? spec.replicas) + statefulSetMembers(s).length,
    problems: reports.filter(({ report }) => report.isProblem).toSorted((a, b) => urgency(b) - urgency(a)),
    unscheduled: reports.filter(({ report }) => !report.isProblem && report.reason === 'Unschedulable'),
  };
  return { ...input, phase: (isRetry ? undefined : PHASE_AFTER_STEP[step.do]) ?? determinePhase(input) };
};

/** Summarizes the problems of these members in one condition. The first one provides the reason. */
export const summarizeProblems = (problems: StatusInput['problems'], reason: Reason): Cause => ({
  reason,
  message: problems.map(({ name, report }) => `${name}: ${report.message}`).join('; '),
  details: { members: problems.map(({ name }) => name), summarizesMembers: true },
});

/** The common input for all parts of a cluster's status: the planner's decision, the member states and the phase. */

import type { ConditionDetails } from '../../../api/conditions.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { activeSurge, findStandIn } from '../cluster/surge.ts';
import { findSearchProblem } from '../lineage/compare-volumes.ts';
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
  readonly decision: Decision;
  /** Why the API server or etcd rejected the step. */
  readonly error: Cause | undefined;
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

const determinePhase = ({ s, decision, replicas, serving, problems }: Omit<StatusInput, 'phase'>): Phase => {
  const { step, about } = decision;
  const { operation, bootstrap, phase } = s.quorum?.status ?? {};
  // The controller has created nothing for this cluster yet, although another operator may be serving its data.
  if ('reason' in step && hasTrait(step.reason, 'dataElsewhere')) return 'Pending';
  // These steps write the status before the cluster ID or the reattached volumes have been observed.
  if (step.do === 'BeginReturn' || step.do === 'TakeBack') return 'Resuming';
  if (s.clusterID === undefined) {
    if (step.do === 'AskHuman') return 'Failed';
    if (bootstrap !== undefined || (about === 'RestoreAtStart' && operation !== undefined)) return 'Bootstrapping';
    return replicas === 0 ? 'Paused' : 'Pending';
  }
  if (isPaused(s)) return 'Paused';
  // A deleted cluster is resuming from its retained volumes.
  if (s.quorum?.status.returning !== undefined) return 'Resuming';
  if (about === 'RecreatedVolumes' && step.do !== 'AskHuman' && problems.length === 0) {
    if (s.quorum?.status.restoring !== undefined) return 'Restoring';
    const reason = step.do === 'Wait' ? step.reason : findSearchProblem(s)?.reason;
    return reason === undefined || reason === 'Returning' ? 'Resuming' : 'Degraded';
  }
  const problemMembers = new Set(problems.map(({ name }) => name));
  const outage = about === 'QuorumLost' && step.do !== 'AskHuman' ? plannedOutage(s, problemMembers) : undefined;
  if (outage !== undefined) return outage;
  // This status is written together with the new cluster ID, after which only the other members have to be added.
  if (step.do === 'CompleteRecovery' && operation === undefined) return 'Restoring';
  if (about === 'QuorumLost' || about === 'Recovery' || (about === 'DataLost' && step.do !== 'Wait'))
    return 'QuorumLost';
  if (step.do === 'AskHuman' && serving === 0) return 'Failed';
  // The restore is blocked, for example by a lost node, an image pull or a damaged snapshot.
  if (operation?.kind === 'RestoreInPlace' && step.do === 'Wait' && step.reason !== 'Restoring') return 'Degraded';
  // The cluster has bootstrapped, but some members have not served yet.
  if (phase === 'Bootstrapping' && serving < replicas && serving < s.occupied.length) return 'Bootstrapping';
  if (oldMemberProblem(s) !== undefined) return 'Degraded';
  return phaseInService(
    s,
    s.occupied.filter((slot) => !slot.serving && !isJoiningOrLeaving(s, slot)),
    problemMembers,
  );
};

/** A member that is only slow must not provide the reason while another one is down. */
const urgency = ({ report }: MemberProblem): number => Number(!['MemberSlow', 'MemoryLow'].includes(report.reason));

export const buildStatusInput = (
  decision: Decision,
  { spec, status }: ObservedQuorum,
  error: Cause | undefined,
): StatusInput => {
  const { clusterState: s } = decision;
  const { membership } = s.observed;
  const reports = s.slots.map((slot) => ({ name: slot.member.name, report: memberReport(s, slot) }));
  const input: Omit<StatusInput, 'phase'> = {
    s,
    decision,
    error,
    replicas: spec.replicas,
    serving: countServing(s),
    voters: membership.known
      ? membership.value.members.filter(({ isLearner }) => !isLearner).length
      : (status.voters?.length ?? spec.replicas) + statefulSetMembers(s).length,
    problems: reports.filter(({ report }) => report.isProblem).toSorted((a, b) => urgency(b) - urgency(a)),
    unscheduled: reports.filter(({ report }) => !report.isProblem && report.reason === 'Unschedulable'),
  };
  return { ...input, phase: determinePhase(input) };
};

/** Summarizes the problems of these members in one condition. The first one provides the reason. */
export const summarizeProblems = (problems: StatusInput['problems'], reason: Reason): Cause => ({
  reason,
  message: problems.map(({ name, report }) => `${name}: ${report.message}`).join('; '),
  details: { members: problems.map(({ name }) => name), summarizesMembers: true },
});

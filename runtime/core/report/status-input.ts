/** What all parts of a cluster's status are made from: the decision of the pass, how the members are, and the phase. */
import type { ConditionDetails } from '../../../api/conditions.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import { isPaused } from '../cluster/old-members.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Decision } from '../plan.ts';
import { type MemberReport, memberReport } from './member-report.ts';
import { phaseInService, plannedOutage } from './planned.ts';

export type Cause = { readonly reason: Reason; readonly message: string; readonly details?: ConditionDetails };

export type Phase = NonNullable<EtcdQuorumStatus['phase']>;

export type StatusInput = {
  readonly s: ClusterState;
  readonly decision: Decision;
  /** Why the API server or etcd refused the step. */
  readonly fault: Cause | undefined;
  readonly phase: Phase;
  readonly replicas: number;
  readonly serving: number;
  readonly voters: number;
  readonly troubles: readonly { readonly name: string; readonly said: MemberReport }[];
};

/** With these reasons, no member has the data of the cluster, but other Pods or volumes may have it. */
export const DATA_ELSEWHERE = new Set<string>([
  'ForeignMembers',
  'EtcdMemberMissing',
  'TakeoverBlocked',
  'TakeoverConsent',
] satisfies Reason[]);

/**
 * A new voter that the kubelet has not reported ready yet, while the runtime adds the next member. Without this exception, the
 * cluster would be Degraded for a moment after each new member.
 */
const isNewcomer = (s: ClusterState, { member, identity, pod }: Slot): boolean =>
  s.quorum?.status.operation?.kind === 'AddMember' &&
  identity.is === 'proven' &&
  pod?.deleting === false &&
  (member.status.phase === undefined ||
    ['Pending', 'Removed', 'Provisioning', 'Learner'].includes(member.status.phase));

/** A member that joins or leaves because the size changes. It need not serve. */
const isComingOrGoing = (s: ClusterState, slot: Slot): boolean => {
  const { kind, target } = s.quorum?.status.operation ?? {};
  const isTarget = (kind === 'AddMember' || kind === 'RemoveMember') && target === slot.member.name;
  return isTarget || isNewcomer(s, slot);
};

const phaseOf = ({ s, decision, replicas, serving, troubles }: Omit<StatusInput, 'phase'>): Phase => {
  const { step, about } = decision;
  const { operation, bootstrap, phase } = s.quorum?.status ?? {};
  // The runtime has made nothing for this cluster yet, even if another operator serves its data.
  if ('reason' in step && DATA_ELSEWHERE.has(step.reason)) return 'Pending';
  if (s.clusterID === undefined) {
    if (step.do === 'AskHuman') return 'Failed';
    if (bootstrap !== undefined || (about === 'RestoreAtStart' && operation !== undefined)) return 'Bootstrapping';
    return replicas === 0 ? 'Paused' : 'Pending';
  }
  if (isPaused(s)) return 'Paused';
  // All members of a deleted cluster start again on their volumes.
  if (s.quorum?.status.returning !== undefined) return 'Resuming';
  const troubled = new Set(troubles.map(({ name }) => name));
  const outage = about === 'QuorumLost' && step.do !== 'AskHuman' ? plannedOutage(s, troubled) : undefined;
  if (outage !== undefined) return outage;
  // The report is written together with the new cluster ID. From then on only members are missing.
  if (step.do === 'CompleteRecovery' && operation === undefined) return 'Restoring';
  if (about === 'QuorumLost' || about === 'Recovery' || (about === 'DataLost' && step.do !== 'Wait'))
    return 'QuorumLost';
  if (step.do === 'AskHuman' && serving === 0) return 'Failed';
  // What the restore waits for, if not for its own next step: a lost node, an image, a damaged snapshot.
  if (operation?.kind === 'RestoreInPlace' && step.do === 'Wait' && step.reason !== 'Restoring') return 'Degraded';
  // The cluster has formed, but some members have never served yet.
  if (phase === 'Bootstrapping' && serving < replicas && serving < s.occupied.length) return 'Bootstrapping';
  return phaseInService(
    s,
    s.occupied.filter((slot) => !slot.serving && !isComingOrGoing(s, slot)),
    troubled,
  );
};

export const buildStatusInput = (
  decision: Decision,
  { spec, status }: ObservedQuorum,
  fault: Cause | undefined,
): StatusInput => {
  const { clusterState: s } = decision;
  const { membership } = s.observed;
  const input = {
    s,
    decision,
    fault,
    replicas: spec.replicas,
    serving: s.occupied.filter(({ serving }) => serving).length,
    voters: membership.known
      ? membership.value.members.filter(({ isLearner }) => !isLearner).length
      : (status.voters?.length ?? spec.replicas),
    troubles: s.slots.flatMap((slot) => {
      const said = memberReport(s, slot);
      return said.trouble ? [{ name: slot.member.name, said }] : [];
    }),
  };
  return { ...input, phase: phaseOf(input) };
};

/** Summarizes the problems of these members in one condition. The first one provides the reason. */
export const summarize = (troubles: StatusInput['troubles'], reason: Reason): Cause => ({
  reason,
  message: troubles.map(({ name, said }) => `${name}: ${said.message}`).join('; '),
  details: { members: troubles.map(({ name }) => name), summarizesMembers: true },
});

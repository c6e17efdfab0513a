/**
 * The members of an etcd cluster that this one takes over. They ran before it and have no EtcdMember. New members join them, and
 * then they leave. Until the last one has left, they count for the quorum.
 */
import type { EtcdMember, EtcdMemberStatus } from '../../ports/etcd.ts';
import { knownOr } from './fact.ts';
import type { ObservedOldMember, ObservedQuorum } from './observed.ts';
import { type ClusterState, isHealthyVoter } from './state.ts';

/** Whether the claim takes a cluster over, and old members may still be there. A cluster that has formed by itself takes none over. */
export const mayHaveOldMembers = ({ spec, status }: ObservedQuorum): boolean =>
  status.takingOver === undefined
    ? spec.takeover !== undefined && status.bootstrap === undefined
    : status.takingOver.oldMembers.length > 0;

/** Whether the claim asks for a takeover that has not begun. */
export const isBeforeTakeover = (quorum: ObservedQuorum | undefined): boolean =>
  quorum !== undefined && mayHaveOldMembers(quorum) && quorum.status.takingOver === undefined;

/** The Service that leads to the old members. The Go operator gives it the name of the cluster. */
export const oldService = ({ spec }: ObservedQuorum, cluster: string): string => spec.takeover?.service ?? cluster;

/** The old members that etcd still lists, as far as its list is known. */
export const oldMembersIn = ({ quorum, observed }: ClusterState): readonly EtcdMember[] => {
  const recorded = quorum?.status.takingOver?.oldMembers ?? [];
  return observed.membership.known
    ? observed.membership.value.members.filter(({ id }) => recorded.some((old) => old.id === id))
    : [];
};

/** Where the old member with this ID runs. */
const placeOf = ({ clusterID, observed }: ClusterState, id: string): ObservedOldMember | undefined =>
  knownOr(observed.oldMembers, []).find(
    ({ etcd }) => etcd.known && etcd.value.memberId === id && etcd.value.clusterId === clusterID,
  );

/** Name of the Pod in which the old member with this ID runs. */
export const oldMemberPod = (s: ClusterState, id: string): string | undefined => placeOf(s, id)?.name;

const answerOf = (s: ClusterState, id: string): EtcdMemberStatus | undefined =>
  knownOr<EtcdMemberStatus | undefined>(placeOf(s, id)?.etcd, undefined);

type RecordedOldMember = { readonly id: string; readonly name: string; readonly answer: EtcdMemberStatus | undefined };

/** What the recorded old members answer. It needs no member list. */
export const answersOfOld = (s: ClusterState): readonly RecordedOldMember[] =>
  (s.quorum?.status.takingOver?.oldMembers ?? []).map(({ id, name }) => ({ id, name, answer: answerOf(s, id) }));

/**
 * Whether old members may run beside a recovered cluster, or come back later. The runtime cannot stop them, so only an empty Service
 * proves that they are gone. Another `spec.takeover` may name another Service, and without it the runtime asks none.
 */
export const mayOldMembersRun = ({ quorum, observed: { oldMembers } }: ClusterState): boolean =>
  quorum !== undefined &&
  mayHaveOldMembers(quorum) &&
  !(quorum.spec.takeover !== undefined && oldMembers?.known === true && oldMembers.value.length === 0);

/** Whether old members may still have a vote. Without a member list, the record of the takeover decides. */
export const hasOldMembers = (s: ClusterState): boolean =>
  s.observed.membership.known ? oldMembersIn(s).length > 0 : (s.quorum?.status.takingOver?.oldMembers ?? []).length > 0;

/** Where the old member with this ID runs, if it votes and knows its leader. */
export const healthyOldMember = (s: ClusterState, id: string): ObservedOldMember | undefined =>
  answerOf(s, id)?.leaderId !== undefined && oldMembersIn(s).some((old) => old.id === id && !old.isLearner)
    ? placeOf(s, id)
    : undefined;

/** Whether the voter with this ID is healthy, be it a new member or an old one. */
export const isHealthy = (s: ClusterState, id: string): boolean =>
  s.occupied.some((slot) => slot.memberID === id && isHealthyVoter(slot)) || healthyOldMember(s, id) !== undefined;

/** Whether an old member has left. From then on, the takeover can only be finished. */
const hasLeft = (s: ClusterState): boolean => {
  const { takingOver } = s.quorum?.status ?? {};
  return (
    takingOver !== undefined &&
    (s.observed.membership.known ? oldMembersIn(s) : takingOver.oldMembers).length < takingOver.size
  );
};

export const hasConsent = ({ quorum }: ClusterState): boolean =>
  quorum?.status.takingOver !== undefined && quorum.spec.takeover?.clusterID === quorum.status.takingOver.clusterID;

/** Whether a person has taken the consent back in time. Then the new members leave, and the old ones go on as before. */
export const isGivenBack = (s: ClusterState): boolean => hasOldMembers(s) && !hasConsent(s) && !hasLeft(s);

/** Whether the claim pauses the cluster. During a takeover it cannot pause, since the old members need the votes of the new ones. */
export const isPaused = (s: ClusterState): boolean => s.quorum?.spec.replicas === 0 && !hasOldMembers(s);

/** How many members this operator should run. */
export const wantedSize = (s: ClusterState): number => {
  if (isGivenBack(s)) return 0;
  const replicas = s.quorum?.spec.replicas ?? 0;
  return replicas === 0 && hasOldMembers(s) ? s.occupied.length : replicas;
};

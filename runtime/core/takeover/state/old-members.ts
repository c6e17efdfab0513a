/**
 * Queries about the old members of a takeover, which predate this cluster and have no EtcdMember. The new members join
 * them, after which they are removed. Until then, they count towards quorum.
 */

import type { EtcdMember, EtcdMemberStatus } from '../../../ports/etcd.ts';
import { knownOr } from '../../cluster/fact.ts';
import type { ObservedOldMember, ObservedQuorum } from '../../cluster/observed.ts';
import { type ClusterState, isHealthyVoter, isSuspended } from '../../cluster/state.ts';
import { surgeSize } from '../../cluster/surge.ts';
import { hasSpecChanged } from './adopted-spec.ts';

/** Whether this is a takeover whose old members may still exist. A cluster that bootstrapped itself never is. */
export const mayHaveOldMembers = ({ spec, status }: ObservedQuorum): boolean =>
  status.takingOver === undefined
    ? spec.takeover !== undefined && status.bootstrap === undefined
    : status.takingOver.oldMembers.length > 0;

/** Whether the spec requests a takeover that has not begun. */
export const isBeforeTakeover = (quorum: ObservedQuorum | undefined): boolean =>
  quorum !== undefined && mayHaveOldMembers(quorum) && quorum.status.takingOver === undefined;

/** The Service that selects the old members. cozystack/etcd-operator names it after the cluster. */
export const oldService = ({ spec, status }: ObservedQuorum, cluster: string): string =>
  spec.takeover?.service ?? status.takingOver?.service ?? cluster;

/** The old members that etcd still lists. Empty if the member list is unknown. */
export const listedOldMembers = ({ quorum, observed }: ClusterState): readonly EtcdMember[] => {
  const recorded = quorum?.status.takingOver?.oldMembers ?? [];
  return observed.membership.known
    ? observed.membership.value.members.filter(({ id }) => recorded.some((old) => old.id === id))
    : [];
};

/** The endpoint of the old member with this ID. */
const findOldMember = ({ clusterID, observed }: ClusterState, id: string): ObservedOldMember | undefined =>
  knownOr(observed.oldMembers, []).find(
    ({ etcd }) => etcd.known && etcd.value.memberId === id && etcd.value.clusterId === clusterID,
  );

/** Name of the Pod in which the old member with this ID runs. */
export const oldMemberPod = (s: ClusterState, id: string): string | undefined => findOldMember(s, id)?.name;

const oldMemberStatus = (s: ClusterState, id: string): EtcdMemberStatus | undefined =>
  knownOr<EtcdMemberStatus | undefined>(findOldMember(s, id)?.etcd, undefined);

type RecordedOldMember = { readonly id: string; readonly name: string; readonly answer: EtcdMemberStatus | undefined };

/** The responses of the recorded old members. Works without a member list. */
export const oldMemberStatuses = (s: ClusterState): readonly RecordedOldMember[] =>
  (s.quorum?.status.takingOver?.oldMembers ?? []).map(({ id, name }) => ({ id, name, answer: oldMemberStatus(s, id) }));

/**
 * Whether old members may be running alongside a recovered cluster, or return later. The controller cannot stop them,
 * so only a Service without endpoints shows that they are gone. That requires `spec.takeover`, because the Service may
 * have any name and none is queried without it.
 */
export const mayOldMembersRun = ({ quorum, observed: { oldMembers, oldPods = [] } }: ClusterState): boolean =>
  quorum !== undefined &&
  mayHaveOldMembers(quorum) &&
  !(quorum.spec.takeover !== undefined && oldMembers?.known === true && oldMembers.value.length + oldPods.length === 0);

/** Whether old members may still be voters. Without a member list, this falls back to the takeover record. */
export const hasOldMembers = (s: ClusterState): boolean =>
  s.observed.membership.known
    ? listedOldMembers(s).length > 0
    : (s.quorum?.status.takingOver?.oldMembers ?? []).length > 0;

/** The endpoint of the old member with this ID, if it is a voter and has a leader. */
export const healthyOldMember = (s: ClusterState, id: string): ObservedOldMember | undefined =>
  oldMemberStatus(s, id)?.leaderId !== undefined && listedOldMembers(s).some((old) => old.id === id && !old.isLearner)
    ? findOldMember(s, id)
    : undefined;

/** Whether the voter with this ID, new or old, is healthy. */
export const isHealthy = (s: ClusterState, id: string): boolean =>
  s.occupied.some((slot) => slot.memberID === id && isHealthyVoter(slot)) || healthyOldMember(s, id) !== undefined;

/** Whether an old member has left, after which the takeover can no longer be rolled back. */
const hasOldMemberLeft = (s: ClusterState): boolean => {
  const { takingOver } = s.quorum?.status ?? {};
  return (
    takingOver !== undefined &&
    (s.observed.membership.known ? listedOldMembers(s) : takingOver.oldMembers).length < takingOver.size
  );
};

export const isTakeoverConfirmed = ({ quorum }: ClusterState): boolean =>
  quorum?.status.takingOver !== undefined && quorum.spec.takeover?.clusterID === quorum.status.takingOver.clusterID;

/** Whether the user withdrew the confirmation in time. The new members then leave and the old ones carry on. */
export const isTakeoverRolledBack = (s: ClusterState): boolean =>
  hasOldMembers(s) && !isTakeoverConfirmed(s) && !hasOldMemberLeft(s);

/**
 * Whether the old members are adopted in place, so that no new member is needed. Reverting a spec change before an old
 * member has left returns the cluster to this state.
 */
export const isAdopted = (s: ClusterState): boolean => {
  const record = s.quorum?.status.takingOver;
  if (record === undefined || s.quorum?.spec.takeover?.mode !== 'InPlace') return false;
  return isTakeoverConfirmed(s) && !hasOldMemberLeft(s) && !hasSpecChanged(s, record);
};

/** Whether the cluster is paused. It cannot be during a takeover, because the old members need the new ones' votes. */
export const isPaused = (s: ClusterState): boolean =>
  s.quorum?.spec.replicas === 0 &&
  !hasOldMembers(s) &&
  // The Pods of a suspended cluster are not stopped.
  !(isSuspended(s) && s.occupied.some(({ pod }) => pod !== undefined));

/** How many members this operator should run. */
export const desiredSize = (s: ClusterState): number => {
  if (isTakeoverRolledBack(s) || isAdopted(s)) return 0;
  const replicas = s.quorum?.spec.replicas ?? 0;
  return replicas === 0 && hasOldMembers(s) ? s.occupied.length : replicas + surgeSize(s);
};

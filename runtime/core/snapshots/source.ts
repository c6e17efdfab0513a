/** Chooses the member from which a snapshot is taken. */
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { Fact } from '../cluster/fact.ts';

export type Candidate = {
  /** Name of the EtcdMember. */
  readonly member: string;
  readonly status: Fact<EtcdMemberStatus>;
};

export type Choice =
  | { readonly member: string; readonly status: EtcdMemberStatus }
  /** Why each member was rejected, on one line. */
  | { readonly none: string };

const rejectionReason = (status: EtcdMemberStatus, clusterID: string): string | undefined => {
  if (status.clusterId !== clusterID) return `it serves cluster ${status.clusterId}, not ${clusterID}`;
  if (status.isLearner) return 'it is a learner, so it may lack the latest writes';
  if (status.leaderId === undefined) return 'it has no leader, so it may lack the latest writes';
  const corrupt = status.errors.find((error) => error.includes('CORRUPT'));
  return corrupt === undefined ? undefined : `it reports ${corrupt}`;
};

/**
 * Chooses the follower with the highest applied index, and the leader only as a fallback, because reading the whole
 * database slows a member down. Members that may lack writes or have a CORRUPT alarm are never chosen.
 */
export const chooseSource = (candidates: readonly Candidate[], clusterID: string): Choice => {
  const eligible: { member: string; status: EtcdMemberStatus }[] = [];
  const rejected: string[] = [];
  for (const { member, status } of candidates) {
    const why = status.known ? rejectionReason(status.value, clusterID) : status.why;
    if (why === undefined && status.known) eligible.push({ member, status: status.value });
    else rejected.push(`${member}: ${why}`);
  }
  const leads = ({ status }: { status: EtcdMemberStatus }): number => Number(status.leaderId === status.memberId);
  const [best] = eligible.toSorted(
    (a, b) =>
      leads(a) - leads(b) ||
      (a.status.raftAppliedIndex === b.status.raftAppliedIndex
        ? a.member < b.member
          ? -1
          : 1
        : a.status.raftAppliedIndex > b.status.raftAppliedIndex
          ? -1
          : 1),
  );
  return best ?? { none: rejected.length === 0 ? 'no members found' : rejected.join('; ') };
};

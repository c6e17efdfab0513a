/** Chooses the member from which a snapshot is taken. */
import { type EtcdHashKv, type EtcdMemberStatus, MAX_HASHED_BYTES } from '../../ports/etcd.ts';
import type { Fact } from '../cluster/fact.ts';
import { membersAhead, type Revisions } from '../hash-check/revision-verdicts.ts';

export type Candidate = {
  /** Name of the EtcdMember. */
  readonly member: string;
  readonly status: Fact<EtcdMemberStatus>;
};

export type Source = { readonly member: string; readonly status: EtcdMemberStatus };

export type Ranking =
  | readonly [Source, ...Source[]]
  /** Why each member was rejected, on one line. */
  | { readonly none: string };

const rejectionReason = (
  status: EtcdMemberStatus,
  clusterID: string,
  corruptMembers: readonly string[],
  final: boolean,
): string | undefined => {
  if (status.clusterId !== clusterID) return `it serves cluster ${status.clusterId}, not ${clusterID}`;
  if (status.isLearner) return 'it is a learner, so it may lack the latest writes';
  if (status.leaderId === undefined) return 'it has no leader, so it may lack the latest writes';
  if (corruptMembers.includes(status.memberId)) return "its data differs from the other members'";
  // A member that has applied the block has applied every write before it.
  if (final && status.writesBlocked !== true) return 'it has not blocked writes, so it may lack the last ones';
  // Any other snapshot would contain the alarm without saying so, and the restored cluster would reject writes.
  if (!final && status.writesBlocked === true) return 'it rejects writes, because the cluster is stopping or resuming';
  const corrupt = status.errors.find((error) => error.includes('CORRUPT'));
  return corrupt === undefined ? undefined : `it reports ${corrupt}`;
};

/**
 * Puts the follower with the highest applied index first and the leader last, because reading the whole database slows
 * a member down. Members that may lack writes or have a CORRUPT alarm are left out.
 * @param final whether the snapshot must have the data at which writes were blocked
 */
export const rankSources = (
  candidates: readonly Candidate[],
  clusterID: string,
  corruptMembers: readonly string[] = [],
  final = false,
): Ranking => {
  const eligible: Source[] = [];
  const rejected: string[] = [];
  for (const { member, status } of candidates) {
    const why = status.known ? rejectionReason(status.value, clusterID, corruptMembers, final) : status.why;
    if (why === undefined && status.known) eligible.push({ member, status: status.value });
    else rejected.push(`${member}: ${why}`);
  }
  const leads = ({ status }: Source): number => Number(status.leaderId === status.memberId);
  const sorted = eligible.toSorted(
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
  // A member that is reachable at two URLs must not confirm itself.
  const [best, ...others] = sorted.filter(
    (source) => source === sorted.find(({ status }) => status.memberId === source.status.memberId),
  );
  if (best !== undefined) return [best, ...others];
  return { none: rejected.length === 0 ? 'no members found' : rejected.join('; ') };
};

/**
 * Leaves out the members that lack writes which at least half of all have.
 * @param later the revisions that were read linearizably after the statuses
 */
export const withoutIncomplete = (sources: readonly Source[], later: Revisions): readonly Source[] => {
  const earlier = new Map(sources.map(({ member, status }) => [member, status.revision]));
  return sources.filter(({ member }) => 2 * membersAhead(member, earlier, later).length < sources.length);
};

const isSmall = ({ status }: Source): boolean => status.dbSizeInUse <= MAX_HASHED_BYTES;

/** The members whose hashes are cheap and comparable with the first one's. etcd has changed it in patch releases. */
export const hashableSources = (first: Source, all: readonly Source[]): readonly Source[] =>
  isSmall(first) ? all.filter((source) => isSmall(source) && source.status.version === first.status.version) : [];

export type MemberHash = Source & { readonly hash: EtcdHashKv };

const isSameHash = (a: EtcdHashKv, b: EtcdHashKv): boolean =>
  a.hash === b.hash && a.hashRevision === b.hashRevision && a.compactRevision === b.compactRevision;

/** The first members with the same data. Two are enough, because independent damage does not produce equal hashes. */
export const findAgreement = (hashes: readonly MemberHash[]): readonly MemberHash[] | undefined =>
  hashes
    .map((memberHash) => hashes.filter(({ hash }) => isSameHash(hash, memberHash.hash)))
    .find((group) => group.length > 1);

/**
 * Recognizes a cluster that needs neither a full observation nor planning, because it is between two states in which there
 * is nothing to do. See docs/design/fleet.md#clusters-at-rest.
 */
import { equalJson } from '../../api/util/equal-json.ts';
import type { EtcdMemberStatus } from '../ports/etcd.ts';
import type { Observed, ObservedPod } from './cluster/observed.ts';
import type { Decision } from './plan.ts';
import { memberStatus } from './report/member-report.ts';
import { quorumStatus } from './report/report.ts';

/** How far the quantities that grow by themselves are projected. All others must stay exactly the same. */
export const HORIZON = { ms: 300_000, entries: 1_000n, bytes: 1n << 20n };

/** Whether the decision has no step, no hold and nothing new for any status. */
export const isAtRest = (decision: Decision): boolean =>
  decision.step.do === 'Settled' &&
  quorumStatus(decision) === undefined &&
  decision.clusterState.slots.every((slot) => memberStatus(decision.clusterState, slot) === undefined);

const afterWrites = (status: EtcdMemberStatus, writes: bigint): EtcdMemberStatus => ({
  ...status,
  revision: status.revision + writes,
  raftIndex: status.raftIndex + writes,
  raftAppliedIndex: status.raftAppliedIndex + writes,
});

const projectPod = (pod: ObservedPod): ObservedPod => {
  if (!pod.etcd.known) return pod;
  const { value } = pod.etcd;
  const sizes = { dbSize: value.dbSize + HORIZON.bytes, dbSizeInUse: value.dbSizeInUse + HORIZON.bytes };
  return { ...pod, etcd: { ...pod.etcd, value: { ...afterWrites(value, HORIZON.entries), ...sizes } } };
};

/** What would be observed some time and some writes later, if nothing else happened. */
export const project = (observed: Observed): Observed => ({
  ...observed,
  now: observed.now + HORIZON.ms,
  members: observed.members.map((member) => ({ ...member, pods: member.pods.map(projectPod) })),
});

/**
 * Whether a member has applied nothing but a few writes of keys. Each of those adds one Raft entry and one revision. A
 * change of members, users or alarms, a compaction and an election add entries but no revision.
 */
export const hasOnlyWritten = (before: EtcdMemberStatus, after: EtcdMemberStatus): boolean => {
  const isUpTo = (growth: bigint, limit: bigint): boolean => growth >= 0n && growth <= limit;
  const writes = after.revision - before.revision;
  const { dbSize, dbSizeInUse } = after;
  return (
    isUpTo(writes, HORIZON.entries) &&
    isUpTo(dbSize - before.dbSize, HORIZON.bytes) &&
    isUpTo(dbSizeInUse - before.dbSizeInUse, HORIZON.bytes) &&
    equalJson(after, { ...afterWrites(before, writes), dbSize, dbSizeInUse })
  );
};

/** A member that had applied every entry when the rest began. */
export type RestingMember = ObservedPod & { readonly ip: string; readonly etcd: { readonly known: true } };

/** The members with the leader first. Empty unless each one that etcd lists has a ready Pod and all entries. */
export const restingMembers = ({ members, membership }: Observed): readonly RestingMember[] => {
  const pods = members.flatMap((member) => member.pods);
  const leads = ({ etcd: { value } }: RestingMember): number => Number(value.memberId === value.leaderId);
  const resting = pods
    .filter((pod): pod is RestingMember => pod.ready && pod.ip !== undefined && pod.etcd.known)
    .toSorted((a, b) => leads(b) - leads(a));
  const leader = resting[0]?.etcd.value;
  const isLevel = resting.every(
    ({ etcd: { value } }) => value.raftAppliedIndex === leader?.raftIndex && value.revision === leader.revision,
  );
  return isLevel && membership.known && membership.value.members.length === resting.length ? resting : [];
};

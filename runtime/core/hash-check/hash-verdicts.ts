/**
 * Interprets the periodic comparison of the members' hashes. A confirmed difference is written to the EtcdMember's
 * status first, and rules act only on that record, so that a restart of the controller cannot lose it halfway.
 */
import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdHashKv } from '../../ports/etcd.ts';
import { activeAlarms, compareHashes } from '../cluster/alarms.ts';
import { known } from '../cluster/fact.ts';
import type { HashVerdict } from '../cluster/observed.ts';
import { type ClusterState, isHealthyVoter, isLeader, isListed, type Slot } from '../cluster/state.ts';

export type DataDifference = NonNullable<EtcdMemberStatus['dataDifference']>;

/** Whether all members are healthy voters of one version. etcd has changed its hash even in patch releases. */
export const canCompareHashes = (s: ClusterState): boolean =>
  isListed(s) &&
  s.occupied.length > 1 &&
  s.occupied.length === s.observed.membership.value.members.length &&
  s.occupied.every(isHealthyVoter) &&
  new Set(s.occupied.map(({ pod }) => pod?.etcd.known === true && pod.etcd.value.version)).size === 1 &&
  activeAlarms(s).length === 0;

/** Evaluates one hash per Pod name. Returns undefined unless every voter has hashed the same range of revisions. */
export const evaluateHashes = (s: ClusterState, hashes: ReadonlyMap<string, EtcdHashKv>): HashVerdict | undefined => {
  const all = [...hashes.values()];
  const [first] = all;
  const ranges = new Set(all.map(({ hashRevision, compactRevision }) => `${hashRevision}/${compactRevision}`));
  const comparison = compareHashes(s, ({ pod }) => {
    const hash = hashes.get(pod?.name ?? '');
    return hash && known(hash);
  });
  if (first === undefined || ranges.size > 1 || comparison?.incomparable.length !== 0) return undefined;
  const differing = comparison.differing.flatMap(({ pod }) => pod?.name ?? []);
  // Independent damage does not produce equal hashes. If members outside the majority agree, one side was copied from a
  // damaged leader, and that may be the larger one.
  const isCopied = new Set(differing.map((name) => hashes.get(name)?.hash)).size < differing.length;
  const noMajority = comparison.majority.length === 0 || isCopied;
  const compared = [...hashes.keys()].toSorted();
  return {
    revision: first.hashRevision,
    compared,
    differing: noMajority ? compared : differing.toSorted(),
    noMajority,
  };
};

export const recordedDifference = ({ member: { status }, incarnation }: Slot): DataDifference | undefined =>
  status.incarnation === incarnation ? status.dataDifference : undefined;

/** What the member's status should record. It changes only with the outcome, because each change costs a write. */
export const currentDifference = (s: ClusterState, slot: Slot): DataDifference | undefined => {
  const recorded = recordedDifference(slot);
  const verdict = s.observed.hashVerdict;
  const name = slot.pod?.name ?? '';
  if (verdict?.compared.includes(name) !== true || verdict.revision < BigInt(recorded?.revision ?? 0)) return recorded;
  if (!verdict.differing.includes(name)) return undefined;
  const { noMajority, revision } = verdict;
  return recorded?.noMajority === noMajority ? recorded : { revision: String(revision), noMajority };
};

/** The members that disagree without a majority. Once the user has deleted all but one, that one is right. */
export const disputedMembers = (s: ClusterState): readonly Slot[] => {
  const disputed = s.occupied.filter((slot) => currentDifference(s, slot)?.noMajority === true);
  return disputed.length > 1 ? disputed : [];
};

/** Whether the user has deleted this member in favour of another, which is able to serve. */
export const isRejectedByUser = (slot: Slot, candidates: readonly Slot[]): boolean =>
  slot.member.deleting && candidates.some((other) => !other.member.deleting && isHealthyVoter(other));

/** Whether the member's data is wrong according to the majority or, without one, to the user who deleted it. */
export const hasWrongData = (s: ClusterState, slot: Slot): boolean => {
  const recorded = recordedDifference(slot);
  if (recorded === undefined || currentDifference(s, slot) !== recorded) return false;
  return !recorded.noMajority || isRejectedByUser(slot, disputedMembers(s));
};

/** The message for a member whose data is or may be wrong, and undefined for any other. */
export const describeDifference = (s: ClusterState, slot: Slot): string | undefined => {
  const found = currentDifference(s, slot);
  if (found === undefined) return undefined;
  if (!found.noMajority) return `its data differs from the majority's at revision ${found.revision}`;
  return disputedMembers(s).length === 0
    ? undefined
    : `the members' data differs at revision ${found.revision}, and their hashes do not show whose is correct`;
};

/** Whether a new member, which receives the leader's database, could inherit wrong data. */
export const hasSuspectLeader = (s: ClusterState): boolean =>
  s.occupied.some((slot) => isLeader(s, slot) && describeDifference(s, slot) !== undefined);

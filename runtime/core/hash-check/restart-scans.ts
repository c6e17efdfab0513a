/**
 * Replaces etcd's initial corruption check for large databases, where it would stop the peers that answer it. A member
 * with a new Pod is scanned instead while it has no clients yet. See docs/design/repair.md#restarted-members.
 */
import { type EtcdHashKv, MAX_HASHED_BYTES } from '../../ports/etcd.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { type ClusterState, isHealthyVoter, isLeader, majority, type Slot } from '../cluster/state.ts';

/** An older revision would leave too much of the data unchecked. */
const MAX_AGE_MS = 6 * 3_600_000;

/** The hashes of the members that restarted one after the other, by Pod name. All are of the same revision. */
export type RestartScans = {
  readonly at: Instant;
  readonly version: string;
  readonly hashes: ReadonlyMap<string, EtcdHashKv>;
};

export const isLarge = ({ etcd }: ObservedPod): boolean => etcd.known && etcd.value.dbSizeInUse > MAX_HASHED_BYTES;

export const hasLargeDatabase = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => pod !== undefined && isLarge(pod));

/** Whether the member has started without etcd's check, and the others can serve while it is scanned. */
export const needsRestartScan = (s: ClusterState, slot: Slot): boolean =>
  slot.pod?.voterRole === false &&
  slot.pod.container.restarts === 0 &&
  isLarge(slot.pod) &&
  // A member that has just joined has a copy of the leader's file.
  slot.member.status.isVoter === true &&
  isHealthyVoter(slot) &&
  !isLeader(s, slot) &&
  s.occupied.filter(({ serving }) => serving).length >= majority(s.occupied.length);

/** The earlier scans, if this member's hash can be compared with them. */
export const comparableScans = (
  scans: RestartScans | undefined,
  { name, etcd }: ObservedPod,
  now: Instant,
): RestartScans | undefined =>
  scans !== undefined &&
  etcd.known &&
  etcd.value.version === scans.version &&
  now - scans.at < MAX_AGE_MS &&
  !scans.hashes.has(name) &&
  etcd.value.revision >= scannedRevision(scans)
    ? scans
    : undefined;

/** Zero, which means the current revision, if there is no earlier scan. */
export const scannedRevision = (scans: RestartScans | undefined): bigint =>
  [...(scans?.hashes.values() ?? [])][0]?.hashRevision ?? 0n;

/** Adds a hash, or starts over with it if a compaction has changed what etcd hashes. */
export const addRestartScan = (
  scans: RestartScans | undefined,
  { name, etcd }: ObservedPod,
  hash: EtcdHashKv,
  now: Instant,
): RestartScans => {
  const [first] = scans?.hashes.values() ?? [];
  return scans !== undefined &&
    first?.hashRevision === hash.hashRevision &&
    first.compactRevision === hash.compactRevision
    ? { ...scans, hashes: new Map(scans.hashes).set(name, hash) }
    : { at: now, version: etcd.known ? etcd.value.version : '', hashes: new Map([[name, hash]]) };
};

export const evaluateRestartScans = (
  s: ClusterState,
  { hashes }: RestartScans,
): 'agreed' | 'suspected' | 'incomplete' => {
  if (new Set([...hashes.values()].map(({ hash }) => hash)).size > 1) return 'suspected';
  return s.occupied.every(({ pod }) => hashes.has(pod?.name ?? '')) ? 'agreed' : 'incomplete';
};

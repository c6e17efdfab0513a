/** Determines what remains after quorum loss: responding members, backups, and the last known revision. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { recordedDifference } from '../hash-check/hash-verdicts.ts';
import { copiedFrom } from '../members/copied-volumes.ts';
import { byRevision, type KnownSnapshot } from '../store/known-snapshots.ts';
import { archivedRevisions, historyInURI, isRevision } from '../store/sources.ts';
import { locationName } from '../store/stores.ts';

export type Survivor = {
  readonly slot: Slot;
  readonly revision: bigint;
  /**
   * Where the revision comes from. With `metrics`, the member has restarted and serves no clients, but its metrics port
   * still reports the revision. With `volume`, the volume is a copy on which no member may start, so the revision comes
   * from its annotation and is a lower bound.
   */
  readonly source: 'status' | 'metrics' | 'volume';
  readonly isLearner: boolean;
};

/** Whether the member was being added when quorum was lost and has no data yet. An empty etcd is at revision 1. */
const isStillEmpty = ({ quorum }: ClusterState, { slot: { member }, revision }: Survivor): boolean =>
  quorum?.status.operation?.kind === 'AddMember' && quorum.status.operation.target === member.name && revision <= 1n;

/**
 * Responding members and copied volumes, highest revision first. Excludes terminating Pods and members with foreign
 * data or none.
 */
export const findSurvivors = (s: ClusterState): readonly Survivor[] =>
  s.occupied
    .flatMap((slot): Survivor[] => {
      const { pod, member, volume } = slot;
      if (pod === undefined && copiedFrom(s, slot) !== undefined && volume?.clusterID === s.clusterID) {
        return [{ slot, revision: volume?.revisionFloor ?? 0n, source: 'volume', isLearner: false }];
      }
      if (pod === undefined || pod.deleting || pod.container.state !== 'running') return [];
      if (pod.etcd.known) {
        const { clusterId, revision, isLearner } = pod.etcd.value;
        return clusterId === s.clusterID ? [{ slot, revision, source: 'status', isLearner }] : [];
      }
      if (pod.metrics?.known !== true) return [];
      const { revision, isLearner = member.status.isVoter === false } = pod.metrics.value;
      return [{ slot, revision, source: 'metrics', isLearner }];
    })
    .filter((survivor) => !isStillEmpty(s, survivor))
    .toSorted(
      (a, b) =>
        Number(b.revision - a.revision) ||
        Number(mayBeCorrupt(a)) - Number(mayBeCorrupt(b)) ||
        a.slot.member.ordinal - b.slot.member.ordinal,
    );

export const mayBeCorrupt = ({ slot }: Survivor): boolean => recordedDifference(slot) !== undefined;

/** The survivors that the cluster can be recovered from. Learners are excluded, because they cannot become leader. */
export const eligibleSurvivors = (s: ClusterState): readonly Survivor[] =>
  findSurvivors(s).filter(
    ({ isLearner, slot }) => !isLearner && !slot.hasMemoryStorage && slot.volume?.deleting === false,
  );

/**
 * Whether a snapshot holds an earlier state of this cluster's data, so that their revisions can be compared. That
 * includes snapshots from before an earlier recovery, because a recovery only increases revisions. After an in-place
 * restore, it includes snapshots of the source cluster up to the restored revision, because the user has accepted losing
 * everything after it.
 */
export const isOwnSnapshot = (
  s: ClusterState,
  { clusterID, revision }: Pick<KnownSnapshot, 'clusterID' | 'revision'>,
): boolean => {
  const { recovered = [], pastRestores = [] } = s.quorum?.status ?? {};
  const ownIDs = [s.clusterID, ...recovered.map(({ lostClusterID }) => lostClusterID)];
  const restored = pastRestores.flatMap(({ outcome, verified }) => (outcome === 'Complete' ? (verified ?? []) : []));
  return (
    clusterID !== undefined &&
    (ownIDs.includes(clusterID) ||
      restored.some((data) => data.clusterID === clusterID && revision <= BigInt(data.revision)))
  );
};

/** This cluster's stored snapshots, highest revision first. */
export const findSnapshots = (s: ClusterState): readonly KnownSnapshot[] =>
  (s.observed.snapshots ?? []).filter((snapshot) => isOwnSnapshot(s, snapshot)).toSorted(byRevision);

/** The end of the newest restorable window. It is a lower bound, because the archiver may have stored more since. */
export type ArchiveEnd = {
  readonly uri: string;
  readonly revision: bigint;
  readonly time: string;
  /** Set if this is instead the exact point in an earlier history that the cluster's data came from. */
  readonly earlierID?: string;
};

/** The point in the cluster's own archive from which a recovery or restore created this cluster ID. */
const findArchiveOrigin = ({ observed: { archive }, quorum, clusterID }: ClusterState): ArchiveEnd | undefined => {
  const { recovered = [], pastRestores = [] } = quorum?.status ?? {};
  const origin = [
    ...recovered.map((recovery) => ({ ...recovery, revision: recovery.revisionBefore, time: recovery.lost?.since })),
    ...pastRestores.map((restore) => ({
      ...restore,
      revision: restore.verified?.revision,
      time: restore.verified?.time,
    })),
  ].find((record) => record.clusterID === clusterID);
  if (archive === undefined || origin === undefined || !isRevision(origin.revision)) return undefined;
  const earlierID = historyInURI(origin.uri, archive.location);
  return earlierID === undefined
    ? undefined
    : {
        uri: locationName(archive.location),
        revision: BigInt(origin.revision),
        time: origin.time ?? origin.at,
        earlierID,
      };
};

/** A new cluster ID has no window until its first base snapshot, so this falls back to the origin of its data. */
export const findArchiveEnd = (s: ClusterState): ArchiveEnd | undefined => {
  const { archive } = s.observed;
  const last = archive?.status?.clusterID === s.clusterID ? archive?.status?.windows?.at(-1) : undefined;
  return archive === undefined || last === undefined || !isRevision(last.toRevision)
    ? findArchiveOrigin(s)
    : { uri: locationName(archive.location), revision: BigInt(last.toRevision), time: last.to };
};

/**
 * A survivor wins a tie, because its data needs no download. A snapshot loses it, because the archive may be further
 * ahead than observed.
 */
export const isArchiveAhead = (
  { revision }: ArchiveEnd,
  survivor: bigint | undefined,
  snapshot: bigint | undefined,
): boolean => (survivor === undefined || revision > survivor) && (snapshot === undefined || revision >= snapshot);

export type LastKnownRevision = {
  readonly revision: bigint;
  /** When a member was observed at this revision, in RFC 3339 format. Absent if the revision comes from a record. */
  readonly at?: string;
};

/**
 * A lower bound for the highest revision that the cluster reached. The controller does not record it while the cluster
 * is healthy, so it is derived from other records and from this process's memory.
 */
export const lastKnownRevision = (s: ClusterState): LastKnownRevision | undefined => {
  const { loss, survivors = [] } = s.quorum?.status ?? {};
  const recorded = loss?.lastRevision === undefined ? [] : [loss];
  const candidates: readonly LastKnownRevision[] = [
    ...recorded.map(({ lastRevision = '0', lastSeenAt }) => ({
      revision: BigInt(lastRevision),
      ...omitUndefined({ at: lastSeenAt }),
    })),
    ...(s.observed.lastSeen === undefined || s.observed.lastSeen.clusterID !== s.clusterID
      ? []
      : [{ revision: s.observed.lastSeen.revision, at: new Date(s.observed.lastSeen.at).toISOString() }]),
    ...survivors.map(({ revision }) => ({ revision: BigInt(revision) })),
    ...findSurvivors(s).map(({ revision }) => ({ revision })),
    ...findSnapshots(s).map(({ revision }) => ({ revision })),
    ...archivedRevisions(s.observed.archive, s.clusterID).map((revision) => ({ revision })),
    ...s.slots
      .flatMap(({ member }) => member.volumes)
      .flatMap(({ clusterID, revisionFloor }) =>
        clusterID === s.clusterID && revisionFloor !== undefined ? [{ revision: revisionFloor }] : [],
      ),
  ];
  return candidates.reduce<LastKnownRevision | undefined>(
    (best, candidate) => (best === undefined || candidate.revision > best.revision ? candidate : best),
    undefined,
  );
};

/**
 * What is left when quorum is lost: members that answer, and stored snapshots. Also the last revision that the cluster is known
 * to have had.
 */
import { present } from '../../../api/present.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { copiedFrom } from '../members/copied-volumes.ts';
import { byRevision, type KnownSnapshot } from '../store/known-snapshots.ts';

export type Survivor = {
  readonly slot: Slot;
  readonly revision: bigint;
  /**
   * `metrics`: the member has restarted and serves no clients, but its metrics port still tells the revision of its data. `volume`: no
   * member may start on a copied volume, so the revision is the one noted there, and the data may go further.
   */
  readonly source: 'status' | 'metrics' | 'volume';
  readonly isLearner: boolean;
};

/**
 * Whether the member was being added when quorum was lost, and has received nothing yet. An empty etcd is at revision 1.
 */
const isStillEmpty = ({ quorum }: ClusterState, { slot: { member }, revision }: Survivor): boolean =>
  quorum?.status.operation?.kind === 'AddMember' && quorum.status.operation.target === member.name && revision <= 1n;

/**
 * Members that still answer and copied volumes, highest revision first. Leaves out Pods that are ending, and members with another
 * cluster's data or none.
 */
export const survivorsOf = (s: ClusterState): readonly Survivor[] =>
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
    .toSorted((a, b) =>
      a.revision === b.revision ? a.slot.member.ordinal - b.slot.member.ordinal : a.revision > b.revision ? -1 : 1,
    );

/** Survivors from which the cluster can be recovered. A learner is none: it has no vote, so it could not lead alone. */
export const ableSurvivors = (s: ClusterState): readonly Survivor[] =>
  survivorsOf(s).filter(({ isLearner, slot }) => !isLearner && !slot.volatile && slot.volume?.deleting === false);

/**
 * Stored snapshots of this cluster, highest revision first. Snapshots from before an earlier recovery count too, since revisions
 * only went up with it. After a restore in place, also snapshots of the cluster from which the restored data came. These count
 * only up to the restored revision: a person has consented to losing everything after it.
 */
export const snapshotsOf = (s: ClusterState): readonly KnownSnapshot[] => {
  const { recovered = [], pastRestores = [] } = s.quorum?.status ?? {};
  const ownIDs = [s.clusterID, ...recovered.map(({ lostClusterID }) => lostClusterID)];
  const restored = pastRestores.flatMap(({ outcome, verified }) => (outcome === 'Complete' ? (verified ?? []) : []));
  return (s.observed.snapshots ?? [])
    .filter(
      ({ clusterID, revision }) =>
        clusterID !== undefined &&
        (ownIDs.includes(clusterID) ||
          restored.some((data) => data.clusterID === clusterID && revision <= BigInt(data.revision))),
    )
    .toSorted(byRevision);
};

export type LastSeen = {
  readonly revision: bigint;
  /** When a member was seen at this revision, RFC 3339. Absent if the revision comes from a record. */
  readonly at?: string;
};

/**
 * The highest revision that the cluster is known to have had. The real one may be higher. The runtime writes no record of it
 * while the cluster is healthy. So this looks at records with another purpose, and at what this process remembers.
 */
export const lastSeenOf = (s: ClusterState): LastSeen | undefined => {
  const { loss, survivors = [] } = s.quorum?.status ?? {};
  const recorded = loss?.lastRevision === undefined ? [] : [loss];
  const candidates: readonly LastSeen[] = [
    ...recorded.map(({ lastRevision = '0', lastSeenAt }) => ({
      revision: BigInt(lastRevision),
      ...present({ at: lastSeenAt }),
    })),
    ...(s.observed.lastSeen === undefined || s.observed.lastSeen.clusterID !== s.clusterID
      ? []
      : [{ revision: s.observed.lastSeen.revision, at: new Date(s.observed.lastSeen.at).toISOString() }]),
    ...survivors.map(({ revision }) => ({ revision: BigInt(revision) })),
    ...survivorsOf(s).map(({ revision }) => ({ revision })),
    ...snapshotsOf(s).map(({ revision }) => ({ revision })),
    ...s.slots
      .flatMap(({ member }) => member.volumes)
      .flatMap(({ clusterID, revisionFloor }) =>
        clusterID === s.clusterID && revisionFloor !== undefined ? [{ revision: revisionFloor }] : [],
      ),
  ];
  return candidates.reduce<LastSeen | undefined>(
    (best, one) => (best === undefined || one.revision > best.revision ? one : best),
    undefined,
  );
};

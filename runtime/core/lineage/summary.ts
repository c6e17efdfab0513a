/** Summarizes the objects that a backup destination holds for one cluster ID. */
import type { StoredHistory, StoredSnapshot } from '../../../api/backup/histories.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type ArchiveObject, findFinalRevision, firstRevision, lastRevision, type Marker } from '../archive/layout.ts';
import { findHead, findWindows, formatTime, toArchiveWindow } from '../archive/windows.ts';
import type { Instant } from '../cluster/fact.ts';
import { isFromCorruptMember, type SnapshotManifest } from '../store/manifest.ts';
import type { Lineage } from './lineage.ts';

export type FoundSnapshot = {
  readonly uri: string;
  readonly manifest: SnapshotManifest;
  /** Undefined if only the manifest is left. */
  readonly sizeBytes: bigint | undefined;
  /** By the store's clock. */
  readonly modified: Instant;
};

export type HistoryObjects = {
  readonly clusterID: string;
  readonly lineage: Lineage | undefined;
  readonly usable: readonly ArchiveObject[];
  /** Rejected and incomplete base snapshots, which still show how far the cluster got. */
  readonly unusable: readonly ArchiveObject[];
  readonly markers: readonly Marker[];
  /** The writer of the newest base snapshot, because earlier releases left no marker. */
  readonly baseWriter: string | undefined;
  /** The time of the archive's newest object, and 0 if it has none. */
  readonly time: Instant;
  readonly logModified: Instant | undefined;
  readonly snapshots: readonly FoundSnapshot[];
};

const findProblem = ({ manifest, sizeBytes }: FoundSnapshot, of: HistoryObjects): StoredSnapshot['problem'] => {
  // A writer's marker is empty while it is kept out of the log, as a copy of the cluster is.
  const isOutside = ({ kind, name, isEmpty }: Marker): boolean =>
    name === manifest.clusterUID && (kind === 'diverged' || isEmpty);
  if (of.markers.some(isOutside)) return 'Diverged';
  if (String(sizeBytes) !== manifest.sizeBytes) return 'Incomplete';
  return isFromCorruptMember(manifest, of.lineage?.corruptMembers) ? 'CorruptMember' : undefined;
};

export const summarizeHistory = (of: HistoryObjects): StoredHistory => {
  const { clusterID, lineage, usable, unusable, markers, logModified = 0 } = of;
  const snapshots = of.snapshots
    .map((found): StoredSnapshot => {
      const { snapshot: name, revision, takenAt, sizeBytes, etcdVersion } = found.manifest;
      const details = {
        sizeBytes: Number(sizeBytes),
        etcdVersion,
        ...omitUndefined({ problem: findProblem(found, of) }),
      };
      return { uri: found.uri, name, revision, takenAt: formatTime(Date.parse(takenAt)), ...details };
    })
    .toSorted((a, b) => b.takenAt.localeCompare(a.takenAt));
  const objects = [...usable, ...unusable];
  const final = findFinalRevision(markers, findHead(objects));
  const points = [
    ...snapshots.filter(({ problem }) => problem !== 'Diverged').map(({ revision }) => Number(revision)),
    ...(final === undefined ? [] : [final]),
  ];
  const last = [...objects.map(lastRevision), ...points].reduce((a, b) => Math.max(a, b), 0);
  const first = [...objects.map(firstRevision), ...points].reduce((a, b) => Math.min(a, b), last);
  // A copy that was only tried out next to the original is no fork, because the log has continued after it.
  const divergences = [
    ...markers.filter(({ kind }) => kind === 'diverged'),
    ...of.snapshots.filter((snapshot) => findProblem(snapshot, of) === 'Diverged'),
  ];
  const writers = [lineage?.writer, of.baseWriter, ...of.snapshots.map(({ manifest }) => manifest.clusterUID)];
  return {
    clusterID,
    writers: [
      ...new Set([
        ...writers.filter((writer) => writer !== undefined),
        ...markers.filter(({ kind }) => kind === 'writers').map(({ name }) => name),
      ]),
    ],
    parents: lineage?.parents ?? [],
    sources: lineage?.sources ?? [],
    firstRevision: String(BigInt(first)),
    lastRevision: String(BigInt(last)),
    time: formatTime(Math.max(of.time, Date.parse(snapshots[0]?.takenAt ?? formatTime(0)))),
    isClosed: final === last,
    hasDiverged: divergences.some(({ modified }) => modified >= logModified),
    windows: findWindows(usable).map(toArchiveWindow),
    snapshots,
  };
};

/**
 * Builds the results of `snapshot list`, `take` and `prove`. Scripts parse these objects; see {@link OUTPUT_VERSION}.
 */

import type { StoreKind, Stores } from '../../../api/backup/stores.ts';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type {
  EtcdSnapshot,
  EtcdSnapshotDestination,
  EtcdSnapshotProofArchive,
  EtcdSnapshotStatus,
} from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { type TaskProgress, type TaskStage, WAITING_MESSAGE } from '../../advice/progress.ts';
import { type Cause, causeOf, type ExitCode } from '../../cluster/health.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { contentsOf, type StoreListing } from '../../cluster/stored.ts';
import { duration } from '../../util/terminal.ts';

export type SnapshotInfo = {
  readonly name: string;
  readonly cluster: string;
  readonly phase: 'Pending' | 'Started' | 'Complete' | 'Failed';
  /** When it completed. It contains no later writes. */
  readonly takenAt?: string;
  /** It contains everything up to this revision. */
  readonly revision?: string;
  readonly sizeBytes?: number;
  readonly uri?: string;
  readonly member?: string;
  readonly encrypted: boolean;
  readonly proof?: {
    readonly result: 'Passed' | 'Failed' | 'Blocked';
    readonly time: string;
    readonly archive?: EtcdSnapshotProofArchive;
  };
  /** Set while a requested restore test of the complete snapshot has no result. */
  readonly proving?: true;
  /** Why it is incomplete or cannot be trusted. */
  readonly problem?: Cause;
  /** Set if the store was read and lacks its data. */
  readonly missing?: true;
  /** Set if the store was read, and the snapshot's encryption key is no longer in the Secret. */
  readonly keyMissing?: true;
};

/** The kubectl arguments that take a snapshot. Without spec.backup, the user has to fill in a destination. */
export const takeCommand = (cluster: string, etcdCluster: EtcdCluster | undefined, snapshot = ''): string =>
  `etcd snapshot take ${cluster}${snapshot === '' ? '' : ` ${snapshot}`}${etcdCluster?.spec.backup === undefined ? ' --pvc VOLUMECLAIM' : ''}`;

/** What the last retention run of a schedule could not free, read or delete. */
export type RetentionNote = Pick<
  NonNullable<EtcdSnapshotStatus['retention']>,
  'noncurrentBytes' | 'unreadable' | 'error'
> & {
  /** The snapshot after which it ran. */
  readonly snapshot: string;
};

export type SnapshotList = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'SnapshotList';
  readonly namespace: string;
  readonly at: string;
  /** Absent if the snapshots of all clusters are listed. */
  readonly cluster?: string;
  /** Newest first. */
  readonly items: readonly SnapshotInfo[];
  /** Absent if there is nothing to report. */
  readonly retention?: readonly RetentionNote[];
  /** What the backup destination holds, or why that is unknown. Absent if the cluster has none. */
  readonly store?: StoreListing;
};

const findCondition = ({ status }: EtcdSnapshot, type: string) =>
  status?.conditions?.find((condition) => condition.type === type);

const snapshotProblem = (snapshot: EtcdSnapshot): Cause | undefined => {
  const ready = findCondition(snapshot, 'Ready');
  const proven = findCondition(snapshot, 'Proven');
  const isOnTrack = ready?.reason === 'SnapshotRunning' && snapshot.status?.retrying !== true;
  const bad = ready?.status === 'False' && !isOnTrack ? ready : undefined;
  const found = bad ?? (proven?.status === 'False' || snapshot.status?.blockedSince !== undefined ? proven : undefined);
  return found === undefined ? undefined : causeOf(found);
};

export const snapshotInfo = (snapshot: EtcdSnapshot): SnapshotInfo => {
  const { metadata, spec, status = {} } = snapshot;
  const { phase = 'Pending', artifact, completionTime, revision, member, proof } = status;
  return {
    name: metadata.name ?? '',
    cluster: spec.clusterRef.name,
    phase,
    ...omitUndefined({
      takenAt: phase === 'Complete' ? completionTime : undefined,
      revision,
      sizeBytes: artifact?.sizeBytes,
      uri: artifact?.uri,
      member,
    }),
    encrypted: spec.destination.encryption !== undefined,
    ...omitUndefined({
      proof:
        proof === undefined
          ? undefined
          : { result: proof.result, time: proof.time, ...omitUndefined({ archive: proof.archive }) },
      proving: phase === 'Complete' && pendingProofRequest(snapshot) !== undefined ? (true as const) : undefined,
      problem: snapshotProblem(snapshot),
    }),
  };
};

const createdAt = ({ metadata }: EtcdSnapshot): number => Date.parse(metadata.creationTimestamp ?? '');

const completedAt = ({ status }: EtcdSnapshot): number => Date.parse(status?.completionTime ?? '');

const retentionNotes = (snapshots: readonly EtcdSnapshot[]): readonly RetentionNote[] => {
  const scheduled = snapshots
    .filter(({ status }) => status?.retention !== undefined)
    .toSorted((a, b) => completedAt(b) - completedAt(a));
  const bySchedule = Map.groupBy(scheduled, ({ metadata }) => metadata.labels?.[LABELS.schedule]);
  return [...bySchedule.values()].flatMap(([newest]) => {
    const { noncurrentBytes, unreadable, error } = newest?.status?.retention ?? {};
    const note = omitUndefined({ noncurrentBytes, unreadable, error });
    return Object.keys(note).length === 0 ? [] : [{ snapshot: newest?.metadata.name ?? '', ...note }];
  });
};

export const buildSnapshotList = (
  snapshots: readonly EtcdSnapshot[],
  namespace: string,
  cluster: string | undefined,
  now: number,
): SnapshotList => {
  const newestFirst = snapshots
    .filter(({ spec }) => cluster === undefined || spec.clusterRef.name === cluster)
    .toSorted((a, b) => createdAt(b) - createdAt(a));
  const retention = retentionNotes(newestFirst);
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'SnapshotList',
    namespace,
    at: new Date(now).toISOString(),
    ...omitUndefined({ cluster }),
    items: newestFirst.map(snapshotInfo),
    ...(retention.length === 0 ? {} : { retention }),
  };
};

export const withStore = (list: SnapshotList, store: StoreListing | undefined): SnapshotList => ({
  ...list,
  items: list.items.map((snapshot) => ({
    ...snapshot,
    ...(contentsOf(store)?.missingSnapshots.includes(snapshot.name) ? { missing: true } : {}),
    ...(contentsOf(store)?.snapshotsWithoutKey?.includes(snapshot.name) ? { keyMissing: true } : {}),
  })),
  ...omitUndefined({ store }),
});

/** Whether the snapshot is complete, has not failed a restore test and is not known to be gone or to lack its key. */
export const isUsable = ({ phase, proof, missing, keyMissing }: SnapshotInfo): boolean =>
  phase === 'Complete' && proof?.result !== 'Failed' && missing !== true && keyMissing !== true;

const storesUsableSnapshot = (store: StoreListing | undefined): boolean => {
  const { snapshots: [latest] = [], missingKeys } = contentsOf(store)?.histories.find(({ isNewest }) => isNewest) ?? {};
  return latest !== undefined && latest.problem === undefined && !missingKeys?.snapshots.includes(latest.uri);
};

/** Exits with 0 only if every cluster has a finished snapshot and the latest one is usable. */
export const listExitCode = ({ items, cluster, store }: SnapshotList): ExitCode => {
  const ended = items.filter(({ phase }) => phase === 'Complete' || phase === 'Failed');
  const clusters = new Set(cluster === undefined ? items.map((snapshot) => snapshot.cluster) : [cluster]);
  const isSafe = (name: string): boolean => {
    const last = ended.find((snapshot) => snapshot.cluster === name);
    // After a disaster, only the store knows the snapshots.
    return last === undefined ? storesUsableSnapshot(store) : isUsable(last);
  };
  return [...clusters].every(isSafe) ? 0 : 2;
};

export type SnapshotTask = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'SnapshotTask';
  readonly namespace: string;
  /** Absent until the EtcdSnapshot exists. */
  readonly snapshot?: SnapshotInfo;
};

const buildTask = (namespace: string, stage: TaskStage, says: string, snapshot?: EtcdSnapshot): SnapshotTask => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'SnapshotTask',
  namespace,
  stage,
  says,
  ...omitUndefined({ snapshot: snapshot === undefined ? undefined : snapshotInfo(snapshot) }),
});

export const readyTask = (namespace: string, says: string, snapshot?: EtcdSnapshot): SnapshotTask =>
  buildTask(namespace, 'Ready', says, snapshot);

/** Formats a condition, as in `SnapshotRunning: the snapshot is being taken`. */
const formatCondition = (snapshot: EtcdSnapshot, type: string, otherwise: string): string => {
  const found = findCondition(snapshot, type);
  return found === undefined ? otherwise : `${found.reason}: ${found.message ?? ''}`;
};

/** Reports the progress of a snapshot. */
export const snapshotProgress = (namespace: string, snapshot: EtcdSnapshot): SnapshotTask => {
  const { metadata, status = {} } = snapshot;
  const { phase, artifact, revision, member, duration: took, progress } = status;
  const name = metadata.name ?? '';
  if (phase === 'Complete') {
    const size = artifact?.sizeBytes === undefined ? '' : `, ${formatBytes(artifact.sizeBytes)}`;
    const from = member === undefined ? '' : ` It was read from ${member}${took === undefined ? '' : ` in ${took}`}.`;
    const says = `Snapshot ${name} is complete${size}. It contains everything up to revision ${revision ?? '?'}.${from} It is stored at ${artifact?.uri ?? '?'}`;
    return buildTask(namespace, 'Done', says, snapshot);
  }
  if (phase === 'Failed') {
    return buildTask(
      namespace,
      'Failed',
      `Snapshot ${name} failed. ${formatCondition(snapshot, 'Ready', '')}`,
      snapshot,
    );
  }
  const read =
    progress?.bytes === undefined || !progress.expectedBytes
      ? ''
      : `. Read ${formatBytes(progress.bytes)} of about ${formatBytes(progress.expectedBytes)}`;
  return buildTask(namespace, 'Running', `${formatCondition(snapshot, 'Ready', WAITING_MESSAGE)}${read}`, snapshot);
};

/** The latest restore test request, if it has not finished. */
export const pendingProofRequest = ({ metadata, status }: EtcdSnapshot): string | undefined => {
  const request = metadata.annotations?.[ANNOTATIONS.prove];
  return request === undefined || request === status?.proof?.request ? undefined : request;
};

export const ARCHIVE_RESULTS = {
  Equal: 'matches',
  Different: 'differs',
  Damaged: 'is damaged',
  NotCompared: 'was not compared',
} as const;

export const isArchiveFaulty = (archive: EtcdSnapshotProofArchive | undefined): boolean =>
  archive?.result === 'Damaged' || archive?.result === 'Different';

/** Reports the progress of the restore test identified by `request`. */
export const proofProgress = (namespace: string, snapshot: EtcdSnapshot, request: string): SnapshotTask => {
  const name = snapshot.metadata.name ?? '';
  const proof = snapshot.status?.proof;
  if (proof?.request !== request) {
    // Until the operator picks up the request, the condition describes the previous test.
    const proven = findCondition(snapshot, 'Proven');
    const says = proven?.status === 'Unknown' ? formatCondition(snapshot, 'Proven', WAITING_MESSAGE) : WAITING_MESSAGE;
    return buildTask(namespace, 'Running', says, snapshot);
  }
  const why = `${proof.reason}: ${proof.message ?? ''}`;
  switch (proof.result) {
    case 'Passed': {
      const took = Date.parse(proof.time) - Date.parse(proof.startTime ?? '');
      const long = Number.isNaN(took) ? '' : ` The restore test took ${duration(took)}.`;
      const says = `Snapshot ${name} can be restored. etcd ${proof.etcdVersion ?? ''} served ${proof.keys === undefined ? '? keys' : pluralize(Number(proof.keys), 'key')} at revision ${proof.revision ?? '?'}, matching the data that was backed up.${long}`;
      const { archive } = proof;
      const compared =
        archive === undefined ? '' : ` The archive ${ARCHIVE_RESULTS[archive.result]}: ${archive.message}`;
      return buildTask(namespace, isArchiveFaulty(archive) ? 'Failed' : 'Done', `${says}${compared}`, snapshot);
    }
    case 'Failed':
      return buildTask(namespace, 'Failed', `Do not rely on snapshot ${name}. ${why}`, snapshot);
    case 'Blocked':
      return buildTask(
        namespace,
        'Failed',
        `Could not determine whether snapshot ${name} can be restored. ${why}`,
        snapshot,
      );
  }
};

type DestinationSources = {
  readonly pvc?: string | undefined;
  readonly beside?: EtcdSnapshot | undefined;
  readonly schedules: readonly EtcdSnapshotSchedule[];
  readonly backup?: { readonly destination: EtcdSnapshotDestination } | undefined;
};

/**
 * Selects the destination of a new snapshot: the one that the user specifies, or else that of the scheduled snapshots.
 * The schedule takes precedence over spec.backup because it includes policy defaults. If the scheduled snapshots are
 * encrypted, so is this one, wherever it is stored.
 */
export const selectDestination = (
  cluster: string,
  { pvc, beside, schedules, backup }: DestinationSources,
): EtcdSnapshotDestination | undefined => {
  const own = schedules.filter(({ spec }) => spec.clusterRef.name === cluster);
  const schedule = own.find(({ metadata }) => metadata.name === cluster) ?? own[0];
  const scheduled = [schedule?.spec, backup, ...own.map(({ spec }) => spec)].flatMap((spec) => spec?.destination ?? []);
  const chosen = pvc === undefined ? (beside?.spec.destination ?? scheduled[0]) : { pvc: { claimName: pvc } };
  const encryption = [chosen, ...scheduled].find((destination) => destination?.encryption !== undefined)?.encryption;
  return chosen && { ...chosen, ...omitUndefined({ encryption }) };
};

const STORE_FORMATTERS: { readonly [Kind in StoreKind]: (store: Stores[Kind]) => string } = {
  s3: ({ bucket, key, endpoint }) => `bucket ${bucket}${key === undefined ? '' : `/${key}`} at ${endpoint}`,
  azure: ({ container, key, endpoint }) => `container ${container}${key === undefined ? '' : `/${key}`} at ${endpoint}`,
  gcs: ({ bucket, key }) => `Cloud Storage bucket ${bucket}${key === undefined ? '' : `/${key}`}`,
  pvc: ({ claimName }) => `volume ${claimName}`,
};

/** Describes a destination for display. */
export const formatDestination = (destination: Partial<Stores>): string => {
  const named = <Kind extends StoreKind>(kind: Kind): string[] => {
    const store = destination[kind];
    return store === undefined ? [] : [STORE_FORMATTERS[kind](store)];
  };
  const [description] = (Object.keys(STORE_FORMATTERS) as StoreKind[]).flatMap(named);
  return description ?? 'a store type that this version of kubectl-etcd does not support';
};

/** Formats a time for use in an object name, as in `20261222-043812`. */
const nameTimestamp = (now: number): string =>
  new Date(now).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-');

export const timestampedName = (cluster: string, now: number): string =>
  withNameSuffix(cluster, `-${nameTimestamp(now)}`, MAX_SNAPSHOT_NAME_LENGTH);

export const newSnapshot = (
  name: string,
  namespace: string,
  cluster: string,
  destination: EtcdSnapshotDestination,
): EtcdSnapshot => ({
  apiVersion: API_VERSION,
  kind: 'EtcdSnapshot',
  metadata: { name, namespace },
  spec: { clusterRef: { name: cluster }, destination },
});

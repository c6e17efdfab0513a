/** Resolves and identifies the source of a restore or recovery: a stored snapshot, or a target in an archive. */
import { type ArchiveStatus, type ArchiveTarget, findContinuousSchedule } from '../../../api/backup/archive.ts';
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { archiveLocation } from './archive.ts';
import type { StoreFields, StoreLocation } from './location.ts';
import { type InvalidLocation, locationName, readLocation } from './stores.ts';

/** The archive that a cluster's continuous backup writes to. */
export type OwnArchive = {
  readonly location: StoreLocation;
  /** Absent if the archive has not been observed at this location. */
  readonly status?: ArchiveStatus;
};

export const findOwnArchive = (schedules: readonly EtcdSnapshotSchedule[]): OwnArchive | undefined => {
  const schedule = findContinuousSchedule(schedules);
  if (schedule === undefined) return undefined;
  const { metadata, spec, status } = schedule;
  const destination = readLocation(spec.destination);
  if (destination.kind === 'unclear') return undefined;
  const location = archiveLocation(destination, { namespace: metadata.namespace ?? '', cluster: spec.clusterRef.name });
  return status?.archive?.uri === locationName(location) ? { location, status: status.archive } : { location };
};

/** Whether an archiver was following this cluster when the status was written. */
export const isArchiving = (status: ArchiveStatus | undefined, clusterID: string | undefined): boolean =>
  status?.lagSeconds !== undefined && status.clusterID === clusterID;

/** The revisions that the archive shows this cluster to have reached, even if a gap keeps them from being restored. */
export const archivedRevisions = (own: OwnArchive | undefined, clusterID: string | undefined): readonly bigint[] =>
  own?.status === undefined || own.status.clusterID !== clusterID
    ? []
    : [own.status.archivedRevision, own.status.windows?.at(-1)?.toRevision].filter(isRevision).map(BigInt);

export const isRevision = (text: string | undefined): text is string => /^\d{1,19}$/.test(text ?? '');

/** The target, if the source names no store. A store of an unknown kind must not be mistaken for none. */
const ownArchiveTarget = ({
  archive,
  encryption: _,
  skipHashCheck: __,
  ...stores
}: StoreFields): ArchiveTarget | undefined => (Object.keys(stores).length === 0 ? archive : undefined);

/**
 * Like {@link readLocation}, for a cluster that already exists and may therefore refer to its own archive.
 *
 * @param clusterID the ID whose data the user has agreed to replace
 */
export const readSource = (
  source: StoreFields,
  clusterID: string,
  own: OwnArchive | undefined,
): StoreLocation | InvalidLocation => {
  const target = ownArchiveTarget(source);
  if (target === undefined) return readLocation(source);
  if (own === undefined) {
    const why =
      "refers to the cluster's own archive, but the cluster has no continuous backup (spec.backup.continuous): add a store with the directory of an archive, or use a snapshot";
    return { kind: 'unclear', why };
  }
  return { ...own.location, ...omitUndefined({ encryption: source.encryption }), archive: { clusterID, ...target } };
};

const targetQuery = ({ time, revision, closed, clusterID }: ArchiveTarget): string => {
  const end = closed === true ? 'closed' : 'latest';
  const target = time !== undefined ? `time=${time}` : revision !== undefined ? `revision=${revision}` : end;
  return `?${target}${clusterID === undefined ? '' : `&clusterID=${clusterID}`}`;
};

/**
 * Identifies the data in records and messages. Another target in an archive is another source, so the target is
 * included, as in `s3://bucket/shop/orders_archive?revision=42`.
 */
export const sourceURI = (location: StoreLocation): string =>
  `${locationName(location)}${location.archive === undefined ? '' : targetQuery(location.archive)}`;

/** The cluster ID that a {@link sourceURI} selects, or undefined if it refers to anything but this archive. */
export const historyInURI = (uri: string | undefined, archive: StoreLocation): string | undefined => {
  const start = `${locationName(archive)}?`;
  return uri?.startsWith(start)
    ? (new URLSearchParams(uri.slice(start.length)).get('clusterID') ?? undefined)
    : undefined;
};

/**
 * Identifies a source as the user wrote it, or returns undefined if it is invalid. For the cluster's own archive this is
 * only the target, so that a change to the backup settings does not count as a new confirmation.
 */
export const writtenSourceURI = (source: StoreFields): string | undefined => {
  const target = ownArchiveTarget(source);
  if (target !== undefined) return targetQuery(target);
  const location = readLocation(source);
  return location.kind === 'unclear' ? undefined : sourceURI(location);
};

export const bootstrapSourceURI = ({ restore }: EtcdQuorumSpec): string | undefined =>
  restore && writtenSourceURI(restore.source);

export type SourceNoun = 'snapshot' | 'archive';

export const sourceNoun = (source: Pick<StoreFields, 'archive'> | undefined): SourceNoun =>
  source?.archive === undefined ? 'snapshot' : 'archive';

/** Describes the point that a source turned out to hold. */
export const describePoint = (revision: bigint | string, time: string | undefined): string =>
  `revision ${revision}${time === undefined ? '' : `, as of ${time}`}`;

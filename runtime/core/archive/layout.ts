/**
 * The names of the objects in an archive, as specified in docs/reference/archive-format.md. A name says which revisions
 * and times its object covers, so a listing shows what can be restored, and there is no index to keep consistent.
 *
 * Revisions are numbers here, because a restore handles millions of them. They have at most 15 digits.
 */
import type { Instant } from '../cluster/fact.ts';

export type Base = {
  readonly kind: 'base';
  readonly name: string;
  /** The snapshot has all data up to this revision, and possibly some later revisions. */
  readonly revision: number;
  /** When the cluster was at that revision. */
  readonly time: Instant;
  /** A fingerprint of what the log does not record: the cluster ID, users and roles, etcd version and encryption key. */
  readonly state: string;
  readonly sizeBytes: number;
};

export type Segment = {
  /** A pack is a segment that replaces several small ones. */
  readonly kind: 'segment' | 'pack';
  readonly name: string;
  /** It has the revisions above `after`, up to and including `last`. If they are equal, it has only other records. */
  readonly after: number;
  readonly last: number;
  /** The time of its newest record. */
  readonly time: Instant;
  /** Whether the archiver started here instead of continuing the log. This tells a gap from a missing segment. */
  readonly starts: boolean;
  readonly sizeBytes: number;
};

export type ArchiveObject = Base | Segment;

export const MAX_REVISION = 10 ** 15 - 1;

const formatRevision = (revision: number): string => String(revision).padStart(15, '0');
const formatTime = (time: Instant): string => String(time).padStart(13, '0');

export const baseName = ({ revision, time, state }: Pick<Base, 'revision' | 'time' | 'state'>): string =>
  `${formatRevision(revision)}-${formatTime(time)}-${state}.db`;

export const segmentName = ({ kind, after, last, time, starts }: Omit<Segment, 'name' | 'sizeBytes'>): string =>
  // A template string would keep its parts alive, which doubles the memory of a long listing.
  [formatRevision(after), formatRevision(last), `${formatTime(time)}${starts ? '-start' : ''}.${kind}`].join('-');

/** The object's key below the directory of its cluster ID. */
export const objectPath = ({ kind, name }: Pick<ArchiveObject, 'kind' | 'name'>): string =>
  `${kind === 'base' ? 'base' : 'log'}/${name}`;

const BASE = /^base\/(\d{15})-(\d{13})-([0-9a-f]{16})\.db$/;
const SEGMENT = /^log\/(\d{15})-(\d{15})-(\d{13})(-start)?\.(segment|pack)$/;

/** The inverse of {@link objectPath}. Returns undefined for any other path. */
export const parseObjectPath = (path: string, sizeBytes: number): ArchiveObject | undefined => {
  const [, revision, takenAt, state] = BASE.exec(path) ?? [];
  if (state !== undefined) {
    const base = { revision: Number(revision), time: Number(takenAt), state };
    return { kind: 'base', name: baseName(base), ...base, sizeBytes };
  }
  const [, after, last, time, start, kind] = SEGMENT.exec(path) ?? [];
  if (kind === undefined || Number(after) > Number(last)) return undefined;
  const segment = {
    kind: kind === 'pack' ? 'pack' : 'segment',
    after: Number(after),
    last: Number(last),
    time: Number(time),
    starts: start !== undefined,
  } as const;
  return { name: segmentName(segment), sizeBytes, ...segment };
};

/** The directories of a history's markers, whose names and modification times are all that they say. */
export const MARKER_KINDS = ['writers', 'diverged', 'closed'] as const;

export type Marker = {
  readonly kind: (typeof MARKER_KINDS)[number];
  /** The UID of an EtcdCluster, or the final revision. */
  readonly name: string;
  readonly isEmpty: boolean;
  /** By the store's clock, so that markers can be compared whichever node wrote them. */
  readonly modified: Instant;
};

export const LINEAGE_FILE = 'lineage.json';

/** How long an archiver must have been silent before it counts as gone. That is more than one heartbeat of the log. */
export const SILENCE_MS = 75_000;

/** The revision at which a history was closed, unless its log has continued since. */
export const findFinalRevision = (markers: readonly Marker[], head: number | undefined): number | undefined =>
  markers
    .flatMap(({ kind, name }) => (kind === 'closed' && /^\d{1,15}$/.test(name) ? [Number(name)] : []))
    .find((revision) => revision >= (head ?? 0));

export const isBase = (object: ArchiveObject): object is Base => object.kind === 'base';
export const isSegment = (object: ArchiveObject): object is Segment => object.kind !== 'base';

export const firstRevision = (object: ArchiveObject): number => (isBase(object) ? object.revision : object.after);
export const lastRevision = (object: ArchiveObject): number => (isBase(object) ? object.revision : object.last);

export const inLogOrder = (a: ArchiveObject, b: ArchiveObject): number =>
  firstRevision(a) - firstRevision(b) || a.time - b.time;

export const replaces = (pack: Segment, segment: Segment): boolean =>
  segment.kind === 'segment' && pack.after <= segment.after && segment.last <= pack.last && segment.time <= pack.time;

/**
 * Reads and writes the manifest of a stored snapshot. The agent writes this small object after the whole database, so a
 * database without a manifest may be an incomplete upload. It is used only if the user names its location in a restore.
 */

/** Byte counts and revisions are decimal strings, because JavaScript numbers lose precision above 2^53. */
export type SnapshotManifest = {
  readonly format: 1;
  /** UID of the EtcdSnapshot. No other EtcdSnapshot may overwrite or finish this stored snapshot. */
  readonly snapshotUID: string;
  readonly snapshot: string;
  /** Name of the EtcdSnapshotSchedule. Absent for a manual snapshot. */
  readonly schedule?: string;
  readonly namespace: string;
  readonly cluster: string;
  /** UID of the EtcdCluster, which distinguishes it from a later one with the same name. */
  readonly clusterUID: string;
  /** etcd's cluster ID, lower-case hexadecimal. */
  readonly clusterID: string;
  /** Name of the EtcdMember from which the snapshot was taken. */
  readonly member: string;
  readonly memberID: string;
  readonly etcdVersion: string;
  /** The snapshot has all data up to this revision, and possibly writes that arrived while it was being taken. */
  readonly revision: string;
  readonly sizeBytes: string;
  /** SHA-256 of the stored bytes, lower-case hexadecimal. */
  readonly sha256: string;
  /** The key with which the stored bytes are encrypted, if any. */
  readonly encryption?: { readonly keyID: string };
  /**
   * etcd's hash of all keys at {@link revision}, which a restore test compares with that of the restored data. Absent
   * if etcd did not provide it or the database is large.
   */
  readonly hashKv?: { readonly hash: number; readonly compactRevision: string };
  /**
   * The ID of a second member that reported the same {@link hashKv}. If absent, the data may be right or wrong: no
   * other member agreed, none was asked, or the manifest is older.
   */
  readonly confirmedBy?: string;
  /** Number of keys at {@link revision}, in decimal. Absent from older manifests, or if etcd did not provide it. */
  readonly keys?: string;
  /**
   * Set if writes were blocked for the cluster's deletion, so that no write can have followed. The database then has the
   * alarm that blocks them.
   */
  readonly final?: true;
  /** RFC 3339. */
  readonly takenAt: string;
};

const MANIFEST = '.manifest.json';
export const manifestKey = (artifactKey: string): string => `${artifactKey}${MANIFEST}`;
/** The database key for the manifest at `key`, or undefined if `key` is not a manifest key. */
export const keyOfManifest = (key: string): string | undefined =>
  key.endsWith(MANIFEST) ? key.slice(0, -MANIFEST.length) : undefined;

/**
 * The file name to which an encrypted database is bound, so that it cannot be swapped for another. Directories are
 * excluded, because they change when a bucket is copied.
 */
export const fileNameOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1);

/**
 * Whether the key is directly in the directory. Stores list recursively, and another cluster's destination may lie below
 * this one's, so what a cluster finds at a greater depth is not its own.
 */
export const isInDirectory = (key: string, directory: string): boolean => key === `${directory}${fileNameOf(key)}`;

/** The directory that holds all snapshots of one cluster. */
export const artifactDirectory = (
  prefix: string | undefined,
  of: { readonly namespace: string; readonly cluster: string },
): string => {
  const directory = (prefix ?? '').replace(/^\/+/, '').replace(/([^/])$/, '$1/');
  return `${directory}${of.namespace}/${of.cluster}/`;
};

/**
 * The full key of the database. It includes part of the UID, so a later EtcdSnapshot with the same name gets a
 * different key.
 */
export const artifactKey = (
  prefix: string | undefined,
  of: { readonly namespace: string; readonly cluster: string; readonly snapshot: string; readonly snapshotUID: string },
): string => `${artifactDirectory(prefix, of)}${of.snapshot}-${of.snapshotUID.slice(0, 8)}.db`;

/** The start of the EtcdSnapshot's UID in a key or URI from {@link artifactKey}. */
export const artifactUID = (key: string): string | undefined => /-([^/]{8})\.db$/.exec(key)?.[1];

export const manifestText = (manifest: SnapshotManifest): string => `${JSON.stringify(manifest, undefined, 2)}\n`;

type Check = (value: unknown) => boolean;
/** Validates names, versions and UIDs, some of which are copied into a status. */
const text: Check = (value) => typeof value === 'string' && /^[\x20-\x7e]{1,300}$/.test(value);
/** etcd's numbers are 64-bit. */
const decimal: Check = (value) => typeof value === 'string' && /^\d{1,19}$/.test(value);
/**
 * Limits the size to under ten TiB, far above what etcd can serve. A restore test requests a volume of twice this size,
 * and the API server rejects a status with a number that is out of range.
 */
const size: Check = (value) => typeof value === 'string' && /^\d{1,13}$/.test(value);
const identity: Check = (value) => typeof value === 'string' && /^[0-9a-f]{1,16}$/.test(value);

const FIELDS: { readonly [field in keyof Required<SnapshotManifest>]: Check } = {
  format: (value) => value === 1,
  schedule: (value) => value === undefined || text(value),
  snapshotUID: text,
  snapshot: text,
  namespace: text,
  cluster: text,
  clusterUID: text,
  clusterID: identity,
  member: text,
  memberID: identity,
  etcdVersion: (value) => typeof value === 'string' && value.length <= 50 && /^\d+\.\d+\.\d+/.test(value),
  revision: decimal,
  sizeBytes: size,
  sha256: (value) => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value),
  encryption: (value) =>
    value === undefined || (typeof value === 'object' && value !== null && 'keyID' in value && text(value.keyID)),
  hashKv: (value) =>
    value === undefined ||
    (typeof value === 'object' &&
      value !== null &&
      'hash' in value &&
      Number.isInteger(value.hash) &&
      'compactRevision' in value &&
      // etcd reports -1 if the database was never compacted.
      (decimal(value.compactRevision) || value.compactRevision === '-1')),
  confirmedBy: (value) => value === undefined || identity(value),
  keys: (value) => value === undefined || decimal(value),
  final: (value) => value === undefined || value === true,
  takenAt: (value) => typeof value === 'string' && !Number.isNaN(Date.parse(value)),
};

export class ManifestUnreadable extends Error {
  override readonly name = 'ManifestUnreadable';
  /** The field that is missing or invalid, if the rest could be read. */
  readonly field: string | undefined;

  constructor(message: string, field?: string) {
    super(message);
    this.field = field;
  }
}

/** Throws {@link ManifestUnreadable} if a field is missing or invalid, because such a snapshot cannot be trusted. */
export const parseManifest = (source: string): SnapshotManifest => {
  let value: unknown;
  try {
    value = JSON.parse(source);
  } catch {
    throw new ManifestUnreadable('the manifest is not JSON');
  }
  if (typeof value !== 'object' || value === null) throw new ManifestUnreadable('the manifest is not a JSON object');
  const manifest = value as Record<string, unknown>;
  if (typeof manifest.format === 'number' && manifest.format > 1) {
    throw new ManifestUnreadable(
      `the manifest has format ${manifest.format}, but this version reads only format 1: a newer operator wrote it`,
      'format',
    );
  }
  const invalid = Object.entries(FIELDS).find(([field, check]) => !check(manifest[field]));
  if (invalid !== undefined)
    throw new ManifestUnreadable(`the manifest has a missing or invalid ${invalid[0]}`, invalid[0]);
  return manifest as unknown as SnapshotManifest;
};

/** Whether the snapshot may contain whatever was later found to be wrong with its member. */
export const isFromCorruptMember = (
  { memberID, confirmedBy }: SnapshotManifest,
  corruptMembers: readonly string[] = [],
): boolean => confirmedBy === undefined && corruptMembers.includes(memberID);

/**
 * Reads and writes the manifest of a stored snapshot. The agent writes this small object last, after the whole database. The
 * operator never uses a database without a manifest, since its upload may not have finished.
 */

/** Byte counts and revisions are decimal strings: JSON has no integers beyond 2^53. */
export type SnapshotManifest = {
  readonly format: 1;
  /** UID of the EtcdSnapshot. No other EtcdSnapshot may overwrite or finish this stored snapshot. */
  readonly snapshotUID: string;
  readonly snapshot: string;
  /** Name of the EtcdSnapshotSchedule. Absent if a person made the EtcdSnapshot. */
  readonly schedule?: string;
  readonly namespace: string;
  readonly cluster: string;
  /** UID of the EtcdCluster. It tells this cluster from a later one with the same name. */
  readonly clusterUID: string;
  /** etcd's cluster ID, lower-case hexadecimal. */
  readonly clusterID: string;
  /** Name of the EtcdMember from which the snapshot was taken. */
  readonly member: string;
  readonly memberID: string;
  readonly etcdVersion: string;
  /** The snapshot has all data up to this revision. It may also have writes that came while it was taken. */
  readonly revision: string;
  readonly sizeBytes: string;
  /** SHA-256 of the stored bytes, lower-case hexadecimal. */
  readonly sha256: string;
  /** The key with which the stored bytes are encrypted. Absent if they are not encrypted. */
  readonly encryption?: { readonly keyID: string };
  /**
   * etcd's own hash of all keys at {@link revision}. A proof compares it with the hash of the restored data. Absent if etcd did
   * not give it, or if the database is large.
   */
  readonly hashKv?: { readonly hash: number; readonly compactRevision: string };
  /** Number of keys at {@link revision}, decimal. Absent from older manifests, or if etcd did not give it. */
  readonly keys?: string;
  /** RFC 3339. */
  readonly takenAt: string;
};

const MANIFEST = '.manifest.json';
export const manifestKey = (artifactKey: string): string => `${artifactKey}${MANIFEST}`;
/** The key of the database that belongs to the manifest under `key`. Undefined if `key` is not that of a manifest. */
export const keyOfManifest = (key: string): string | undefined =>
  key.endsWith(MANIFEST) ? key.slice(0, -MANIFEST.length) : undefined;

/**
 * The file name to which an encrypted database is bound, so that no other database can replace it. The folders do not count,
 * since they change when a bucket is copied.
 */
export const fileNameOf = (key: string): string => key.slice(key.lastIndexOf('/') + 1);

/** The folder with all snapshots of one cluster. */
export const artifactFolder = (
  prefix: string | undefined,
  of: { readonly namespace: string; readonly cluster: string },
): string => {
  const folder = (prefix ?? '').replace(/^\/+/, '').replace(/([^/])$/, '$1/');
  return `${folder}${of.namespace}/${of.cluster}/`;
};

/** The full key of the database. It has a part of the UID, so a later EtcdSnapshot with the same name gets another key. */
export const artifactKey = (
  prefix: string | undefined,
  of: { readonly namespace: string; readonly cluster: string; readonly snapshot: string; readonly snapshotUID: string },
): string => `${artifactFolder(prefix, of)}${of.snapshot}-${of.snapshotUID.slice(0, 8)}.db`;

export const manifestText = (manifest: SnapshotManifest): string => `${JSON.stringify(manifest, undefined, 2)}\n`;

type Check = (value: unknown) => boolean;
/** Names, versions and UIDs. A status contains some of them. */
const text: Check = (value) => typeof value === 'string' && /^[\x20-\x7e]{1,300}$/.test(value);
/** etcd's numbers have 64 bits. */
const decimal: Check = (value) => typeof value === 'string' && /^\d{1,19}$/.test(value);
/**
 * Less than ten TiB, far above what etcd can serve. The runtime asks for a volume of twice this size for a proof, and the API
 * server refuses a status with a larger number than it can hold.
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
      // etcd gives -1 if the database was never compacted.
      (decimal(value.compactRevision) || value.compactRevision === '-1')),
  keys: (value) => value === undefined || decimal(value),
  takenAt: (value) => typeof value === 'string' && !Number.isNaN(Date.parse(value)),
};

export class ManifestUnreadable extends Error {
  override readonly name = 'ManifestUnreadable';
}

/**
 * Throws {@link ManifestUnreadable} if a field is missing or wrong, since a snapshot with such a manifest cannot be trusted.
 */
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
    );
  }
  const wrong = Object.entries(FIELDS).find(([field, check]) => !check(manifest[field]));
  if (wrong !== undefined) throw new ManifestUnreadable(`the manifest has no usable ${wrong[0]}`);
  return manifest as unknown as SnapshotManifest;
};

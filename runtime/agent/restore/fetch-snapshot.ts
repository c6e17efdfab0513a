/** Downloads a stored snapshot to a new member's volume and verifies it before etcd uses it. */
import { mkdir, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { compareMinors } from '../../../api/upgrade-path.ts';
import { KeyUnusable, type SnapshotKeys } from '../../adapters/encryption-keys.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import {
  fileNameOf,
  keyOfManifest,
  ManifestUnreadable,
  manifestKey,
  type SnapshotManifest,
} from '../../core/store/manifest.ts';
import { locationName, storeOf } from '../../core/store/stores.ts';
import { type SnapshotStore, StoreError } from '../../ports/snapshot-store.ts';
import { BUCKETS } from '../archive/etcd-schema.ts';
import { decryptStream, KeyMissing, NotSealed, SealBroken } from '../encryption/encryption.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { withDigest } from '../files/digest-stream.ts';
import { saveDatabase } from '../files/save-snapshot.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { readManifest } from '../snapshot/take-snapshot.ts';
import { toSnapshotStream } from './foreign-snapshot.ts';
import { rewriteSnapshot, SCRATCH_FILE } from './rewrite-snapshot.ts';
import { type Cause, Unrestorable } from './unrestorable.ts';

export type FetchRequest = {
  readonly source: StoreLocation;
  /** The etcd version that will run on the data, such as `3.6.16`. */
  readonly version: string;
  /**
   * The checksum recorded in the EtcdSnapshot. The manifest has one too, but it could be modified along with the
   * object.
   */
  readonly sha256?: string;
  /** Whether etcd first opens the unmodified data, which needs space for a third copy. */
  readonly opened?: boolean;
  /** Whether opened data is accepted even if none of the known root passwords is valid for it. */
  readonly loginOptional?: boolean;
};

export type Fetched = {
  /** Decimal; 0 if there is no manifest. */
  readonly revision: string;
  readonly version: string | undefined;
  readonly clusterID: string | undefined;
  readonly takenAt: string | undefined;
  readonly sha256: string;
  /** The size after decompression, which the controller compares with the quota. */
  readonly snapshotBytes: number;
  readonly hashKv?: SnapshotManifest['hashKv'];
  /** The key count from the manifest. The count that etcd finds is reported as `keys`. */
  readonly promisedKeys?: string;
  readonly loginOptional?: true;
  /** Set if the agent built the file from an archive, and computed `hashKv` and `promisedKeys` itself. */
  readonly folded?: true;
  /** Set if the archive was closed at this revision. */
  readonly closed?: true;
  /** How the data may differ from what was requested. */
  readonly warning?: string;
};

const readManifestIfPresent = async (store: SnapshotStore, key: string): Promise<SnapshotManifest | undefined> => {
  if ((await store.find(manifestKey(key))) === undefined) return undefined;
  try {
    return await readManifest(store, key);
  } catch (error) {
    if (!(error instanceof ManifestUnreadable)) throw error;
    throw new Unrestorable('SnapshotDamaged', `${store.uri(manifestKey(key))}: ${error.message}`);
  }
};

/**
 * Determines whether the object or the whole bucket is missing by reading the object, because the response to `find`
 * has no body to distinguish them.
 */
const explainNotFound = async (store: SnapshotStore, key: string): Promise<StoreError> => {
  try {
    for await (const _ of store.read(key)) break;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.reason !== 'NotFound') return error;
  }
  return new StoreError(
    'NotFound',
    `restore ${store.uri(key)}`,
    'no such object; the source must specify the exact key or path, which follows the bucket or volume in status.artifact.uri of the EtcdSnapshot',
  );
};

export const loadSourceKeys = (source: StoreLocation, directory?: string): Promise<SnapshotKeys | undefined> =>
  loadKeysFor(source, directory).catch((error: unknown) => {
    throw error instanceof KeyUnusable ? new Unrestorable('SnapshotKeyUnusable', error.message) : error;
  });

/** Creates the scratch directory, or removes what an earlier attempt has left in it. */
export const clearWork = async (work: string): Promise<void> => {
  await mkdir(work, { recursive: true, mode: 0o700 });
  await rm(join(work, 'restored'), { recursive: true, force: true });
  await rm(join(work, 'opened'), { recursive: true, force: true });
  for (const file of ['snapshot.db', SCRATCH_FILE, `${SCRATCH_FILE}.part`]) await rm(join(work, file), { force: true });
};

/**
 * Throws {@link Unrestorable} or a {@link StoreError}. The file is renamed to `snapshot.db` only once it is fully
 * verified.
 */
export const fetchSnapshot = async (
  order: FetchRequest,
  store: SnapshotStore,
  work: string,
  /** Defaults to the mounted keys, if the source references any. */
  mounted?: SnapshotKeys,
): Promise<Fetched> => {
  const keys = mounted ?? (await loadSourceKeys(order.source));
  const { key = '' } = storeOf(order.source);
  if (key === '') throw new Unrestorable('NotFound', 'the source specifies no object; set its exact key or path');
  const database = keyOfManifest(key);
  if (database !== undefined) {
    throw new Unrestorable('NotFound', `${store.uri(key)} is a manifest; specify the snapshot itself, ${database}`);
  }
  await clearWork(work);
  const stored = await store.find(key);
  if (stored === undefined) throw await explainNotFound(store, key);
  const manifest = await readManifestIfPresent(store, key);
  if (manifest !== undefined) {
    if (String(stored.sizeBytes) !== manifest.sizeBytes) {
      throw new Unrestorable(
        'SnapshotDamaged',
        `${store.uri(key)} has ${stored.sizeBytes} bytes, but its manifest records ${manifest.sizeBytes}: it was modified or truncated; use another snapshot`,
      );
    }
    // An older etcd minor version cannot read the data of a newer one.
    if (compareMinors(manifest.etcdVersion, order.version) > 0) {
      throw new Unrestorable(
        'SnapshotTooNew',
        `${store.uri(key)} was taken from etcd ${manifest.etcdVersion} and cannot be read by ${order.version}: set spec.version to ${manifest.etcdVersion}`,
      );
    }
  }
  if (keys === undefined && manifest?.encryption !== undefined) {
    throw new Unrestorable(
      'SnapshotKeyMissing',
      `${store.uri(key)} is encrypted with key ${manifest.encryption.keyID}: set encryption.keySecretRef of the source to the Secret with this key`,
    );
  }
  const { bavail, bsize } = await statfs(work);
  const copies = order.opened === true ? 3 : 2;
  const needed = copies * Number(stored.sizeBytes);
  if (bavail * bsize < needed) {
    throw new Unrestorable(
      'VolumeTooSmall',
      `the new volume has ${bavail * bsize} bytes free, but the snapshot and the restored data need ${needed}: increase spec.storage.size`,
    );
  }

  const expectedDigests = [
    ['its manifest', manifest?.sha256],
    ['its EtcdSnapshot', order.sha256],
  ] as const;
  const object = withDigest(store.read(key));
  const plain = keys === undefined ? object.bytes : decryptStream(object.bytes, { keys, name: fileNameOf(key) });
  // If the operator stored the file, any other content is damage, not another format.
  const isForeign = manifest === undefined && order.sha256 === undefined && keys === undefined;
  const snapshot = isForeign
    ? toSnapshotStream(plain, {
        uri: store.uri(key),
        sizeBytes: stored.sizeBytes,
        skipHashCheck: order.source.skipHashCheck === true,
        maxBytes: Math.floor((bavail * bsize) / copies),
      })
    : plain;
  const classifyError = (error: unknown): Cause | undefined => {
    if (error instanceof DatabaseDamaged || error instanceof SealBroken) return 'SnapshotDamaged';
    if (error instanceof KeyMissing) return 'SnapshotKeyMissing';
    if (!(error instanceof NotSealed)) return undefined;
    // If the manifest records encryption, a plaintext object must have replaced the original.
    return manifest?.encryption === undefined ? 'SnapshotNotEncrypted' : 'SnapshotDamaged';
  };
  const saved = await saveDatabase(snapshot, join(work, 'snapshot.db'), () => {
    const { sha256 } = object.summary();
    for (const [where, expected] of expectedDigests) {
      if (expected === undefined || expected === sha256) continue;
      throw new Unrestorable(
        'SnapshotDamaged',
        `${store.uri(key)} has SHA-256 ${sha256}, but ${where} records ${expected}: it was modified; use another snapshot`,
      );
    }
  }).catch((error: unknown) => {
    const reason = classifyError(error);
    if (reason === undefined) throw error;
    const detail =
      error instanceof NotSealed && reason === 'SnapshotDamaged'
        ? `it is not encrypted, but its manifest records encryption with key ${manifest?.encryption?.keyID}: it was replaced by another object; use another snapshot`
        : (error as Error).message;
    throw new Unrestorable(reason, `${store.uri(key)}: ${detail}`);
  });
  // The alarm that blocked writes for the deletion would block them in the restored cluster too.
  if (manifest?.final === true) await rewriteSnapshot(work, new Map([[BUCKETS.alarm, []]]));
  return {
    revision: manifest?.revision ?? '0',
    version: manifest?.etcdVersion,
    clusterID: manifest?.clusterID,
    takenAt: manifest?.takenAt,
    ...(manifest?.hashKv === undefined ? {} : { hashKv: manifest.hashKv }),
    ...(manifest?.keys === undefined ? {} : { promisedKeys: manifest.keys }),
    ...(order.loginOptional === true ? { loginOptional: true } : {}),
    ...saved,
    // The user can compare this with the file that they stored, unlike the checksum of the converted file.
    ...(isForeign ? { sha256: object.summary().sha256 } : {}),
  };
};

/** The store's own advice is about writing and about S3, whereas a restore from a volume only has to read a file. */
export const explainUnreadable = (error: unknown, source: StoreLocation): unknown =>
  error instanceof StoreError && error.reason === 'AccessDenied' && source.kind === 'pvc'
    ? new Unrestorable(
        'AccessDenied',
        `user ${process.getuid?.()}, as which this Pod runs, has no permission to read ${locationName(source)}. etcd and etcdctl create files that only their owner can read: change the owner, or run chmod a+r on the file and chmod a+x on its directories`,
      )
    : error;

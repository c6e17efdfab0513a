/** `agent fetch`: copies a stored snapshot onto the volume of a new member, and checks it before etcd uses it. */
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { compareMinors } from '../../api/upgrade-path.ts';
import { RESTORE_ORDER } from '../core/restore/seeding.ts';
import type { StoreLocation } from '../core/store/location.ts';
import {
  fileNameOf,
  keyOfManifest,
  ManifestUnreadable,
  manifestKey,
  type SnapshotManifest,
} from '../core/store/manifest.ts';
import { storeOf } from '../core/store/stores.ts';
import { type SnapshotStore, StoreError } from '../ports/snapshot-store.ts';
import { digested } from './digested.ts';
import { KeyMissing, NotSealed, SealBroken, unsealed } from './encryption.ts';
import { openStore } from './open-store.ts';
import { saveDatabase } from './saved-snapshot.ts';
import { KeyUnusable, keysOf, type SnapshotKeys } from './snapshot-keys.ts';
import { readManifest } from './take-snapshot.ts';
import { DatabaseDamaged } from './verified-database.ts';

export type FetchOrder = {
  readonly source: StoreLocation;
  /** The version of etcd that will start on the data, `3.6.16`. */
  readonly version: string;
  /** The checksum of the stored bytes from the EtcdSnapshot. The manifest has one too, but it could be changed with the bytes. */
  readonly sha256?: string;
  /** Whether etcd first opens the data as it is. That needs room for a third copy. */
  readonly opened?: boolean;
};

type Cause =
  | 'SnapshotDamaged'
  | 'SnapshotTooNew'
  | 'SnapshotNotOpened'
  | 'SnapshotKeyMissing'
  | 'SnapshotNotEncrypted'
  | 'SnapshotKeyUnusable'
  | 'VolumeTooSmall'
  | 'NotFound'
  | 'AuthRequiredNotConfigured'
  | 'AuthCredentialsRejected';

/** The snapshot must not be restored. The message begins with a reason in one word, which the runtime reads. */
export class Unrestorable extends Error {
  override readonly name = 'Unrestorable';

  readonly reason: Cause;
  /** The message without the reason. */
  readonly detail: string;

  constructor(reason: Cause, detail: string) {
    super(`${reason}: ${detail}`);
    this.reason = reason;
    this.detail = detail;
  }
}

export type Fetched = {
  /** Decimal; 0 if there is no manifest. */
  readonly revision: string;
  readonly version: string | undefined;
  readonly clusterID: string | undefined;
  readonly takenAt: string | undefined;
  readonly sha256: string;
  readonly snapshotBytes: number;
  readonly hashKv?: SnapshotManifest['hashKv'];
  /** The number of keys in the manifest. The number that etcd finds is reported as `keys`. */
  readonly promisedKeys?: string;
};

const manifestOf = async (store: SnapshotStore, key: string): Promise<SnapshotManifest | undefined> => {
  if ((await store.find(manifestKey(key))) === undefined) return undefined;
  try {
    return await readManifest(store, key);
  } catch (error) {
    if (!(error instanceof ManifestUnreadable)) throw error;
    throw new Unrestorable('SnapshotDamaged', `${store.uri(manifestKey(key))}: ${error.message}`);
  }
};

/**
 * Finds out whether the object or the whole bucket is missing. The store's answer to `find` has no body that could tell, so this
 * tries to read the object.
 */
const absence = async (store: SnapshotStore, key: string): Promise<StoreError> => {
  try {
    for await (const _ of store.read(key)) break;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.reason !== 'NotFound') return error;
  }
  return new StoreError(
    'NotFound',
    `restore ${store.uri(key)}`,
    'there is no such object; the source must name its exact key or path, which is in status.artifact.uri of its EtcdSnapshot after the bucket or volume',
  );
};

/** Throws {@link Unrestorable} or a {@link StoreError}. The file is named `snapshot.db` only after all of it was checked. */
export const fetchSnapshot = async (
  order: FetchOrder,
  store: SnapshotStore,
  work: string,
  /** Absent: the keys that are mounted, if the source names any. */
  mounted?: SnapshotKeys,
): Promise<Fetched> => {
  const keys =
    mounted ??
    (await keysOf(order.source).catch((error: unknown) => {
      throw error instanceof KeyUnusable ? new Unrestorable('SnapshotKeyUnusable', error.message) : error;
    }));
  const { key = '' } = storeOf(order.source);
  if (key === '') throw new Unrestorable('NotFound', 'the source names no object; give its exact key or path');
  const database = keyOfManifest(key);
  if (database !== undefined) {
    throw new Unrestorable('NotFound', `${store.uri(key)} is a manifest; name the snapshot itself, ${database}`);
  }
  await mkdir(work, { recursive: true, mode: 0o700 });
  await rm(join(work, 'restored'), { recursive: true, force: true });
  await rm(join(work, 'opened'), { recursive: true, force: true });
  const stored = await store.find(key);
  if (stored === undefined) throw await absence(store, key);
  const manifest = await manifestOf(store, key);
  if (manifest !== undefined) {
    if (String(stored.sizeBytes) !== manifest.sizeBytes) {
      throw new Unrestorable(
        'SnapshotDamaged',
        `${store.uri(key)} has ${stored.sizeBytes} bytes, but its manifest says ${manifest.sizeBytes}: it was altered or cut; take another snapshot`,
      );
    }
    // An older minor version of etcd cannot read the data of a newer one.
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
      `${store.uri(key)} is encrypted with key ${manifest.encryption.keyID}: name the Secret with this key in encryption.keySecretRef of the source`,
    );
  }
  const { bavail, bsize } = await statfs(work);
  const needed = (order.opened === true ? 3 : 2) * Number(stored.sizeBytes);
  if (bavail * bsize < needed) {
    throw new Unrestorable(
      'VolumeTooSmall',
      `the new volume has ${bavail * bsize} bytes free, but the snapshot and the restored data need ${needed}: raise spec.storage.size`,
    );
  }

  const promises = [
    ['its manifest', manifest?.sha256],
    ['its EtcdSnapshot', order.sha256],
  ] as const;
  const object = digested(store.read(key));
  const plain = keys === undefined ? object.bytes : unsealed(object.bytes, { keys, name: fileNameOf(key) });
  const reasonOf = (error: unknown): Cause | undefined => {
    if (error instanceof DatabaseDamaged || error instanceof SealBroken) return 'SnapshotDamaged';
    if (error instanceof KeyMissing) return 'SnapshotKeyMissing';
    if (!(error instanceof NotSealed)) return undefined;
    // The manifest says that the object was stored encrypted. So another object has taken its place.
    return manifest?.encryption === undefined ? 'SnapshotNotEncrypted' : 'SnapshotDamaged';
  };
  const saved = await saveDatabase(plain, join(work, 'snapshot.db'), () => {
    const { sha256 } = object.summary();
    for (const [where, promised] of promises) {
      if (promised === undefined || promised === sha256) continue;
      throw new Unrestorable(
        'SnapshotDamaged',
        `${store.uri(key)} has SHA-256 ${sha256}, but ${where} says ${promised}: it was altered; take another snapshot`,
      );
    }
  }).catch((error: unknown) => {
    const reason = reasonOf(error);
    if (reason === undefined) throw error;
    const words =
      error instanceof NotSealed && reason === 'SnapshotDamaged'
        ? `it is not encrypted, but its manifest says that it is encrypted with key ${manifest?.encryption?.keyID}: it was replaced by another object; take another snapshot`
        : (error as Error).message;
    throw new Unrestorable(reason, `${store.uri(key)}: ${words}`);
  });
  return {
    revision: manifest?.revision ?? '0',
    version: manifest?.etcdVersion,
    clusterID: manifest?.clusterID,
    takenAt: manifest?.takenAt,
    ...(manifest?.hashKv === undefined ? {} : { hashKv: manifest.hashKv }),
    ...(manifest?.keys === undefined ? {} : { promisedKeys: manifest.keys }),
    ...saved,
  };
};

export const fetchCommand = async (work: string, result: string): Promise<Fetched> => {
  const order = JSON.parse(process.env[RESTORE_ORDER] ?? 'null') as FetchOrder | null;
  if (order === null)
    throw new Error(`${RESTORE_ORDER} is not set: only a Pod that fills a volume can run this command`);
  const store = await openStore(order.source);
  try {
    const fetched = await fetchSnapshot(order, store, work);
    await writeFile(join(work, result), JSON.stringify(fetched));
    return fetched;
  } finally {
    store.close();
  }
};

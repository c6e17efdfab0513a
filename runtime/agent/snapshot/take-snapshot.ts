/**
 * Streams a snapshot from a member to the store and writes the manifest last. Safe to rerun after a crash at any point.
 */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { SnapshotKey } from '../../adapters/encryption-keys.ts';
import { JOB_DEADLINE_SECONDS } from '../../core/snapshots/agent-job.ts';
import type { SnapshotRequest } from '../../core/snapshots/snapshot-job.ts';
import {
  artifactDirectory,
  artifactKey,
  fileNameOf,
  ManifestUnreadable,
  manifestKey,
  manifestText,
  parseManifest,
  type SnapshotManifest,
} from '../../core/store/manifest.ts';
import type { EtcdClients, EtcdEndpoint, EtcdMemberClient, EtcdMemberStatus } from '../../ports/etcd.ts';
import { type SnapshotStore, type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { encryptStream } from '../encryption/encryption.ts';
import { withDigest } from '../files/digest-stream.ts';
import { blobs } from '../files/save-snapshot.ts';
import { verifyDatabaseStream } from '../files/verified-database.ts';
import { ignoreEtcdError, selectSource } from './select-source.ts';

export type SnapshotOrder = Pick<SnapshotRequest, 'snapshot' | 'cluster' | 'members' | 'final'> & {
  /** Prefix of the destination. */
  readonly prefix?: string | undefined;
  /** Name of the schedule that created the snapshot. */
  readonly schedule?: string | undefined;
};

export type SnapshotResult = {
  readonly uri: string;
  readonly key: string;
  readonly manifest: SnapshotManifest;
};

export type Progress = { readonly bytes: bigint; readonly expected: bigint };

/** Deadline for the key count, which scans all keys. A snapshot is valid without it. */
const SCAN_DEADLINE_MS = 60_000;
const IDLE_TIMEOUT_MS = 60_000;

type SnapshotTools = {
  readonly store: SnapshotStore;
  readonly etcd: Pick<EtcdClients, 'at'>;
  readonly endpoint: (url: string) => EtcdEndpoint;
  readonly now: () => Date;
  /** The encryption key; absent if the snapshot is stored unencrypted. */
  readonly key?: SnapshotKey | undefined;
  readonly onProgress?: (progress: Progress) => void;
  readonly signal?: AbortSignal;
};

export const takeSnapshot = async (order: SnapshotOrder, tools: SnapshotTools): Promise<SnapshotResult> => {
  const { store, signal } = tools;
  const { snapshot, cluster } = order;
  const key = artifactKey(order.prefix, {
    namespace: cluster.namespace,
    cluster: cluster.name,
    snapshot: snapshot.name,
    snapshotUID: snapshot.uid,
  });
  const call = signal === undefined ? {} : { signal };

  const finished = await findCompletedManifest(store, key, snapshot.uid, call);
  if (finished !== undefined) return { uri: store.uri(key), key, manifest: finished };
  if (order.schedule !== undefined) await removeAbandonedUploads(order, tools);
  return storeSnapshot(order, tools, () => key);
};

/** Each of a schedule's retries has a new key, so those that keep being killed would fill the store with their parts. */
const removeAbandonedUploads = async ({ prefix, cluster }: SnapshotOrder, tools: SnapshotTools): Promise<void> => {
  const directory = artifactDirectory(prefix, { namespace: cluster.namespace, cluster: cluster.name });
  const before = tools.now().getTime() - JOB_DEADLINE_SECONDS * 1_000;
  await tools.store.removeUnfinished(directory, before, { signal: tools.signal }).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
  });
};

/** @param chooseKey gets the status of the source, from before the transfer */
export const storeSnapshot = async (
  order: Omit<SnapshotOrder, 'prefix'>,
  tools: SnapshotTools,
  chooseKey: (status: EtcdMemberStatus) => string,
): Promise<SnapshotResult> => {
  const { store, etcd, endpoint, signal, key: encryptionKey } = tools;
  const { snapshot, cluster } = order;
  const call = signal === undefined ? {} : { signal };
  const clientOf = (name: string): EtcdMemberClient =>
    etcd.at(endpoint(order.members.find(({ member }) => member === name)?.url ?? ''));
  const names = order.members.map(({ member }) => member);
  const source = await selectSource({ names, clientOf, call }, cluster.clusterID, cluster.corruptMembers, order.final);
  const client = clientOf(source.member);
  const { status, hash, confirmedBy } = source;
  const key = chooseKey(status);

  // The count scans the whole database, so run it concurrently with the upload. Like the hash, it uses a revision from
  // before the snapshot started, which it is guaranteed to contain.
  const counted = client.countKeys(status.revision, { ...call, deadlineMs: SCAN_DEADLINE_MS }).catch(ignoreEtcdError);
  // Prevent an unhandled rejection if the snapshot fails before `counted` is awaited.
  counted.catch(() => undefined);

  const database = verifyDatabaseStream(blobs(client.snapshot({ ...call, deadlineMs: IDLE_TIMEOUT_MS })), (bytes) =>
    tools.onProgress?.({ bytes, expected: status.dbSize }),
  );
  // Hash the bytes as stored, so that the object can be verified without the key.
  const object =
    encryptionKey === undefined
      ? database
      : withDigest(encryptStream(database.bytes, { key: encryptionKey, name: fileNameOf(key) }));
  await store.put(key, object.bytes, { owner: snapshot.uid, expectedBytes: status.dbSize }, call);
  const { sizeBytes, sha256 } = object.summary();
  const stored = await store.find(key, call);
  if (stored?.sizeBytes !== sizeBytes || stored.owner !== snapshot.uid) {
    throw new StoreError(
      'Refused',
      `store ${key}`,
      `the agent sent ${sizeBytes} bytes, but the store has ${stored === undefined ? 'no such object' : `${stored.sizeBytes} bytes, stored for ${stored.owner ?? 'an unknown owner'}`}`,
    );
  }

  const keys = await counted;
  const manifest: SnapshotManifest = {
    format: 1,
    snapshotUID: snapshot.uid,
    snapshot: snapshot.name,
    ...omitUndefined({ schedule: order.schedule }),
    namespace: cluster.namespace,
    cluster: cluster.name,
    clusterUID: cluster.uid,
    clusterID: cluster.clusterID,
    member: source.member,
    memberID: status.memberId,
    etcdVersion: status.version,
    revision: String(status.revision),
    sizeBytes: String(sizeBytes),
    sha256,
    ...(encryptionKey === undefined ? {} : { encryption: { keyID: encryptionKey.id } }),
    ...(hash === undefined ? {} : { hashKv: { hash: hash.hash, compactRevision: String(hash.compactRevision) } }),
    ...omitUndefined({ confirmedBy, final: order.final }),
    ...(keys === undefined ? {} : { keys: String(keys) }),
    takenAt: tools.now().toISOString(),
  };
  await store.put(manifestKey(key), one(manifestText(manifest)), { owner: snapshot.uid }, call);
  return { uri: store.uri(key), key, manifest };
};

async function* one(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

/** Returns the manifest if an earlier attempt stored the snapshot but exited before reporting it. */
const findCompletedManifest = async (
  store: SnapshotStore,
  key: string,
  owner: string,
  call: { readonly signal?: AbortSignal },
): Promise<SnapshotManifest | undefined> => {
  const present = await store.find(manifestKey(key), call);
  if (present === undefined || present.owner !== owner) return undefined;
  const manifest = await readManifest(store, key, call).catch((error: unknown) => {
    // The manifest is corrupt but belongs to this snapshot, so store the database again and write a new manifest.
    if (error instanceof ManifestUnreadable) return undefined;
    throw error;
  });
  if (manifest === undefined) return undefined;
  const stored = await store.find(key, call);
  return stored !== undefined && String(stored.sizeBytes) === manifest.sizeBytes ? manifest : undefined;
};

const MAX_MANIFEST_LENGTH = 64 * 1024;

/** Throws a {@link StoreError} or ManifestUnreadable. */
export const readManifest = async (
  store: SnapshotStore,
  key: string,
  call: StoreCall = {},
): Promise<SnapshotManifest> => {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const part of store.read(manifestKey(key), call)) {
    parts.push(part);
    size += part.length;
    if (size > MAX_MANIFEST_LENGTH) break;
  }
  return parseManifest(Buffer.concat(parts).toString('utf8'));
};

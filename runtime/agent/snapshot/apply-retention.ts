/**
 * Deletes a schedule's old snapshots. This runs in the Job of the newest snapshot, which has access to the store and
 * has just stored a good snapshot.
 */

import { Readable } from 'node:stream';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type RetentionRules, type StoredSnapshot, selectRetained } from '../../core/snapshots/retention.ts';
import { scheduledName } from '../../core/snapshots/schedule-plan.ts';
import {
  artifactDirectory,
  fileNameOf,
  isInDirectory,
  keyOfManifest,
  ManifestUnreadable,
  manifestKey,
} from '../../core/store/manifest.ts';
import { type SnapshotStore, type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import { readManifest } from './take-snapshot.ts';

export type RetentionRequest = {
  readonly schedule: string;
  readonly clusterUID: string;
  readonly namespace: string;
  readonly cluster: string;
  readonly prefix: string | undefined;
  readonly rules: RetentionRules;
  /** The IDs of the keys in the Secret. Undefined without encryption. */
  readonly keyIDs?: readonly string[] | undefined;
};

export type RetentionOutcome = {
  /** Names of the EtcdSnapshots whose data was removed. */
  readonly removed: readonly string[];
  /** The snapshots that remain, including those that could not be deleted yet. */
  readonly count: number;
  readonly sizeBytes: bigint;
  /** When the oldest retained snapshot was taken, in RFC 3339. Absent if none is retained. */
  readonly oldest?: string;
  /** The size of the removed snapshots that a versioned bucket still holds. */
  readonly noncurrentBytes: bigint;
  /** The number of manifests that are invalid or that the store refused to return. */
  readonly unreadable: number;
  /**
   * Why a snapshot could not be deleted or read. `removed` still lists the others, because no later run could determine
   * them.
   */
  readonly error?: Error;
};

const MAX_DELETIONS = 40;
/**
 * Maximum total length of the names in a report. Kubernetes truncates a termination message at 4096 bytes, and the
 * controller cannot parse a truncated report. The manifest and two long keys need the remaining space.
 */
const MAX_NAMES_LENGTH = 1_200;
/** Bounds the requests to a store that refuses every deletion. */
const MAX_REFUSED_DELETIONS = 200;
const CONCURRENT_READS = 16;

type Found = StoredSnapshot & { readonly snapshot: string; readonly keyID?: string | undefined };

type Inventory = {
  readonly snapshots: readonly Found[];
  /** One error for each manifest that could not be read. Its snapshot is not deleted. */
  readonly skipped: readonly Error[];
};

/** Whether the error concerns only one object, such as an archived or locked one. Any other error ends the run. */
const isRefusal = (error: unknown): error is StoreError =>
  error instanceof StoreError && (error.reason === 'AccessDenied' || error.reason === 'Refused');

/** Reads the manifests of these databases. `sizes` has the size of every listed object. */
const readSnapshots = async (
  store: SnapshotStore,
  keys: readonly string[],
  sizes: ReadonlyMap<string, bigint>,
  call: StoreCall,
): Promise<Inventory> => {
  const snapshots: Found[] = [];
  const skipped: Error[] = [];
  const read = async (key: string): Promise<void> => {
    try {
      const { clusterUID, schedule, takenAt, sizeBytes, snapshot, encryption } = await readManifest(store, key, call);
      snapshots.push({
        key,
        snapshot,
        keyID: encryption?.keyID,
        clusterUID,
        schedule,
        takenAt: Date.parse(takenAt),
        sizeBytes: BigInt(sizeBytes),
        complete: sizes.get(key) === BigInt(sizeBytes),
      });
    } catch (error) {
      if (error instanceof ManifestUnreadable || isRefusal(error)) skipped.push(error);
      // Another schedule's Job may have deleted it since the listing.
      else if (!(error instanceof StoreError && error.reason === 'NotFound')) throw error;
    }
  };
  await Readable.from(keys).forEach(read, { concurrency: CONCURRENT_READS });
  return { snapshots, skipped };
};

/**
 * Without rules, snapshots accumulate by the thousand and are only counted, for which the listing is enough. It cannot
 * show the cluster's UID, but if the oldest snapshot belongs to this cluster, so do the later ones. Returns the
 * snapshots that need no manifest, which are none if that is in doubt.
 */
const inferFromListing = async (
  order: RetentionRequest,
  store: SnapshotStore,
  keys: readonly string[],
  sizes: ReadonlyMap<string, bigint>,
  call: StoreCall,
): Promise<readonly Found[]> => {
  const { schedule, clusterUID, rules } = order;
  if (Object.values(rules).some((rule) => rule !== undefined)) return [];
  const [oldest, ...later] = keys
    .flatMap((key): Found[] => {
      const [, snapshot = '', seconds] = /^(.+-(\d+))-[0-9a-f]{8}\.db$/.exec(fileNameOf(key)) ?? [];
      const [takenAt, sizeBytes] = [Number(seconds) * 1_000, sizes.get(key)];
      if (sizeBytes === undefined || snapshot !== scheduledName(schedule, takenAt)) return [];
      return [{ key, snapshot, schedule, clusterUID, takenAt, sizeBytes, complete: true }];
    })
    .toSorted((a, b) => a.takenAt - b.takenAt);
  if (oldest === undefined) return [];
  const [first] = (await readSnapshots(store, [oldest.key], sizes, call)).snapshots;
  return first?.clusterUID === clusterUID && first.schedule === schedule ? [first, ...later] : [];
};

const takeInventory = async (order: RetentionRequest, store: SnapshotStore, call: StoreCall): Promise<Inventory> => {
  const sizes = new Map<string, bigint>();
  const directory = artifactDirectory(order.prefix, order);
  for await (const { key, sizeBytes } of store.list(directory, call)) {
    if (isInDirectory(key, directory)) sizes.set(key, sizeBytes);
  }
  const keys = [...sizes.keys()].flatMap((listed) => keyOfManifest(listed) ?? []);
  const inferred = await inferFromListing(order, store, keys, sizes, call);
  const known = new Set(inferred.map(({ key }) => key));
  const others = keys.filter((key) => !known.has(key));
  const { snapshots, skipped } = await readSnapshots(store, others, sizes, call);
  return { snapshots: [...inferred, ...snapshots], skipped };
};

type Deletions = { readonly deleted: readonly Found[]; readonly noncurrentBytes: bigint; readonly error?: Error };

/**
 * Deletes only as many snapshots as fit in the report. The next snapshot's run deletes the rest.
 *
 * Each database is deleted before its manifest, so that a crash in between leaves a manifest for the next run to delete.
 * The opposite order would leak the database, because snapshots are discovered by their manifests.
 */
const deleteSnapshots = async (
  store: SnapshotStore,
  oldestFirst: readonly Found[],
  call: StoreCall,
): Promise<Deletions> => {
  const deleted: Found[] = [];
  const errors: Error[] = [];
  let noncurrentBytes = 0n;
  for (const expired of oldestFirst) {
    const namesLength = [...deleted, expired].reduce((sum, { snapshot }) => sum + snapshot.length + 3, 0);
    if (deleted.length === MAX_DELETIONS || namesLength > MAX_NAMES_LENGTH) break;
    try {
      const { keptAsVersion } = await store.remove(expired.key, call);
      deleted.push(expired);
      if (keptAsVersion && expired.complete) noncurrentBytes += expired.sizeBytes;
      await store.remove(manifestKey(expired.key), call);
    } catch (error) {
      errors.push(error instanceof Error ? error : new Error(String(error)));
      if (!isRefusal(error) || errors.length === MAX_REFUSED_DELETIONS) break;
    }
  }
  return { deleted, noncurrentBytes, ...omitUndefined({ error: errors.at(-1) }) };
};

export const applyRetention = async (
  order: RetentionRequest,
  store: SnapshotStore,
  now: number,
  call: StoreCall = {},
): Promise<RetentionOutcome> => {
  const { snapshots, skipped } = await takeInventory(order, store, call);
  const isLocked = ({ keyID }: Found): boolean => keyID !== undefined && order.keyIDs?.includes(keyID) === false;
  const stored = snapshots.map((snapshot): Found => ({ ...snapshot, locked: isLocked(snapshot) }));
  const { keep, remove } = selectRetained(stored, order, order.rules, now);
  const { deleted, noncurrentBytes, error } = await deleteSnapshots(store, remove.toReversed(), call);
  const remaining = [...keep, ...remove.filter((snapshot) => snapshot.complete && !deleted.includes(snapshot))];
  const oldest = remaining.reduce((earliest, { takenAt }) => Math.min(earliest, takenAt), Number.POSITIVE_INFINITY);
  return {
    removed: deleted.map(({ snapshot }) => snapshot).toSorted(),
    count: remaining.length,
    sizeBytes: remaining.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0n),
    ...(remaining.length === 0 ? {} : { oldest: new Date(oldest).toISOString() }),
    noncurrentBytes,
    unreadable: skipped.length,
    ...omitUndefined({ error: error ?? skipped.find(isRefusal) }),
  };
};

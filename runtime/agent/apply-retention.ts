/**
 * Deletes a schedule's old snapshots. This runs in the Job of the newest snapshot, which has access to the store and
 * has just stored a good snapshot.
 */

import { omitUndefined } from '../../api/omit-undefined.ts';
import { type RetentionRules, type StoredSnapshot, selectRetained } from '../core/snapshots/retention.ts';
import { artifactDirectory, keyOfManifest, ManifestUnreadable, manifestKey } from '../core/store/manifest.ts';
import type { SnapshotStore, StoreCall } from '../ports/snapshot-store.ts';
import { readManifest } from './take-snapshot.ts';

export type RetentionRequest = {
  readonly schedule: string;
  readonly clusterUID: string;
  readonly namespace: string;
  readonly cluster: string;
  readonly prefix: string | undefined;
  readonly rules: RetentionRules;
};

export type RetentionOutcome = {
  /** Names of the EtcdSnapshots whose data was removed. */
  readonly removed: readonly string[];
  readonly count: number;
  readonly sizeBytes: bigint;
  /** When the oldest retained snapshot was taken, in RFC 3339. Absent if none is retained. */
  readonly oldest?: string;
  /**
   * Why deletion stopped early. `removed` still lists what was deleted before, because no later run could determine
   * that.
   */
  readonly error?: Error;
};

const MAX_DELETIONS = 40;
/**
 * Maximum total length of the names in a report. Kubernetes truncates a termination message at 4096 bytes, and the
 * controller cannot parse a truncated report. The manifest and two long keys need the remaining space.
 */
const MAX_NAMES_LENGTH = 1_200;

type Found = StoredSnapshot & { readonly snapshot: string };

/** Reads all of the cluster's manifests. An unreadable manifest is skipped, and its snapshot is not deleted. */
const listStoredSnapshots = async (
  store: SnapshotStore,
  directory: string,
  call: StoreCall,
): Promise<readonly Found[]> => {
  const sizes = new Map<string, bigint>();
  for await (const { key, sizeBytes } of store.list(directory, call)) sizes.set(key, sizeBytes);
  const found: Found[] = [];
  for (const listed of sizes.keys()) {
    const key = keyOfManifest(listed);
    if (key === undefined) continue;
    try {
      const { clusterUID, schedule, takenAt, sizeBytes, snapshot } = await readManifest(store, key, call);
      found.push({
        key,
        snapshot,
        clusterUID,
        schedule,
        takenAt: Date.parse(takenAt),
        sizeBytes: BigInt(sizeBytes),
        complete: sizes.get(key) === BigInt(sizeBytes),
      });
    } catch (error) {
      if (!(error instanceof ManifestUnreadable)) throw error;
    }
  }
  return found;
};

/**
 * Deletes each database before its manifest, so that a crash in between leaves a manifest for the next run to delete.
 * The opposite order would leak the database, because snapshots are discovered by their manifests.
 */
export const applyRetention = async (
  order: RetentionRequest,
  store: SnapshotStore,
  now: number,
  call: StoreCall = {},
): Promise<RetentionOutcome> => {
  const stored = await listStoredSnapshots(store, artifactDirectory(order.prefix, order), call);
  const { keep, remove } = selectRetained(stored, order, order.rules, now);
  // Delete the oldest first, and only as many as fit in the report. The next snapshot's run deletes the rest.
  const nameOf = new Map(stored.map(({ key, snapshot }) => [key, snapshot]));
  let length = 0;
  const toDelete = remove
    .toReversed()
    .slice(0, MAX_DELETIONS)
    .filter(({ key }) => {
      length += (nameOf.get(key) ?? key).length + 3;
      return length <= MAX_NAMES_LENGTH;
    });
  const removed: string[] = [];
  let error: Error | undefined;
  try {
    for (const { key } of toDelete) {
      await store.remove(key, call);
      removed.push(nameOf.get(key) ?? key);
      await store.remove(manifestKey(key), call);
    }
  } catch (cause) {
    error = cause instanceof Error ? cause : new Error(String(cause));
  }
  const oldest = Math.min(...keep.map(({ takenAt }) => takenAt));
  return {
    removed: removed.toSorted(),
    count: keep.length,
    sizeBytes: keep.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0n),
    ...(keep.length === 0 ? {} : { oldest: new Date(oldest).toISOString() }),
    ...omitUndefined({ error }),
  };
};

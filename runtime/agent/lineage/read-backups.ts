/** Reads what a backup destination holds under one cluster's name. Any doubt about the store is an error. */
import type { StoredBackups, StoredHistory } from '../../../api/backup/histories.ts';
import { KeyUnusable } from '../../adapters/encryption-keys.ts';
import { type ArchiveObject, inLogOrder, isBase } from '../../core/archive/layout.ts';
import { findWindows, toArchiveWindow } from '../../core/archive/windows.ts';
import { type FoundSnapshot, summarizeHistory } from '../../core/lineage/summary.ts';
import { BACKUPS_REQUEST_ENV, type BackupsRequest } from '../../core/store/archive.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import { isUnreadable, type SnapshotStore, StoreError } from '../../ports/snapshot-store.ts';
import { ArchiveStore, listClusterIDs, rootOf } from '../archive/archive-store.ts';
import { findMissingKey, readKeyIDs } from '../archive/object-keys.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { readLineage } from './lineage-file.ts';
import { type ListedSnapshot, readSnapshots, tryReadManifest } from './read-snapshots.ts';

export type ReadBackups = StoredBackups & {
  /** When an archiver last showed that it runs, by cluster ID and by the store's clock. */
  readonly lastActive: ReadonlyMap<string, number>;
};

const NO_ARCHIVE = {
  lineage: undefined,
  usable: [],
  unusable: [],
  markers: [],
  baseWriter: undefined,
  time: 0,
  logModified: undefined,
} as const;

const describeMissingKeys = async (
  archive: ArchiveStore,
  usable: readonly ArchiveObject[],
  snapshots: readonly FoundSnapshot[],
  available: readonly string[],
): Promise<Pick<StoredHistory, 'missingKeys'>> => {
  await readKeyIDs(archive, usable);
  const locked = snapshots.flatMap(({ uri, manifest: { encryption } }) =>
    encryption === undefined || available.includes(encryption.keyID) ? [] : [{ uri, id: encryption.keyID }],
  );
  const byKey = Map.groupBy(usable, (object) => findMissingKey(archive, object, available));
  const ids = [...new Set([...byKey.keys(), ...locked.map(({ id }) => id)])].filter((id) => id !== undefined);
  if (ids.length === 0) return {};
  const windows = findWindows(byKey.get(undefined) ?? []).map(toArchiveWindow);
  return { missingKeys: { ids: ids.toSorted(), windows, snapshots: locked.map(({ uri }) => uri) } };
};

const readHistory = async (
  archive: ArchiveStore,
  time: number,
  snapshots: readonly FoundSnapshot[],
  keyIDs: readonly string[] | undefined,
): Promise<{ readonly history: StoredHistory; readonly lastActive: number }> => {
  const { objects, incomplete, rejected, markers, logModified } = await archive.list();
  const base = objects.filter(isBase).toSorted(inLogOrder).at(-1);
  const manifest = base && (await tryReadManifest(archive.store, archive.key(base)));
  const { usable = [], unusable = [] } = Object.groupBy(objects, ({ name }) =>
    rejected.includes(name) ? 'unusable' : 'usable',
  );
  const history = summarizeHistory({
    clusterID: archive.clusterID,
    lineage: await readLineage(archive),
    usable,
    unusable: [...unusable, ...incomplete],
    markers,
    baseWriter: manifest instanceof Error ? undefined : manifest?.clusterUID,
    time,
    logModified,
    snapshots,
  });
  const heartbeats = markers.filter(({ kind, isEmpty }) => kind === 'writers' && !isEmpty);
  const missing = keyIDs && (await describeMissingKeys(archive, usable, snapshots, keyIDs));
  return {
    history: { ...history, ...missing },
    lastActive: Math.max(logModified ?? 0, ...heartbeats.map(({ modified }) => modified)),
  };
};

const describeUnidentified = (
  store: SnapshotStore,
  { key, manifest }: ListedSnapshot,
): Pick<StoredBackups, 'unidentified'> => {
  if (!(manifest instanceof Error)) return {};
  const uri = store.uri(key);
  if (isUnreadable(manifest)) return { unidentified: { uri, why: `its manifest cannot be read (${manifest.detail})` } };
  if (manifest instanceof StoreError && manifest.reason !== 'NotFound') throw manifest;
  const why = manifest instanceof StoreError ? 'it has no manifest' : manifest.message;
  return { unidentified: { uri, why } };
};

/**
 * @param location the directory of the archive, whether or not there is one
 * @param parts whether to read the archive, the snapshots next to it, or both
 * @param keyIDs if given, the available encryption keys, against which the backups are checked
 */
export const readBackups = async (
  store: SnapshotStore,
  location: StoreLocation,
  parts: 'all' | 'archive' | 'snapshots',
  keyIDs?: readonly string[],
): Promise<ReadBackups> => {
  const root = rootOf(location);
  const directory = root.replace(/_archive\/$/, '/');
  // An archive that was copied to another name has no snapshots next to it.
  const listed = parts === 'archive' || directory === root ? [] : await readSnapshots(store, directory);
  const found = Map.groupBy(
    listed.flatMap(({ key, manifest, ...file }) =>
      manifest instanceof Error ? [] : [{ uri: store.uri(key), manifest, ...file }],
    ),
    ({ manifest }) => manifest.clusterID,
  );
  const archived = parts === 'snapshots' ? new Map<string, number>() : await listClusterIDs(store, location);
  const histories: StoredHistory[] = [];
  const lastActive = new Map<string, number>();
  for (const id of new Set([...archived.keys(), ...found.keys()])) {
    const [time, snapshots] = [archived.get(id) ?? 0, found.get(id) ?? []];
    const read =
      parts === 'snapshots'
        ? { history: summarizeHistory({ ...NO_ARCHIVE, clusterID: id, snapshots }), lastActive: 0 }
        : await readHistory(new ArchiveStore(store, location, id), time, snapshots, keyIDs);
    histories.push(read.history);
    if (read.lastActive > 0) lastActive.set(id, read.lastActive);
  }
  const newest = listed.at(-1);
  const isNewest = newest !== undefined && [...lastActive.values()].every((time) => time < newest.modified);
  return {
    archiveURI: store.uri(root.slice(0, -1)),
    histories: histories.toSorted((a, b) => b.time.localeCompare(a.time)),
    ...(isNewest ? describeUnidentified(store, newest) : {}),
    lastActive,
  };
};

/** The credentials of a restore may cover only the archive, and those of a schedule only the snapshots. */
export const ignoreAccessDenied = (error: unknown): undefined => {
  if (error instanceof StoreError && error.reason === 'AccessDenied') return undefined;
  throw error;
};

export const backupsCommand = async (): Promise<StoredBackups> => {
  const { location } = readRequest<BackupsRequest>(BACKUPS_REQUEST_ENV, 'use kubectl etcd snapshot list');
  // The Secret may be yet to be restored, and the listing is needed all the same.
  const keyIDs = await loadKeysFor(location).then(
    (keys) => keys?.ids,
    (error: unknown) => (error instanceof KeyUnusable ? [] : Promise.reject(error)),
  );
  const store = await openStore(location);
  try {
    const { lastActive: _, ...backups } = await readBackups(store, location, 'all', keyIDs);
    return backups;
  } finally {
    store.close();
  }
};

/** Keeps the record of a running cluster's history up to date. The archiver and scheduled snapshots both do this. */

import type { StoredBackups, StoredHistory } from '../../../api/backup/histories.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { extendLineage, findOtherHistory, type Lineage } from '../../core/lineage/lineage.ts';
import type { ArchiverRequest } from '../../core/store/archive.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { ArchiveStore } from '../archive/archive-store.ts';
import { lineageKey, readLineage, writeLineage } from './lineage-file.ts';
import { ignoreAccessDenied, readBackups } from './read-backups.ts';
import { concernsOneObject } from './read-snapshots.ts';

type Cluster = ArchiverRequest['cluster'];

/** Lifecycle rules count in days. */
const REWRITE_AFTER_MS = 12 * 3_600_000;

/** Keeps the record about as young as the newest backup, so that no rule moves it to an offline tier before that. */
const keepOnline = async (archive: ArchiveStore, { histories }: StoredBackups, lineage: Lineage): Promise<void> => {
  const own = histories.find(({ clusterID }) => clusterID === archive.clusterID);
  const stored = await archive.store.find(lineageKey(archive));
  if (own === undefined || stored === undefined || Date.parse(own.time) - stored.modified < REWRITE_AFTER_MS) return;
  // A locked bucket may refuse to replace it, which loses nothing.
  await writeLineage(archive, lineage).catch((error: unknown) => {
    if (!concernsOneObject(error)) throw error;
  });
};

const updateLineage = async (
  archive: ArchiveStore,
  backups: StoredBackups,
  cluster: Cluster,
  replacesAll: boolean,
): Promise<Lineage> => {
  const before = await readLineage(archive);
  const lineage = extendLineage(backups, cluster, before, replacesAll);
  const isEmpty = lineage.parents.length + lineage.sources.length + lineage.corruptMembers.length === 0;
  if (!isEmpty)
    await (equalJson(lineage, before) ? keepOnline(archive, backups, lineage) : writeLineage(archive, lineage));
  return lineage;
};

/**
 * A cluster that started empty and has replaced nothing needs no record.
 * @param location the directory of the archive
 */
export const recordLineage = async (store: SnapshotStore, location: StoreLocation, cluster: Cluster): Promise<void> => {
  if ((cluster.parents ?? cluster.source ?? cluster.corruptMembers) === undefined) return;
  const archive = new ArchiveStore(store, location, cluster.clusterID);
  await updateLineage(archive, await readBackups(store, location, 'all'), cluster, false);
};

/**
 * Records the lineage after a snapshot, and returns the newest data that the cluster neither continues nor has replaced.
 * @param location the directory of the archive, whether or not there is one
 * @param replacesAll whether the user has given up all other histories
 */
export const surveyHistories = async (
  store: SnapshotStore,
  location: StoreLocation,
  cluster: Cluster,
  replacesAll: boolean,
): Promise<StoredHistory | undefined> => {
  const { clusterID } = cluster;
  const backups =
    (await readBackups(store, location, 'all').catch(ignoreAccessDenied)) ??
    (await readBackups(store, location, 'snapshots'));
  const archive = new ArchiveStore(store, location, clusterID);
  const { parents } =
    (await updateLineage(archive, backups, cluster, replacesAll).catch(ignoreAccessDenied)) ??
    extendLineage(backups, cluster, undefined, replacesAll);
  // Any history that is left would make the next snapshot due at once, over and over.
  if (replacesAll) return undefined;
  return findOtherHistory(
    backups.histories.map((history) => (history.clusterID === clusterID ? { ...history, parents } : history)),
    clusterID,
  );
};

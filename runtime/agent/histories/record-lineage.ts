/** Keeps the record of a running cluster's history up to date. The archiver and scheduled snapshots both do this. */
import { equalJson } from '../../../api/equal-json.ts';
import { extendLineage } from '../../core/histories/lineage.ts';
import type { ArchiverRequest } from '../../core/store/archive.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { ArchiveStore } from '../archive/archive-store.ts';
import { readLineage, writeLineage } from './lineage-file.ts';
import { readBackups } from './read-backups.ts';

/**
 * A cluster that started empty and has replaced nothing needs no record.
 * @param location the directory of the archive, whether or not there is one
 */
export const recordLineage = async (
  store: SnapshotStore,
  location: StoreLocation,
  cluster: ArchiverRequest['cluster'],
  replacesAll = false,
): Promise<void> => {
  if (!replacesAll && (cluster.parents ?? cluster.source ?? cluster.corruptMembers) === undefined) return;
  const archive = new ArchiveStore(store, location, cluster.clusterID);
  const backups = await readBackups(store, location, 'some');
  const before = await readLineage(archive);
  const lineage = extendLineage(backups, cluster, before, replacesAll);
  const isEmpty = lineage.parents.length + lineage.sources.length + lineage.corruptMembers.length === 0;
  if (!isEmpty && !equalJson(lineage, before)) await writeLineage(archive, lineage);
};

/** Downloads a base snapshot for as long as a restore or restore test reads it. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Base } from '../../core/archive/layout.ts';
import { storeOf } from '../../core/store/stores.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { fetchSnapshot } from '../restore/fetch-snapshot.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { type ArchiveStore, ObjectUnusable } from './archive-store.ts';
import { assertTested } from './etcd-schema.ts';

/**
 * Throws {@link ObjectUnusable} if the snapshot is damaged, even if only `use` finds that out.
 * @param options.version the etcd version that will run on the data
 */
export const withBase = async <T>(
  archive: ArchiveStore,
  base: Base,
  options: { readonly work: string; readonly version: string },
  use: (database: BoltReader, etcdVersion: string) => Promise<T>,
): Promise<T> => {
  const { store, location, keys } = archive;
  const directory = join(options.work, 'base');
  const uri = store.uri(archive.key(base));
  try {
    const source = storeOf(location).withKey(archive.key(base));
    const { version, clusterID } = await fetchSnapshot({ source, version: options.version }, store, directory, keys);
    if (version === undefined) throw new ObjectUnusable(base, `the manifest of ${uri} is missing`, false);
    if (clusterID !== archive.clusterID) throw new DatabaseDamaged(`it is a snapshot of cluster ${clusterID}`);
    assertTested(version);
    using database = new BoltReader(join(directory, 'snapshot.db'));
    return await use(database, version);
  } catch (error) {
    if (error instanceof DatabaseDamaged) throw new ObjectUnusable(base, `${uri} is damaged: ${error.message}`);
    if (error instanceof Unrestorable && error.reason === 'SnapshotDamaged')
      throw new ObjectUnusable(base, error.detail);
    if (error instanceof StoreError && error.reason === 'NotFound')
      throw new ObjectUnusable(base, `${uri} is missing`, false);
    throw error;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
};

/** Finds out which encryption key each object of an archive needs. Only its header says so, not its name. */
import { Readable } from 'node:stream';
import { isKeyID } from '../../../api/backup/archive.ts';
import { type ArchiveObject, isBase, isSegment } from '../../core/archive/layout.ts';
import { NotSealed, readKeyID, SealBroken } from '../encryption/encryption.ts';
import { concernsOneObject } from '../lineage/read-snapshots.ts';
import type { ArchiveStore } from './archive-store.ts';

/** A week has about 2,000 segments and packs, unless the cluster writes more than 2 MiB in ten minutes. */
const MAX_SEGMENTS = 4_000;
const CONCURRENT_READS = 16;

/**
 * Adds the objects that `archive.keyIDs` lacks. Of a longer log, one call reads an even sample, which finds every key
 * that was in use for more than a moment.
 */
export const readKeyIDs = async (
  archive: ArchiveStore,
  objects: readonly ArchiveObject[],
  signal?: AbortSignal,
): Promise<void> => {
  const unknown = objects.filter(({ name }) => !archive.keyIDs.has(name));
  const segments = unknown.filter(isSegment);
  const step = Math.ceil(segments.length / MAX_SEGMENTS);
  const read = async (object: ArchiveObject): Promise<void> => {
    const id = await readKeyID(archive.store.read(archive.key(object), { signal })).catch((error: unknown) => {
      // No key would help with these.
      if (error instanceof NotSealed || error instanceof SealBroken || concernsOneObject(error)) return undefined;
      throw error;
    });
    archive.keyIDs.set(object.name, id !== undefined && isKeyID(id) ? id : undefined);
  };
  const sample = [...unknown.filter(isBase), ...segments.filter((_, index) => index % step === 0)];
  await Readable.from(sample).forEach(read, { concurrency: CONCURRENT_READS });
};

/** The key that the object is known to need, unless it is among the available ones. */
export const findMissingKey = (
  { keyIDs }: ArchiveStore,
  { name }: ArchiveObject,
  available: readonly string[],
): string | undefined => {
  const id = keyIDs.get(name);
  return id === undefined || available.includes(id) ? undefined : id;
};

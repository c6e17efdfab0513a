/** Saves a database to a file that is renamed into place only once it is fully verified. */
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { steadyWriter } from '../../adapters/files/steady-writes.ts';
import type { EtcdMemberClient } from '../../ports/etcd.ts';
import { sync } from './copy-data.ts';
import { verifyDatabaseStream } from './verified-database.ts';

export type SavedSnapshot = {
  /** SHA-256 of the file in lowercase hex. */
  readonly sha256: string;
  /** Size of the file, including the trailing digest. */
  readonly snapshotBytes: number;
};

/**
 * Writes a stream with a trailing digest to `path`, which appears only once the file is complete, verified and synced.
 * @param check called before the rename; if it throws, the file is deleted
 * @throws if the stream is truncated or its digest does not match
 */
export const saveDatabase = async (
  chunks: AsyncIterable<Uint8Array>,
  path: string,
  check: (saved: SavedSnapshot) => void = () => undefined,
): Promise<SavedSnapshot> => {
  const part = `${path}.part`;
  const database = verifyDatabaseStream(chunks);
  const file = await open(part, 'w', 0o600);
  try {
    const append = steadyWriter(file);
    for await (const bytes of database.bytes) await append(bytes);
    await file.sync();
    const { sha256, sizeBytes } = database.summary();
    const saved = { sha256, snapshotBytes: Number(sizeBytes) };
    check(saved);
    await rename(part, path);
    await sync(dirname(path));
    return saved;
  } catch (error) {
    await rm(part, { force: true });
    throw error;
  } finally {
    await file.close();
  }
};

/** Extracts the bytes from a snapshot stream. */
export async function* blobs(chunks: AsyncIterable<{ readonly blob: Uint8Array }>): AsyncGenerator<Uint8Array> {
  for await (const { blob } of chunks) yield blob;
}

/** Takes a snapshot from a member and saves it. */
export const saveSnapshot = (
  client: Pick<EtcdMemberClient, 'snapshot'>,
  path: string,
  signal?: AbortSignal,
): Promise<SavedSnapshot> => saveDatabase(blobs(client.snapshot({ signal })), path);

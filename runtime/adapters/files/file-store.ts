/**
 * Stores snapshots as files on a mounted volume. A file is renamed to its final name only after fsync, so a crash
 * cannot leave a partial file that looks complete.
 */

import { randomUUID } from 'node:crypto';
import type { Stats } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { mkdir, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { storeURI } from '../../../api/backup/stores.ts';
import {
  type SnapshotStore,
  type StoreCall,
  type StoredObject,
  StoreError,
  type StoreErrorReason,
} from '../../ports/snapshot-store.ts';
import { rechunk } from '../rechunk.ts';
import { steadyWriter } from './steady-writes.ts';

const READ_BYTES = 1024 * 1024;
/** Writes are batched because etcd sends 32 KiB chunks and each write costs a round trip to the Node.js thread pool. */
const WRITE_BYTES = 1024 * 1024;
/** Suffix of the companion file with the EtcdSnapshot's UID. It is renamed into place before the snapshot file. */
const OWNER = '.owner';
const PART = '.part';

const reasons: Record<string, StoreErrorReason> = {
  ENOENT: 'NotFound',
  EACCES: 'AccessDenied',
  EPERM: 'AccessDenied',
  EROFS: 'AccessDenied',
  ENOSPC: 'Full',
  EDQUOT: 'Full',
  EIO: 'Unavailable',
  ESTALE: 'Unavailable',
  ETIMEDOUT: 'Unavailable',
};

const toStoreError = (error: unknown, action: string): unknown => {
  if (error instanceof StoreError) return error;
  const code = error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
  if (code === undefined) return error;
  return new StoreError(reasons[code] ?? 'Refused', action, (error as Error).message, error);
};

const withStoreErrors = async <T>(action: string, work: () => Promise<T>): Promise<T> => {
  try {
    return await work();
  } catch (error) {
    throw toStoreError(error, action);
  }
};

/** `root` is the volume's mount path, and `name` is its name in URIs. */
export const createFileStore = ({ root, name }: { readonly root: string; readonly name: string }): SnapshotStore => {
  const resolvePath = (key: string): string => {
    const path = join(root, key);
    if (relative(root, path).startsWith('..'))
      throw new StoreError('Refused', `use ${key}`, 'the path is outside the volume');
    return path;
  };

  const readOwner = async (path: string): Promise<string | undefined> => {
    try {
      return (await readFile(`${path}${OWNER}`, 'utf8')).trim();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  };

  const statIfExists = (path: string): Promise<Stats | undefined> =>
    stat(path).catch((error: NodeJS.ErrnoException) => {
      // ENOTDIR: a path component is a file.
      if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined;
      throw error;
    });

  /** Without the volume every path is missing, which says nothing about what it holds. */
  const assertMounted = async (action: string): Promise<void> => {
    if ((await statIfExists(root)) === undefined)
      throw new StoreError('BucketMissing', action, `${root} is not mounted`);
  };

  /**
   * Returns undefined for a directory, which would not be an object in a bucket either. Opening one succeeds; only
   * reading fails.
   */
  const statFile = async (path: string): Promise<Stats | undefined> => {
    const info = await statIfExists(path);
    if (info === undefined) await assertMounted(`look up ${relative(root, path)}`);
    return info?.isDirectory() === true ? undefined : info;
  };

  /**
   * Creates missing directories one at a time, because with `recursive` Node.js reports a read-only volume as ENOENT.
   */
  const createDirectory = async (path: string): Promise<void> => {
    if (relative(root, path) === '') return;
    await createDirectory(dirname(path));
    await mkdir(path, { mode: 0o770 }).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  };

  /** Returns the path for a new file, whose directory then exists. */
  const preparePath = async (key: string): Promise<string> => {
    const path = resolvePath(key);
    await assertMounted(`store ${key}`);
    await createDirectory(dirname(path));
    return path;
  };

  /**
   * The paths of the files below a directory, which need not exist. With `recursive`, Node.js would report a
   * subdirectory that is deleted meanwhile with the same error as a missing directory.
   */
  const walk = async (directory: string): Promise<readonly string[]> => {
    const path = resolvePath(directory);
    const entries = await readdir(path, { withFileTypes: true }).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      await assertMounted(`list ${directory}`);
      return [];
    });
    const files: string[] = [];
    for (const entry of entries) {
      const target = entry.isSymbolicLink() ? await statIfExists(join(path, entry.name)) : entry;
      if (target?.isDirectory() !== true) files.push(entry.name);
      else for (const below of await walk(join(directory, entry.name))) files.push(join(entry.name, below));
    }
    return files;
  };

  const listDirectory = (directory: string): Promise<readonly string[]> =>
    withStoreErrors(`list ${directory}`, async () => (await walk(directory)).toSorted());

  /** A rename is durable only once its directory has been synced. */
  const syncDirectory = async (path: string): Promise<void> => {
    const directory = await open(path, 'r');
    await directory.sync().finally(() => directory.close());
  };

  const write = async (
    path: string,
    body: AsyncIterable<Uint8Array>,
    signal: AbortSignal | undefined,
  ): Promise<void> => {
    let file: FileHandle | undefined;
    let writing: Promise<void> | undefined;
    try {
      file = await open(path, 'w', 0o640);
      const append = steadyWriter(file);
      for await (const { bytes } of rechunk(body, WRITE_BYTES, 2)) {
        signal?.throwIfAborted();
        // Read the next chunk while this one is being written. Awaiting the previous write preserves the order.
        await writing;
        writing = append(bytes);
        // Prevent an unhandled rejection until `writing` is awaited above or below.
        writing.catch(() => undefined);
      }
      await writing;
      await file.sync();
    } finally {
      await writing?.catch(() => undefined);
      await file?.close();
    }
  };

  async function* one(text: string): AsyncGenerator<Uint8Array, void, undefined> {
    yield Buffer.from(text);
  }

  async function* read(key: string, call?: StoreCall): AsyncGenerator<Uint8Array, void, undefined> {
    const action = `read ${key}`;
    const path = resolvePath(key);
    if ((await withStoreErrors(action, () => statFile(path))) === undefined) {
      throw new StoreError('NotFound', action, 'no such file');
    }
    const file = await withStoreErrors(action, () => open(path, 'r'));
    try {
      for (;;) {
        call?.signal?.throwIfAborted();
        const buffer = Buffer.allocUnsafe(READ_BYTES);
        const { bytesRead } = await withStoreErrors(action, () => file.read(buffer, 0, READ_BYTES, null));
        if (bytesRead === 0) return;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await file.close();
    }
  }

  const find: SnapshotStore['find'] = (key) =>
    withStoreErrors(`look up ${key}`, async () => {
      const path = resolvePath(key);
      const info = await statFile(path);
      if (info === undefined) return undefined;
      return { key, sizeBytes: BigInt(info.size), modified: info.mtimeMs, owner: await readOwner(path) };
    });

  return {
    uri: (key) => `${storeURI('pvc', name)}/${key}`,
    find,
    put: (key, body, { owner }, call) =>
      withStoreErrors(`store ${key}`, async () => {
        const path = await preparePath(key);
        const stored = await find(key);
        if (stored !== undefined && stored.owner !== owner) {
          throw new StoreError('TakenByOther', `store ${key}`, `it belongs to ${stored.owner ?? 'an unknown owner'}`);
        }
        const part = `${path}.${owner}${PART}`;
        try {
          await write(part, body, call?.signal);
          await write(`${part}${OWNER}`, one(owner), call?.signal);
          await rename(`${part}${OWNER}`, `${path}${OWNER}`);
          await rename(part, path);
          await syncDirectory(dirname(path));
        } catch (error) {
          await rm(part, { force: true });
          await rm(`${part}${OWNER}`, { force: true });
          throw error;
        }
      }),
    putBytes: (key, bytes, call) =>
      withStoreErrors(`store ${key}`, async () => {
        const path = await preparePath(key);
        const part = `${path}.${randomUUID()}${PART}`;
        try {
          await writeFile(part, bytes, { mode: 0o640, flush: true, signal: call?.signal });
          await rename(part, path);
          await syncDirectory(dirname(path));
        } catch (error) {
          await rm(part, { force: true });
          throw error;
        }
      }),
    removeUnfinished: (directory, before) =>
      withStoreErrors(`clean up ${directory}`, async () => {
        for (const entry of await listDirectory(directory)) {
          if (!entry.endsWith(PART) && !entry.endsWith(`${PART}${OWNER}`)) continue;
          const path = resolvePath(join(directory, entry));
          if (((await statFile(path))?.mtimeMs ?? before) < before) await rm(path, { force: true });
        }
      }),
    read,
    async *list(prefix, call) {
      const directory = prefix.endsWith('/') || prefix === '' ? prefix : dirname(prefix);
      for (const entry of await listDirectory(directory)) {
        call?.signal?.throwIfAborted();
        if (entry.endsWith(OWNER) || entry.endsWith(PART)) continue;
        const key = join(directory, entry);
        if (!key.startsWith(prefix)) continue;
        // The file may have been deleted since the directory was read.
        const info = await withStoreErrors(`stat ${key}`, () => statIfExists(resolvePath(key)));
        if (info?.isFile() === true) {
          yield { key, sizeBytes: BigInt(info.size), modified: info.mtimeMs } satisfies StoredObject;
        }
      }
    },
    remove: (key) =>
      withStoreErrors(`delete ${key}`, async () => {
        const path = resolvePath(key);
        await rm(path, { force: true });
        await rm(`${path}${OWNER}`, { force: true });
        return { keptAsVersion: false };
      }),
    close: () => undefined,
  };
};

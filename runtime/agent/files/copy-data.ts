/** Copies the survivor's data directory so that a recovery never modifies the original. */
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { steadyWriter } from '../../adapters/files/steady-writes.ts';

/** Fsyncs a file or directory, so that a partial copy cannot look complete after a crash. */
export const sync = async (path: string): Promise<void> => {
  const file = await open(path, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
};

type Entry = { readonly path: string; readonly isDirectory: boolean; readonly bytes: number };

/** Lists all files and directories under `from`, each directory before its contents. */
const listEntries = async (from: string, below = ''): Promise<Entry[]> => {
  const found: Entry[] = [{ path: below, isDirectory: true, bytes: 0 }];
  for (const entry of await readdir(join(from, below), { withFileTypes: true })) {
    const path = join(below, entry.name);
    if (entry.isDirectory()) found.push(...(await listEntries(from, path)));
    else if (entry.isFile()) found.push({ path, isDirectory: false, bytes: (await stat(join(from, path))).size });
  }
  return found;
};

const copyFile = async (from: string, to: string): Promise<void> => {
  await using file = await open(to, 'w', 0o600);
  const append = steadyWriter(file);
  for await (const bytes of createReadStream(from, { highWaterMark: 1024 * 1024 })) await append(bytes);
};

const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 1024 / 1024)} MiB`;

/**
 * Copies the etcd data directory `from` to `<work>/copy`, replacing whatever an earlier attempt left there.
 * @throws if `from` contains no etcd data, or if the copy, the snapshot and the restored data do not fit on the volume
 */
export const copyData = async (from: string, work: string): Promise<{ readonly bytes: number }> => {
  await rm(join(work, 'restored'), { recursive: true, force: true });
  await rm(join(work, 'copy'), { recursive: true, force: true });
  await mkdir(work, { recursive: true, mode: 0o700 });
  const database = await stat(join(from, 'member/snap/db')).catch(() => undefined);
  if (database === undefined) {
    throw new Error(`${from} contains no etcd database (member/snap/db), so nothing can be recovered from this volume`);
  }
  const entries = await listEntries(from);
  const bytes = entries.reduce((sum, entry) => sum + entry.bytes, 0);
  const { bavail, bsize } = await statfs(work);
  const needed = bytes + 2 * database.size;
  if (bavail * bsize < needed) {
    throw new Error(
      `the new volume has ${mebibytes(bavail * bsize)} free, but the copy, the snapshot and the restored data need ${mebibytes(needed)}: increase spec.storage.size, then delete the new volume`,
    );
  }
  const to = join(work, 'copy');
  for (const { path, isDirectory: directory } of entries) {
    if (directory) await mkdir(join(to, path), { recursive: true, mode: 0o700 });
    else await copyFile(join(from, path), join(to, path));
  }
  for (const { path } of entries.toReversed()) await sync(join(to, path));
  await sync(work);
  return { bytes };
};

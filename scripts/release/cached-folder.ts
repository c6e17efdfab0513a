import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../lib/cache.ts';
import { withLock } from '../lib/lock.ts';
import { toStderr } from '../lib/progress.ts';

/**
 * The path of a folder in the cache, which is made if it is absent. Two processes may need it at the same time, so one waits.
 * @param fill gets an empty folder, and returns the path in it that the cache keeps
 */
export async function cachedFolder(name: string, fill: (scratch: string) => Promise<string>): Promise<string> {
  const folder = join(cacheFolder(), name);
  await withLock(folder, toStderr, async () => {
    if (existsSync(folder)) return;
    await mkdir(cacheFolder(), { recursive: true });
    const scratch = await mkdtemp(`${folder}.`);
    try {
      await rename(await fill(scratch), folder);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
  return folder;
}

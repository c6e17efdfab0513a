import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../lib/cache.ts';
import { withLock } from '../lib/lock.ts';
import { toStderr } from '../lib/progress.ts';

/**
 * Returns the path of a cache directory, creating it under a lock if it is missing.
 * @param fill receives an empty directory and returns the path in it that should be cached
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

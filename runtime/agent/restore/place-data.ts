/**
 * Copies restored data to a member's in-memory volume at most once, because a member must never restart with the same
 * identity and older data.
 */
import { access, cp, open, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { sync } from '../files/copy-data.ts';

/** Marker file recording that the data was copied. It is on the node's disk, so it survives a reboot. */
const PLACED = 'placed';

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

export const wasPlaced = (work: string): Promise<boolean> => exists(join(work, PLACED));

/**
 * Copies `<work>/restored` to `to`, unless that has already been done and the data still exists.
 * @throws if the data was copied before and is now missing, because a member that has voted would return with stale
 * data
 */
export const placeData = async (work: string, to: string): Promise<'now' | 'before'> => {
  const restored = join(work, 'restored');
  const placed = await wasPlaced(work);
  if (placed && !(await exists(to))) {
    throw new Error(
      `the data of ${basename(to)} was in memory and is lost; the same member must not be restored a second time`,
    );
  }
  if (!placed) {
    const part = `${to}.part`;
    await rm(part, { recursive: true, force: true });
    await rm(to, { recursive: true, force: true });
    await cp(restored, part, { recursive: true });
    await rename(part, to);
    await (await open(join(work, PLACED), 'w')).close();
    await sync(join(work, PLACED));
    await sync(dirname(join(work, PLACED)));
  }
  // A retry restores the snapshot again, for which `etcdutl` needs an empty directory.
  await rm(restored, { recursive: true, force: true });
  return placed ? 'before' : 'now';
};

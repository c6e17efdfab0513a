/** Replaces buckets in the snapshot that a seed Pod is about to restore. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Entry } from '../bbolt/format.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { sync } from '../files/copy-data.ts';

/** The entries of each bucket, in descending order. */
export type Buckets = ReadonlyMap<string, readonly Entry[]>;

/** The only scratch file, because the volume has space for just one more copy of the data. */
export const SCRATCH_FILE = 'reset.db';

const copyDatabase = (from: string, to: string, replaced: Buckets): void => {
  using input = new BoltReader(from);
  using output = new BoltWriter(to);
  for (const name of input.bucketNames) {
    const add = output.createBucket(name);
    for (const entry of replaced.get(name) ?? input.entries(name, 'descending')) add(entry);
  }
  output.finish();
};

/** Replaces `snapshot.db` in `work` with a copy that has these buckets, and a new trailing digest. */
export const rewriteSnapshot = async (work: string, replaced: Buckets): Promise<void> => {
  const snapshot = join(work, 'snapshot.db');
  const scratch = join(work, SCRATCH_FILE);
  try {
    copyDatabase(snapshot, scratch, replaced);
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(scratch)) hash.update(chunk);
    await appendFile(scratch, hash.digest(), { flush: true });
    await rename(scratch, snapshot);
    await sync(work);
  } finally {
    await rm(scratch, { force: true });
  }
};

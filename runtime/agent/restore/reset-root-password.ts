/** Replaces root's password in the snapshot that a seed Pod is about to restore. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createMemberClient } from '../../adapters/etcd/member-client.ts';
import { EtcdError } from '../../ports/etcd.ts';
import type { Entry } from '../bbolt/format.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { sync } from '../files/copy-data.ts';
import { saveSnapshot } from '../files/save-snapshot.ts';
import { withRootToken } from './root-token.ts';
import { Unrestorable } from './unrestorable.ts';

/** The buckets that a password change writes to: the auth revision and the users. */
const AUTH_BUCKETS = ['auth', 'authUsers'];

type Buckets = ReadonlyMap<string, readonly Entry[]>;

/** Logs in with the new password, because etcd silently ignores the change for a user that was added without one. */
const saveAsRoot = async (url: string, password: string, path: string): Promise<void> => {
  const root = createMemberClient({ url, auth: { username: 'root', password } });
  try {
    await root.get('/').catch((error: unknown) => {
      const isRefused =
        error instanceof EtcdError && (error.reason === 'InvalidAuth' || error.message.includes('no password user'));
      if (!isRefused) throw error;
      throw new Unrestorable(
        'AuthCredentialsRejected',
        'root was created without a password in this data, and etcd cannot give it one: set spec.auth.rootWithoutPassword, and use a client certificate with the common name root',
      );
    });
    await saveSnapshot(root, path);
  } finally {
    root.close();
  }
};

const readAuthBuckets = (path: string): Buckets => {
  using database = new BoltReader(path);
  return new Map(AUTH_BUCKETS.map((name) => [name, [...database.entries(name, 'descending')]]));
};

const copyDatabase = (from: string, to: string, replaced: Buckets): void => {
  using input = new BoltReader(from);
  using output = new BoltWriter(to);
  for (const name of input.bucketNames) {
    const add = output.createBucket(name);
    for (const entry of replaced.get(name) ?? input.entries(name, 'descending')) add(entry);
  }
  output.finish();
};

/**
 * The temporary etcd at `url` computes root's new record, and only the auth buckets are taken from it. Its other data
 * may differ from the backup by now, because it deletes the keys of leases that expire while it runs.
 */
export const resetRootPassword = async (
  { work, url }: { readonly work: string; readonly url: string },
  password: string,
): Promise<void> => {
  const snapshot = join(work, 'snapshot.db');
  // One scratch file for both steps, because the volume has space for only three copies of the data.
  const scratch = join(work, 'reset.db');
  try {
    await withRootToken({ work, url }, (client) => client.userChangePassword('root', password));
    await saveAsRoot(url, password, scratch);
    copyDatabase(snapshot, scratch, readAuthBuckets(scratch));
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(scratch)) hash.update(chunk);
    await appendFile(scratch, hash.digest(), { flush: true });
    await rename(scratch, snapshot);
    await sync(work);
  } finally {
    await rm(scratch, { force: true });
  }
};

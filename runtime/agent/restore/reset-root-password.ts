/** Replaces root's password in the snapshot that a seed Pod is about to restore. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createMemberClient } from '../../adapters/etcd/member-client.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { saveSnapshot } from '../files/save-snapshot.ts';
import { type Buckets, rewriteSnapshot, SCRATCH_FILE } from './rewrite-snapshot.ts';
import { withRootToken } from './root-token.ts';
import { Unrestorable } from './unrestorable.ts';

/** The buckets that a password change writes to: the auth revision and the users. */
const AUTH_BUCKETS = ['auth', 'authUsers'];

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

/**
 * The temporary etcd at `url` computes root's new record, and only the auth buckets are taken from it. Its other data
 * may differ from the backup by now, because it deletes the keys of leases that expire while it runs.
 */
export const resetRootPassword = async (
  { work, url }: { readonly work: string; readonly url: string },
  password: string,
): Promise<void> => {
  const scratch = join(work, SCRATCH_FILE);
  try {
    await withRootToken({ work, url }, (client) => client.userChangePassword('root', password));
    await saveAsRoot(url, password, scratch);
    await rewriteSnapshot(work, readAuthBuckets(scratch));
  } finally {
    await rm(scratch, { force: true });
  }
};

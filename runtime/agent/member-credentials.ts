/** Reads the credentials with which the agent connects to the members. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MEMBER_TLS_MOUNT, ROOT_PASSWORD_VARIABLE } from '../core/snapshots/snapshot-job.ts';
import type { EtcdEndpoint } from '../ports/etcd.ts';

export type MemberCredentials = Pick<EtcdEndpoint, 'tls' | 'auth'>;

/** Reads a mounted file, which is missing if the cluster does not use it. */
const readMountedFile = async (file: string): Promise<Buffer | undefined> =>
  readFile(join(MEMBER_TLS_MOUNT, file)).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });

/** The archiver gets the password as a file, because it has to follow rotations. */
export const readMemberCredentials = async (): Promise<MemberCredentials> => {
  const [ca, certificate, key, mountedPassword] = await Promise.all(
    ['server/ca.crt', 'client/tls.crt', 'client/tls.key', 'root/password'].map(readMountedFile),
  );
  const password = process.env[ROOT_PASSWORD_VARIABLE] ?? mountedPassword?.toString('utf8');
  return {
    ...(ca === undefined ? {} : { tls: { ca, certificate, key } }),
    ...(password === undefined ? {} : { auth: { username: 'root', password } }),
  };
};

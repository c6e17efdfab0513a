/** Opens the store that an EtcdCluster or snapshot references, using the mounts and environment of the agent's Pod. */
import { existsSync } from 'node:fs';
import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { createFileStore } from '../adapters/files/file-store.ts';
import type { S3Credentials } from '../adapters/s3/s3-store.ts';
import type { LocationOf, StoreLocation } from '../core/store/location.ts';
import { STORE_MOUNT } from '../core/store/pvc.ts';
import { CREDENTIAL_KEYS, CREDENTIALS_MOUNT, STORE_CA } from '../core/store/s3.ts';
import { type SnapshotStore, StoreError } from '../ports/snapshot-store.ts';

const readEntry = (path: string): Promise<string> =>
  readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return '';
  });

const readCredentials = async (secret: string, directory: string): Promise<S3Credentials> => {
  const read = (): Promise<string[]> => Promise.all(CREDENTIAL_KEYS.map((key) => readEntry(join(directory, key))));
  const entries = await read();
  // The kubelet may have replaced the files between two reads, and the store would deny a mix of two keys.
  if ((await read()).some((entry, index) => entry !== entries[index])) return readCredentials(secret, directory);
  const [accessKeyId, secretAccessKey, sessionToken] = entries;
  if (!accessKeyId || !secretAccessKey) {
    const detail = `Secret ${secret} does not exist or has no key ${CREDENTIAL_KEYS[entries.indexOf('')]}`;
    throw new StoreError('AccessDenied', "read the store's credentials", detail);
  }
  return { accessKeyId, secretAccessKey, sessionToken: sessionToken || undefined };
};

const openBucket = async (location: LocationOf<'s3'>, credentials: string): Promise<SnapshotStore> => {
  const { endpoint, bucket, region, forcePathStyle, checksums, caBundleSecretRef, serverSideEncryption } = location;
  if (caBundleSecretRef !== undefined) {
    // Node.js reads this file at startup, but does not fail if it is missing.
    await access(STORE_CA).catch(() => {
      const detail = `Secret ${caBundleSecretRef.name} does not exist or has no key ca.crt`;
      throw new StoreError('Unreachable', `trust ${endpoint}`, detail);
    });
  }
  const secret = location.credentialsSecretRef?.name;
  // Imported lazily, because the S3 client is most of the agent's code and a volume store does not need it.
  const { createS3Store } = await import('../adapters/s3/s3-store.ts');
  return createS3Store({
    endpoint,
    bucket,
    region,
    forcePathStyle,
    checksums,
    hasCustomCA: process.env.NODE_EXTRA_CA_CERTS !== undefined,
    env: process.env,
    // A member's Pod has no such mount, and passes the same Secret in the environment.
    readCredentials:
      secret !== undefined && existsSync(credentials) ? () => readCredentials(secret, credentials) : undefined,
    ...omitUndefined({ encryption: serverSideEncryption }),
  });
};

/**
 * @param volume the mount path, if the store is a volume
 * @param credentials the mount path of the credentials, if the store is a bucket
 */
export const openStore = async (
  location: StoreLocation,
  volume = STORE_MOUNT,
  credentials = CREDENTIALS_MOUNT,
): Promise<SnapshotStore> => {
  switch (location.kind) {
    case 's3':
      return openBucket(location, credentials);
    case 'pvc':
      return createFileStore({ root: volume, name: location.claimName });
  }
};

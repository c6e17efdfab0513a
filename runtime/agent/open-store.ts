/** Opens the store that an EtcdCluster or snapshot references, using the mounts and environment of the agent's Pod. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { AzureSecret } from '../adapters/azure/container.ts';
import { createFileStore } from '../adapters/files/file-store.ts';
import { badCredentials, NO_CREDENTIALS } from '../adapters/http-store/errors.ts';
import { trustPastedCAs } from '../adapters/pasted-ca.ts';
import { decodePasted, unquote, unquotePassword } from '../adapters/pasted-credential.ts';
import type { S3Credentials } from '../adapters/s3/s3-store.ts';
import { AZURE_KEY, AZURE_SAS_URL } from '../core/store/azure.ts';
import { CREDENTIALS_MOUNT, STORE_CA, TOKEN_FILE } from '../core/store/bucket.ts';
import { GCS_KEY } from '../core/store/gcs.ts';
import type { LocationOf, StoreLocation } from '../core/store/location.ts';
import { STORE_MOUNT } from '../core/store/pvc.ts';
import { CREDENTIAL_KEYS } from '../core/store/s3.ts';
import { type SnapshotStore, StoreError } from '../ports/snapshot-store.ts';

const readEntry = (path: string): Promise<string> =>
  readFile(path).then(decodePasted, (error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return '';
  });

const readEntries = async (directory: string, keys: readonly string[]): Promise<string[]> => {
  const read = (): Promise<string[]> => Promise.all(keys.map((key) => readEntry(join(directory, key))));
  const entries = await read();
  // The kubelet may have replaced the files between two reads, and the store would deny a mix of two keys.
  return (await read()).every((entry, index) => entry === entries[index]) ? entries : readEntries(directory, keys);
};

const missingEntry = (secret: string, key: string | undefined): StoreError =>
  badCredentials(`Secret ${secret} does not exist or has no key ${key}`);

const readCredentials = async (secret: string, directory: string): Promise<S3Credentials> => {
  // A member's Pod has no such mount, and passes the same Secret in the environment.
  const entries = existsSync(directory)
    ? await readEntries(directory, CREDENTIAL_KEYS)
    : CREDENTIAL_KEYS.map((key) => process.env[key]?.trim() ?? '');
  const [id, key, token = ''] = entries;
  if (!id || !key) throw missingEntry(secret, CREDENTIAL_KEYS[entries.indexOf('')]);
  return { accessKeyId: unquote(id), secretAccessKey: unquotePassword(key), sessionToken: unquote(token) || undefined };
};

const readAzureSecret = async (secret: string, directory: string): Promise<AzureSecret> => {
  const [accountKey, sasURL] = (await readEntries(directory, [AZURE_KEY, AZURE_SAS_URL])).map(unquote);
  if (sasURL) return { sasURL };
  if (accountKey) return { accountKey };
  throw missingEntry(secret, `${AZURE_KEY} or ${AZURE_SAS_URL}`);
};

const readGcsKey = async (secret: string, directory: string): Promise<string> => {
  const key = await readEntry(join(directory, GCS_KEY));
  if (key === '') throw missingEntry(secret, GCS_KEY);
  return unquote(key);
};

const readAccountToken = async (directory: string): Promise<string> => {
  const token = await readEntry(join(directory, TOKEN_FILE));
  if (token === '') throw badCredentials(NO_CREDENTIALS);
  return token;
};

const openS3 = async (location: LocationOf<'s3'>, credentials: string): Promise<SnapshotStore> => {
  const { endpoint, bucket, region, forcePathStyle, checksums, serverSideEncryption } = location;
  const secret = location.credentialsSecretRef?.name;
  // Imported lazily, because the S3 client is most of the agent's code and other stores do not need it.
  const { createS3Store } = await import('../adapters/s3/s3-store.ts');
  return createS3Store({
    endpoint,
    bucket,
    region,
    forcePathStyle,
    checksums,
    hasCustomCA: process.env.NODE_EXTRA_CA_CERTS !== undefined,
    env: process.env,
    readCredentials: secret === undefined ? undefined : () => readCredentials(secret, credentials),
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
  if (location.kind === 'pvc') return createFileStore({ root: volume, name: location.claimName });
  const { caBundleSecretRef: ca, credentialsSecretRef: secret } = location;
  if (ca !== undefined) {
    // Node.js reads this file at startup, but does not fail if it is missing.
    await readFile(STORE_CA).then(trustPastedCAs, () => {
      const detail = `Secret ${ca.name} does not exist or has no key ca.crt`;
      throw new StoreError('Unreachable', `trust ${location.endpoint ?? 'the store'}`, detail);
    });
  }
  switch (location.kind) {
    case 's3':
      return openS3(location, credentials);
    case 'azure': {
      const { createAzureStore } = await import('../adapters/azure/azure-store.ts');
      const readSecret = secret && (() => readAzureSecret(secret.name, credentials));
      return createAzureStore({ ...location, readSecret }, { env: process.env });
    }
    case 'gcs': {
      const { createGcsStore } = await import('../adapters/gcs/gcs-store.ts');
      const readKey = secret && (() => readGcsKey(secret.name, credentials));
      const provider = location.workloadIdentityProvider;
      const readToken = (): Promise<string> => readAccountToken(credentials);
      const federation = provider === undefined ? undefined : { provider, readToken };
      return createGcsStore({ ...location, readKey, federation }, { env: process.env });
    }
  }
};

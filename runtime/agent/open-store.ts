/** Opens the store that an EtcdCluster or snapshot references, using the mounts and environment of the agent's Pod. */
import { access } from 'node:fs/promises';
import { omitUndefined } from '../../api/omit-undefined.ts';
import { createFileStore } from '../adapters/files/file-store.ts';
import type { LocationOf, StoreLocation } from '../core/store/location.ts';
import { STORE_MOUNT } from '../core/store/pvc.ts';
import { STORE_CA } from '../core/store/s3.ts';
import { type SnapshotStore, StoreError } from '../ports/snapshot-store.ts';

const openBucket = async (location: LocationOf<'s3'>): Promise<SnapshotStore> => {
  const { endpoint, bucket, region, forcePathStyle, checksums, caBundleSecretRef, serverSideEncryption } = location;
  if (caBundleSecretRef !== undefined) {
    // Node.js reads this file at startup, but does not fail if it is missing.
    await access(STORE_CA).catch(() => {
      const detail = `Secret ${caBundleSecretRef.name} does not exist or has no key ca.crt`;
      throw new StoreError('Unreachable', `trust ${endpoint}`, detail);
    });
  }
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
    ...omitUndefined({ encryption: serverSideEncryption }),
  });
};

/** @param volume the mount path, if the store is a volume */
export const openStore = async (location: StoreLocation, volume = STORE_MOUNT): Promise<SnapshotStore> => {
  switch (location.kind) {
    case 's3':
      return openBucket(location);
    case 'pvc':
      return createFileStore({ root: volume, name: location.claimName });
  }
};

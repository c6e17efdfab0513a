/** A bucket on the test cluster's S3 server, used by the Pods of a namespace and read by the test. */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { createS3Store } from '../../../runtime/adapters/s3/s3-store.ts';
import type { StoreFields } from '../../../runtime/core/store/location.ts';
import type { SnapshotStore } from '../../../runtime/ports/snapshot-store.ts';
import type { Cluster } from '../../tools/cluster/cluster.ts';

export type Bucket = {
  readonly name: string;
  /** Builds a credentials Secret. Pass `secretKey` to get one with a wrong key. */
  secret(name: string, secretKey?: string): Secret;
  /** The location to use in an EtcdCluster or EtcdSnapshot. It refers to the credentials in the Secret `s3`. */
  readonly location: NonNullable<StoreFields['s3']>;
  /** Opens the store from the test process. The caller must close it. */
  open(): SnapshotStore;
  /** The object key for a URI from a status. */
  keyOf(uri: string | undefined): string;
};

/** Creates the bucket if it does not exist. */
export const ensureBucket = async ({ s3 }: Pick<Cluster, 's3'>, name: string): Promise<Bucket> => {
  if (s3 === undefined) throw new Error('this cluster has no S3 server');
  const { endpoint, hostEndpoint, accessKey, secretKey: key, region } = s3;
  const credentials = { accessKeyId: accessKey, secretAccessKey: key };
  const admin = new S3Client({ endpoint: hostEndpoint, region, credentials, forcePathStyle: true });
  await admin.send(new CreateBucketCommand({ Bucket: name })).catch((error: Error) => {
    if (!error.name.startsWith('BucketAlready')) throw error;
  });
  admin.destroy();
  return {
    name,
    secret: (secret, secretKey = key) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: secret },
      stringData: { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey },
    }),
    location: { endpoint, bucket: name, region, credentialsSecretRef: { name: 's3' } },
    open: () => createS3Store({ endpoint: hostEndpoint, bucket: name, region, credentials }),
    keyOf: (uri = '') => uri.replace(`s3://${name}/`, ''),
  };
};

/** Reads a file of examples/, with the test cluster's S3 server in place of the placeholders. */
export const readExample = async ({ cluster }: { readonly cluster: Cluster }, file: string): Promise<string> => {
  const text = await readFile(join(import.meta.dirname, '../../../examples', file), 'utf8');
  if (!text.includes('change-me')) return text;
  const { location, secret } = await ensureBucket(cluster, 'etcd');
  const values: Record<string, string> = { ...secret('s3').stringData, key: randomBytes(32).toString('base64') };
  return text
    .replace('https://s3.example.org', String(location.endpoint))
    .replaceAll(/(\w+): change-me/g, (_, name) => `${name}: "${values[name]}"`);
};

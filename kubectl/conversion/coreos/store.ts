/** Converts the storage location of the CoreOS operator's EtcdBackup and EtcdRestore. */
import { withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isBoolean, isString } from '../../util/fields.ts';
import type { Json, NamedReader } from '../reader.ts';

const KEYS = 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';

const convertS3 = ({ take, warn, reject, name: object }: NamedReader): Json => {
  const host = take('spec.s3.endpoint', isString) ?? 's3.amazonaws.com';
  // The AWS SDK for Go accepts an endpoint without a scheme.
  const endpoint = host.includes('://') ? host : `https://${host}`;
  if (!/^https?:\/\/[^\s@<>?]+$/.test(endpoint))
    reject(['spec', 's3', 'endpoint'], 'must be a URL without credentials, such as https://s3.example.org');
  const name = withNameSuffix(take('spec.s3.awsSecret', isString) ?? object, '-keys');
  const region = /\bs3[.-]([a-z]{2}-[a-z-]+-\d)\.amazonaws\./.exec(endpoint)?.[1];
  const advice =
    region === undefined
      ? '. Unless the bucket is in us-east-1, also set s3.region and, on AWS, the regional s3.endpoint'
      : '';
  warn(
    'spec.s3.awsSecret',
    `cannot be reused, because it holds AWS configuration files. Create a Secret ${name} with ${KEYS}${advice}`,
  );
  const forcePathStyle = take('spec.s3.forcePathStyle', isBoolean) ?? false;
  return { endpoint, region, forcePathStyle, credentialsSecretRef: { name } };
};

const convertGcs = ({ take, warn }: NamedReader): Json => {
  const name = take('spec.gcs.gcpSecret', isString);
  if (name === undefined) {
    warn(
      'spec.gcs',
      "has no Secret, and the node's identity is off by default. Set gcs.serviceAccountName for workload identity",
    );
    return {};
  }
  warn(
    'spec.gcs.gcpSecret',
    'is reused, and must have a service account key in credentials.json instead of an access-token',
  );
  return { credentialsSecretRef: { name } };
};

const convertAbs = ({ take, warn, name: object }: NamedReader): Json => {
  const name = withNameSuffix(take('spec.abs.absSecret', isString) ?? object, '-keys');
  warn(
    'spec.abs.absSecret',
    `cannot be reused. Put its storage-account into azure.endpoint, and create a Secret ${name} with its storage-key in AZURE_STORAGE_KEY`,
  );
  // No account can have this name.
  return { endpoint: 'https://STORAGE_ACCOUNT.blob.core.windows.net', credentialsSecretRef: { name } };
};

const TYPES = ['s3', 'gcs', 'abs', 'oss'];

/** Undefined if the store has no equivalent. */
export const convertStore = (old: NamedReader): Json | undefined => {
  const isBackup = old.kind === 'EtcdBackup';
  const field = isBackup ? 'storageType' : 'backupStorageType';
  const type =
    old.take(`spec.${field}`, isString)?.toLowerCase() ??
    TYPES.find((storeType) => old.peek(`spec.${storeType}`)) ??
    '';
  if (!TYPES.includes(type)) old.reject(['spec', field], `must be one of ${TYPES.join(', ').toUpperCase()}`);
  if (type === 'oss') return undefined;
  const [, bucket, file = ''] = /^([^/:\s]+)\/(.+)$/.exec(old.take(`spec.${type}.path`, isString) ?? '') ?? [];
  if (bucket === undefined) old.reject(['spec', type, 'path'], 'must have the form BUCKET/FILE');
  // The old path is a poor prefix: the CoreOS operator prunes every object whose name starts with it.
  const directories = file.split('/').slice(0, -1).filter(Boolean);
  if (isBackup)
    old.warn(
      `spec.${type}.path`,
      `no longer names the file: snapshots are stored under ${[bucket, ...directories].join('/')}/NAMESPACE/CLUSTER/`,
    );
  const key = isBackup ? directories.join('/') || undefined : file;
  if (type === 'gcs') return { gcs: omitUndefined({ bucket, key, ...convertGcs(old) }) };
  const { endpoint, ...access } = type === 's3' ? convertS3(old) : convertAbs(old);
  return type === 's3'
    ? { s3: omitUndefined({ endpoint, bucket, key, ...access }) }
    : { azure: omitUndefined({ endpoint, container: bucket, key, ...access }) };
};

/**
 * The schema of a snapshot location, shared by all definitions. `npm run generate` writes it below each marker comment
 * that refers to this file, and `npm run check` fails if a definition is out of date.
 *
 * To support another kind of store, add it to {@link KINDS} and follow the compiler errors.
 */
import { GCS_ENDPOINT } from '../api/backup/stores.ts';
import type { Schema } from '../kubectl/validate/kinds.ts';
import { archiveTarget } from './archive-schema.ts';
import { schemaToYaml } from './schema-yaml.ts';

type StoreField = {
  /** Path of the field, such as `spec.backup.destination`. Validation messages start with it. */
  readonly path: string;
  /**
   * True for a source, which needs the snapshot's exact key. A destination has a prefix, under which each snapshot gets
   * its own key.
   */
  readonly exact: boolean;
};

type Validation = NonNullable<Schema['x-kubernetes-validations']>[number];

const objectRef = (description: string): Schema => ({
  type: 'object',
  description,
  required: ['name'],
  properties: { name: { type: 'string', minLength: 1, maxLength: 253, description: 'Object name.' } },
});

/** Only for destinations, because the server decrypts transparently on reads. */
const serverSideEncryption = (path: string): Schema => ({
  type: 'object',
  description: 'Server-side encryption to request.',
  required: ['mode'],
  'x-kubernetes-validations': [
    {
      rule: "!has(self.kmsKeyID) || self.mode == 'aws:kms'",
      fieldPath: '.kmsKeyID',
      message: `${path}.kmsKeyID requires mode aws:kms; set that mode, or remove kmsKeyID`,
    },
  ],
  properties: {
    mode: {
      type: 'string',
      enum: ['AES256', 'aws:kms'],
      description: 'AES256 for server-managed keys, or aws:kms for a KMS key.',
    },
    kmsKeyID: { type: 'string', maxLength: 2048, description: 'ID of the KMS key.' },
  },
});

/**
 * This is a rule rather than the field's `pattern`, whose error would quote a rejected password. `forbidden` are the
 * characters that mark credentials: `@` ends a username and password, and a query can be a shared access signature.
 */
const endpointRule = (path: string, example: string, forbidden: '@' | '@?#'): Validation => ({
  rule: `!has(self.endpoint) || self.endpoint.matches('^https?://[^${forbidden}]*$')`,
  fieldPath: '.endpoint',
  message: `${path}.endpoint must be a URL such as ${example}, without a ${forbidden === '@' ? 'username or password' : 'username, password or query'}; use credentialsSecretRef for credentials`,
});

const endpoint = (description: string): Schema => ({ type: 'string', minLength: 1, maxLength: 512, description });

const objectKey = ({ exact }: StoreField): Schema =>
  exact
    ? {
        type: 'string',
        minLength: 1,
        maxLength: 512,
        description:
          "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.",
      }
    : {
        type: 'string',
        maxLength: 512,
        description:
          "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri.",
      };

const access = (entries: string): Record<string, Schema> => ({
  credentialsSecretRef: objectRef(
    `Secret in the same namespace with ${entries}. If unset, the Pod uses the workload identity of serviceAccountName.`,
  ),
  serviceAccountName: {
    type: 'string',
    maxLength: 253,
    description: "ServiceAccount of the Job's Pod, for workload identity.",
  },
  caBundleSecretRef: objectRef(
    'Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.',
  ),
});

const s3 = ({ path, exact }: StoreField): Schema => ({
  type: 'object',
  description: 'An S3-compatible bucket.',
  required: ['endpoint', 'bucket', ...(exact ? ['key'] : [])],
  'x-kubernetes-validations': [endpointRule(`${path}.s3`, 'https://s3.example.org', '@')],
  properties: {
    endpoint: endpoint('URL of the server, such as https://s3.example.org.'),
    bucket: { type: 'string', minLength: 1, maxLength: 255, description: 'Name of an existing bucket.' },
    key: objectKey({ path, exact }),
    region: {
      type: 'string',
      maxLength: 64,
      description: 'Region used to sign requests. Defaults to us-east-1.',
    },
    forcePathStyle: {
      type: 'boolean',
      description: 'Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.',
    },
    ...access('AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN'),
    checksums: {
      type: 'string',
      enum: ['WhenRequired', 'WhenSupported'],
      description:
        'When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.',
    },
    ...(exact ? {} : { serverSideEncryption: serverSideEncryption(`${path}.s3.serverSideEncryption`) }),
  },
});

const AZURE_EXAMPLE = 'https://ACCOUNT.blob.core.windows.net';

const azure = ({ path, exact }: StoreField): Schema => ({
  type: 'object',
  description: 'A container of Azure Blob Storage.',
  required: ['endpoint', 'container', ...(exact ? ['key'] : [])],
  'x-kubernetes-validations': [endpointRule(`${path}.azure`, AZURE_EXAMPLE, '@?#')],
  properties: {
    endpoint: endpoint(`URL of the storage account, without the container, such as ${AZURE_EXAMPLE}.`),
    container: { type: 'string', minLength: 3, maxLength: 63, description: 'Name of an existing container.' },
    key: objectKey({ path, exact }),
    ...access('AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL'),
  },
});

const gcs = ({ path, exact }: StoreField): Schema => ({
  type: 'object',
  description: 'A bucket of Google Cloud Storage.',
  required: ['bucket', ...(exact ? ['key'] : [])],
  'x-kubernetes-validations': [
    endpointRule(`${path}.gcs`, GCS_ENDPOINT, '@?#'),
    {
      rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)",
      fieldPath: '.workloadIdentityProvider',
      message: `${path}.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef`,
    },
  ],
  properties: {
    endpoint: endpoint('A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.'),
    bucket: { type: 'string', minLength: 3, maxLength: 222, description: 'Name of an existing bucket.' },
    key: objectKey({ path, exact }),
    ...access('a service account key in credentials.json'),
    workloadIdentityProvider: {
      type: 'string',
      maxLength: 200,
      // The name becomes a token's audience, which must never be that of the API server or another service.
      pattern: '^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$',
      description:
        'Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.',
    },
  },
});

const pvc = ({ exact }: StoreField): Schema => ({
  type: 'object',
  description: 'A PersistentVolumeClaim in the same namespace.',
  required: ['claimName', ...(exact ? ['subPath'] : [])],
  properties: {
    claimName: { type: 'string', minLength: 1, maxLength: 253, description: 'Object name.' },
    subPath: exact
      ? {
          type: 'string',
          minLength: 1,
          maxLength: 512,
          description:
            "Path of the file on the volume, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory.",
        }
      : { type: 'string', maxLength: 512, description: 'Directory on the volume under which snapshots are stored.' },
  },
});

/** The kinds of store, keyed by field name. */
const KINDS: Readonly<Record<string, (field: StoreField) => Schema>> = { s3, azure, gcs, pvc };

const encryption = ({ exact }: StoreField): Schema => ({
  type: 'object',
  description: exact
    ? "Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination."
    : 'Encrypts the database before it leaves the Pod, in addition to any encryption by the store.',
  required: ['keySecretRef'],
  properties: {
    keySecretRef: objectRef(
      'Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.',
    ),
  },
});

const snapshotRef = objectRef(
  'A complete EtcdSnapshot in the same namespace, whose status the stored data must match. An encrypted snapshot is decrypted with the Secret that encrypted it, or with the one specified in encryption.',
);

const skipHashCheck: Schema = {
  type: 'boolean',
  description:
    "Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it.",
};

const exactlyOne = ({ path, exact }: StoreField, choices: readonly string[]): Validation => {
  const count = `[${choices.map((choice) => `has(self.${choice})`).join(', ')}].filter(given, given).size()`;
  const demand = `${path} must have exactly one of ${choices.slice(0, -1).join(', ')} and ${choices.at(-1)}`;
  const remedy = 'set one and remove any others';
  if (!exact) return { rule: `${count} == 1`, message: `${demand}; ${remedy}` };
  return path.endsWith('restore.source')
    ? {
        rule: `${count} == 1`,
        message: `${demand}, even with archive, because a new cluster has no archive of its own; ${remedy}`,
      }
    : {
        rule: `${count} == 1 || has(self.archive) && ${choices.map((choice) => `!has(self.${choice})`).join(' && ')}`,
        message: `${demand}, or only archive for the cluster's own archive; ${remedy}`,
      };
};

const notWithArchive = ({ path }: StoreField, name: string, isSet = `has(self.${name})`): Validation => ({
  rule: `!(has(self.archive) && ${isSet})`,
  message: `${path}.${name} applies only to snapshots; remove either it or archive`,
});

/** @param orSnapshot whether an EtcdSnapshot may be referenced instead of a store */
const storeSchema = (field: StoreField, orSnapshot: boolean): Schema => {
  const references = orSnapshot ? ['snapshotRef'] : [];
  return {
    'x-kubernetes-validations': [
      exactlyOne(field, [...references, ...Object.keys(KINDS)]),
      ...references.map((name) => notWithArchive(field, name)),
      ...(field.exact ? [notWithArchive(field, 'skipHashCheck', 'has(self.skipHashCheck) && self.skipHashCheck')] : []),
    ],
    properties: {
      ...(orSnapshot ? { snapshotRef } : {}),
      ...Object.fromEntries(Object.entries(KINDS).map(([kind, schema]) => [kind, schema(field)])),
      encryption: encryption(field),
      ...(field.exact ? { skipHashCheck, archive: archiveTarget(field.path) } : {}),
    },
  };
};

/** Matches a marker comment and the rest of the mapping that contains it. */
const GENERATED =
  /^( *)(# Generated by npm run generate from scripts\/store-schema\.ts: (spec[.\w]+)(, or snapshotRef)?\n)(?:\1.*\n)*/gm;

/** Returns the definition with the store schema written below each marker comment. */
export const withStores = (definition: string): string =>
  definition.replace(GENERATED, (_, indent: string, line: string, path: string, orSnapshot?: string) => {
    const schema = storeSchema({ path, exact: path.endsWith('source') }, orSnapshot !== undefined);
    return `${line}${schemaToYaml(schema)}`.replace(/^(?=.)/gm, indent);
  });

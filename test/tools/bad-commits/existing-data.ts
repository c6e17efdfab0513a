/** Mistakes in the fields that give a cluster existing data. The data of a running cluster must survive each of them. */
import type { EtcdClusterRecoverySource } from '../../../api/generated/etcdcluster.gen.ts';
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import { CLUSTER_ID, type SecretName, STORE_TYPES, type StoreType, storeOf } from './clusters.ts';
import { IN_SECRET, type Leaves, type WithSecrets } from './fields.ts';
import {
  below,
  type Details,
  intended,
  type Outcome,
  type Patch,
  type Rows,
  refused,
  row,
  type Section,
  secretRow,
} from './row.ts';

type SourceField = Leaves<EtcdClusterRecoverySource>;

const access = <Type extends string>(type: Type) =>
  ({
    [`${type}.endpoint`]: 'https://storage.example.com',
    [`${type}.key`]: 'etcd/yesterday.db',
    [`${type}.credentialsSecretRef.name`]: 'other',
    [`${type}.serviceAccountName`]: 'restore',
    [`${type}.caBundleSecretRef.name`]: 'other',
  }) as Record<
    `${Type}.${'endpoint' | 'key' | 'credentialsSecretRef.name' | 'serviceAccountName' | 'caBundleSecretRef.name'}`,
    unknown
  >;

/** For each field of a source, a value that differs from that of {@link storeOf}. */
const OTHER_SOURCE: Readonly<Record<SourceField, unknown>> = {
  ...access('s3'),
  ...access('azure'),
  ...access('gcs'),
  's3.bucket': 'staging',
  's3.region': 'eu-west-2',
  's3.forcePathStyle': false,
  's3.checksums': 'WhenSupported',
  'azure.container': 'staging',
  'gcs.bucket': 'staging',
  'gcs.workloadIdentityProvider': 'projects/1/locations/global/workloadIdentityPools/pool/providers/kubernetes',
  'pvc.claimName': 'staging',
  'pvc.subPath': 'etcd/yesterday.db',
  'encryption.keySecretRef.name': 'other',
  skipHashCheck: true,
  'archive.time': '2029-12-24T09:14:00Z',
  'archive.revision': '7',
  'archive.latest': true,
  'archive.closed': true,
  'archive.clusterID': 'cdf8',
};

/** What some fields of a source need beside them to be valid. */
const NEEDS: Partial<Record<SourceField, Patch>> = {
  'gcs.workloadIdentityProvider': {
    gcs: { credentialsSecretRef: null, serviceAccountName: 'restore' },
  },
  'archive.clusterID': { archive: { latest: true } },
};

const storeTypeOf = (field: string): StoreType => STORE_TYPES.find((type) => field.startsWith(type)) ?? 's3';

const secretOf = (field: string): [SecretName, string] | undefined => {
  const type = storeTypeOf(field);
  if (field.startsWith('encryption')) return ['source-keys', 'key'];
  if (field.includes('caBundleSecretRef')) return ['source-ca', 'ca.crt'];
  if (!field.includes('credentialsSecretRef') || type === 'pvc') return undefined;
  return [`source-${type}`, { s3: 'AWS_ACCESS_KEY_ID', azure: 'AZURE_STORAGE_KEY', gcs: 'credentials.json' }[type]];
};

/** The fields of a source differ only in where they point, so all get the same mistake. */
const sourceRows = (
  mistake: string,
  ends: { readonly field: Outcome; readonly secret: Outcome },
  details: (type: StoreType, needs: Patch) => Details,
) =>
  Object.fromEntries(
    Object.entries(OTHER_SOURCE).flatMap(([field, value]) => {
      const where = details(storeTypeOf(field), NEEDS[field as SourceField] ?? {});
      const [name, key = ''] = secretOf(field) ?? [];
      const emptied = name && secretRow('an entry that was cleaned up', name, { [key]: null }, ends.secret, where);
      return [[field, row(mistake, value, ends.field, where)], ...(emptied ? [[`${field}${IN_SECRET}`, emptied]] : [])];
    }),
  ) as Record<WithSecrets<SourceField>, Rows>;

const RESTORE = 'spec.bootstrap.restore';

export const BOOTSTRAP: Section<'bootstrap'> = {
  'bootstrap.restore.replaces': row('an attempt to restore a running cluster', CLUSTER_ID, refused, {
    with: { bootstrap: { restore: { source: storeOf('source', 's3') } } },
    names: RESTORE,
  }),
  ...below(
    'bootstrap.restore.source',
    sourceRows(
      'an attempt to restore again',
      { field: refused, secret: intended('only a new cluster reads it') },
      (type, source) => ({ on: `restored from ${type}`, with: { bootstrap: { restore: { source } } }, names: RESTORE }),
    ),
  ),
};

const IGNORED: Outcome = { is: 'held back', by: 'Accepted' };
const NEEDLESS = 'a recovery of a cluster that has its quorum';

const recovering = (from: object): Details => ({
  with: { recovery: { clusterID: CLUSTER_ID, acceptDataLoss: true, ...from } },
  names: 'spec.recovery',
});

export const RECOVERY: Section<'recovery'> = {
  'recovery.survivor': row(NEEDLESS, 'demo-2', IGNORED, recovering({})),
  'recovery.snapshot': row(NEEDLESS, 'nightly', IGNORED, recovering({})),
  'recovery.clusterID': row('the ID of another cluster', 'cdf8', IGNORED, recovering({ survivor: 'demo-2' })),
  'recovery.acceptDataLoss': row('false, in the hope of losing nothing', false, refused, {
    with: { recovery: { clusterID: CLUSTER_ID, survivor: 'demo-2' } },
  }),
  ...below(
    'recovery.source',
    sourceRows(NEEDLESS, { field: IGNORED, secret: IGNORED }, (type, needs) =>
      recovering({ source: applyMergePatch(storeOf('source', type), needs) }),
    ),
  ),
};

const COPIED = 'copied from a cluster that was migrated';
const HAS_OWN_DATA = intended('a cluster that has its own data takes over nothing');

export const TAKEOVER: Section<'takeover'> = {
  'takeover.mode': row('InPlace without a StatefulSet', 'InPlace', refused),
  'takeover.statefulSet': row(COPIED, 'etcd', HAS_OWN_DATA, { with: { takeover: { service: 'etcd-headless' } } }),
  'takeover.service': row(COPIED, 'etcd-headless', HAS_OWN_DATA),
  'takeover.clusterID': row(COPIED, 'cdf8', HAS_OWN_DATA),
  'takeover.peerAutoTLS': row(COPIED, true, HAS_OWN_DATA, { on: 'tls' }),
  'takeover.operatorNamespace': row(COPIED, 'etcd-operator-system', HAS_OWN_DATA),
  'takeover.keepOldMembers': row(COPIED, true, HAS_OWN_DATA),
};

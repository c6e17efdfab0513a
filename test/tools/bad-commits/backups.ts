/** Mistakes in backups and scheduled maintenance. */
import type { EtcdClusterBackupDestination } from '../../../api/generated/etcdcluster.gen.ts';
import { peerCA } from '../../simulated/certificates/tls-secrets.ts';
import { encryptionKey, type StoreType } from './clusters.ts';
import type { Leaves, WithSecrets } from './fields.ts';
import { below, type Details, heldBack, intended, type Rows, refused, row, type Section, secretRow } from './row.ts';

const backedUp: Details = { on: 'backups in s3' };

const BACKUPS_FAIL = intended(
  'no data may go to a store, or with a login, that you have withdrawn, and a store that fails must not stop the members',
  'BackupHealthy',
);
const NEW_PREFIX = intended('any prefix is valid, and the stored snapshots stay');
const DELETES = intended('this is how you delete old backups');

type StoreRows = Record<WithSecrets<Leaves<EtcdClusterBackupDestination>>, Rows>;

const storeRows = (role: 'first' | 'second', names: string): StoreRows => {
  const at = (type: StoreType, storeAnswers?: Details['storeAnswers'], more: Details = {}): Details => ({
    on: `backups in ${type}`,
    names,
    ...(storeAnswers && { storeAnswers }),
    ...more,
  });
  const common = <Type extends 's3' | 'azure' | 'gcs'>(type: Type, wrongLogin: Record<string, string>) =>
    below(type, {
      endpoint: row('a misspelt host', 'https://storage.exmaple.org', BACKUPS_FAIL, at(type, 'Unreachable')),
      key: row('a misspelt prefix', 'ectd', NEW_PREFIX, at(type)),
      serviceAccountName: row('a misspelt ServiceAccount', 'bakcups', BACKUPS_FAIL, at(type)),
      'credentialsSecretRef.name': row('a misspelt Secret', 'credentails', BACKUPS_FAIL, at(type)),
      'credentialsSecretRef.name, in its Secret': secretRow(
        'the login of another account',
        `${role}-${type}`,
        wrongLogin,
        BACKUPS_FAIL,
        at(type, 'AccessDenied'),
      ),
      'caBundleSecretRef.name': row('a misspelt Secret', 'ca-bundel', BACKUPS_FAIL, at(type)),
      'caBundleSecretRef.name, in its Secret': secretRow(
        'another CA',
        `${role}-ca`,
        { 'ca.crt': peerCA.certificate },
        BACKUPS_FAIL,
        at(type, 'Unreachable'),
      ),
    });
  return {
    ...common('s3', { AWS_ACCESS_KEY_ID: 'other' }),
    ...common('azure', { AZURE_STORAGE_KEY: 'b3RoZXI=' }),
    ...common('gcs', { 'credentials.json': '{"client_email":"other@example.org"}' }),
    's3.bucket': row('a misspelt bucket', 'bakcups', BACKUPS_FAIL, at('s3', 'BucketMissing')),
    's3.region': row('the wrong region', 'eu-west-2', BACKUPS_FAIL, at('s3', 'Refused')),
    's3.forcePathStyle': row('false for a server without wildcard DNS', false, BACKUPS_FAIL, at('s3', 'Unreachable')),
    's3.checksums': row('checksums that the server rejects', 'WhenSupported', BACKUPS_FAIL, at('s3', 'Refused')),
    's3.serverSideEncryption.mode': row('KMS on a server without it', 'aws:kms', BACKUPS_FAIL, at('s3', 'Refused')),
    's3.serverSideEncryption.kmsKeyID': row('a key without a mode', 'alias/etcd', refused, at('s3')),
    'azure.container': row('a misspelt container', 'bakcups', BACKUPS_FAIL, at('azure', 'BucketMissing')),
    'gcs.bucket': row('a misspelt bucket', 'bakcups', BACKUPS_FAIL, at('gcs', 'BucketMissing')),
    'gcs.workloadIdentityProvider': row('only the name of the pool', 'kubernetes', refused, { on: 'backups in gcs' }),
    'pvc.claimName': row('a misspelt volume', 'bakcups', BACKUPS_FAIL, at('pvc')),
    'pvc.subPath': row('a misspelt directory', 'ectd', NEW_PREFIX, at('pvc')),
    'encryption.keySecretRef.name': row('a misspelt Secret', 'kyes', BACKUPS_FAIL, at('s3')),
    'encryption.keySecretRef.name, in its Secret': [
      secretRow('a passphrase', `${role}-keys`, { key: 'correct horse' }, BACKUPS_FAIL, at('s3', 'KeyUnusable')),
      secretRow(
        'a new key without the previous one',
        `${role}-keys`,
        { key: encryptionKey(2) },
        intended('the operator keeps no copy of a key that you have withdrawn', 'BackupHealthy'),
        { ...backedUp, keeps: { interim: encryptionKey(2) } },
      ),
    ],
  };
};

const store = <Path extends string>(path: Path, role: 'first' | 'second') =>
  below(path, storeRows(role, role === 'first' ? `spec.${path}` : 'spec.backup.second'));

const retention = <Path extends string>(path: Path) =>
  below(path, {
    keepLast: row('a dropped digit', 1, DELETES, { ...backedUp, warns: true }),
    keepDaily: row('-1 for no limit', -1, refused, backedUp),
    keepWeekly: row('a duration', '4w', refused, backedUp),
    maxAge: row('6m for six months', '6m', DELETES, { ...backedUp, warns: true }),
    maxTotalSize: row('no unit', '100', DELETES, { ...backedUp, warns: true }),
  });

export const BACKUPS: Section<'backup'> = {
  'backup.schedule': row('hour and minute swapped', '2 30 * * *', heldBack, backedUp),
  'backup.timeZone': row('a misspelt zone', 'Europe/Berln', heldBack, backedUp),
  'backup.suspend': row('true, left in', true, intended('this is how you suspend the schedule'), backedUp),
  'backup.ifExists': row('Ignore, from a test cluster', 'Ignore', intended('only a new cluster reads it'), backedUp),
  'backup.startingDeadlineSeconds': row('0 for no deadline', 0, refused, backedUp),
  'backup.concurrencyPolicy': row("a CronJob's Replace", 'Replace', refused, backedUp),
  'backup.continuous.flushInterval': row('an interval that is not offered', '1m', refused, backedUp),
  'backup.continuous.keepFor': row('6m for six months', '6m', DELETES, { ...backedUp, warns: true }),
  'backup.second.keepFor': row('6m for six months', '6m', DELETES, {
    ...backedUp,
    with: { backup: { continuous: {} } },
    warns: true,
  }),
  'backup.proof.every': row('0 for never', 0, refused, backedUp),
  ...retention('backup.retention'),
  ...retention('backup.second.retention'),
  ...store('backup.destination', 'first'),
  ...store('backup.second.destination', 'second'),
};

const proving: Details = { ...backedUp, with: { backup: { proof: { every: 1 } } } };
const HELPERS_FAIL = intended('it concerns no member, and helper Pods have no previous settings', 'BackupHealthy');

export const MAINTENANCE: Section<'helperPods' | 'defragmentation'> = {
  'helperPods.resources': row('50 CPUs instead of 50m', { requests: { cpu: '50' } }, HELPERS_FAIL, {
    ...backedUp,
    names: 'helperPods.resources',
  }),
  'helperPods.proofVolume.emptyDir': row('true beside a class', true, refused, {
    ...backedUp,
    with: { helperPods: { proofVolume: { storageClassName: 'fast' } } },
  }),
  'helperPods.proofVolume.storageClassName': row('a misspelt class', 'fats', HELPERS_FAIL, proving),
  'helperPods.proofVolume.minSize': row('GB instead of G', '10GB', refused, backedUp),
  'defragmentation.schedule': row('hour and minute swapped', '3 30 * * *', heldBack),
  'defragmentation.freeSpaceAbove': row(
    '200m instead of 200Mi',
    '200m',
    intended('members are defragmented more often, but safely'),
  ),
  'defragmentation.suspend': row('true, left in', true, intended('this is how you suspend the schedule')),
};

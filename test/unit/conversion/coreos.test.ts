/** Edge cases of converting the CoreOS operator's objects. The YAML files here cover the usual ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COREOS_VERSION } from '../../../kubectl/conversion/coreos/objects.ts';
import { convert } from '../../../kubectl/conversion/objects.ts';

const object = (kind: string, spec: object): object => ({
  apiVersion: COREOS_VERSION,
  kind,
  metadata: { name: 'db' },
  spec,
});
const s3 = { path: 'bucket/file', awsSecret: 'aws' };
const cluster = (spec: object = {}): object => object('EtcdCluster', { size: 3, version: '3.5.21', ...spec });
const backup = (spec: object): object => object('EtcdBackup', { etcdEndpoints: ['db-client:2379'], s3, ...spec });
const restore = object('EtcdRestore', { s3 });

test('finds the cluster of a backup in each form of endpoint', () => {
  for (const [endpoint, namespace] of [
    ['db:2379', undefined],
    ['http://db-client.db:2379/', 'db'],
    ['https://db-client.team.svc.cluster.local:2379', 'team'],
    ['http://db-x7k2p.db:2379', undefined],
    ['http://db-x7k2p.db.team.svc:2379', 'team'],
  ]) {
    const [snapshot] = convert([backup({ etcdEndpoints: [endpoint] })], '-new').manifests;
    assert.deepEqual(
      [snapshot?.spec.clusterRef, snapshot?.metadata.namespace],
      [{ name: 'db-new' }, namespace],
      endpoint,
    );
  }
});

test('rounds a backup interval down, and keeps the period that the backups cover', () => {
  for (const [backupIntervalInSecond, maxBackups, schedule, retention] of [
    [10, 4, '* * * * *', { keepLast: 4 }],
    [2_700, 4, '*/30 * * * *', { keepLast: 6 }],
    [21_600, 0, '0 */6 * * *', undefined],
    [172_800, 7, '0 0 * * *', { keepLast: 14 }],
  ]) {
    const [converted] = convert([backup({ backupPolicy: { backupIntervalInSecond, maxBackups } })], '').manifests;
    assert.deepEqual([converted?.spec.schedule, converted?.spec.retention], [schedule, retention]);
  }
});

test('does not repeat a restore that has run', () => {
  const { manifests, warnings } = convert([{ ...restore, status: { succeeded: true } }, cluster()], '');
  assert.deepEqual(
    manifests.map(({ spec }) => spec.bootstrap),
    [undefined],
  );
  assert.match(warnings.join(), /has already run/);
});

test('warns about plaintext if the TLS field is misspelled', () => {
  assert.match(
    convert([cluster({ tls: { static: { operatorSecret: 'a' } } })], '').warnings.join(),
    /spec\.tls .*plaintext/,
  );
});

test('rejects a takeover that cannot work', () => {
  assert.match(convert([cluster({ version: '3.3.25' })], '-new', true).errors[0]?.message ?? '', /requires 3\.4/);
  assert.match(convert([cluster()], '', true).errors[0]?.message ?? '', /needs an --ending/);
});

test('rejects invalid objects by field, without printing credentials', () => {
  const cases: readonly (readonly [string, ...object[]])[] = [
    ['spec.size', cluster({ size: null })],
    ['spec.size', cluster({ size: -1 })],
    ['spec.paused', cluster({ paused: 'true' })],
    ['spec.TLS.static', cluster({ TLS: { static: { member: { serverSecret: 'a' } } } })],
    ['spec.pod.affinity', cluster({ pod: { affinity: { labelSelector: { matchExpressions: 1 } } } })],
    ['spec.etcdEndpoints', backup({ etcdEndpoints: ['http://192.0.2.1:2379', 'https://etcd.example.org'] })],
    ['spec.s3.path', backup({ s3: { path: 's3://bucket/file' } })],
    ['spec.s3.endpoint', backup({ s3: { ...s3, endpoint: 'https://me:hunter2@example.org' } })],
    ['spec.backupStorageType', object('EtcdRestore', { backupStorageType: 'OSS' })],
    ['spec.etcdCluster', cluster(), restore, restore],
    ['kind', object('EtcdBackupSchedule', {})],
  ];
  for (const [field, ...objects] of cases) {
    const { errors } = convert(objects, '-new');
    assert.deepEqual(
      errors.map(({ path }) => path.join('.')),
      [field],
    );
    assert.doesNotMatch(JSON.stringify(errors), /hunter2/);
  }
});

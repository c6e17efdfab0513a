/** A GitOps prune deletes the Secrets of the store together with the EtcdCluster. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshotSpec } from '../../../api/generated/etcdsnapshot.gen.ts';
import { reconcileLastSnapshot } from '../../../runtime/controllers/snapshots/last-snapshots.ts';
import { KubeError } from '../../../runtime/ports/kube.ts';
import { type BackupHarness, CLUSTER, createBackupHarness, MINUTE, NAMESPACE } from '../support/backup-harness.ts';

const COPY = 'demo-store-in-use';
const bucket = { credentialsSecretRef: { name: 'login' }, caBundleSecretRef: { name: 'ca' } };
const encryption = { keySecretRef: { name: 'keys' } };
const S3 = { s3: { endpoint: 'https://s3', bucket: 'b', ...bucket }, encryption };
const S3_LOGIN = { AWS_ACCESS_KEY_ID: btoa('id'), AWS_SECRET_ACCESS_KEY: btoa('secret') };

const running = async (
  destination: EtcdSnapshotSpec['destination'] = S3,
  login: Record<string, string> = S3_LOGIN,
  prepare?: (harness: BackupHarness) => void,
): Promise<BackupHarness> => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  const storeProxy = { url: 'http://proxy', secretName: 'proxy' };
  Object.assign(harness.ctx, { installation: { ...harness.ctx.installation, storeProxy } });
  prepare?.(harness);
  harness.setSecret('login', { ...login, unrelated: btoa('unrelated') });
  harness.setSecret('ca', { 'ca.crt': btoa('CA') });
  harness.setSecret('keys', { key: btoa('key') });
  harness.setSecret('proxy', { username: btoa('user'), password: btoa('password') });
  harness.apply({ destination });
  harness.etcdCluster();
  await harness.advance(MINUTE);
  return harness;
};

const pruneSecrets = (harness: BackupHarness): void => {
  for (const name of ['login', 'ca', 'keys', 'proxy']) harness.setSecret(name);
};

/** The variables and files that the kubelet would give the Pod of a Job from the Secrets that exist now. */
const secretsInPod = ({ jobs, secrets }: BackupHarness, job: RegExp): Record<string, string> => {
  const { containers = [], volumes = [] } =
    jobs.find(({ metadata }) => job.test(metadata.name))?.spec?.template.spec ?? {};
  const dataOf = (name: string | undefined) => secrets.find(({ metadata }) => metadata.name === name)?.data ?? {};
  const variables = (containers[0]?.env ?? []).map(({ name, valueFrom: { secretKeyRef: ref } = {} }) => [
    name,
    dataOf(ref?.name)[ref?.key ?? ''],
  ]);
  const files = volumes.flatMap(({ name, secret }) => {
    const data = dataOf(secret?.secretName);
    const items = secret?.items ?? Object.keys(data).map((key) => ({ key, path: key }));
    return items.map(({ key, path }) => [`${name}/${path}`, data[key]]);
  });
  return Object.fromEntries([...variables, ...files].flatMap(([name, value]) => (value ? [[name, atob(value)]] : [])));
};

const [SCHEDULED, LAST] = [/^backup-.*-snap$/, /^demo-last-/];
const copyOf = ({ secrets }: BackupHarness) => secrets.find(({ metadata }) => metadata.name === COPY);

describe('the last snapshot', () => {
  for (const [kind, destination, login] of [
    ['S3', S3, S3_LOGIN],
    [
      'Azure',
      { azure: { endpoint: 'https://a', container: 'etcd', ...bucket } },
      { AZURE_STORAGE_KEY: btoa('secret') },
    ],
    ['GCS', { gcs: { bucket: 'etcd', ...bucket }, encryption }, { 'credentials.json': btoa('secret') }],
  ] as const) {
    test(`gets what a scheduled one got from the Secrets of ${kind}, although they were pruned`, async () => {
      const harness = await running(destination, login);
      const before = secretsInPod(harness, SCHEDULED);
      for (const value of ['secret', 'CA', 'password']) assert.ok(Object.values(before).includes(value), value);
      harness.remove();
      pruneSecrets(harness);
      await harness.advance(1_000);
      assert.deepEqual(secretsInPod(harness, LAST), before);
    });
  }

  test('gets rotated credentials, also if they are pruned only after its Job was created', async () => {
    const harness = await running();
    harness.setSecret('login', { ...S3_LOGIN, AWS_SECRET_ACCESS_KEY: btoa('rotated') });
    harness.remove();
    await harness.advance(1_000);
    pruneSecrets(harness);
    assert.equal(secretsInPod(harness, LAST).AWS_SECRET_ACCESS_KEY, 'rotated');
  });

  test('reads the originals if a quota rejects their copy', async () => {
    const harness = await running(S3, S3_LOGIN, ({ ctx: { kube } }) => {
      const { create } = kube;
      const rejecting: typeof create = (resource, ...rest) =>
        resource.plural === 'secrets'
          ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
          : create(resource, ...rest);
      Object.assign(kube, { create: rejecting });
    });
    harness.remove();
    await harness.advance(1_000);
    assert.equal(copyOf(harness), undefined);
    assert.equal(secretsInPod(harness, LAST).AWS_SECRET_ACCESS_KEY, 'secret');
  });
});

describe('the copy of the Secrets', () => {
  test('is written once, has only the entries that are used, and does not outlive the cluster', async () => {
    const harness = await running();
    await harness.advance(30 * MINUTE);
    assert.deepEqual(
      harness.writes.filter((write) => write.includes('secrets')),
      [`create secrets ${COPY}`],
    );
    assert.ok(!Object.values(copyOf(harness)?.data ?? {}).includes(btoa('unrelated')));
    harness.remove();
    await harness.advance(MINUTE);
    // The deletion of the EtcdCluster enqueues one more reconcile.
    await reconcileLastSnapshot(harness.ctx, NAMESPACE, CLUSTER, new AbortController().signal);
    assert.deepEqual([harness.clusterExists, copyOf(harness), harness.watchedSecrets.size], [false, undefined, 0]);
  });

  test('drops the entries of Secrets that the destination no longer refers to', async () => {
    const harness = await running();
    harness.apply({ destination: { pvc: { claimName: 'backups' } } });
    await harness.advance(1_000);
    assert.deepEqual(copyOf(harness)?.data, {});
  });

  test('is not used by scheduled snapshots, which report a deleted Secret', async () => {
    const harness = await running();
    pruneSecrets(harness);
    await harness.advance(50 * MINUTE);
    assert.doesNotMatch(JSON.stringify(harness.jobs), new RegExp(COPY));
    assert.ok(harness.jobs.filter(({ metadata }) => SCHEDULED.test(metadata.name)).length > 1);
  });
});

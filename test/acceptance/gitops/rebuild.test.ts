/**
 * The Kubernetes cluster is destroyed under writes and built again, twice. Only the Git repository, the bucket and its
 * encryption key survive. Argo CD syncs the unchanged repository, and a real kube-apiserver gets its objects back.
 *
 * The first sync finds the original still running, and the last one finds the store down and the wrong key. There is only
 * one Kubernetes cluster, so that original is an etcd and an archiver on the host.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { stringify } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { openArchiveLab } from '../../contract/support/archive-lab.ts';
import type { S3Server } from '../../contract/support/s3-process.ts';
import { readExample } from '../../e2e/support/application-examples.ts';
import { condition, getCluster, getQuorum, readyEndpointPods, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { reconnect, useNamespace, withDiagnostics } from '../../e2e/support/namespace.ts';
import { connect } from '../../tools/cluster/cluster.ts';
import { installOperator } from '../../tools/cluster/install.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';
import { down } from '../../tools/cluster/lifecycle.ts';
import { apiServerObjects, connectToGuest } from '../combined/applications/workloads.ts';
import { openRepository } from './repository.ts';

const LONG = { deadlineMs: 600_000, everyMs: 1_000 };
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

const secret = (name: string, stringData: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'etcd' },
  stringData,
});

/** The encryption key is not in Git, but comes with the platform, as it would from a secret manager. */
const buildPlatform = async (key: string) => {
  await installOperator(await connect({ addons: ['cert-manager', 'argocd'] }));
  const connection = await reconnect();
  const etcd = useNamespace(connection, 'etcd');
  await etcd.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'etcd' } }, secret('backup-key', { key }));
  return { etcd, app: useNamespace(connection, 'control-plane') };
};

/** The examples for a shared cluster and for kube-apiserver, with an encrypted continuous backup. */
const manifests = async ({ url, credentials }: S3Server): Promise<string> => {
  const [cluster, user] = [await readExample('cluster.yaml'), await readExample('kube-apiserver.yaml')];
  const s3 = { endpoint: url, bucket: 'backups', credentialsSecretRef: { name: 's3' } };
  const destination = { s3, encryption: { keySecretRef: { name: 'backup-key' } } };
  cluster.find<EtcdCluster>('EtcdCluster').spec.backup = {
    schedule: '0 3 * * *',
    ifExists: 'Restore',
    continuous: {},
    destination,
  };
  const store = secret('s3', {
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  });
  const objects = [...cluster.objects, store, ...user.objects, ...(await apiServerObjects())];
  return objects.map((object) => stringify(object, { aliasDuplicateObjects: false })).join('---\n');
};

test('a rebuilt Kubernetes cluster gets its data back from the unchanged repository', async (t) => {
  // The store listens on an address of the cluster's network.
  await connect();
  await using lab = await openArchiveLab({ version: VERSION, host: hostAddress });
  const { s3 } = lab;
  const key = await readFile(lab.bench.path('keys/key'), 'utf8');
  const original = await lab.startArchiver({ location: { ...lab.location, key: 'etcd/shared_archive' } });
  const expected = new Set<string>();
  const writeToOriginal = async (name: string): Promise<void> => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } };
    await original.reaches(
      await lab.first.client.put(`/control-plane/registry/configmaps/default/${name}`, JSON.stringify(object)),
    );
    expected.add(name);
  };
  await writeToOriginal('before-the-sync');
  let { etcd, app } = await buildPlatform(key);
  const repository = await openRepository(app, 'rebuild');
  t.after(async () => {
    await repository.remove();
    await etcd.kubectl(['delete', 'namespaces', etcd.namespace, app.namespace, '--ignore-not-found']);
  });
  const commit = await repository.commit({ 'all.yaml': await manifests(s3) }, 'Add etcd and an API server');

  const waitForApplication = async () => {
    await repository.synced(commit, LONG);
    const request = await eventually(
      'the API server responds',
      async () => {
        const connected = await connectToGuest(app).catch((error) => notYet(String(error)));
        await connected('GET', '/api/v1/namespaces/default').catch((error) => notYet(String(error)));
        return connected;
      },
      LONG,
    );
    return request;
  };
  const blockedBy = async (reason: Reason, cause: RegExp): Promise<void> => {
    const { message = '' } = await condition(
      () => getCluster(etcd, 'shared'),
      'Degraded',
      { status: 'True', reason },
      LONG,
    );
    await eventually('Argo CD shows the cause', async () => {
      const shown = await repository.observed();
      assert.equal(shown.health, 'Degraded');
      assert.match(shown.message, cause);
    });
    t.diagnostic(`${reason}: ${message}`);
    assert.equal((await getQuorum(etcd, 'shared')).status?.clusterID, undefined);
    assert.deepEqual(await readyEndpointPods(etcd, 'shared'), []);
  };
  const rounds = async (): Promise<void> => {
    await blockedBy('ArchiveOpen', /may still be running/);
    await writeToOriginal('after-the-sync');
    await original.stop();
    let request = await waitForApplication();
    for (const name of expected) await request('GET', `${CONFIG_MAPS}/${name}`);
    for (const round of [1, 2]) {
      await condition(() => getCluster(etcd, 'shared'), 'BackupHealthy', { status: 'True' }, LONG);
      const acknowledged: { name: string; at: number; revision: bigint }[] = [];
      const destroyed = pause(10_000).then(() => down());
      for (let n = 0, isUp = true; isUp; n += 1) {
        const name = `round-${round}-${n}`;
        const created = await Promise.race([
          request('POST', CONFIG_MAPS, { metadata: { name } }).catch(() => null),
          destroyed,
        ]);
        if (created)
          acknowledged.push({ name, at: performance.now(), revision: BigInt(created.metadata.resourceVersion) });
        isUp = created !== undefined;
        await pause(20);
      }
      const last = acknowledged.at(-1) ?? assert.fail('no write was acknowledged');

      // The server's address went with the cluster's network.
      await s3.kill();
      const hasObstacles = round === 2;
      ({ etcd, app } = await buildPlatform(hasObstacles ? randomBytes(32).toString('base64') : key));
      if (!hasObstacles) await s3.start();
      const started = performance.now();
      await repository.register(app);
      if (hasObstacles) {
        await blockedBy('StoreUnreachable', new RegExp(hostAddress));
        await s3.start();
        await blockedBy('SnapshotKeyMissing', /key/);
        await etcd.apply(secret('backup-key', { key }));
      }
      request = await waitForApplication();
      const seconds = Math.round((performance.now() - started) / 1_000);

      const { items } = await request('GET', CONFIG_MAPS);
      const present = new Set(items.map(({ metadata }: { metadata: { name: string } }) => metadata.name));
      const lost = acknowledged.filter(({ name }) => !present.has(name));
      const lostMs = Math.round(last.at - (lost[0] ?? last).at);
      t.diagnostic(
        `round ${round}: back ${seconds} s after the sync; lost ${lost.length} of ${acknowledged.length} writes, the last ${lostMs} ms`,
      );
      assert.ok(lostMs <= 2_000, `the writes of the last ${lostMs} ms are missing`);
      assert.deepEqual(
        [...expected].filter((name) => !present.has(name)),
        [],
      );
      for (const { name } of acknowledged) if (present.has(name)) expected.add(name);
      const next = await request('POST', CONFIG_MAPS, { metadata: { name: `after-${round}` } });
      assert.ok(BigInt(next.metadata.resourceVersion) > last.revision, 'no revision is used again');
    }
    await eventually(
      'Argo CD reports Healthy',
      async () => assert.equal((await repository.observed()).health, 'Healthy'),
      LONG,
    );
  };
  await rounds().catch((error: unknown) => withDiagnostics(etcd, Promise.reject(error)));
});

/** Restores at bootstrap that meet obstacles, and planned moves. test/acceptance/gitops/rebuild.test.ts covers the plain case. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { Reason } from '../../../api/reasons.ts';
import { openArchiveLab } from '../../contract/support/archive-lab.ts';
import { archiverPod, waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { put, read, writer } from '../../e2e/support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../../e2e/support/disaster.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podsOf,
  ready,
  VERSION,
  volumesOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { fetchMemberStatus } from '../../e2e/support/identity.ts';
import {
  allKinds,
  connected,
  createNamespace,
  inNamespace,
  type TestNamespace,
  withDiagnostics,
} from '../../e2e/support/namespace.ts';
import { agentImage, hostRuntime, runtimeKubeconfig, withoutRuntime } from '../../e2e/support/runtime.ts';
import {
  authSpec,
  certificatesOf,
  keySecret,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../../e2e/support/secured-cluster.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';

const { cluster } = await connected();
const bucket = await ensureBucket(cluster, 'disaster-recovery');
const backup = {
  schedule: '0 0 1 1 *',
  continuous: {},
  ifExists: 'Restore',
  destination: { s3: bucket.location },
} as const;

const secret = (name: string, stringData: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  stringData,
});

test(
  'a cluster names what keeps it from its backups, starts no member, and continues once that is fixed',
  inNamespace('obstacles', async (ns, t) => {
    // The original is an etcd and an archiver outside this Kubernetes cluster.
    await using lab = await openArchiveLab({ version: VERSION, host: hostAddress });
    const original = await lab.startArchiver({ location: { ...lab.location, key: `${ns.namespace}/demo_archive` } });
    await original.reaches(await lab.first.client.put('key', 'first'));
    const blockedBy = async (reason: Reason): Promise<void> => {
      const { message } = await condition(() => getCluster(ns, 'demo'), 'Degraded', { status: 'True', reason }, SLOW);
      t.diagnostic(`${reason}: ${message}`);
      assert.equal((await getQuorum(ns, 'demo')).status?.clusterID, undefined);
    };

    await lab.s3.kill();
    const { accessKeyId, secretAccessKey } = lab.s3.credentials;
    const s3 = { endpoint: lab.s3.url, bucket: 'backups', credentialsSecretRef: { name: 's3' } };
    await ns.apply(
      secret('s3', { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: 'wrong' }),
      secret('keys', { key: randomBytes(32).toString('base64') }),
      etcdCluster('demo', { backup: { ...backup, destination: { s3, encryption: lab.location.encryption } } }),
    );
    await blockedBy('StoreUnreachable');
    await lab.s3.start();
    await blockedBy('StoreAccessDenied');
    await ns.apply(secret('s3', { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey }));
    await blockedBy('SnapshotKeyMissing');
    await ns.apply(secret('keys', { key: await readFile(lab.bench.path('keys/key'), 'utf8') }));
    await blockedBy('ArchiveOpen');
    // An idle original keeps its successor waiting too, although that has its data by now.
    await pause(100_000);
    await blockedBy('ArchiveOpen');
    assert.equal((await volumesOf(ns, 'demo')).length, 1);

    await original.reaches(await lab.first.client.put('key', 'last'));
    await original.stop();
    await ready(ns, 'demo', SLOW);
    assert.equal(await read(ns, await anyMember(ns), 'key'), 'last');
  }),
);

/** Changes whenever the controller has taken a step of the move that can be seen from outside. */
const describeProgress = async (ns: TestNamespace): Promise<string> => {
  const { writesBlockedAt, backupSearch, operation, clusterID, readyMembers } =
    (await ns.get(allKinds.etcdquorums, 'demo'))?.status ?? {};
  const { finalRevision } = (await ns.get(allKinds.etcdsnapshotschedules, 'demo'))?.status?.archive ?? {};
  const pods = (await ns.list(allKinds.pods)).map(({ metadata }) => [
    metadata.name,
    metadata.deletionTimestamp !== undefined,
  ]);
  return JSON.stringify([
    writesBlockedAt,
    backupSearch?.at,
    operation?.step,
    clusterID,
    readyMembers,
    finalRevision,
    pods,
  ]);
};

test(
  'a planned move to another namespace loses no acknowledged write, although the controller is killed at each step',
  inNamespace('move-from', async (from, t) => {
    const to = await createNamespace('move-to');
    t.after(() => to.kube.delete({ resource: allKinds.namespaces, name: to.namespace }));
    await from.apply(bucket.secret('s3'), etcdCluster('demo', { backup }));
    await ready(from, 'demo', SLOW);
    await waitUntilArchived(from);
    await using writes = await writer(from, 'demo', 5);
    await using directory = await mkdtempDisposable(join(tmpdir(), 'etcd-operator-e2e-'));
    const options = {
      logFile: join(directory.path, 'runtime.log'),
      kubeconfig: await runtimeKubeconfig(cluster, directory.path),
      agentImage: await agentImage(cluster),
    };
    const move = async (): Promise<void> => {
      const source = { s3: { ...bucket.location, key: `${from.namespace}/demo_archive` }, archive: { closed: true } };
      await to.apply(bucket.secret('s3'), etcdCluster('demo', { backup, bootstrap: { restore: { source } } }));
      await condition(() => getCluster(to, 'demo'), 'Degraded', { status: 'True', reason: 'ArchiveOpen' }, SLOW);
      await edit(from, 'demo', { replicas: 0 });
      await ready(to, 'demo', { deadlineMs: 900_000 });
    };
    await withoutRuntime(cluster, async () => {
      const runtime = await hostRuntime(cluster, options);
      try {
        const moved = withDiagnostics(to, move()).then(() => true);
        // A step that is killed between two writes starts again, so killing it there every time would never let it end.
        const killedAt = new Set<string>();
        for (let before = ''; !(await Promise.race([moved, pause(100, false)]));) {
          const now = `${await describeProgress(from)}${await describeProgress(to)}`;
          if (now !== before && !killedAt.has(before + now)) await runtime.kill();
          killedAt.add(before + now);
          before = now;
        }
        t.diagnostic(`${runtime.starts() - 1} kills`);
      } finally {
        await runtime.stop();
      }
    });
    const { acknowledged, lost } = await writes.stop(await anyMember(to));
    t.diagnostic(`${acknowledged} acknowledged writes`);
    assert.deepEqual([lost, (await getQuorum(to, 'demo')).status?.restored?.closed], [[], true]);

    await edit(from, 'demo', { replicas: 3 });
    await ready(from, 'demo', SLOW);
    await put(from, await anyMember(from), 'key', 'resumed');
    assert.equal((await waitUntilArchived(from)).finalRevision, undefined);
  }),
);

test(
  'a deleted cluster closes its archive, and returns from its volumes, from its backups, or empty',
  inNamespace('deleted', async (ns) => {
    const apply = (spec: object = {}) =>
      ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: 1, backup, ...spec }));
    const remove = async (): Promise<void> => {
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
      await ns.kubectl(['delete', 'etcdcluster', 'demo']);
      await eventually('the members are gone', async () => assert.deepEqual(await podsOf(ns, 'demo'), []));
    };
    await apply();
    const { clusterID } = (await ready(ns, 'demo', SLOW)).status ?? {};
    await remove();

    const source = { s3: { ...bucket.location, key: `${ns.namespace}/demo_archive` }, archive: { revision: '1' } };
    await apply({ bootstrap: { restore: { source } } });
    await condition(
      () => getCluster(ns, 'demo'),
      'Stalled',
      { reason: 'ReturnRefused', pattern: /spec.bootstrap/ },
      SLOW,
    );
    await apply();
    assert.equal((await ready(ns, 'demo', SLOW)).status?.clusterID, clusterID);
    await using writes = await writer(ns, 'demo', 5);
    await remove();
    await writes[Symbol.asyncDispose]();
    await loseNamespace(ns);

    await apply({ storage: { size: '256Mi', medium: 'Memory' } });
    await ready(ns, 'demo', SLOW);
    const { acknowledged, lost } = await writes.stop(await anyMember(ns));
    const store = bucket.open();
    const markers = store.list(`${ns.namespace}/demo_archive/${clusterID}/closed/`);
    const closed = await Array.fromAsync(markers).finally(() => store.close());
    assert.deepEqual([acknowledged > 0, lost, closed.length], [true, [], 1]);
    await remove();

    await apply({ backup: { ...backup, ifExists: 'Ignore' } });
    await ready(ns, 'demo', SLOW);
    const member = await anyMember(ns);
    assert.equal((await writes.stop(member)).lost.length, acknowledged);
    assert.ok((await fetchMemberStatus(ns, member)).revision >= 40_000_000_000n);
    await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
  }),
);

test(
  '1 GB survives a revoked store key, the loss of the namespace and the loss of the root password',
  inNamespace('large', async (ns, t) => {
    const LONG = { deadlineMs: 900_000 };
    const demo = securedCluster(ns, 'demo', LONG);
    const keys = keySecret('keys');
    const spec = {
      replicas: 1,
      storage: { size: '8Gi' },
      resources: { limits: { memory: '3Gi' } },
      tls: mutualTlsSpec('demo'),
      auth: authSpec,
      backup: { ...backup, destination: { ...backup.destination, encryption: { keySecretRef: { name: 'keys' } } } },
    };
    const apply = (password: string) =>
      ns.apply(
        bucket.secret('s3'),
        keys,
        rootSecret(password),
        ...certificatesOf(ns, 'demo'),
        etcdCluster('demo', spec),
      );
    await apply('first');
    await demo.waitForAuth();
    await waitUntilArchived(ns);
    const value = randomBytes(750_000).toString('base64');
    await demo.asRoot('first', async (client) => {
      for (let n = 0; n < 1_000; n += 1) await client.put(`large/${n}`, value, { deadlineMs: 30_000 });
    });
    const { length: windows } = (await waitUntilArchived(ns)).windows;

    const archiver = (await archiverPod(ns)).metadata.uid;
    await ns.apply(bucket.secret('s3', 'revoked'));
    await eventually(
      'the archiver is denied',
      async () => {
        await demo.asRoot('first', (client) => client.put('key', 'denied'));
        assert.match(await ns.kubectl(['logs', (await archiverPod(ns)).metadata.name]), /AccessDenied/);
      },
      { ...SLOW, everyMs: 2_000 },
    );
    await demo.asRoot('first', (client) => client.put('key', 'last'));
    await ns.apply(bucket.secret('s3'));
    assert.equal((await waitUntilArchived(ns)).windows.length, windows, 'no gap');
    assert.equal((await archiverPod(ns)).metadata.uid, archiver);

    await loseNamespace(ns);
    await apply('second');
    await condition(() => getCluster(ns, 'demo'), 'Stalled', { reason: 'AuthCredentialsRejected' }, LONG);
    const started = performance.now();
    await edit(ns, 'demo', { auth: { ...authSpec, resetRootPasswordOnRestore: true } });
    await demo.waitForAuth();
    t.diagnostic(`restored ${Math.round((performance.now() - started) / 1_000)} s after allowing the reset`);
    await demo.waitForPassword('second', 'first');
    assert.equal(await demo.asRoot('second', (client) => readValue(client, 'key')), 'last');
    assert.ok((await demo.asRoot('second', (client) => readValue(client, 'large/999'))) === value);
  }),
);

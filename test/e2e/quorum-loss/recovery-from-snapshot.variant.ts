/**
 * First the only survivor's data is older than the newest snapshot, and later all volumes are lost. Both times the user
 * copies the recovery line from the condition into the spec, and the cluster recovers the snapshot's data at new
 * revisions. An old watch gets an error instead of silently missing changes, and the status reports what was lost.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION, LABELS } from '../../../api/names.ts';
import { type Bucket, ensureBucket } from '../support/bucket.ts';
import { put, read, watchFrom } from '../support/client.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  inMemory,
  podOf,
  podsOf,
  ready,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, fetchMemberStatus, reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  keySecret,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../support/secured-cluster.ts';
import { killEtcd, signalEtcd } from '../support/volume.ts';

const { cluster } = await connected();

const keys = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, n) => `written/${String(from + n).padStart(4, '0')}`);

const anyPod = async (ns: TestNamespace): Promise<{ name: string; ip: string }> =>
  reachable(await podsOf(ns, 'demo'))[0] ?? notYet('no Pod has an address');

const write = async (ns: TestNamespace, from: number, to: number): Promise<bigint> => {
  const pod = await anyPod(ns);
  for (const key of keys(from, to)) await put(ns, pod, key, `value of ${key}`);
  return (await fetchMemberStatus(ns, pod)).revision;
};

const snapshotsIn =
  (bucket: Bucket, ns: TestNamespace) =>
  (name: string): EtcdSnapshot => ({
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name },
    spec: { clusterRef: { name: 'demo' }, destination: { s3: { ...bucket.location, key: ns.namespace } } },
  });

const waitForSnapshot = (ns: TestNamespace, name: string): Promise<EtcdSnapshotStatus> =>
  eventually(
    `snapshot ${name} is stored`,
    async () => {
      const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
      return status?.phase === 'Complete' ? status : notYet(JSON.stringify(status?.conditions));
    },
    { deadlineMs: 120_000 },
  );

const destroy = async (ns: TestNamespace, members: readonly string[]): Promise<void> => {
  const names = (await Promise.all(members.map((member) => podOf(ns, member)))).map(({ metadata }) => metadata.name);
  await ns.kubectl(['delete', 'pvc', ...names, '--wait=false']);
  await ns.kubectl(['delete', 'pod', ...names, '--grace-period=0', '--force']);
};

/** Waits until a cluster with a new ID is serving. */
const waitForNewCluster = (ns: TestNamespace, lostID: string): Promise<void> =>
  eventually(
    'the recovered cluster is serving',
    async () => {
      const { status } = await getCluster(ns, 'demo');
      if (status?.clusterID === lostID || (status?.readyMembers ?? 0) === 0) notYet(JSON.stringify(status));
    },
    { deadlineMs: 240_000 },
  );

/** The recovery line for the spec, exactly as the condition prints it. */
const parseRecoveryLine = (message: string): object =>
  parse(/recovery: \{[^}]*\}/.exec(message)?.[0] ?? assert.fail(`no line to copy in: ${message}`));

const skip = !cluster.local
  ? 'needs the nodes of the local cluster'
  : cluster.s3 === undefined
    ? 'needs an S3 server'
    : false;

describe('a lost cluster', { skip }, () => {
  test(
    'recovers from a snapshot if it is newer than the survivor or all data is lost, and reports which data is missing',
    inNamespace('from-snapshot', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-recovery');
      const snapshot = snapshotsIn(bucket, ns);
      await ns.apply(bucket.secret('s3'), etcdCluster('demo'));
      await ready(ns, 'demo', { deadlineMs: 180_000 });
      const before = await assertSingleCluster(ns, 'demo', 3);
      await write(ns, 0, 30);

      // Suspend one member while the others receive new data and a snapshot is taken. Then destroy the others.
      let first: EtcdSnapshotStatus | undefined;
      const { leader } = (await getCluster(ns, 'demo')).status ?? {};
      // Do not suspend the leader, because the others would reject writes until they have elected a new one.
      const [survivor = '', ...doomed] = ['demo-2', 'demo-1', 'demo-0'].sort(
        (a, b) => Number(a === leader) - Number(b === leader),
      );
      const older = await podOf(ns, survivor);
      const startsOf = async (): Promise<number | undefined> =>
        (await podOf(ns, survivor)).status?.containerStatuses?.[0]?.restartCount;
      for (let attempt = 1; first === undefined && attempt <= 3; attempt += 1) {
        const starts = await startsOf();
        await signalEtcd(older.metadata, 'SIGSTOP');
        const [writable] = reachable(await Promise.all(doomed.map((member) => podOf(ns, member))));
        await put(ns, writable ?? assert.fail('no other member has an address'), 'last', 'written');
        await ns.apply(snapshot(`first-${attempt}`));
        const taken = await waitForSnapshot(ns, `first-${attempt}`);
        // Retry if the kubelet has restarted the suspended member, which has then received the new data.
        if ((await startsOf()) !== starts) continue;
        first = taken;
        const others = await Promise.all(doomed.map((member) => podOf(ns, member)));
        await destroy(ns, doomed);
        // The Pod objects disappear immediately, but etcd keeps replicating to its peers until it exits, so wait for
        // the processes.
        const hasExited = ({ metadata }: (typeof others)[number]): Promise<boolean> =>
          killEtcd(metadata).then(
            () => false,
            () => true,
          );
        await eventually('the other members have exited', async () => {
          if (!(await Promise.all(others.map(hasExited))).every(Boolean)) notYet('one had to be killed');
        });
      }
      assert.ok(first !== undefined, `a snapshot is ahead of ${survivor}`);
      // Kill the suspended member instead of resuming it, or it would read the data that the others have already sent.
      await killEtcd(older.metadata);
      const further = await condition(
        () => getCluster(ns, 'demo'),
        'Available',
        {
          status: 'False',
          reason: 'QuorumLost',
          pattern: new RegExp(`survivors: ${survivor} .*the snapshot has more data`),
        },
        { deadlineMs: 120_000 },
      );
      t.diagnostic(`Available: ${further.message}`);
      assert.equal((await getQuorum(ns, 'demo')).status?.furthest?.kind, 'Snapshot');
      // Scale down in the same edit, because the rest of the test is faster with one member.
      const line = parseRecoveryLine(further.message ?? '');
      const edited = performance.now();
      await edit(ns, 'demo', { ...line, replicas: 1 });
      await waitForNewCluster(ns, before.clusterID);
      t.diagnostic(`serving again ${Math.round(performance.now() - edited)} ms after the edit`);
      await ready(ns, 'demo', { deadlineMs: 240_000 });
      const between = await assertSingleCluster(ns, 'demo', 1);
      assert.equal(
        await read(ns, await anyPod(ns), 'last'),
        'written',
        'the key that only the snapshot had is restored',
      );
      await eventually(
        'the volumes of the lost cluster are deleted',
        async () => assert.equal((await volumesOf(ns, 'demo')).length, 1),
        { deadlineMs: 120_000 },
      );

      await write(ns, 30, 40);
      await ns.apply(snapshot('second'));
      const second = await waitForSnapshot(ns, 'second');
      const observed = await write(ns, 40, 50);
      // Otherwise the operator could start a stand-in between the deletions of the volume and the Pod.
      await edit(ns, 'demo', { suspend: true });
      await condition(() => getQuorum(ns, 'demo'), 'Progressing', { status: 'False', reason: 'ClusterSuspended' });
      await destroy(ns, [(await podsOf(ns, 'demo'))[0]?.metadata.labels?.[LABELS.member] ?? '']);
      await edit(ns, 'demo', { suspend: null });
      const lost = await condition(
        () => getCluster(ns, 'demo'),
        'Available',
        { status: 'False', reason: 'AllDataLost', pattern: /newest snapshot: second at revision/ },
        { deadlineMs: 120_000 },
      );
      t.diagnostic(`Available: ${lost.message}`);
      const quorumStatus = (await getQuorum(ns, 'demo')).status;
      assert.deepEqual(quorumStatus?.furthest, { kind: 'Snapshot', name: 'second', revision: second.revision });

      // Flip one bit in the snapshot. The controller must reject it with a specific reason before abandoning the old
      // cluster.
      const objects = bucket.open();
      const key = bucket.keyOf(second.artifact?.uri);
      const bytes = Buffer.concat(await Array.fromAsync(objects.read(key)));
      const owner = (await objects.find(key))?.owner ?? '';
      async function* one(content: Uint8Array): AsyncGenerator<Uint8Array> {
        yield content;
      }
      const flipped = Buffer.from(bytes);
      flipped[9_000] = (flipped[9_000] ?? 0) ^ 1;
      await objects.put(key, one(flipped), { owner });
      await edit(ns, 'demo', parseRecoveryLine(lost.message ?? ''));
      const refused = await condition(
        () => getCluster(ns, 'demo'),
        'Progressing',
        { reason: 'SnapshotDamaged' },
        { deadlineMs: 120_000 },
      );
      t.diagnostic(`Progressing: ${refused.message}`);
      assert.equal(
        (await getQuorum(ns, 'demo')).status?.clusterID,
        between.clusterID,
        'the old cluster was not abandoned',
      );
      await objects.put(key, one(bytes), { owner });
      objects.close();
      // The controller retries a damaged snapshot only after a long delay. Deleting the Pod triggers an immediate
      // retry.
      const [seed] = (await podsOf(ns, 'demo')).filter(({ metadata }) => metadata.name.endsWith('-seed'));
      await ns.kubectl(['delete', 'pod', seed?.metadata.name ?? assert.fail('no seed Pod'), '--wait=false']);

      await waitForNewCluster(ns, between.clusterID);
      const pod = await anyPod(ns);
      for (const name of keys(0, 40)) assert.equal(await read(ns, pod, name), `value of ${name}`, name);
      assert.equal(await read(ns, pod, 'written/0045'), undefined, 'writes after the snapshot are lost');
      assert.ok((await fetchMemberStatus(ns, pod)).revision > observed + 999_999_999n, 'no revision is reused');
      assert.match(await watchFrom(pod, observed), /"compact_revision":"\d{10}"/, 'an old watch gets an error');
      const { recovered = [] } = (await getQuorum(ns, 'demo')).status ?? {};
      assert.deepEqual(
        recovered.map(({ etcdSnapshot, uri }) => [etcdSnapshot?.replace(/-.*/, ''), uri]),
        [
          ['first', first.artifact?.uri],
          ['second', second.artifact?.uri],
        ],
      );
      const { lost: gone } = recovered[1] ?? {};
      assert.equal(gone?.fromRevision, String(BigInt(second.revision ?? '0') + 1n));
      assert.ok(gone?.since !== undefined && gone.until !== undefined, JSON.stringify(gone));
      await eventually('the EtcdCluster reports what was lost', async () => {
        const { lastRecovery = '' } = (await getCluster(ns, 'demo')).status ?? {};
        assert.match(lastRecovery, /recovered from snapshot second at revision .* lost/);
        t.diagnostic(`lastRecovery: ${lastRecovery}`);
      });
      await eventually('an Event reports what was lost', async () => {
        const events = await ns.list(allKinds.events);
        const recoveryEvents = events.filter(({ message = '' }) => message.startsWith('the recovered cluster is'));
        if (recoveryEvents.length < 2) notYet(`${recoveryEvents.length} of ${events.length} events`);
        assert.ok(recoveryEvents.every(({ message = '' }) => message.includes('lost')));
      });
    }),
  );

  test(
    'with in-memory storage, TLS and authentication recovers from an encrypted snapshot, with the root password from the Secret',
    inNamespace('memory-from-snapshot', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-recovery');
      const snapshot = snapshotsIn(bucket, ns)('first');
      snapshot.spec.destination.encryption = { keySecretRef: { name: 'keys' } };
      const spec = { replicas: 1, storage: inMemory, tls: mutualTlsSpec('demo'), auth: authSpec };
      await ns.apply(bucket.secret('s3'), keySecret('keys'), rootSecret('old password'), ...certificatesOf(ns, 'demo'));
      await ns.apply(etcdCluster('demo', spec));
      const demo = securedCluster(ns, 'demo', { deadlineMs: 240_000 });
      await demo.waitForAuth();
      const before = await demo.assertSingleCluster('old password', 1);
      await demo.asRoot('old password', async (root) => {
        for (const key of keys(0, 10)) await root.put(key, `value of ${key}`);
      });
      await ns.apply(snapshot);
      await waitForSnapshot(ns, 'first');
      // The snapshot has the old root password.
      await ns.apply(rootSecret('new password'));
      await demo.waitForPassword('new password', 'old password');
      const { revision } = await demo.assertSingleCluster('new password', 1);
      await ns.kubectl(['delete', 'pod', (await podOf(ns, 'demo-0')).metadata.name, '--wait=false']);
      const { message = '' } = await condition(
        () => getCluster(ns, 'demo'),
        'Available',
        {
          status: 'False',
          reason: ['AllDataLost', 'QuorumLost'],
          pattern: /newest snapshot: first at revision .*recovery: \{/,
        },
        { deadlineMs: 120_000 },
      );
      const edited = performance.now();
      await edit(ns, 'demo', parseRecoveryLine(message));
      await waitForNewCluster(ns, before.clusterID);
      t.diagnostic(`serving again ${Math.round(performance.now() - edited)} ms after the edit`);
      await demo.waitForPassword('new password', 'old password');
      await demo.asRoot('new password', async (root) => {
        for (const name of keys(0, 10)) assert.equal(await readValue(root, name), `value of ${name}`, name);
      });
      const after = await demo.assertSingleCluster('new password', 1);
      assert.ok(after.revision > revision + 999_999_999n, 'no revision is reused');
    }),
  );
});

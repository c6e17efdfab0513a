/** Continuous backup with TLS, authentication and encryption, under a real kube-apiserver as the writer. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { parse } from 'yaml';
import { API_VERSION } from '../../../api/names.ts';
import { archiverPod, waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podsOf,
  ready,
  uidsOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuedBy, issuers } from '../../e2e/support/issuers.ts';
import { killPods } from '../../e2e/support/kill-pods.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { secureEtcdctl } from '../../e2e/support/secure-client.ts';
import { authSpec, keySecret, rootSecret } from '../../e2e/support/secured-cluster.ts';
import { restoreOf, waitForRestore } from '../../e2e/support/snapshots.ts';
import { processOf, volumeUsedBy } from '../../e2e/support/volume.ts';
import { connectToGuest, deployApiServer, deployEtcdctl } from '../combined/applications/workloads.ts';
import { openTerminal } from '../kubectl/terminal.ts';

const LONG = { deadlineMs: 600_000 };
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const PREFIX = '/control-plane/registry/configmaps/default/';

type Write = { name: string; resourceVersion: string; sentAt: number; acknowledgedAt: number };

/** Creates ConfigMaps until `work` has finished, and returns the acknowledged ones. */
const writeDuring = async (ns: TestNamespace, work: () => Promise<unknown>): Promise<Write[]> => {
  const request = await connectToGuest(ns);
  const writes: Write[] = [];
  let isDone = false;
  const write = async (): Promise<void> => {
    for (; !isDone; await pause(25)) {
      const sentAt = Date.now();
      const created = await request('POST', CONFIG_MAPS, { metadata: { generateName: 'w-' } }).catch(() => undefined);
      if (created !== undefined) writes.push({ ...created.metadata, sentAt, acknowledgedAt: Date.now() });
    }
  };
  await Promise.all([write(), work().finally(() => (isDone = true))]);
  assert.ok(writes.length > 50, `only ${writes.length} writes`);
  return writes;
};

/** The writes that kube-apiserver does not serve with their original resourceVersion. */
const findLost = async (ns: TestNamespace, writes: readonly Write[]): Promise<Write[]> => {
  const request = await connectToGuest(ns);
  const list = () => request('GET', CONFIG_MAPS).catch((error) => notYet(String(error)));
  const items: { metadata: Write }[] = (await eventually('kube-apiserver serves again', list, LONG)).items;
  const versions = new Map(items.map(({ metadata }) => [metadata.name, metadata.resourceVersion]));
  return writes.filter(({ name, resourceVersion }) => versions.get(name) !== resourceVersion);
};

test(
  'a control plane survives a total loss and a mass deletion',
  inNamespace('continuous', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, 'continuous');
    const encryption = { keySecretRef: { name: 'keys' } };
    const secured = { tls: issuedBy('company', 'company'), auth: authSpec };
    const backup = {
      schedule: '* * * * *',
      proof: { every: 1 },
      continuous: {},
      destination: { s3: bucket.location, encryption },
    };
    const user = {
      apiVersion: API_VERSION,
      kind: 'EtcdUser',
      metadata: { name: 'kube-apiserver' },
      spec: { clusterRef: { name: 'demo' }, login: 'Certificate', permissions: [{ prefix: '/control-plane/' }] },
    };
    await ns.apply(
      ...issuers('company'),
      ...issuers('next'),
      rootSecret('first'),
      keySecret('keys'),
      bucket.secret('s3'),
    );
    await ns.apply(etcdCluster('demo', { ...secured, backup }), user);
    const waitUntilHealthy = async (): Promise<string> => {
      const { status } = await ready(ns, 'demo', LONG);
      await waitUntilArchived(ns);
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, LONG);
      return status?.clusterID ?? '';
    };
    const firstID = await waitUntilHealthy();
    // The test's kube-apiserver is mounted from the host.
    await ns.kubectl(['label', 'namespace', ns.namespace, 'pod-security.kubernetes.io/enforce-']);
    await deployApiServer(ns);
    const terminal = await openTerminal(ns, t, 'edit');

    // The archiver dies in the same instant as the members, so it cannot flush.
    const pods = await podsOf(ns, 'demo');
    const archiver = await archiverPod(ns);
    const volumes = await Promise.all(pods.map((pod) => volumeUsedBy(ns, pod)));
    const pids = await Promise.all([
      processOf(archiver.metadata, 'node'),
      ...pods.map(({ metadata }) => processOf(metadata)),
    ]);
    let destroyedAt = 0;
    const early = await writeDuring(ns, async () => {
      await pause(20_000 + Math.random() * 1_000);
      for (const pid of pids) process.kill(pid, 'SIGSTOP');
      destroyedAt = Date.now();
      for (const { data } of volumes) await rm(data, { recursive: true });
      await ns.kubectl(['delete', 'pvc', ...pods.map(({ metadata }) => metadata.name), '--wait=false']);
      for (const pid of pids) process.kill(pid, 'SIGKILL');
      await killPods(ns, [...pods, archiver]);
    });
    const offer = /recovery: \{source: \{archive: .*?acceptDataLoss: true\}/;
    const { message = '' } = await condition(() => getCluster(ns, 'demo'), 'Available', { pattern: offer }, LONG);
    console.log(message);
    await edit(ns, 'demo', parse(offer.exec(message)?.[0] ?? ''));
    const recovered = async () => (await getQuorum(ns, 'demo')).status?.recovered?.[0] ?? notYet('no record');
    console.log((await eventually('the cluster is recovered', recovered, LONG)).lost?.message ?? '');
    const secondID = await waitUntilHealthy();
    const lost = await findLost(ns, early);
    const lostMs = destroyedAt - (lost[0]?.acknowledgedAt ?? destroyedAt);
    console.log(`total loss: ${lost.length} of ${early.length} writes are missing, from the last ${lostMs} ms`);
    assert.deepEqual(lost, early.slice(early.length - lost.length), 'only the last writes are lost');
    assert.ok(lostMs <= 2_000);

    const members = uidsOf(await podsOf(ns, 'demo'));
    await ns.apply(
      restoreOf('too-early', secondID, { archive: { time: new Date(destroyedAt - 5_000).toISOString() } }),
    );
    const { conditions } = await waitForRestore(ns, 'too-early', 'Failed', 'ArchiveTargetUnavailable');
    assert.match(conditions?.[0]?.message ?? '', new RegExp(`earliest possible target .* "${firstID}"`));
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), members);

    const etcdctl = await deployEtcdctl(ns, 'kube-apiserver-etcd');
    const later = await writeDuring(ns, async () => {
      await pause(10_000);
      console.log(`deleted keys: ${await etcdctl('del', '--prefix', PREFIX)}`);
      await pause(3_000);
    });
    await waitUntilArchived(ns);
    await terminal.type(`kubectl etcd history demo ${PREFIX} --deletes`, /restore demo --at/);
    const { output } = await terminal.run(`kubectl etcd history demo ${PREFIX} --deletes -o json 2>/dev/null`);
    const target = Date.parse(JSON.parse(output).entries[0].time) - 1_000;
    await terminal.type(`kubectl etcd restore demo --at ${new Date(target).toISOString()} --yes`, /revision/);
    assert.notEqual(await waitUntilHealthy(), secondID);
    assert.deepEqual(await findLost(ns, early), lost);
    const discarded = await findLost(ns, later);
    const firstDiscarded = (discarded[0]?.acknowledgedAt ?? 0) - target;
    console.log(
      `mass deletion undone; the first discarded write was acknowledged ${firstDiscarded} ms after the target`,
    );
    assert.ok(firstDiscarded > -1_000);
    assert.ok(
      later.every((write) => write.sentAt <= target || discarded.includes(write)),
      'nothing later is restored',
    );

    const source = {
      s3: { ...bucket.location, key: `${ns.namespace}/demo_archive` },
      encryption,
      archive: { latest: true, clusterID: firstID },
    };
    await ns.apply(etcdCluster('copy', { ...secured, replicas: 1, bootstrap: { restore: { source } } }));
    await ready(ns, 'copy', LONG);
    const asRoot = { ca: 'copy-server-tls', certificate: 'copy-consumer-in-use', rootSecret: 'root' };
    const { text } = await secureEtcdctl(
      ns,
      'copy',
      asRoot,
      'get',
      '--prefix',
      `${PREFIX}w-`,
      '--limit=1',
      '-w',
      'json',
    );
    assert.equal(JSON.parse(text).count, early.length - lost.length, 'a new cluster has the first history');
    await ns.kubectl(['delete', 'etcdcluster', 'copy', '--wait=false']);

    await writeDuring(ns, async () => {
      await killPods(ns, [await archiverPod(ns)]);
      await pause(10_000);
    });
    await ns.apply(rootSecret('second'));
    await edit(ns, 'demo', { tls: issuedBy('next', 'company') });
    const caChange = async (): Promise<unknown> => (await getQuorum(ns, 'demo')).status?.caChange;
    await eventually('the CA rotation has started', async () => (await caChange()) ?? notYet('no phase'), LONG);
    await eventually('the CA rotation has finished', async () => assert.equal(await caChange(), undefined), LONG);
    await waitUntilHealthy();
    assert.equal((await waitUntilArchived(ns)).windows.length, 1, 'a new Pod, password and CA leave no gap');
    console.log(await ns.kubectl(['logs', (await archiverPod(ns)).metadata.name]));
    const proofs = (await ns.list(allKinds.etcdsnapshots)).flatMap(({ status }) => status?.proof?.archive ?? []);
    console.log(proofs.map(({ message }) => message).join('\n'));
    assert.deepEqual(
      new Set(proofs.map(({ result }) => result).filter((result) => result !== 'NotCompared')),
      new Set(['Equal']),
    );
    await terminal.type('kubectl etcd status demo', /archive/i);
  }),
);

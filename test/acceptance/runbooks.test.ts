/** Causes the problem behind each alert where possible, runs the commands of its runbook, and prints their output. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ensureBucket } from '../e2e/bucket.ts';
import { createDocsRunner, readShellBlocks } from '../e2e/docs-runner.ts';
import { condition, etcdCluster, getCluster, podOf, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { issuedBy, issuers } from '../e2e/issuers.ts';
import { connected, inNamespace, type TestNamespace } from '../e2e/namespace.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the local cluster';
const timeout = { deadlineMs: 300_000 };
const names = { SCHEDULE: 'demo', MEMBER: 'demo-1' };

const openRunbookSession = async (ns: TestNamespace, t: TestContext) => {
  const reader = await createDocsRunner(ns);
  t.after(() => reader[Symbol.asyncDispose]());
  const run = async (script: string, more = {}): Promise<string> => {
    const printed = await reader.run(script, { names: { ...names, ...more } });
    t.diagnostic(`${script}${printed.split('\n').slice(-30).join('\n')}`);
    return printed;
  };
  return {
    reader,
    run,
    follow: async (runbook: string, heading: string, more = {}) =>
      run((await readShellBlocks(`runbooks/${runbook}.md`, heading)).join(''), more),
    until: (type: string, wanted: Parameters<typeof condition>[2]) =>
      condition(() => getCluster(ns, 'demo'), type, wanted, timeout),
  };
};

test(
  'a cluster that cannot start, and then cannot store its snapshots',
  { skip },
  inNamespace('unfinished', async (ns, t) => {
    const { follow, until } = await openRunbookSession(ns, t);
    await ns.apply(etcdCluster('demo', { replicas: 1, nodeSelector: { disk: 'none' } }));
    await eventually(
      'the cause is known',
      async () => assert.match(JSON.stringify((await getCluster(ns, 'demo')).status), /node affinity/),
      timeout,
    );
    assert.match(await follow('README', 'Find the affected cluster'), new RegExp(`${ns.namespace} +demo`));
    assert.match(await follow('change-stuck', 'Diagnosis'), /node affinity/);

    const bucket = await ensureBucket(cluster, 'e2e-runbooks');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    await ns.apply(bucket.secret('s3', 'wrong'), etcdCluster('demo', { replicas: 1, backup }));
    await until('BackupHealthy', { reason: 'BackupFailed' });
    assert.match(await follow('backup-unhealthy', 'Diagnosis'), /StoreAccessDenied/);
    await ns.apply(bucket.secret('s3'));
    assert.match(await follow('backup-unhealthy', 'Remedy'), /is complete/);
  }),
);

for (const remedy of ['Writes are refused', 'Raise the quota']) {
  test(
    `a full database accepts writes again after "${remedy}"`,
    inNamespace('filling', async (ns, t) => {
      const { reader, follow, until } = await openRunbookSession(ns, t);
      const put = (key: string) =>
        reader.run(`printf %1200000s | kubectl etcd ctl demo --write -- put /some/prefix/${key}`);
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo', timeout);
      for (const key of 'abcd') await put(key);
      assert.match(await follow('database-full', 'Diagnosis'), /"DBSizeInUse" : \d{7}/);
      await follow('database-full', 'Defragment');
      // With a quota below the size of the data, defragmenting cannot free enough space.
      await ns.apply(etcdCluster('demo', { replicas: 1, options: { quotaBackendBytes: 4 * 2 ** 20 } }));
      await eventually('writes are rejected', () => assert.rejects(put('e'), /database space exceeded/), timeout);
      await until('Stalled', { reason: 'SpaceExhausted' });
      assert.match(await follow('README', 'Diagnose a cluster'), /quotaBackendBytes/);
      await follow('database-full', remedy);
      await eventually('writes are accepted', () => put('f'), { ...timeout, everyMs: 3_000 });
    }),
  );
}

test(
  'moving a member, and recovering from quorum loss',
  { skip },
  inNamespace('members', async (ns, t) => {
    const { reader, run, follow, until } = await openRunbookSession(ns, t);
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', timeout);
    await reader.run('kubectl etcd ctl demo --write -- put greeting hello');
    assert.match(await follow('slow-disk', 'Diagnose leader changes'), /became leader/);
    const { metadata, spec } = await podOf(ns, 'demo-1');
    const node = spec?.nodeName ?? assert.fail('the Pod has no node');
    t.after(() => cluster.kubectl(['uncordon', node]));
    await follow('slow-disk', 'Move a member off a slow disk', { POD: metadata.name, NODE: node });
    assert.notEqual((await podOf(ns, 'demo-1')).spec?.nodeName, node);
    await ready(ns, 'demo', timeout);
    await follow('README', 'Diagnose a cluster');
    assert.match(await follow('README', 'Replace a member'), /demo-1 was replaced/);
    await ready(ns, 'demo', timeout);

    const lost = await Promise.all(['demo-0', 'demo-1'].map((member) => podOf(ns, member)));
    await ns.kubectl(['delete', 'pods,pvc', '--wait=false', ...lost.map((pod) => pod.metadata.name)]);
    await until('Available', { reason: 'QuorumLost' });
    await follow('quorum-loss', 'Diagnosis');
    // test/contract/save-member.test.ts runs the command in the first block.
    const [, recover = ''] = await readShellBlocks('runbooks/quorum-loss.md', 'Recover from a survivor or a snapshot');
    assert.match(await run(recover), /demo has quorum/);
    assert.match(await reader.run('kubectl etcd ctl demo -- get greeting'), /hello/);
  }),
);

test(
  'the certificate and operator runbooks on a healthy installation',
  { skip },
  inNamespace('well', async (ns, t) => {
    const { follow } = await openRunbookSession(ns, t);
    await ns.apply(...issuers('clients'), ...issuers('members'));
    await ns.apply(etcdCluster('demo', { replicas: 1, tls: issuedBy('clients', 'members') }));
    await ready(ns, 'demo', timeout);
    assert.match(await follow('certificate-expiring', 'Diagnosis'), /Certificate is up to date/);
    assert.match(await follow('operator-down', 'The operator is not running'), /^\[pod\/etcd-operator-runtime/m);
    await follow('operator-down', 'Reconciles are failing');
    assert.match(await follow('operator-down', 'A safety check blocked a step'), /demo-report-.*tar\.gz/);
  }),
);

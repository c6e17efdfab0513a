/** The life of a team's App under the Composition in examples/platform, as docs/guides/compositions.md describes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdClusterCondition } from '../../../api/generated/etcdcluster.gen.ts';
import { LABELS } from '../../../api/names.ts';
import { ensureBucket, readExample } from '../../e2e/support/bucket.ts';
import { SLOW } from '../../e2e/support/disaster.ts';
import { condition, getCluster, podsOf, ready, uidsOf, waitForCleanup } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../../e2e/support/namespace.ts';
import { applyPolicy } from '../../e2e/support/policy.ts';
import { installPlatform } from '../support/platform.ts';

const NAME = 'orders';
const APP = `apps.platform.example.org/${NAME}`;
const APPS = { group: 'platform.example.org', version: 'v1alpha1', plural: 'apps', kind: 'App', namespaced: true };

const getApp = async (ns: TestNamespace): Promise<{ status?: { conditions?: EtcdClusterCondition[] } }> =>
  JSON.parse(await ns.kubectl(['get', APP, '-o', 'json']));

const appHas = (ns: TestNamespace, type: string, expected: Parameters<typeof condition>[2]) =>
  condition(() => getApp(ns), type, expected, { ...SLOW, everyMs: 2_000 });

const editEtcd = (ns: TestNamespace, etcd: object | null): Promise<string> =>
  ns.kubectl(['patch', APP, '--type=merge', '-p', JSON.stringify({ spec: { etcd } })]);

/** Runs in the application's container, and so logs in with the EtcdUser's Secret. */
const etcdctl = (ns: TestNamespace, ...args: string[]): Promise<string> =>
  eventually(
    `the application can run etcdctl ${args.join(' ')}`,
    () => ns.kubectl(['exec', `deployment/${NAME}`, '--', 'etcdctl', ...args]),
    { ...SLOW, everyMs: 2_000 },
  );

const applyApp = async (ns: TestNamespace): Promise<void> => {
  await ns.kubectl(['apply', '-f', '-'], { input: await readExample(ns, 'platform/app.yaml') });
  await ready(ns, NAME, SLOW);
  await appHas(ns, 'Ready', { status: 'True' });
};

const assertTrace = async (ns: TestNamespace): Promise<void> => {
  const tree = await ns.cluster.crossplane(['resource', 'trace', APP, '-n', ns.namespace]);
  const at = (depth: number, object: string) => new RegExp(`^.{${3 * depth}}${object} `, 'm');
  for (const kind of ['Deployment', 'EtcdCluster', 'EtcdUser']) assert.match(tree, at(1, `${kind}/${NAME}`));
  for (const kind of ['EtcdQuorum', 'EtcdCertificateSet', 'EtcdSnapshotSchedule', 'EtcdMember'])
    assert.match(tree, at(2, `${kind}/${NAME}\\S*`));
  for (const { metadata } of await podsOf(ns, NAME)) assert.match(tree, at(3, `Pod/${metadata.name}`));
};

const READY = '.status.conditions[?(@.type=="Ready")]';
const READINESS = `{.spec.etcd.version} {.metadata.generation} {${READY}.status} {${READY}.observedGeneration}{"\\n"}`;

const commitMissingVersion = async (ns: TestNamespace): Promise<void> => {
  const before = uidsOf(await podsOf(ns, NAME));
  const watching = ns.kubectl(['get', APP, '--watch', '--request-timeout=20s', `--output=jsonpath=${READINESS}`]);
  await pause(2_000);
  // The edit of the annotation starts a reconcile, during which the commit arrives.
  const app = { resource: APPS, namespace: ns.namespace, name: NAME };
  await ns.kube.mergePatch(app, { metadata: { annotations: { 'example.org/touched': 'true' } } });
  await pause(20);
  await ns.kube.mergePatch(app, { spec: { etcd: { version: '3.6.99' } } });
  assert.doesNotMatch(await watching, /^3\.6\.99 (\d+) True \1$/m, 'the App was Ready for the bad commit');
  await appHas(ns, 'Stalled', {
    status: 'True',
    reason: 'RolloutFailed',
    pattern: /spec\.version/,
  });
  await appHas(ns, 'Ready', { status: 'False' });
  assert.match((await getCluster(ns, NAME)).status?.specChanges?.at(-1)?.manager ?? '', /crossplane\.io/);
  for (const type of ['EtcdAvailable', 'BackupHealthy']) await appHas(ns, type, { status: 'True' });
  await etcdctl(ns, 'put', `/${NAME}/still`, 'served');
  await applyApp(ns);
  await appHas(ns, 'Stalled', { status: 'False' });
  assert.deepEqual(uidsOf(await podsOf(ns, NAME)), before);
};

const violatePolicy = async (ns: TestNamespace): Promise<void> => {
  await editEtcd(ns, { size: '100Gi' });
  await appHas(ns, 'Synced', {
    status: 'False',
    pattern: /does not allow: volume size 100Gi \(allowed: at most 16Gi\)/,
  });
  assert.equal((await getCluster(ns, NAME)).spec.storage?.size, '2Gi');
  await applyApp(ns);
  await appHas(ns, 'Synced', { status: 'True' });
};

const REMOVALS: Readonly<Record<string, (ns: TestNamespace) => Promise<unknown>>> = {
  'dropping the cluster from the App': (ns) => editEtcd(ns, null),
  'deleting the App': (ns) => ns.kubectl(['delete', APP, '--wait=false']),
};

/** Returns what the removal has left, once the App is back with the write that it made just before. */
const removeAndReturn = async (ns: TestNamespace, remove: (ns: TestNamespace) => Promise<unknown>) => {
  const { metadata, status } = await getCluster(ns, NAME);
  await condition(() => getCluster(ns, NAME), 'BackupHealthy', { status: 'True' }, SLOW);
  await etcdctl(ns, 'put', `/${NAME}/last`, metadata.uid);
  await remove(ns);
  await waitForCleanup(ns, NAME, SLOW);
  await eventually('the EtcdUser is gone', async () => assert.deepEqual(await ns.list(allKinds.etcdusers), []), SLOW);
  const volumes = await ns.list(allKinds.persistentvolumeclaims, `${LABELS.retained}=${NAME}`);
  const snapshot = await ns.get(allKinds.etcdsnapshots, `${NAME}-last-${metadata.uid.slice(0, 8)}`);
  await applyApp(ns);
  assert.equal((await etcdctl(ns, 'get', `/${NAME}/last`, '--print-value-only')).trim(), metadata.uid);
  return {
    retainedVolumes: volumes.length,
    lastSnapshot: snapshot?.status?.phase,
    isSameCluster: (await getCluster(ns, NAME)).status?.clusterID === status?.clusterID,
  };
};

test(
  "an App of the platform's own kind",
  inNamespace('platform', async (ns, t) => {
    const step = (what: string, body: () => Promise<void>) => onSameCluster({ ns, t }, what, body);
    const { location, secret } = await ensureBucket(ns.cluster, 'etcd');
    await installPlatform(ns.cluster, t, String(location.endpoint));
    const limits = { storageSize: '16Gi' };
    t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']));
    await applyPolicy(ns, { limits });
    await ns.apply(secret('s3'));
    await applyApp(ns);

    await step('is shown with the whole tree by crossplane resource trace', () => assertTrace(ns));
    await step('reports a bad commit, and keeps serving', () => commitMissingVersion(ns));
    await step('cannot exceed the limits of a policy', () => violatePolicy(ns));
    for (const [how, remove] of Object.entries(REMOVALS)) {
      await step(`returns from its retained volumes after ${how}`, async () => {
        const expected = { retainedVolumes: 3, lastSnapshot: 'Complete', isSameCluster: true };
        assert.deepEqual(await removeAndReturn(ns, remove), expected);
      });
    }

    await applyPolicy(ns, { limits, existing: 'Change', defaults: { storage: { retainFor: '0h' } } });
    for (const [how, remove] of Object.entries(REMOVALS)) {
      await step(`without retention, gets a last snapshot on ${how}, and is rebuilt from its backup`, async () => {
        await eventually(
          'the policy has reached the members',
          async () => {
            const retention = (await ns.list(allKinds.etcdmembers)).map(({ spec }) => spec.storage.retainFor);
            assert.deepEqual(retention, ['0h', '0h', '0h']);
          },
          SLOW,
        );
        const expected = { retainedVolumes: 0, lastSnapshot: 'Complete', isSameCluster: false };
        assert.deepEqual(await removeAndReturn(ns, remove), expected);
      });
    }
  }),
);

/**
 * Deletes a cluster that is in use, and recovers it as described in docs/guides/deletion.md. `npm run gitops` tests the
 * same scenario with Argo CD.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { type Bucket, ensureBucket } from '../../e2e/support/bucket.ts';
import { countKeys, fill, writer } from '../../e2e/support/client.ts';
import { etcdCluster, podsOf, ready, waitForCleanup } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, reachable } from '../../e2e/support/identity.ts';
import {
  allKinds,
  inNamespace,
  onSameCluster,
  TEST_NAMESPACE_LABEL,
  type TestNamespace,
  waitForNamespaceDeletion,
} from '../../e2e/support/namespace.ts';

const MEMBERS = 5;
const KEYS = 100_000;
const timeout = { deadlineMs: 300_000 };

const anyMember = async (ns: TestNamespace) =>
  reachable(await podsOf(ns, 'demo'))[0] ?? notYet('no Pod has an address');

const assertAllKeys = async (ns: TestNamespace): Promise<void> =>
  assert.equal(await countKeys(ns, await anyMember(ns), 'fill/'), KEYS);

const deleteAndRecreateCluster = async (ns: TestNamespace, t: TestContext, cascade: string): Promise<void> => {
  const before = await assertSingleCluster(ns, 'demo', MEMBERS);
  await using writes = await writer(ns, 'demo');
  await eventually('the writer has started', () => assert.ok(writes.stats().acknowledged > 10));
  await ns.kubectl(['delete', 'etcdcluster', 'demo', `--cascade=${cascade}`, '--wait=false']);
  await waitForCleanup(ns, 'demo', timeout);
  const started = performance.now();
  await ns.apply(etcdCluster('demo', { replicas: MEMBERS }));
  await ready(ns, 'demo', timeout);
  t.diagnostic(`recovered after ${secondsSince(started)}`);
  assert.deepEqual(await assertSingleCluster(ns, 'demo', MEMBERS), before);
  await assertAllKeys(ns);
  assert.deepEqual((await writes.stop()).lost, []);
};

/** Enables backups and returns the object key of the first snapshot. */
const enableBackups = async (ns: TestNamespace, bucket: Bucket): Promise<string> => {
  const backup = { schedule: '0 3 * * *', destination: { s3: bucket.location } };
  await ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: MEMBERS, backup }));
  const stored = async (): Promise<string> => {
    const complete = (await ns.list(allKinds.etcdsnapshots)).find(({ status }) => status?.phase === 'Complete');
    return complete?.status?.artifact?.uri ?? notYet('none is complete');
  };
  return bucket.keyOf(await eventually('a snapshot is stored', stored, timeout));
};

const deleteNamespaceAndRestore = async (ns: TestNamespace, t: TestContext): Promise<void> => {
  const bucket = await ensureBucket(ns.cluster, 'deleted-by-mistake');
  const key = await enableBackups(ns, bucket);
  assert.ok(key.startsWith(`${ns.namespace}/demo/`), `${key} starts with the namespace and cluster name`);
  await ns.kube.delete({ resource: allKinds.namespaces, name: ns.namespace });
  await waitForNamespaceDeletion(ns, timeout.deadlineMs);
  const started = performance.now();
  await ns.kube.create(allKinds.namespaces, {
    metadata: { name: ns.namespace, labels: { [TEST_NAMESPACE_LABEL]: 'true' } },
  });
  const bootstrap = { restore: { source: { s3: { ...bucket.location, key } } } };
  await ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: MEMBERS, bootstrap }));
  await ready(ns, 'demo', timeout);
  t.diagnostic(`recovered after ${secondsSince(started)}`);
  await assertSingleCluster(ns, 'demo', MEMBERS);
  await assertAllKeys(ns);
};

test(
  `a deleted cluster of ${MEMBERS} members is recovered with all ${KEYS} keys`,
  inNamespace('mistake', async (ns, t) => {
    await ns.apply(etcdCluster('demo', { replicas: MEMBERS }));
    await ready(ns, 'demo', timeout);
    await fill(ns, await anyMember(ns), KEYS);
    const here = { ns, t };
    for (const cascade of ['foreground', 'background']) {
      await onSameCluster(here, `from its retained volumes, after a ${cascade} deletion`, (own) =>
        deleteAndRecreateCluster(ns, own, cascade),
      );
    }
    await onSameCluster(here, 'from its bucket, after its namespace was deleted', (own) =>
      deleteNamespaceAndRestore(ns, own),
    );
  }),
);

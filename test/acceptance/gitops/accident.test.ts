/**
 * A commit accidentally removes an EtcdCluster manifest, and Argo CD deletes the cluster. Reverting the commit restores
 * all data.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { stringify } from 'yaml';
import { resources } from '../../../runtime/ports/kube.ts';
import { countKeys, fill, writer } from '../../e2e/support/client.ts';
import { etcdCluster, podsOf, ready, uidsOf, volumesOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, reachable } from '../../e2e/support/identity.ts';
import {
  allKinds,
  connected,
  useNamespace,
  waitForNamespaceDeletion,
  withDiagnostics,
} from '../../e2e/support/namespace.ts';
import { openRepository } from './repository.ts';

const NAMESPACE = 'try-accident';
const KEYS = 100_000;
/** How long it takes the user to notice the mistake. */
const REACTION_TIME_MS = 60_000;

test('a cluster whose manifest was removed from Git is recovered with every key when the commit is reverted', async (t) => {
  const ns = useNamespace(await connected(), NAMESPACE);
  const clear = async (): Promise<void> => {
    await ns.kube.delete({ resource: resources.namespaces, name: NAMESPACE });
    await waitForNamespaceDeletion(ns, 120_000);
  };
  await clear();
  await ns.kube.create(resources.namespaces, { metadata: { name: NAMESPACE } });
  const repository = await openRepository(ns, 'accident');
  const since = (started: number): string => `${((performance.now() - started) / 1_000).toFixed(1)} s`;
  const accident = async (): Promise<void> => {
    const other = stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'other' } });
    const files = { 'demo.yaml': stringify(etcdCluster('demo', { replicas: 5 })), 'other.yaml': other };
    await repository.synced(await repository.commit(files, 'Add a cluster of five members'));
    await ready(ns, 'demo');
    const before = await assertSingleCluster(ns, 'demo', 5);
    const volumes = uidsOf(await volumesOf(ns, 'demo'));
    const [member] = reachable(await podsOf(ns, 'demo'));
    assert.ok(member !== undefined);
    await fill(ns, member, KEYS);
    await using writes = await writer(ns, 'demo');

    let started = performance.now();
    await repository.synced(await repository.commit({ 'demo.yaml': undefined }, 'Clean up'));
    await eventually('the EtcdCluster is deleted', async () => {
      if ((await ns.get(allKinds.etcdclusters, 'demo')) !== undefined) notYet('it still exists');
    });
    t.diagnostic(`removing the manifest deleted the cluster after ${since(started)}`);
    await pause(REACTION_TIME_MS);

    started = performance.now();
    await repository.synced(await repository.revert());
    await ready(ns, 'demo', { deadlineMs: 180_000 });
    t.diagnostic(`the revert recovered the cluster after ${since(started)}`);
    assert.deepEqual(await assertSingleCluster(ns, 'demo', 5), before);
    assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
    const [again] = reachable(await podsOf(ns, 'demo'));
    assert.ok(again !== undefined);
    assert.equal(await countKeys(ns, again, 'fill/'), KEYS);
    const written = await writes.stop();
    t.diagnostic(`writes: ${JSON.stringify(written)}`);
    assert.deepEqual(written.lost, []);
  };
  try {
    await withDiagnostics(ns, accident());
  } finally {
    await repository.remove();
    await clear();
  }
});

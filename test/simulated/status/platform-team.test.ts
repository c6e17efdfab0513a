/** What the status and the plugin tell a team about its changes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explain } from '../../../kubectl/commands/explain/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { INSTANT_PLATFORM } from '../../tools/fakes/fake-platform.ts';
import { stall } from '../kubectl/plan-predictions.ts';
import { startClusterWith } from '../rollout/bad-commits/cluster.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER } from '../support/harness.ts';

test(
  'a restore gives the old members one second to stop',
  withCluster({ replicas: 3 }, async (harness) => {
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/one.db');
    const old = harness.pods.map(({ metadata }) => metadata.uid);
    const stops: unknown[] = [];
    harness.store.onChange(({ object: { metadata }, before }) => {
      if (old.includes(metadata.uid) && metadata.deletionTimestamp && !before?.metadata.deletionTimestamp)
        stops.push(metadata.deletionGracePeriodSeconds);
    });
    harness.restore('back', 'one.db');
    await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the snapshot is restored');
    assert.deepEqual(stops, [1, 1, 1]);
  }),
);

test(
  'explain sends the correction to the resource that composes the cluster',
  withCluster({ replicas: 3 }, async (harness) => {
    await stall(harness);
    harness.change(resources.etcdclusters, CLUSTER, ({ metadata }) => {
      const app = { apiVersion: 'platform.example.org/v1alpha1', kind: 'App', name: 'orders', uid: 'app' };
      metadata.ownerReferences = [{ ...app, controller: true }];
    });
    const { output } = await runAs(harness, explain, { name: CLUSTER }, { now: harness.clock.now });
    assert.match(output, /kubectl edit app\.platform\.example\.org\/orders/);
    assert.doesNotMatch(output, /kubectl edit etcdcluster/);
  }),
);

test(
  'an Event names the new leader after the old one is lost',
  withCluster({ replicas: 3 }, async (harness) => {
    const leader = harness.quorum?.status?.leader ?? '';
    harness.slowDown({ ...INSTANT_PLATFORM, attachMs: 4_000 });
    harness.remove(resources.pods, harness.podOf(Number(leader.at(-1))).metadata.name);
    await harness.advance(10_000);
    const messages = harness.events.flatMap(({ reason, message }) => (reason === 'LeaderMoved' ? message : []));
    assert.deepEqual(messages, [
      `${harness.quorum?.status?.leader} is the new leader, because ${leader} has stopped serving`,
    ]);
  }),
);

test('a new cluster reports no missing Secret while its certificates are issued', async (t) => {
  const cluster = await startClusterWith({ replicas: 1, tls: { managed: true } }, () => undefined);
  t.after(() => cluster.harness.close());
  assert.deepEqual(
    cluster.harness.events.filter(({ type }) => type === 'Warning'),
    [],
  );
});

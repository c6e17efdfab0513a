/**
 * Pods that are deleted or hang at a bad time. Each must return with the same identity, and no other member may change.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { writer } from '../support/client.ts';
import { condition, etcdCluster, getMember, podOf, podsOf, ready, uidsOf, volumesOf } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, leaderAndFollower } from '../support/identity.ts';
import { connected, inNamespace, onSameCluster, type TestNamespace } from '../support/namespace.ts';
import { processOf } from '../support/volume.ts';

const { cluster } = await connected();

const waitForNewPod = (ns: TestNamespace, member: string, old: Stored<Pod>): Promise<Stored<Pod>> =>
  eventually(
    `${member} has a new Pod`,
    async () => {
      const pod = await podOf(ns, member);
      return pod.metadata.uid === old.metadata.uid ? notYet('still the old Pod') : pod;
    },
    { everyMs: 30 },
  );

const remove = (ns: TestNamespace, pod: Stored<Pod>): Promise<unknown> =>
  ns.kube.delete({ resource: resources.pods, namespace: ns.namespace, name: pod.metadata.name });

const testHangingEtcd = async (ns: TestNamespace, t: TestContext): Promise<void> => {
  if (cluster.faults === undefined) return t.skip('needs the local cluster');
  const before = await assertSingleCluster(ns, 'demo', 3);
  const pods = uidsOf(await podsOf(ns, 'demo'));
  await using writes = await writer(ns, 'demo');
  const { follower } = await leaderAndFollower(ns, 'demo');
  const etcd = await processOf((await podOf(ns, follower)).metadata);
  const began = performance.now();
  process.kill(etcd, 'SIGSTOP');
  try {
    await condition(() => getMember(ns, follower), 'Ready', { status: 'False', reason: 'NotAnswering' });
    t.diagnostic(`reported after ${Math.round(performance.now() - began)} ms`);
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods, 'the controller deletes no Pod while etcd hangs');
  } finally {
    process.kill(etcd, 'SIGCONT');
  }
  await ready(ns, 'demo');
  assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
  assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods);
  const written = await writes.stop();
  t.diagnostic(`writes: ${JSON.stringify(written)}`);
  assert.deepEqual(written.lost, []);
};

describe('a Pod', () => {
  test(
    'can be deleted in any phase without a change of identity: pending, starting, learner, follower, leader',
    inNamespace('pod-gone', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      const pending = await eventually(
        'the first Pod exists',
        async () => (await podsOf(ns, 'demo'))[0] ?? notYet('none'),
        {
          everyMs: 30,
        },
      );
      await remove(ns, pending);
      await ready(ns, 'demo');
      await onSameCluster(
        { ns, t },
        'whose etcd hangs is reported but not deleted, and serves again when etcd resumes',
        (own) => testHangingEtcd(ns, own),
      );
      const before = await assertSingleCluster(ns, 'demo', 3);
      const volumes = uidsOf(await volumesOf(ns, 'demo'));
      await using writes = await writer(ns, 'demo');

      const { leader, follower } = await leaderAndFollower(ns, 'demo');
      for (const member of [follower, leader]) {
        const old = await podOf(ns, member);
        await remove(ns, old);
        // Delete the new Pod too, while it is starting.
        const starting = await waitForNewPod(ns, member, old);
        await remove(ns, starting);
        await waitForNewPod(ns, member, starting);
        await ready(ns, 'demo');
        assert.deepEqual(
          await assertSingleCluster(ns, 'demo', 3),
          before,
          `${member} came back with the same identity`,
        );
      }
      assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);

      await ns.kubectl(['scale', 'etcdcluster/demo', '--replicas=4']);
      const learner = await eventually('the learner has a Pod', () => podOf(ns, 'demo-3'), { everyMs: 30 });
      await remove(ns, learner);
      await ready(ns, 'demo');
      const after = await assertSingleCluster(ns, 'demo', 4);
      assert.equal(after.clusterID, before.clusterID);
      for (const [pod, id] of before.members) assert.equal(after.members.get(pod), id, `${pod} has the same identity`);
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);
      assert.deepEqual(written.lost, []);
    }),
  );
});

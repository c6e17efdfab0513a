/**
 * Pods that are deleted or hang at a bad time. Each must return with the same identity, and no other member may change.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { writer } from '../client.ts';
import { condition, etcdCluster, memberIn, podOf, podsOf, ready, uidsOf, volumesOf } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { leaderAndFollower, oneCluster } from '../identity.ts';
import { connected, inNamespace, onSameCluster, type Place } from '../place.ts';
import { processOf } from '../volume.ts';

const { cluster } = await connected();

const another = (place: Place, member: string, old: Stored<Pod>): Promise<Stored<Pod>> =>
  eventually(
    `${member} has a new Pod`,
    async () => {
      const pod = await podOf(place, member);
      return pod.metadata.uid === old.metadata.uid ? notYet('still the old Pod') : pod;
    },
    { everyMs: 30 },
  );

const remove = (place: Place, pod: Stored<Pod>): Promise<unknown> =>
  place.kube.delete({ resource: resources.pods, namespace: place.namespace, name: pod.metadata.name });

const hangs = async (place: Place, t: TestContext): Promise<void> => {
  if (cluster.faults === undefined) return t.skip('needs the local cluster');
  const before = await oneCluster(place, 'demo', 3);
  const pods = uidsOf(await podsOf(place, 'demo'));
  await using writes = await writer(place, 'demo');
  const { follower } = await leaderAndFollower(place, 'demo');
  const etcd = await processOf((await podOf(place, follower)).metadata);
  const began = performance.now();
  process.kill(etcd, 'SIGSTOP');
  try {
    await condition(() => memberIn(place, follower), 'Ready', { status: 'False', reason: 'NotAnswering' });
    t.diagnostic(`reported after ${Math.round(performance.now() - began)} ms`);
    assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods, 'the controller deletes no Pod while etcd hangs');
  } finally {
    process.kill(etcd, 'SIGCONT');
  }
  await ready(place, 'demo');
  assert.deepEqual(await oneCluster(place, 'demo', 3), before);
  assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods);
  const written = await writes.stop();
  t.diagnostic(`writes: ${JSON.stringify(written)}`);
  assert.deepEqual(written.lost, []);
};

describe('a Pod', () => {
  test(
    'can be deleted in any phase without a change of identity: pending, starting, learner, follower, leader',
    inNamespace('pod-gone', async (place, t) => {
      await place.apply(etcdCluster('demo'));
      const pending = await eventually(
        'the first Pod exists',
        async () => (await podsOf(place, 'demo'))[0] ?? notYet('none'),
        {
          everyMs: 30,
        },
      );
      await remove(place, pending);
      await ready(place, 'demo');
      await onSameCluster(
        { place, t },
        'whose etcd hangs is reported but not deleted, and serves again when etcd resumes',
        (own) => hangs(place, own),
      );
      const before = await oneCluster(place, 'demo', 3);
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      await using writes = await writer(place, 'demo');

      const { leader, follower } = await leaderAndFollower(place, 'demo');
      for (const member of [follower, leader]) {
        const old = await podOf(place, member);
        await remove(place, old);
        // Delete the new Pod too, while it is starting.
        const starting = await another(place, member, old);
        await remove(place, starting);
        await another(place, member, starting);
        await ready(place, 'demo');
        assert.deepEqual(await oneCluster(place, 'demo', 3), before, `${member} came back with the same identity`);
      }
      assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);

      await place.kubectl(['scale', 'etcdcluster/demo', '--replicas=4']);
      const learner = await eventually('the learner has a Pod', () => podOf(place, 'demo-3'), { everyMs: 30 });
      await remove(place, learner);
      await ready(place, 'demo');
      const after = await oneCluster(place, 'demo', 4);
      assert.equal(after.clusterID, before.clusterID);
      for (const [pod, id] of before.members) assert.equal(after.members.get(pod), id, `${pod} has the same identity`);
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);
      assert.deepEqual(written.lost, []);
    }),
  );
});

/** Scaling by users and autoscalers: up, down, to zero and back. The cluster must keep its identity. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, API_VERSION } from '../../../api/names.ts';
import type { Resource } from '../../../runtime/ports/kube.ts';
import { everything, writer } from '../client.ts';
import {
  clusterIn,
  etcdCluster,
  leftovers,
  membersOf,
  podsOf,
  type quorumIn,
  ready,
  uidsOf,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { follow } from '../history.ts';
import { type Identity, oneCluster, reachable, watchMembership } from '../identity.ts';
import { allKinds, inNamespace, type Place } from '../place.ts';
import { BREAKER_TOKENS, watchBreaker } from '../traffic.ts';
import { cases } from '../variants.ts';

const scale = (place: Place, name: string, replicas: number): Promise<string> =>
  place.kubectl(['scale', `etcdcluster/${name}`, `--replicas=${replicas}`]);

type Scale = { spec: { replicas: number }; status: { replicas: number; selector?: string } };

/** The scale subresource, as a HorizontalPodAutoscaler reads it. */
const scaleOf = async (place: Place, name: string): Promise<Scale> =>
  JSON.parse(
    await place.kubectl([
      'get',
      ...['--raw', `/apis/${API_VERSION}/namespaces/${place.namespace}/etcdclusters/${name}/scale`],
    ]),
  ) as Scale;

const namesOf = (objects: readonly { readonly metadata: { readonly name: string } }[]): string[] =>
  objects.map(({ metadata }) => metadata.name).toSorted();

const dataOf = async (place: Place, name: string): ReturnType<typeof everything> => {
  const [pod] = reachable(await podsOf(place, name));
  return pod === undefined ? notYet(`no Pod of ${name} has an address`) : await everything(place, pod);
};

const seconds = (since: number): string => `${((performance.now() - since) / 1000).toFixed(1)} s`;

describe('a cluster', () => {
  test(
    'scales up and down under write load, then to zero and back, keeping its identity and data',
    inNamespace('scale', async (place, t) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }), etcdCluster('later', { replicas: 0 }));
      await ready(place, 'demo');
      let before = await oneCluster(place, 'demo', 1);
      const { clusterID } = before;

      await t.test('up and down', async (t) => {
        await using membership = watchMembership(place, 'demo');
        await using records = await follow(place.kube, allKinds.etcdquorums as Resource, place);
        await using breaker = await watchBreaker(place);
        await using writes = await writer(place, 'demo', 20, 500);
        for (const size of cases([3, 5, 3], [1, 3])) {
          const from = before.members.size;
          const began = performance.now();
          await scale(place, 'demo', size);
          await ready(place, 'demo', { deadlineMs: 120_000 });
          const took = seconds(began);
          const after = await oneCluster(place, 'demo', size);
          const { longestGapMs } = writes.sofar();
          t.diagnostic(
            `${from} → ${size}: ${took}; longest write gap so far ${longestGapMs} ms; ` +
              `breaker: ${breaker.tokens()} tokens taken, at least ${breaker.least()} of ${BREAKER_TOKENS} left, ` +
              `${breaker.opened() ? 'opened' : 'closed'}`,
          );
          assert.equal(after.clusterID, clusterID);
          assertSameMembers(before, after);
          await eventually(
            `there are ${size} members, Pods and volumes, and the PodDisruptionBudget protects a majority`,
            async () => {
              const parts = [
                await membersOf(place, 'demo'),
                await podsOf(place, 'demo'),
                await volumesOf(place, 'demo'),
              ];
              if (parts.some(({ length }) => length !== size)) notYet(parts.map(({ length }) => length).join(', '));
              const budget = await place.get(allKinds.poddisruptionbudgets, 'demo');
              const protectedPods = size === 1 ? undefined : Math.floor(size / 2) + 1;
              if (budget?.spec?.minAvailable !== protectedPods) notYet(`minAvailable is ${budget?.spec?.minAvailable}`);
            },
          );
          if (size === 5) {
            const notes = (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.annotations);
            assert.ok(
              notes.some((note) => note?.[ANNOTATIONS.madeEarly] === 'used'),
              'a volume was provisioned early',
            );
          }
          before = after;
        }
        const written = await writes.stop();
        t.diagnostic(`writes: ${JSON.stringify(written)}; ${membership.looks()} membership samples`);
        assert.deepEqual(written.lost, []);
        assert.ok(written.longestGapMs < 3_000, `clients waited ${written.longestGapMs} ms`);
        assert.equal(membership.mostLearners(), 1, 'maximum number of concurrent learners');
        assert.deepEqual(membership.clusterIDs(), [clusterID], 'cluster IDs reported by the members');
        const recorded = records.happenings
          .filter(({ object }) => object.metadata.name === 'demo')
          .map(({ object }) => (object as Awaited<ReturnType<typeof quorumIn>>).status);
        assert.ok(recorded.every((status) => (status?.learners ?? []).length <= 1));
        assert.ok(recorded.every((status) => status?.clusterID === clusterID));
      });

      await t.test('read by an autoscaler', async () => {
        const { spec, status } = await scaleOf(place, 'demo');
        assert.deepEqual([spec.replicas, status.replicas], [3, 3]);
        assert.ok(status.selector, 'an autoscaler requires a selector');
        const selected = await place.list(allKinds.pods, status.selector);
        assert.deepEqual(namesOf(selected), [...before.members.keys()].toSorted());
      });

      await t.test('down to zero and back', async (t) => {
        const volumes = uidsOf(await volumesOf(place, 'demo'));
        const data = await dataOf(place, 'demo');
        const stopping = performance.now();
        await scale(place, 'demo', 0);
        await eventually('the cluster is paused', async () => {
          const { status } = await clusterIn(place, 'demo');
          if (status?.phase !== 'Paused') notYet(`the phase is ${status?.phase}`);
          const pods = await podsOf(place, 'demo');
          if (pods.length > 0) notYet(`${pods.length} Pods still exist`);
        });
        t.diagnostic(`3 → 0: ${seconds(stopping)}`);
        assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);
        assert.deepEqual((await scaleOf(place, 'demo')).status.replicas, 0);

        const starting = performance.now();
        await scale(place, 'demo', 3);
        await ready(place, 'demo');
        t.diagnostic(`0 → 3: ${seconds(starting)}`);
        assert.deepEqual(await oneCluster(place, 'demo', 3), before, 'cluster ID, names and member IDs');
        assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);
        assert.deepEqual(await dataOf(place, 'demo'), data, `${data.length} keys`);
      });

      await t.test('up from zero for the first time', async () => {
        const { status } = await clusterIn(place, 'later');
        assert.equal(status?.phase, 'Paused');
        assert.equal(status?.clusterID, undefined, 'the cluster has not been bootstrapped');
        const running = (await leftovers(place, 'later')).filter((name) => /^(Pod|PersistentVolumeClaim) /.test(name));
        assert.deepEqual(running, []);
        await scale(place, 'later', 1);
        await ready(place, 'later');
        assert.notEqual((await oneCluster(place, 'later', 1)).clusterID, clusterID);
      });
    }),
  );
});

/** Asserts that the remaining members keep their names and IDs, and that no more members changed than necessary. */
const assertSameMembers = (before: Identity, after: Identity): void => {
  const shared = [...after.members.keys()].filter((pod) => before.members.has(pod));
  assert.equal(
    shared.length,
    Math.min(before.members.size, after.members.size),
    'no more members changed than necessary',
  );
  for (const pod of shared)
    assert.equal(after.members.get(pod), before.members.get(pod), `${pod} has the same identity`);
};

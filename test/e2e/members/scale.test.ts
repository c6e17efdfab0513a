/** Scaling by users and autoscalers: up, down, to zero and back. The cluster must keep its identity. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, API_VERSION } from '../../../api/names.ts';
import type { Resource } from '../../../runtime/ports/kube.ts';
import { cases } from '../../tools/variants.ts';
import { BREAKER_TOKENS, watchBreaker } from '../support/api-usage.ts';
import { readAllKeys, writer } from '../support/client.ts';
import {
  etcdCluster,
  getCluster,
  type getQuorum,
  leftovers,
  membersOf,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { recordHistory } from '../support/history.ts';
import { assertSingleCluster, type Identity, reachable, watchMembership } from '../support/identity.ts';
import { allKinds, inNamespace, type TestNamespace } from '../support/namespace.ts';

const scale = (ns: TestNamespace, name: string, replicas: number): Promise<string> =>
  ns.kubectl(['scale', `etcdcluster/${name}`, `--replicas=${replicas}`]);

type Scale = { spec: { replicas: number }; status: { replicas: number; selector?: string } };

/** The scale subresource, as a HorizontalPodAutoscaler reads it. */
const scaleOf = async (ns: TestNamespace, name: string): Promise<Scale> =>
  JSON.parse(
    await ns.kubectl([
      'get',
      ...['--raw', `/apis/${API_VERSION}/namespaces/${ns.namespace}/etcdclusters/${name}/scale`],
    ]),
  ) as Scale;

const namesOf = (objects: readonly { readonly metadata: { readonly name: string } }[]): string[] =>
  objects.map(({ metadata }) => metadata.name).toSorted();

const dataOf = async (ns: TestNamespace, name: string): ReturnType<typeof readAllKeys> => {
  const [pod] = reachable(await podsOf(ns, name));
  return pod === undefined ? notYet(`no Pod of ${name} has an address`) : await readAllKeys(ns, pod);
};

const seconds = (since: number): string => `${((performance.now() - since) / 1000).toFixed(1)} s`;

describe('a cluster', () => {
  test(
    'scales up and down under write load, then to zero and back, keeping its identity and data',
    inNamespace('scale', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { replicas: 1 }), etcdCluster('later', { replicas: 0 }));
      await ready(ns, 'demo');
      let before = await assertSingleCluster(ns, 'demo', 1);
      const { clusterID } = before;

      await t.test('up and down', async (t) => {
        await using membership = watchMembership(ns, 'demo');
        await using records = await recordHistory(ns.kube, allKinds.etcdquorums as Resource, ns);
        await using breaker = await watchBreaker(ns);
        await using writes = await writer(ns, 'demo', 20, 500);
        for (const size of cases([3, 5, 3], [1, 3])) {
          const from = before.members.size;
          const began = performance.now();
          await scale(ns, 'demo', size);
          await ready(ns, 'demo', { deadlineMs: 120_000 });
          const took = seconds(began);
          const after = await assertSingleCluster(ns, 'demo', size);
          const { longestGapMs } = writes.stats();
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
              const parts = [await membersOf(ns, 'demo'), await podsOf(ns, 'demo'), await volumesOf(ns, 'demo')];
              if (parts.some(({ length }) => length !== size)) notYet(parts.map(({ length }) => length).join(', '));
              const budget = await ns.get(allKinds.poddisruptionbudgets, 'demo');
              const protectedPods = size === 1 ? undefined : Math.floor(size / 2) + 1;
              if (budget?.spec?.minAvailable !== protectedPods) notYet(`minAvailable is ${budget?.spec?.minAvailable}`);
            },
          );
          if (size === 5) {
            const annotationSets = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.annotations);
            assert.ok(
              annotationSets.some((annotations) => annotations?.[ANNOTATIONS.madeEarly] === 'used'),
              'a volume was provisioned early',
            );
          }
          before = after;
        }
        const written = await writes.stop();
        t.diagnostic(`writes: ${JSON.stringify(written)}; ${membership.samples()} membership samples`);
        assert.deepEqual(written.lost, []);
        assert.ok(written.longestGapMs < 3_000, `clients waited ${written.longestGapMs} ms`);
        assert.equal(membership.maxLearners(), 1, 'maximum number of concurrent learners');
        assert.deepEqual(membership.clusterIDs(), [clusterID], 'cluster IDs reported by the members');
        const recorded = records.events
          .filter(({ object }) => object.metadata.name === 'demo')
          .map(({ object }) => (object as Awaited<ReturnType<typeof getQuorum>>).status);
        assert.ok(recorded.every((status) => (status?.learners ?? []).length <= 1));
        assert.ok(recorded.every((status) => status?.clusterID === clusterID));
      });

      await t.test('read by an autoscaler', async () => {
        const { spec, status } = await scaleOf(ns, 'demo');
        assert.deepEqual([spec.replicas, status.replicas], [3, 3]);
        assert.ok(status.selector, 'an autoscaler requires a selector');
        const selected = await ns.list(allKinds.pods, status.selector);
        assert.deepEqual(namesOf(selected), [...before.members.keys()].toSorted());
      });

      await t.test('down to zero and back', async (t) => {
        const volumes = uidsOf(await volumesOf(ns, 'demo'));
        const data = await dataOf(ns, 'demo');
        const stopping = performance.now();
        await scale(ns, 'demo', 0);
        await eventually('the cluster is paused', async () => {
          const { status } = await getCluster(ns, 'demo');
          if (status?.phase !== 'Paused') notYet(`the phase is ${status?.phase}`);
          const pods = await podsOf(ns, 'demo');
          if (pods.length > 0) notYet(`${pods.length} Pods still exist`);
        });
        t.diagnostic(`3 → 0: ${seconds(stopping)}`);
        assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
        assert.deepEqual((await scaleOf(ns, 'demo')).status.replicas, 0);

        const starting = performance.now();
        await scale(ns, 'demo', 3);
        await ready(ns, 'demo');
        t.diagnostic(`0 → 3: ${seconds(starting)}`);
        assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'cluster ID, names and member IDs');
        assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
        assert.deepEqual(await dataOf(ns, 'demo'), data, `${data.length} keys`);
      });

      await t.test('up from zero for the first time', async () => {
        const { status } = await getCluster(ns, 'later');
        assert.equal(status?.phase, 'Paused');
        assert.equal(status?.clusterID, undefined, 'the cluster has not been bootstrapped');
        const running = (await leftovers(ns, 'later')).filter((name) => /^(Pod|PersistentVolumeClaim) /.test(name));
        assert.deepEqual(running, []);
        await scale(ns, 'later', 1);
        await ready(ns, 'later');
        assert.notEqual((await assertSingleCluster(ns, 'later', 1)).clusterID, clusterID);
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

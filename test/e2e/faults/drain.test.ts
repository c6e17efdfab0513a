/** Drains the nodes one by one under write load, as in a Kubernetes upgrade. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node } from 'kubernetes-types/core/v1.js';
import { EVICTION_ANNOTATIONS } from '../../../api/names.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { assertNoOutage, writer } from '../support/client.ts';
import { clusterSelector, condition, etcdCluster, getCluster, podOf, podsOf, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, callGateway } from '../support/identity.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';

const nodes = resources.nodes as Resource<Node>;

/** Karpenter announces a drain with this taint instead of a cordon. */
const KARPENTER_TAINT = 'karpenter.sh/disrupted:NoSchedule';

const leaderOf = async (ns: TestNamespace): Promise<string> =>
  (await getCluster(ns, 'demo')).status?.leader ?? notYet('there is no leader');

/** The Raft term increases with every election and every leadership transfer. */
const term = async (ns: TestNamespace): Promise<number> => {
  const pod = await podOf(ns, await leaderOf(ns));
  const { raftTerm } = await callGateway<{ raftTerm: string }>(
    ns,
    { name: pod.metadata.name, ip: pod.status?.podIP ?? '' },
    '/v3/maintenance/status',
    {},
  );
  return Number(raftTerm);
};

test(
  'etcd blocks no drain, no write is lost, and leadership is transferred before the leader is evicted',
  inNamespace('drain', async (ns, t) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo');
    await eventually('cluster-autoscaler may evict the members', async () => {
      const values = (await podsOf(ns, 'demo')).map(
        ({ metadata }) => metadata.annotations?.[EVICTION_ANNOTATIONS.safeToEvict],
      );
      assert.deepEqual(values, ['true', 'true', 'true']);
    });
    const before = await assertSingleCluster(ns, 'demo', 3);
    const hosts = [...new Set((await podsOf(ns, 'demo')).map(({ spec }) => spec?.nodeName ?? ''))];
    if (hosts.length < 3) return t.skip('needs three schedulable nodes');
    const uncordon = (host: string): Promise<unknown> =>
      ns.kube.mergePatch<Node>({ resource: nodes, name: host }, { spec: { unschedulable: null } });
    await using writes = await writer(ns, 'demo', 20);
    for (const host of hosts) {
      const mine = (await podsOf(ns, 'demo')).find(({ spec }) => spec?.nodeName === host);
      assert.ok(mine, `a member runs on ${host}`);
      const wasLeader = (await podOf(ns, await leaderOf(ns))).metadata.uid === mine.metadata.uid;
      const terms = await term(ns);
      try {
        if (wasLeader) {
          const old = await leaderOf(ns);
          await ns.kubectl(['taint', 'node', host, KARPENTER_TAINT]);
          try {
            await eventually('another member is the leader', async () => {
              if ((await leaderOf(ns)) === old) notYet(`${old} leads`);
            });
          } finally {
            await ns.kubectl(['taint', 'node', host, `${KARPENTER_TAINT}-`]);
          }
          assert.equal((await podOf(ns, old)).metadata.uid, mine.metadata.uid, 'the former leader keeps its Pod');
        }
        const began = performance.now();
        // The usual drain options, with a selector that spares the Pods of other tests.
        await ns.kubectl(
          [
            'drain',
            host,
            '--ignore-daemonsets',
            '--delete-emptydir-data',
            `--pod-selector=${clusterSelector('demo')}`,
            '--timeout=60s',
          ],
          { timeoutMs: 70_000 },
        );
        t.diagnostic(
          `${host}${wasLeader ? ', with the leader,' : ''} drained in ${Math.round(performance.now() - began)} ms`,
        );
        await condition(() => getCluster(ns, 'demo'), 'Available', { status: 'True', reason: 'QuorumAvailable' });
      } finally {
        await uncordon(host);
      }
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      assert.ok((await term(ns)) - terms <= 1, `${host}: ${(await term(ns)) - terms} terms passed`);
    }
    assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'the same members on the same volumes');
    await assertNoOutage(writes, t);
  }),
);

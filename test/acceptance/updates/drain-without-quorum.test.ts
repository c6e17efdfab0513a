/** Drains nodes while members are not ready, with and without quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS, ROLE_VOTER, voterSelector } from '../../../api/names.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { etcdCluster, inMemory, OLDER_VERSION, podOf, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { assertSingleCluster } from '../../e2e/support/identity.ts';
import { allKinds, inNamespace, type TestNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { withoutRuntime } from '../../e2e/support/runtime.ts';
import { killEtcd } from '../../e2e/support/volume.ts';
import type { Faults, NodeName } from '../../tools/cluster/cluster.ts';

const NODES: readonly NodeName[] = ['n1', 'n2', 'n3'];
const WAIT = { deadlineMs: 120_000 };
const REFUSED = /would violate the pod's disruption budget/;

/** Creates a cluster with one member on each node. */
const create = (ns: TestNamespace, name: string, spec: object = {}): Promise<unknown> => {
  const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { [LABELS.cluster]: name } } };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } };
  return ns.apply(etcdCluster(name, { affinity, podMetadata: { labels: { test: ns.namespace } }, ...spec }));
};

/** Drains only this test's Pods from the node, and uncordons it again. */
const drain = async (ns: TestNamespace, node: string, seconds: number): Promise<void> => {
  const options = ['--delete-emptydir-data', `--pod-selector=test=${ns.namespace}`, `--timeout=${seconds}s`];
  try {
    await ns.kubectl(['drain', node, ...options], { timeoutMs: WAIT.deadlineMs });
  } finally {
    await ns.kubectl(['uncordon', node]);
  }
};

/** Cuts these nodes off from the other nodes, but not from the API server. */
const partition = async (ns: TestNamespace, ...nodes: readonly NodeName[]): Promise<AsyncDisposable> => {
  const faults: Faults | undefined = ns.cluster.faults;
  assert.ok(faults, 'fault injection requires the local cluster; unset KUBECONFIG');
  for (const node of nodes) for (const other of NODES) if (other !== node) await faults.cutLink(node, other);
  return { [Symbol.asyncDispose]: () => faults.healAll() };
};

const waitForHealthy = (ns: TestNamespace, name: string, count: number): Promise<void> =>
  eventually(
    `the budget of ${name} counts ${count} ready members`,
    async () => {
      assert.equal((await ns.get(allKinds.poddisruptionbudgets, name))?.status?.currentHealthy, count);
    },
    WAIT,
  );

const assertDrainsRefused = async (ns: TestNamespace): Promise<void> => {
  const before = uidsOf(await ns.list(allKinds.pods));
  for (const node of NODES) await assert.rejects(drain(ns, node, 3), REFUSED);
  const pods = await ns.list(allKinds.pods);
  assert.deepEqual(uidsOf(pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined)), before);
};

test(
  'without quorum and without the controller, a drain evicts nothing unless an administrator overrides the budget',
  inNamespace('drain-no-quorum', async (ns) => {
    const clusters = { disk: {}, older: { version: OLDER_VERSION }, memory: { storage: inMemory } };
    const names = Object.keys(clusters);
    for (const [name, spec] of Object.entries(clusters)) await create(ns, name, spec);
    for (const name of names) await ready(ns, name, WAIT);
    const before = await assertSingleCluster(ns, 'disk', 3);
    await withoutRuntime(ns.cluster, async () => {
      await using _ = await partition(ns, ...NODES);
      for (const name of names) await waitForHealthy(ns, name, 0);
      await assertDrainsRefused(ns);
      await ns.kubectl(['delete', 'pod', '-l', LABELS.cluster, '--field-selector=spec.nodeName=n3'], {
        timeoutMs: WAIT.deadlineMs,
      });
      await drain(ns, 'n3', 90);
      for (const name of names) assert.equal((await podsOf(ns, name)).length, 2);
    });
    for (const name of names) await waitForHealthy(ns, name, 3);
    await ready(ns, 'disk', WAIT);
    assert.deepEqual(await assertSingleCluster(ns, 'disk', 3), before);
  }),
);

test(
  'voters that restart during a quorum loss stay protected, also if an earlier release wrote the budget',
  inNamespace('drain-restarted', async (ns) => {
    await create(ns, 'demo');
    await ready(ns, 'demo', WAIT);
    const released = { spec: { selector: { matchLabels: voterSelector('demo'), matchExpressions: null } } };
    await ns.kubectl(['patch', 'pdb', 'demo', '--type=merge', '-p', JSON.stringify(released)]);
    await eventually('the budget is updated', async () => {
      assert.ok((await ns.get(allKinds.poddisruptionbudgets, 'demo'))?.spec?.selector?.matchExpressions);
    });
    await using _ = await partition(ns, ...NODES);
    await waitForHealthy(ns, 'demo', 0);
    await killEtcd((await podOf(ns, 'demo-0')).metadata);
    await ns.kubectl(['delete', 'pod', (await podOf(ns, 'demo-1')).metadata.name, '--grace-period=1']);
    await eventually(
      'both run again, closed to clients',
      async () => {
        for (const member of ['demo-0', 'demo-1']) {
          const { metadata, status } = await podOf(ns, member);
          assert.equal(status?.phase, 'Running');
          assert.notEqual(metadata.labels?.[LABELS.role], ROLE_VOTER);
        }
      },
      WAIT,
    );
    await assertDrainsRefused(ns);

    // Quorum returns while nothing can verify those two, so the third member is the only endpoint.
    await withoutRuntime(ns.cluster, async () => {
      await ns.cluster.faults?.healAll();
      await waitForHealthy(ns, 'demo', 3);
      await assertDrainsRefused(ns);
    });
    await drain(ns, 'n3', 90);
  }),
);

test(
  'the broken member of a cluster with quorum can be evicted, but no other',
  inNamespace('drain-one-broken', async (ns) => {
    await create(ns, 'demo');
    await ready(ns, 'demo', WAIT);
    await withoutRuntime(ns.cluster, async () => {
      await using _ = await partition(ns, 'n3');
      await waitForHealthy(ns, 'demo', 2);
      await assert.rejects(drain(ns, 'n2', 3), REFUSED);
      await drain(ns, 'n3', 90);
      assert.equal((await podsOf(ns, 'demo')).length, 2);
    });
  }),
);

test(
  'a cluster that never bootstrapped blocks no drain',
  inNamespace('drain-unformed', async (ns) => {
    await create(ns, 'demo', { nodeSelector: { 'kubernetes.io/hostname': 'n3' } });
    // Kubernetes ignores budgets for pending Pods.
    const uid = await eventually(
      'the only member with a node runs',
      async () => {
        const running = (await podsOf(ns, 'demo')).find(({ status }) => status?.phase === 'Running');
        assert.ok(running);
        return running.metadata.uid;
      },
      WAIT,
    );
    await drain(ns, 'n3', 90);
    assert.ok(!uidsOf(await podsOf(ns, 'demo')).includes(uid));
  }),
);

test(
  'clusters at rest raise their budgets for a failed node before Kubernetes notices it',
  inNamespace('drain-at-rest', async (ns, t) => {
    const names = ['a', 'b', 'c', 'd'];
    for (const name of names) await create(ns, name);
    for (const name of names) await ready(ns, name);
    // A few polls, after which the clusters leave most followers to each other.
    await pause(45_000);
    const system = useNamespace(ns, systemNamespace);
    const holder = (await system.get(allKinds.leases, runtimeName))?.spec?.holderIdentity ?? '';
    const operatorNode = (await system.get(allKinds.pods, holder))?.spec?.nodeName;
    const node = NODES.findLast((other) => other !== operatorNode) ?? assert.fail();
    await using _ = await partition(ns);
    const began = performance.now();
    await ns.cluster.faults?.cutLink(node);
    await eventually(
      'every budget is raised',
      async () => {
        const budgets = await ns.list(allKinds.poddisruptionbudgets);
        assert.deepEqual(
          budgets.map(({ spec }) => spec?.minAvailable),
          [3, 3, 3, 3],
        );
      },
      WAIT,
    );
    t.diagnostic(`raised after ${Math.round((performance.now() - began) / 1_000)} s`);
    const readiness = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
    assert.equal(await ns.kubectl(['get', 'node', node, '-o', readiness]), 'True');
  }),
);

/** Runs the rows for Services, the NetworkPolicy and the budget against the real Crossplane and API server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf, etcdCluster, getCluster, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { type Kind, MANIFESTS, type Row, TABLE } from '../../simulated/objects/other-hands/table.ts';

/** A burst of edits can open Crossplane's circuit breaker, after which it only polls. */
const WAIT = { deadlineMs: 240_000 };
const KINDS: readonly Kind[] = ['services', 'networkpolicies', 'poddisruptionbudgets'];

/** The whole spec, without the addresses that a recreated Service gets anew. */
const specOf = async (ns: TestNamespace, object: string): Promise<object> => {
  const { spec } = JSON.parse(await ns.kubectl(['get', object, '-o', 'json']));
  const ports = spec.ports?.map((port: object) => ({ ...port, nodePort: undefined }));
  return { ...spec, ports, clusterIP: undefined, clusterIPs: undefined };
};

const patch = (ns: TestNamespace, object: string, change: object): Promise<string> =>
  ns.kubectl(['patch', object, '--type=merge', '-p', JSON.stringify(change)]);

const untilAdded = (ns: TestNamespace, expected: object | undefined): Promise<void> =>
  eventually(
    `status.addedFields is ${JSON.stringify(expected)}`,
    async () => assert.deepEqual((await getCluster(ns, 'demo')).status?.addedFields, expected),
    WAIT,
  );

const runRow = async (ns: TestNamespace, object: string, { restored }: Row): Promise<void> => {
  const before = await specOf(ns, object);
  const untilRestored = (what: string): Promise<void> =>
    eventually(
      `${object} is restored after ${what}`,
      async () => assert.deepEqual(await specOf(ns, object), before),
      WAIT,
    );
  for (const change of restored) {
    await patch(ns, object, change);
    await untilRestored(JSON.stringify(change));
  }
  await ns.kubectl(['delete', object]);
  await untilRestored('its deletion');
};

const evict = (ns: TestNamespace, name: string): Promise<string> =>
  ns.kubectl(['create', '--raw', `/api/v1/namespaces/${ns.namespace}/pods/${name}/eviction`, '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }),
  });

test(
  'edits are taken back or named, a replace removes what it drops, and the budget protects the quorum',
  inNamespace('other-hands', async (ns) => {
    const { tls, auth } = MANIFESTS.full;
    const externalService = { type: 'NodePort' as const, names: ['etcd.example.org'] };
    await ns.apply(etcdCluster('demo', { tls, auth, externalService, networkPolicy: {} }));
    await ready(ns, 'demo', WAIT);
    await eventually('the external Service exists', () => specOf(ns, 'services/demo-external'), WAIT);
    const pods = await podsOf(ns, 'demo');
    await untilAdded(ns, undefined);

    for (const kind of KINDS) {
      const rows = new Map((TABLE[kind] as readonly Row[]).map((row) => [row.name, row]));
      for (const row of rows.values()) await runRow(ns, `${kind}/${row.name}`, row);
    }
    await patch(ns, 'services/demo-client', { spec: { publishNotReadyAddresses: true } });
    await untilAdded(ns, [{ object: 'Service/demo-client', fields: ['spec.publishNotReadyAddresses'] }]);
    await patch(ns, 'services/demo-client', { spec: { publishNotReadyAddresses: null } });
    await untilAdded(ns, undefined);

    await ns.kubectl(['replace', '-f', '-'], { input: JSON.stringify(etcdCluster('demo', { tls, auth })) });
    await eventually(
      'the status says that the external Service was removed',
      async () =>
        assert.equal(
          conditionOf(await getCluster(ns, 'demo'), 'ExternalServiceReady')?.reason,
          'ExternalServiceNotConfigured',
        ),
      WAIT,
    );
    assert.equal(await ns.get(allKinds.services, 'demo-external'), undefined);
    await eventually(
      'the NetworkPolicy is gone',
      async () =>
        assert.equal(
          (await ns.kubectl(['get', 'networkpolicy/demo-members', '--ignore-not-found', '-o', 'name'])).trim(),
          '',
        ),
      WAIT,
    );
    await ready(ns, 'demo', WAIT);
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uidsOf(pods), 'no member has restarted');

    await eventually('the budget allows one eviction', async () =>
      assert.equal((await ns.get(allKinds.poddisruptionbudgets, 'demo'))?.status?.disruptionsAllowed, 1),
    );
    const [first = '', second = ''] = pods.map(({ metadata }) => metadata.name);
    await evict(ns, first);
    await assert.rejects(evict(ns, second), /would violate the pod's disruption budget/);
  }),
);

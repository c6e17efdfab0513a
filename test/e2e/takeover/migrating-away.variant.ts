/**
 * Runs the commands in docs/guides/migrating-away.md, since users who follow it have no operator left to repair a
 * mistake.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { stringify } from 'yaml';
import { assertNoOutage, writer } from '../support/client.ts';
import { createDocsRunner } from '../support/docs-runner.ts';
import { etcdCluster, podsOf, ready, readyEndpointPods, uidsOf } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';

const controllers = async (ns: TestNamespace): Promise<string[]> =>
  (await podsOf(ns, 'demo')).map(({ metadata }) => metadata.ownerReferences?.[0]?.kind ?? 'none').toSorted();

describe('docs/guides/migrating-away.md', () => {
  test(
    'a cluster is detached from the operator and reattached with the same Pods and no lost writes',
    inNamespace('leaving', async (ns, t) => {
      await using reader = await createDocsRunner(ns);
      await writeFile(join(reader.directory, 'claim.yaml'), stringify(etcdCluster('demo')));
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const pods = await podsOf(ns, 'demo');
      await using writes = await writer(ns, 'demo');

      await reader.follow('guides/migrating-away.md', 'Detach a cluster');
      await eventually('each Pod has a ReplicaSet', async () => {
        const found = await controllers(ns);
        if (found.join() !== 'ReplicaSet,ReplicaSet,ReplicaSet') notYet(found.join());
      });
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uidsOf(pods));

      const [lost] = pods;
      await ns.kubectl(['delete', 'pod', lost?.metadata.name ?? '']);
      await eventually('a replacement Pod is serving', async () => {
        const open = await readyEndpointPods(ns, 'demo');
        if (open.length !== 3 || open.includes(lost?.metadata.name ?? '')) notYet(open.join());
      });

      await reader.follow('guides/migrating-away.md', 'Reattach a cluster');
      await ready(ns, 'demo', { deadlineMs: 180_000 });
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
      await assertNoOutage(writes, t);
    }),
  );
});

/**
 * This operator inherits an EtcdCluster whose members another operator created. They must keep serving, and no second
 * cluster may be bootstrapped next to them.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { CommandFailed } from '../../tools/cluster/cluster.ts';
import { cases } from '../../tools/variants.ts';
import { etcdctl } from '../support/client.ts';
import { createDocsRunner } from '../support/docs-runner.ts';
import {
  condition,
  conditionOf,
  etcdCluster,
  getCluster,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
  waitForCleanup,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { createForeignMembers, removeFinalizers } from '../support/foreign-members.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/restore-from-etcdctl.yaml');
const PAUSED = 'crossplane.io/paused';
const patch = (ns: TestNamespace, body: object, ...more: string[]): Promise<string> =>
  ns.kubectl(['patch', 'etcdcluster', 'prod', '--type=merge', '-p', JSON.stringify(body), ...more]);

/** Asserts that only the other operator's Pods and volumes exist, and returns their UIDs. */
const assertUntouched = async (ns: TestNamespace): Promise<string[]> => {
  const [pods, volumes] = [await podsOf(ns, 'prod'), await volumesOf(ns, 'prod')];
  assert.deepEqual([pods.length, volumes.length], [3, 3], 'Pods and volumes with the cluster label');
  assert.ok([...pods, ...volumes].every(({ metadata }) => metadata.deletionTimestamp === undefined));
  return uidsOf([...pods, ...volumes]);
};

const waitForForeignMembers = async (ns: TestNamespace): Promise<void> => {
  const expected = {
    status: 'True',
    reason: 'ForeignMembers',
    pattern: /Pods prod-bq7zk, prod-n4dwp, prod-x7k2p/,
  } as const;
  await condition(() => getCluster(ns, 'prod'), 'Stalled', expected, { deadlineMs: 60_000 });
  // The other operator's members may be serving clients.
  await condition(() => getCluster(ns, 'prod'), 'Available', { status: 'Unknown' });
};

describe('members created by another operator', () => {
  for (const recorded of cases([true], [false])) {
    test(
      `keep serving under an EtcdCluster ${recorded ? 'that has their cluster ID' : 'without a status'}, even if it is deleted and reapplied`,
      inNamespace(recorded ? 'foreign-id' : 'foreign', async (ns, t) => {
        const prod = etcdCluster('prod');
        await ns.apply({ ...prod, metadata: { ...prod.metadata, annotations: { [PAUSED]: 'true' } } });
        const { metadata } = await getCluster(ns, 'prod');
        const names = await createForeignMembers(ns, 'prod', { kind: 'EtcdCluster', name: 'prod', uid: metadata.uid });
        try {
          await ns.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=90s']);
          await etcdctl(ns, 'prod', 'put', 'order', 'from before');
          if (recorded) {
            const status = await etcdctl(ns, 'prod', 'endpoint', 'status', '-w', 'json');
            const decimal = /"cluster_id":(\d+)/.exec(status)?.[1] ?? '';
            await patch(
              ns,
              { status: { clusterID: BigInt(decimal).toString(16) } },
              '--subresource=status',
              `--as=${OPERATOR_ACCOUNTS[0]}`,
            );
            await using reader = await createDocsRunner(ns);
            await reader.follow('guides/from-cozystack-operator.md', '# Migrating from cozystack/etcd-operator', {
              names: { NAME: 'prod' },
            });
          }
          const before = await assertUntouched(ns);

          // From here on, our functions reconcile the EtcdCluster.
          await patch(ns, { metadata: { annotations: { [PAUSED]: null } } });
          await waitForForeignMembers(ns);
          t.diagnostic(conditionOf(await getCluster(ns, 'prod'), 'Stalled')?.message ?? '');
          await pause(10_000);
          assert.deepEqual(await assertUntouched(ns), before);
          assert.match(await etcdctl(ns, 'prod', 'get', 'order'), /from before/);

          if (recorded) {
            // This is the documented way to migrate the data.
            await ns.kubectl(['apply', '-f', EXAMPLE]);
            await ready(ns, 'orders', { deadlineMs: 180_000 });
            assert.match(await etcdctl(ns, 'orders', 'get', 'order'), /from before/);
          }

          await assert.rejects(ns.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']), (error) => {
            assert.ok(error instanceof CommandFailed);
            t.diagnostic(error.message);
            assert.match(error.message, /--cascade=orphan/);
            return true;
          });
          await ns.kubectl(['delete', 'etcdcluster', 'prod', '--cascade=orphan']);
          assert.deepEqual(await assertUntouched(ns), before);
          await ns.apply(prod);
          await waitForForeignMembers(ns);
          assert.deepEqual(await assertUntouched(ns), before);
          assert.match(await etcdctl(ns, 'prod', 'get', 'order'), /from before/);

          // This annotation allows deleting the other operator's members.
          await ns.kubectl(['annotate', 'etcdcluster', 'prod', `${ANNOTATIONS.deleteForeign}=`]);
          await ns.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']);
        } finally {
          await removeFinalizers(ns, names);
        }
        await ns.kubectl(['delete', 'etcdmembers', ...names, '--ignore-not-found']);
        await eventually('their Pods are deleted', async () => {
          if ((await podsOf(ns, 'prod')).length > 0) notYet('they still exist');
        });
        await waitForCleanup(ns, 'prod');
      }),
    );
  }
});

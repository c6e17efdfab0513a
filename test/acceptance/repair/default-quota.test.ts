/**
 * With the default quota, a full database rejects writes before its volume fills up. A tmpfs is used because it
 * enforces its size.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put } from '../../e2e/support/client.ts';
import { conditionOf, etcdCluster, getCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { MIB } from '../../e2e/support/free-space.ts';
import { reachable } from '../../e2e/support/identity.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';

for (const size of ['200Mi', '1Gi']) {
  test(
    `etcd raises NOSPACE on ${size} instead of crashing`,
    inNamespace('quota', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { replicas: 1, storage: { medium: 'Memory', size } }));
      await ready(ns, 'demo');
      const pod = await podOf(ns, 'demo-0');
      const [member] = reachable([pod]);
      assert.ok(member);
      let writes = 0;
      const fill = async (): Promise<void> => {
        for (; ; writes += 1) await put(ns, member, `key-${writes}`, String(writes).padEnd(MIB, '.'));
      };
      // The controller defragments a file with enough free pages and re-enables writes, so keep filling it until that
      // no longer helps.
      const stalled = async (): Promise<void> => {
        await assert.rejects(fill(), /database space exceeded/);
        assert.equal(conditionOf(await getCluster(ns, 'demo'), 'Stalled')?.reason, 'SpaceExhausted');
      };
      await eventually('the data in use fills the quota', stalled, { deadlineMs: 120_000, everyMs: 1_000 });
      t.diagnostic(`${writes} writes of 1 MiB were accepted`);
      const { metadata, status } = await podOf(ns, 'demo-0');
      assert.deepEqual([metadata.uid, status?.containerStatuses?.[0]?.restartCount], [pod.metadata.uid, 0]);
    }),
  );
}

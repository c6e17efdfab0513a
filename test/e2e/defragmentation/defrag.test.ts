/** An EtcdDefrag reclaims the space of deleted keys, one member at a time, under write load. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { writer } from '../support/client.ts';
import { conditionOf, etcdCluster, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { databaseSizes, fragmentDatabase, isInProgress, MIB } from '../support/free-space.ts';
import { recordHistory } from '../support/history.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, inNamespace, onSameCluster } from '../support/namespace.ts';

const EVERY_MINUTE = JSON.stringify({ spec: { schedule: '* * * * *' } });

describe('an EtcdDefrag', () => {
  test(
    'reclaims the space of deleted keys one member at a time without losing an acknowledged write',
    inNamespace('defrag', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      await fragmentDatabase(ns);

      await using history = await recordHistory<EtcdDefrag>(ns.kube, allKinds.etcddefrags, ns);
      await using writes = await writer(ns, 'demo');
      const defrag: EtcdDefrag = {
        apiVersion: API_VERSION,
        kind: 'EtcdDefrag',
        metadata: { name: 'after-a-deletion' },
        spec: { clusterRef: { name: 'demo' }, rule: { freeSpaceAbove: '10Mi' } },
      };
      await ns.apply(defrag);
      const finished = await eventually('the EtcdDefrag has finished', async () => {
        const found = (await ns.get(allKinds.etcddefrags, 'after-a-deletion')) ?? notYet('not found');
        const { phase } = found.status ?? {};
        return phase === 'Complete' || phase === 'Failed' ? found : notYet(`the phase is ${phase}`);
      });
      const { status } = finished;
      t.diagnostic(`${status?.phase}: ${conditionOf(finished, 'Ready')?.message}`);
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);

      assert.equal(status?.phase, 'Complete');
      assert.equal(status.defragmented, 3);
      assert.equal(status.members?.at(-1)?.role, 'leader');
      for (const [member, size] of await databaseSizes(ns))
        assert.ok(size < 10 * MIB, `${member} still has ${size} bytes`);
      assert.equal(history.gaps(), 0, 'the history is complete');
      const inProgress = history.events.map(({ object }) => (object.status?.members ?? []).filter(isInProgress).length);
      assert.equal(Math.max(...inProgress), 1, 'one member at a time');
      assert.deepEqual(written.lost, []);
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'all members keep their identity');

      // The examples refer to a cluster with this name.
      await onSameCluster(
        { ns, t },
        'is created on the schedule of an EtcdDefragPolicy and of the EtcdCluster',
        async () => {
          for (const file of ['defrag.yaml', 'defrag-schedule.yaml']) {
            await ns.kubectl(['apply', '-f', join(root, 'examples', file)]);
          }
          await ns.kubectl(['patch', 'etcddefragpolicy', 'weekly', '--type=merge', '-p', EVERY_MINUTE]);
          await ns.apply(etcdCluster('demo', { defragmentation: { schedule: '* * * * *' } }));
          await eventually(
            'each schedule has completed a run',
            async () => {
              for (const name of ['weekly', 'demo-of-claim']) {
                const { status } = (await ns.get(allKinds.etcddefragpolicies, name)) ?? notYet(`${name} not found`);
                if (status?.lastSuccessfulTime === undefined) notYet(JSON.stringify(status));
              }
            },
            { deadlineMs: 120_000, everyMs: 2_000 },
          );
        },
      );
    }),
  );
});

/** An EtcdDefrag reclaims the space of deleted keys, one member at a time, under write load. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { writer } from '../client.ts';
import { conditionOf, etcdCluster, ready } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { filesOf, isAtWork, MIB, wasteSpace } from '../free-space.ts';
import { follow } from '../history.ts';
import { oneCluster } from '../identity.ts';
import { allKinds, inNamespace, onSameCluster } from '../place.ts';

const EVERY_MINUTE = JSON.stringify({ spec: { schedule: '* * * * *' } });

describe('an EtcdDefrag', () => {
  test(
    'reclaims the space of deleted keys one member at a time without losing an acknowledged write',
    inNamespace('defrag', async (place, t) => {
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      await wasteSpace(place);

      await using history = await follow<EtcdDefrag>(place.kube, allKinds.etcddefrags, place);
      await using writes = await writer(place, 'demo');
      const defrag: EtcdDefrag = {
        apiVersion: API_VERSION,
        kind: 'EtcdDefrag',
        metadata: { name: 'after-a-deletion' },
        spec: { clusterRef: { name: 'demo' }, rule: { freeSpaceAbove: '10Mi' } },
      };
      await place.apply(defrag);
      const ended = await eventually('the EtcdDefrag has finished', async () => {
        const found = (await place.get(allKinds.etcddefrags, 'after-a-deletion')) ?? notYet('not found');
        const { phase } = found.status ?? {};
        return phase === 'Complete' || phase === 'Failed' ? found : notYet(`the phase is ${phase}`);
      });
      const { status } = ended;
      t.diagnostic(`${status?.phase}: ${conditionOf(ended, 'Ready')?.message}`);
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);

      assert.equal(status?.phase, 'Complete');
      assert.equal(status.defragmented, 3);
      assert.equal(status.members?.at(-1)?.role, 'leader');
      for (const [member, size] of await filesOf(place))
        assert.ok(size < 10 * MIB, `${member} still has ${size} bytes`);
      assert.equal(history.gaps(), 0, 'the history is complete');
      const atWork = history.happenings.map(({ object }) => (object.status?.members ?? []).filter(isAtWork).length);
      assert.equal(Math.max(...atWork), 1, 'one member at a time');
      assert.deepEqual(written.lost, []);
      assert.deepEqual(await oneCluster(place, 'demo', 3), before, 'all members keep their identity');

      // The examples refer to a cluster with this name.
      await onSameCluster(
        { place, t },
        'is created on the schedule of an EtcdDefragPolicy and of the EtcdCluster',
        async () => {
          for (const file of ['defrag.yaml', 'defrag-schedule.yaml']) {
            await place.kubectl(['apply', '-f', join(root, 'examples', file)]);
          }
          await place.kubectl(['patch', 'etcddefragpolicy', 'weekly', '--type=merge', '-p', EVERY_MINUTE]);
          await place.apply(etcdCluster('demo', { defragmentation: { schedule: '* * * * *' } }));
          await eventually(
            'each schedule has completed a run',
            async () => {
              for (const name of ['weekly', 'demo-of-claim']) {
                const { status } = (await place.get(allKinds.etcddefragpolicies, name)) ?? notYet(`${name} not found`);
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

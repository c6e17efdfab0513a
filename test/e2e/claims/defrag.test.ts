/** An EtcdDefrag gives the space of deleted keys back, one member after the other, while clients write. */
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
    'gives the space of deleted keys back, never at two members at once, and no acknowledged write is lost',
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
      const ended = await eventually('the run has ended', async () => {
        const found = (await place.get(allKinds.etcddefrags, 'after-a-deletion')) ?? notYet('there is none');
        const { phase } = found.status ?? {};
        return phase === 'Complete' || phase === 'Failed' ? found : notYet(`it is ${phase}`);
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
      assert.deepEqual(await oneCluster(place, 'demo', 3), before, 'every member is the same as before');

      // The examples are for a cluster of this name.
      await onSameCluster({ place, t }, 'is made at each time of an EtcdDefragPolicy, and of the claim', async () => {
        for (const file of ['defrag.yaml', 'defrag-schedule.yaml']) {
          await place.kubectl(['apply', '-f', join(root, 'examples', file)]);
        }
        await place.kubectl(['patch', 'etcddefragpolicy', 'weekly', '--type=merge', '-p', EVERY_MINUTE]);
        await place.apply(etcdCluster('demo', { defragmentation: { schedule: '* * * * *' } }));
        await eventually(
          'a run of each schedule has ended',
          async () => {
            for (const name of ['weekly', 'demo-of-claim']) {
              const { status } = (await place.get(allKinds.etcddefragpolicies, name)) ?? notYet(`${name} is not there`);
              if (status?.lastSuccessfulTime === undefined) notYet(JSON.stringify(status));
            }
          },
          { deadlineMs: 120_000, everyMs: 2_000 },
        );
      });
    }),
  );
});

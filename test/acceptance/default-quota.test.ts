/** With the default quota, a full database refuses writes before its volume is full. A tmpfs is used because it enforces its size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { claim, claimIn, condition, podOf, ready } from '../e2e/claim.ts';
import { put } from '../e2e/client.ts';
import { MIB } from '../e2e/free-space.ts';
import { reachable } from '../e2e/identity.ts';
import { inNamespace } from '../e2e/place.ts';

for (const size of ['200Mi', '1Gi']) {
  test(
    `etcd raises NOSPACE on ${size} instead of crashing`,
    inNamespace('quota', async (place, t) => {
      await place.apply(claim('demo', { replicas: 1, storage: { medium: 'Memory', size } }));
      await ready(place, 'demo');
      const pod = await podOf(place, 'demo-0');
      const [member] = reachable([pod]);
      assert.ok(member);
      let writes = 0;
      const fill = async (): Promise<void> => {
        for (; ; writes += 1) await put(place, member, 'key', String(writes).padEnd(MIB, '.'));
      };
      await assert.rejects(fill(), /database space exceeded/);
      t.diagnostic(`${writes} writes of 1 MiB were accepted`);
      await condition(() => claimIn(place, 'demo'), 'Stalled', { status: 'True', reason: 'SpaceExhausted' });
      const { metadata, status } = await podOf(place, 'demo-0');
      assert.deepEqual([metadata.uid, status?.containerStatuses?.[0]?.restartCount], [pod.metadata.uid, 0]);
    }),
  );
}

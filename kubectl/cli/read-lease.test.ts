import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shardOf } from '../../api/shards.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { startFakeKube } from '../../test/tools/fakes/fake-kube.ts';
import { SYSTEM_NAMESPACE as namespace, RUNTIME } from '../advice/actions.ts';
import { readLastRenewal } from './read-lease.ts';

test('a shard without a controller shows although the other shards renew the main Lease', async (t) => {
  const fake = await startFakeKube();
  t.after(() => fake.close());
  fake.state.namespace(namespace);
  const put = (name: string, spec: object) => fake.state.put(resources.leases, { metadata: { namespace, name }, spec });
  const [start, earlier, now] = ['01', '02', '03'].map((hour) => `2030-01-01T${hour}:00:00.000000Z`);
  const own = shardOf('shop', 2);
  put(RUNTIME, { holderIdentity: 'shards=2', acquireTime: start, renewTime: now });
  put(`${RUNTIME}-${own}`, { renewTime: now });
  assert.equal(await readLastRenewal(fake), start);
  put(`${RUNTIME}-${1 - own}`, { renewTime: earlier });
  assert.equal(await readLastRenewal(fake), earlier);
  assert.equal(await readLastRenewal(fake, 'shop'), now);
});

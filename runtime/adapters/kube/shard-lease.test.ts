import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type Shard, shardOf } from '../../../api/shards.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import { type Kube, KubeError, resources } from '../../ports/kube.ts';
import { fenced } from './fenced.ts';
import { contendForShard, type ShardLease } from './shard-lease.ts';

type Replica = { lease: ShardLease; shard?: Shard | undefined; cutOff: boolean };
const NAMESPACES = Array.from({ length: 30 }, (_, n) => `tenant-${n}`);

const setup = async (t: TestContext) => {
  const fake = await startFakeKube();
  const clock = fakeClock();
  const replicas: Replica[] = [];
  const calls: Promise<unknown>[] = [];
  t.after(async () => {
    await Promise.all(replicas.map(({ lease }) => lease.release()));
    await fake.close();
  });
  const start = (count: number): Replica => {
    const link = { cutOff: false };
    const kube = new Proxy(fake.kube, {
      get:
        (target, method: keyof Kube) =>
        (...args: unknown[]) => {
          if (link.cutOff) return Promise.reject(new KubeError('Unavailable', 'cut off'));
          calls.push(Reflect.apply(target[method], target, args));
          return calls.at(-1);
        },
    });
    const identity = `replica-${replicas.length}`;
    const lease = contendForShard({ kube, clock, namespace: 'default', name: 'runtime', identity, count });
    const replica: Replica = Object.assign(link, { lease });
    void lease.acquired.then((shard) => Object.assign(replica, { shard }));
    replicas.push(replica);
    return replica;
  };
  const leaders = () => replicas.filter(({ lease }) => lease.leads());
  const ownerCounts = () =>
    NAMESPACES.map(
      (name) => leaders().filter(({ shard }) => shard && shardOf(name, shard.count) === shard.index).length,
    );
  /** Lets time pass, and checks twice a second that no namespace has two leaders. */
  const pass = async (seconds: number): Promise<void> => {
    for (let tick = 0; tick < seconds * 2; tick += 1) {
      await clock.advance(500);
      while (calls.length > 0) await Promise.allSettled(calls.splice(0)).then(() => setImmediate());
      assert.ok(Math.max(...ownerCounts()) <= 1, 'two replicas lead one namespace');
    }
  };
  return { fake, start, pass, leaders, isCovered: () => ownerCounts().every((count) => count === 1) };
};

test('a standby takes over the shard of a replica that is cut off, and the other shards keep their leaders', async (t) => {
  const { start, pass, leaders, isCovered } = await setup(t);
  const all = [start(3), start(3), start(3), start(3)];
  await pass(10);
  assert.ok(isCovered());
  const [lost, ...others] = leaders();
  const standby = all.find(({ shard }) => shard === undefined);
  assert.ok(lost && standby);
  lost.cutOff = true;
  await pass(22);
  assert.ok(lost.lease.signal.aborted);
  assert.deepEqual(standby.shard, lost.shard);
  assert.deepEqual(new Set(leaders()), new Set([standby, ...others]));
});

test('a replica that stops hands its shard over without a wait, and leaves the main Lease to the others', async (t) => {
  const { fake, start, pass, leaders, isCovered } = await setup(t);
  for (let n = 0; n < 3; n += 1) start(2);
  await pass(8);
  await leaders()[0]?.lease.release();
  const main = fake.state.get(resources.leases, { namespace: 'default', name: 'runtime' });
  assert.equal(main?.spec?.holderIdentity, 'shards=2');
  await pass(3);
  assert.ok(isCovered());
});

for (const [from, to] of [
  [1, 2],
  [2, 3],
  [3, 2],
  [2, 1],
] as const) {
  test(`a rolling update from ${from} to ${to} shards never has two leaders for a namespace`, async (t) => {
    const { start, pass, isCovered } = await setup(t);
    const old = Array.from({ length: from + 1 }, () => start(from));
    await pass(10);
    for (let n = 0; n <= Math.max(from, to); n += 1) {
      if (n <= to) start(to);
      await pass(20);
      await old[n]?.lease.release();
    }
    await pass(25);
    assert.ok(isCovered());
  });
}

test('a process cannot write once its Lease has expired, even before its timers have fired', async (t) => {
  const { fake } = await setup(t);
  let frozenMs = 0;
  const clock = { ...fakeClock(), elapsed: () => frozenMs };
  const lease = contendForShard({
    kube: fake.kube,
    clock,
    namespace: 'default',
    name: 'runtime',
    identity: 'a',
    count: 2,
  });
  await lease.acquired;
  const kube = fenced(fake.kube, lease.leads);
  const at = { namespace: 'default', name: 'demo' };
  await kube.create(resources.configmaps, { metadata: at });
  frozenMs = 10_000;
  await assert.rejects(kube.delete({ resource: resources.configmaps, ...at }), { reason: 'Cancelled' });
  assert.ok(fake.state.get(resources.configmaps, at));
  await lease.release();
});

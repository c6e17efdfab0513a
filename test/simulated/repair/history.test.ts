/** Old revisions must not stop writes, and are kept for as long as they fit. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { addressURL, PORTS } from '../../../api/names.ts';
import type { EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

const VALUE_BYTES = 256 * 1024;
/** The number of values that fit into the quota. */
const CAPACITY = 40;
const QUOTA = CAPACITY * VALUE_BYTES;
const VALUE = 'x'.repeat(VALUE_BYTES - 16);
const MINUTE = 60_000;

// The simulated etcd reports the quota of the spec only as 3.5.
const specWith = (options: object = {}, more: object = {}): Record<string, unknown> => ({
  version: '3.5.35',
  options: { quotaBackendBytes: QUOTA, ...options },
  ...more,
});

const clientOf = (harness: Harness): EtcdMemberClient =>
  harness.etcd.clients.at({ url: addressURL('http', harness.podOf(0).status?.podIP ?? '', PORTS.client) });

const keptRevisions = async (harness: Harness): Promise<number> => {
  const { hashRevision, compactRevision } = await clientOf(harness).hashKv(0n);
  return Number(hashRevision - compactRevision);
};

const isFull = async (harness: Harness): Promise<boolean> => (await clientOf(harness).status()).errors.length > 0;

/** Writes as etcd does, which raises the alarm instead once the file has reached the quota. */
const write = async (harness: Harness, key: string): Promise<boolean> => {
  const { dbSize, memberId } = await clientOf(harness).status();
  const fits = dbSize + BigInt(VALUE_BYTES) < QUOTA;
  if (fits) await harness.put(key, VALUE);
  else harness.etcd.raiseAlarm(memberId, 'NOSPACE');
  return fits;
};

/** Fills the database before the controller can see any of it. */
const burst = async (harness: Harness, keyOf = (_: number): string => 'same'): Promise<void> => {
  for (let n = 0; await write(harness, keyOf(n)); n += 1);
};

const writeSteadily = async (harness: Harness, count: number, everyMs = 5_000): Promise<void> => {
  for (let n = 0; n < count; n += 1) {
    assert.ok(await write(harness, 'same'), `write ${n} is accepted`);
    await harness.advance(everyMs);
  }
};

const untilWritable = (harness: Harness): Promise<void> =>
  harness.until(async () => !(await isFull(harness)), 'etcd accepts writes', MINUTE);

for (const [what, options] of [
  ['without a retention', {}],
  ['with a retention that is too long', { autoCompactionRetention: '24h' }],
] as const) {
  it(
    `accepts three quotas of overwrites ${what}, and keeps 30% of a quota or more`,
    withCluster(specWith(options), async (harness) => {
      const starts = harness.kubelet.starts.length;
      await writeSteadily(harness, CAPACITY * 0.6);
      assert.equal(harness.steps.get('Compact'), undefined, 'history that fits is kept');
      for (let round = 0; round < 10; round += 1) {
        await writeSteadily(harness, CAPACITY / 4);
        assert.ok((await keptRevisions(harness)) >= CAPACITY * 0.3);
        assert.equal(condition(harness, 'Degraded')?.status, 'False');
        if (round === 5) harness.crash();
      }
      assert.ok(harness.events.some(({ reason }) => reason === 'HistoryCompacted'));
      assert.deepEqual([harness.kubelet.starts.length, harness.steps.get('Defragment')], [starts, undefined]);
      await assertCanary(harness);
    }),
  );
}

it(
  'keeps up with a client that would fill the rest of the quota between two ordinary polls',
  withCluster(specWith({}, { replicas: 1 }), async (harness) => {
    await writeSteadily(harness, 12);
    await harness.advance(1_000);
    await writeSteadily(harness, 3 * CAPACITY, 500);
  }),
);

it(
  'compacts while a member is down',
  withCluster(specWith(), async (harness) => {
    harness.etcd.hang(harness.kubelet.clientURL(harness.podOf(2).metadata.name));
    await writeSteadily(harness, 1.5 * CAPACITY, 1_000);
    harness.etcd.resume(harness.kubelet.clientURL(harness.podOf(2).metadata.name));
    await harness.settled();
  }),
);

it(
  'gets writes going again after every burst, however often, and keeps the newer half',
  withCluster(specWith(), async (harness) => {
    for (let round = 0; round < 5; round += 1) {
      await burst(harness);
      await untilWritable(harness);
      assert.ok((await keptRevisions(harness)) >= CAPACITY * 0.45);
    }
    await harness.settled();
    await assertCanary(harness);
  }),
);

it(
  'frees a burst that follows many small revisions, beside keys that take 80% of the quota',
  withCluster(specWith({}, { replicas: 1 }), async (harness) => {
    for (let n = 0; n < CAPACITY * 0.8; n += 1) await write(harness, `key-${n}`);
    for (let n = 0; n < 500; n += 1) await harness.put('heartbeat', '');
    await burst(harness, () => 'key-0');
    await untilWritable(harness);
    assert.ok(await write(harness, 'key-0'));
  }),
);

it(
  'shrinks the file after a burst that nearly filled it',
  withCluster(specWith(), async (harness) => {
    for (let n = 0; n < CAPACITY * 0.9; n += 1) await write(harness, 'same');
    await harness.advance(MINUTE);
    assert.equal(harness.steps.get('Defragment'), 3);
    assert.equal(condition(harness, 'Degraded')?.status, 'False');
  }),
);

it(
  'keeps the recent revisions of a database that is mostly live keys',
  withCluster(specWith({}, { replicas: 1 }), async (harness) => {
    for (let n = 0; n < CAPACITY * 0.75; n += 1) await write(harness, `key-${n}`);
    await harness.advance(MINUTE);
    const [compactions, kept] = [harness.steps.get('Compact'), await keptRevisions(harness)];
    for (let n = 0; n < 20; n += 1) {
      await harness.put('heartbeat', String(n));
      await harness.advance(10_000);
    }
    assert.deepEqual([harness.steps.get('Compact'), await keptRevisions(harness)], [compactions, kept + 20]);
  }),
);

it(
  'asks the user about a database that is full of live keys, and goes on once some are deleted',
  withCluster(specWith({}, { replicas: 1 }), async (harness) => {
    await burst(harness, (n) => `key-${n}`);
    await harness.until((now) => condition(now, 'Stalled')?.reason === 'SpaceExhausted', 'the user is asked');
    for (let n = 0; n < 10; n += 1) await clientOf(harness).delete(`key-${n}`);
    await untilWritable(harness);
  }),
);

for (const [what, forbid, allow] of [
  ['a retention of 0', specWith({ autoCompactionRetention: '0s' }), { options: { autoCompactionRetention: null } }],
  ['a suspended cluster', { suspend: true }, { suspend: null }],
] as const) {
  it(
    `keeps all revisions for ${what}, until that is removed`,
    withCluster(specWith({}, { replicas: 1 }), async (harness) => {
      harness.edit(forbid);
      await harness.advance(2 * MINUTE);
      await burst(harness);
      await harness.advance(5 * MINUTE);
      assert.deepEqual([harness.steps.get('Compact'), await isFull(harness)], [undefined, true]);
      harness.edit(allow);
      await harness.settled();
      assert.ok(await write(harness, 'same'));
    }),
  );
}

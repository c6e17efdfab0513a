import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createPolling } from './polling.ts';

/** A fleet whose clusters have all been in the same state for `waitedMs`. */
const fleet = (size: number, waitedMs: number) => {
  let now = 0;
  const polling = createPolling(
    () => now,
    () => 0.5,
  );
  for (let n = 0; n < size; n += 1) polling.backOff(`shop/c${n}`, 'stuck', 500);
  now = waitedMs;
  return polling;
};

test('a stuck cluster is polled less often the longer it waits and the more clusters there are', () => {
  const delay = (size: number, waitedMs: number) => fleet(size, waitedMs).backOff('shop/c0', 'stuck', 500);
  assert.deepEqual([delay(300, 3_000), delay(300, 300_000), delay(1_000, 3_600_000)], [500, 30_000, 120_000]);
  assert.equal(delay(3, 3_600_000), 500);
});

test('any progress restores the requested delay', () => {
  assert.equal(fleet(300, 300_000).backOff('shop/c0', 'starting', 500), 500);
});

test('settled clusters are checked every 10 to 120 seconds', () => {
  assert.deepEqual(
    [1, 250, 5_000].map((size) => fleet(size, 0).resyncMs()),
    [10_000, 30_000, 120_000],
  );
});

test('the first polls of a large fleet are spread over the interval', () => {
  const delay = (size: number, waitedMs: number) => fleet(size, waitedMs).backOff('shop/c0', 'stuck', 120_000);
  assert.deepEqual([delay(1_000, 0), delay(1_000, 60_000), delay(3, 0)], [70_000, 120_000, 120_000]);
});

test('clusters that only wait for a lost node share about 16 polls a second, and delay no other cluster', () => {
  const polling = fleet(1_000, 0);
  const delay = (n: number, wantedMs: number, hasLostNode: boolean) =>
    polling.backOff(`shop/c${n}`, 'stuck', wantedMs, hasLostNode);
  assert.equal(delay(0, 2_000, true), 2_000);
  for (let n = 0; n < 500; n += 1) delay(n, 2_000, true);
  assert.equal(delay(0, 2_000, true), 30_000);
  assert.equal(delay(0, 200, true), 200, 'its member is being replaced');
  assert.equal(delay(1, 2_000, false), 2_000, 'its node is back');
  polling.forget('shop/c2');
  assert.equal(delay(3, 2_000, true), 497 * 60);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowdown, startTimeout } from './timeout.ts';

/** The second in which a timeout of ten seconds expires, given the load of two CPUs in each second. */
const expiry = (loadAt: (second: number) => number, reports: string[] = []): number => {
  let second = 0;
  const hasExpired = startTimeout(9_999, {
    currentSlowdown: () => slowdown(loadAt(second), 2),
    now: () => second * 1_000,
    report: (line) => reports.push(`${second}: ${line}`),
  });
  while (!hasExpired()) second += 1;
  return second;
};

test('a timeout expires on time while each process has a CPU', () => {
  assert.deepEqual([expiry(() => 0), expiry(() => 2)], [10, 10]);
});

test('a timeout grows with the load per CPU, up to three times its length', () => {
  assert.deepEqual([expiry(() => 4), expiry(() => 100)], [20, 30]);
});

test('time lost to load stays credited after the load has dropped', () => {
  assert.equal(
    expiry((second) => (second <= 8 ? 4 : 0)),
    14,
  );
});

test('a wait is reported once when it outlasts its nominal timeout, and not if that expires on time', () => {
  const reports: string[] = [];
  expiry(() => 0, reports);
  expiry(() => 4, reports);
  assert.match(reports.join('\n'), /^10: extended the timeout of 9.999 s for the wait at timeout\.test\.ts:\d+$/);
});

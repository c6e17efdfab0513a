import assert from 'node:assert/strict';
import { it } from 'node:test';
import { canBeThrottled, createStatusThrottle } from './status-throttle.ts';

const since = '2026-01-01T00:00:00Z';
const status = (ready: string, degraded: string, more: object = {}) => ({
  observedGeneration: 1,
  conditions: [
    { type: 'Ready', status: ready, lastTransitionTime: since },
    { type: 'Degraded', status: degraded },
  ],
  ...more,
});

it('lets only a new description of an old problem wait', () => {
  const waits = (before: object, after: object, minutes = 5) =>
    canBeThrottled(before, [[before, after]], Date.parse(since) + minutes * 60_000);
  const stuck = status('False', 'False');
  assert.equal(waits(stuck, status('False', 'True', { phase: 'Degraded' })), true);
  assert.equal(waits(stuck, status('False', 'True'), 1), false);
  assert.equal(waits(status('True', 'False'), status('True', 'True')), false);
  assert.equal(waits(stuck, status('True', 'False')), false);
  assert.equal(waits(stuck, status('False', 'True', { observedGeneration: 2 })), false);
  assert.equal(waits(stuck, status('False', 'False', { readyMembers: 1 })), false);
});

it('delays no update of a few clusters, and spreads those of many', () => {
  const reserve = createStatusThrottle();
  const times = Array.from({ length: 23 }, () => reserve(100_000));
  assert.deepEqual(times.slice(19), [100_000, 102_000, 104_000, 106_000]);
  assert.equal(reserve(200_000), 200_000);
});

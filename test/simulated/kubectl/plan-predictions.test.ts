/**
 * Checks about eighty random edits against the predictions of `kubectl etcd plan`. `npm run soak -- edits` runs more.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withCluster } from '../support/canary.ts';
import { checkRandomEdits, EDIT_STARTS, predict, stall } from './plan-predictions.ts';

test('random edits restart, add and remove members, or are rejected, as kubectl etcd plan predicts', async () => {
  const outcomes: string[] = [];
  const seeds = { 'on volumes': [1, 4], 'in memory': [10, 13], stalled: [3, 7] };
  for (const start of EDIT_STARTS)
    for (const seed of seeds[start]) outcomes.push(...(await checkRandomEdits(start, seed, 13)));
  // Guards against seeds whose edits are all no-ops.
  for (const what of ['start', 'new', 'remove', 'refused', 'nothing', 'still stalled']) {
    assert.ok(
      outcomes.some((line) => line.includes(what)),
      `no edit covers: ${what}`,
    );
  }
});

test(
  'scaling a stalled cluster restarts no member, and leaves it stalled',
  withCluster({ replicas: 3 }, async (harness) => {
    await stall(harness);
    const { steps, stops } = predict(harness, { replicas: 5 });
    assert.deepEqual([steps.map((step) => step.do), stops?.reason], [['AddMember', 'AddMember'], 'RolloutFailed']);
    assert.match(predict(harness, { priorityClassName: 'high' }).remarks.join(), /failed with OutOfMemory. Unless/);
  }),
);

/**
 * Checks about fifty random edits against the predictions of `kubectl etcd plan`. `npm run soak -- edits` runs more.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkRandomEdits, EDIT_STORAGE_KINDS } from './plan-predictions.ts';

test('random edits restart, add and remove members, or are rejected, as kubectl etcd plan predicts', async () => {
  const outcomes: string[] = [];
  for (const storage of EDIT_STORAGE_KINDS)
    for (const seed of [10, 13]) outcomes.push(...(await checkRandomEdits(storage, seed, 13)));
  // Guards against seeds whose edits are all no-ops.
  for (const what of ['start', 'new', 'remove', 'refused', 'nothing']) {
    assert.ok(
      outcomes.some((line) => line.includes(what)),
      `no edit covers: ${what}`,
    );
  }
});

/**
 * Checks about fifty random edits against the predictions of `kubectl etcd plan`. `npm run soak -- edits` runs more.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playEdits, WHERES } from './foretold.ts';

test('random edits restart, add and remove members, or are rejected, as kubectl etcd plan predicts', async () => {
  const told: string[] = [];
  for (const where of WHERES) for (const seed of [10, 13]) told.push(...(await playEdits(where, seed, 13)));
  // Guards against seeds whose edits are all no-ops.
  for (const what of ['start', 'new', 'remove', 'refused', 'nothing']) {
    assert.ok(
      told.some((line) => line.includes(what)),
      `no edit covers: ${what}`,
    );
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragmentationMs } from './space.ts';

test('the defragmentation timeout grows with the database size, up to ten minutes', () => {
  assert.equal(defragmentationMs(0n), 60_000);
  assert.equal(defragmentationMs(1_000_000_000n), 260_000);
  assert.equal(defragmentationMs(2n ** 63n - 1n), 600_000);
});

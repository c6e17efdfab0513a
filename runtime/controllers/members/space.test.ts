import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragmentationTimeoutMs } from './space.ts';

test('the defragmentation timeout grows with the database size, up to ten minutes', () => {
  assert.equal(defragmentationTimeoutMs(0n), 60_000);
  assert.equal(defragmentationTimeoutMs(1_000_000_000n), 260_000);
  assert.equal(defragmentationTimeoutMs(2n ** 63n - 1n), 600_000);
});

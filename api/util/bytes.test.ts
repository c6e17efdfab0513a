import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatBytes } from './bytes.ts';

test('formats a size with a single unit and never rounds up', () => {
  assert.deepEqual([0, 1023, 1536, 16n << 20n, 2 ** 31 - 1, 2n << 30n].map(formatBytes), [
    '0 bytes',
    '1023 bytes',
    '1.5 KiB',
    '16 MiB',
    '1.9 GiB',
    '2 GiB',
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYNC_EVERY_BYTES, steadyWriter } from './steady-writes.ts';

test('writes everything despite short writes, and syncs at regular intervals', async () => {
  let written = 0;
  const syncedAt: number[] = [];
  const write = steadyWriter({
    write: async (bytes: Buffer, from: number) => {
      const bytesWritten = Math.min(bytes.length - from, 1_000_000);
      written += bytesWritten;
      return { bytesWritten };
    },
    datasync: async () => void syncedAt.push(written / SYNC_EVERY_BYTES),
  } as never);
  const chunk = Buffer.alloc(SYNC_EVERY_BYTES / 2);
  for (let count = 0; count < 7; count += 1) await write(chunk);
  assert.deepEqual([written / SYNC_EVERY_BYTES, syncedAt], [3.5, [1, 2, 3]]);
});

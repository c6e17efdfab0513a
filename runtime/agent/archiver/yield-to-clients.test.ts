import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Clock } from '../../ports/clock.ts';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import { abortIfBlocked, SourceBlocked } from './yield-to-clients.ts';

const clock: Clock = {
  now: () => 0,
  elapsed: () => 0,
  after: (_, then) => {
    const timer = setImmediate(then);
    return () => clearImmediate(timer);
  },
};

it('ends the transfer only at a timeout, and is more patient after earlier ones', async () => {
  const answers: (EtcdErrorReason | undefined)[] = [undefined, 'Unreachable', 'Timeout', undefined];
  const deadlines: unknown[] = [];
  const get = async (_: string, call?: { deadlineMs?: number | undefined }): Promise<undefined> => {
    deadlines.push(call?.deadlineMs);
    const reason = answers.shift();
    if (reason !== undefined)
      throw new EtcdError({ reason, operation: 'get', url: '', detail: '', mayHaveHappened: false });
  };
  const transfer = new AbortController();
  await abortIfBlocked({ url: 'http://member', get }, clock, transfer, 2);
  assert.ok(transfer.signal.reason instanceof SourceBlocked);
  assert.deepEqual(deadlines, [8_000, 8_000, 8_000]);
});

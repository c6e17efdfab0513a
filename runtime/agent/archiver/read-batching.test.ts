import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ReadBatching } from './read-batching.ts';

test('the archiver sleeps once after a burst of revisions, but not after single ones or during other work', async () => {
  let [now, sleeps] = [0, 0];
  const batching = new ReadBatching({ elapsed: () => now }, () => (sleeps += 1));
  const receive = async (...times: number[]): Promise<void> => {
    for (now of times) batching.onRevision();
    await nextTurn();
  };
  await receive(0, 10, 20);
  await batching.suspendDuring(() => receive(30, 31, 32));
  assert.equal(sleeps, 0);
  await receive(40, 41, 42);
  assert.equal(sleeps, 1);
});

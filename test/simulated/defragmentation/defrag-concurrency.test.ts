import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { createHarness } from '../support/harness.ts';
import { requestDefrag } from './defrag.crashes.ts';

test('a defragmentation waits while the concurrency limit is reached, and counts as one change per member', async () => {
  let attempts = 0;
  const harness = createHarness({
    acquireDefragPermit: () => {
      attempts += 1;
      return attempts < 4 ? undefined : () => {};
    },
  });
  harness.apply({ replicas: 3 });
  await harness.settled();
  requestDefrag(harness, 'now', { rule: { all: true } });
  await harness.until(
    (now) => now.get(defragKind, 'now')?.status?.phase === 'Complete',
    'every member is defragmented',
  );
  await harness.settled();
  assert.equal(attempts, 3 + 3);
  assert.equal(harness.changes.filter((change) => change.startsWith('Defragment')).length, 3);
  harness.close();
});

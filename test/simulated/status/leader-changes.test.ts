import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { createHarness } from '../support/harness.ts';

test('counts only leader changes that the controller did not request, because an alert is based on them', async () => {
  const harness = createHarness();
  harness.apply({ replicas: 3 });
  await harness.settled();
  requestDefrag(harness, 'now', { rule: { all: true } });
  await harness.until(
    (now) => now.get(defragKind, 'now')?.status?.phase === 'Complete',
    'every member is defragmented',
  );
  assert.ok(harness.reconcileLog.some((line) => line.includes('MoveLeader')));
  await harness.settled();
  assert.equal(harness.leaderChanges, 0);
  const { occupied = [], leaderID } = harness.last?.decision.clusterState ?? {};
  const leader = occupied.find(({ memberID }) => memberID === leaderID);
  harness.kubelet.kill(leader?.pod?.name ?? '');
  await harness.settled();
  assert.equal(harness.leaderChanges, 1);
  harness.close();
});

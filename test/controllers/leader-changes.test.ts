import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragKind } from '../../runtime/controllers/defragmentation/status.ts';
import { askForDefrag } from './defrag-scenarios.ts';
import { openStage } from './stage.ts';

test('counts only leader changes that the controller did not request, because an alert is based on them', async () => {
  const stage = openStage();
  stage.apply({ replicas: 3 });
  await stage.settled();
  askForDefrag(stage, 'now', { rule: { all: true } });
  await stage.until((now) => now.get(defragKind, 'now')?.status?.phase === 'Complete', 'every member is defragmented');
  assert.ok(stage.diary.some((line) => line.includes('MoveLeader')));
  await stage.settled();
  assert.equal(stage.leaderChanges, 0);
  const { occupied = [], leaderID } = stage.last?.decision.clusterState ?? {};
  const leader = occupied.find(({ memberID }) => memberID === leaderID);
  stage.kubelet.kill(leader?.pod?.name ?? '');
  await stage.settled();
  assert.equal(stage.leaderChanges, 1);
  stage.close();
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defragKind } from '../../runtime/controllers/defragmentation/status.ts';
import { askForDefrag } from './defrag-scenarios.ts';
import { openStage } from './stage.ts';

test('a defragmentation waits while the concurrency limit is reached, and counts as one change per member', async () => {
  let asked = 0;
  const stage = openStage({
    takeDefragTurn: () => {
      asked += 1;
      return asked < 4 ? undefined : () => {};
    },
  });
  stage.apply({ replicas: 3 });
  await stage.settled();
  askForDefrag(stage, 'now', { rule: { all: true } });
  await stage.until((now) => now.get(defragKind, 'now')?.status?.phase === 'Complete', 'every member is defragmented');
  await stage.settled();
  assert.equal(asked, 3 + 3);
  assert.equal(stage.changes.filter((change) => change.startsWith('Defragment')).length, 3);
  stage.close();
});

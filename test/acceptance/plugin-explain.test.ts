/** Prints what `kubectl etcd explain` says about each fault of docs/faults, for a reader to judge. Needs no real cluster. */

import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { explain } from '../../kubectl/commands/explain.ts';
import { runAs } from '../../kubectl/commands/person.fixture.ts';
import { restore } from '../../kubectl/commands/restore.ts';
import { canaryLives, formed, formedWith } from '../controllers/canary.ts';
import { storeSnapshot } from '../controllers/recovery-stories.ts';
import { CLUSTER, openStage } from '../controllers/stage.ts';
import { FAULTS } from './plugin/faults.ts';

test('each fault in the pages is caused here', async () => {
  const described: string[] = [];
  for await (const page of glob(join(import.meta.dirname, '../../docs/faults/*.md'))) {
    const sections = (await readFile(page, 'utf8')).split(/^## /m).filter((text) => text.includes('\n- **'));
    described.push(...sections.map((text) => text.slice(0, text.indexOf('\n'))));
  }
  assert.deepEqual(Object.keys(FAULTS).toSorted(), described.toSorted());
});

for (const [name, { before = formedWith({ storage: { size: '8Gi' } }), acts, says }] of Object.entries(FAULTS)) {
  test(name, async (t) => {
    const stage = openStage();
    t.after(() => stage.close());
    for (const act of [before, ...acts]) await act(stage);
    const { said } = await runAs(stage, explain, { name: CLUSTER }, { now: stage.clock.now });
    console.log(`=== ${name}\n${said}`);
    assert.match(said, says);
  });
}

test('the restore that explain advises helps if no majority has the same data', async (t) => {
  const stage = openStage();
  t.after(() => stage.close());
  const { acts } = FAULTS['No majority has the same data'] ?? assert.fail('the fault has another name');
  for (const act of [formed, storeSnapshot, ...acts]) await act(stage);
  const given = { name: CLUSTER, rest: ['nightly'], options: { yes: true } };
  const { code, said } = await runAs(stage, restore, given, {
    now: stage.clock.now,
    meanwhile: () => stage.pass(2_000),
  });
  assert.equal(code, 0, said);
  await canaryLives(stage);
});

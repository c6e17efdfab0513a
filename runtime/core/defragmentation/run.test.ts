import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Observed } from '../cluster/observed.ts';
import { classify, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { restoring } from '../restore/restoring.fixture.ts';
import { defragment } from './run.ts';

// All other decisions are covered by test/simulated/scenarios/defragmentation.txt.
it('a defragmentation waits while a restore prepares data that will replace these databases', () => {
  const observed = parseObserved(
    [
      'formed c1',
      'want 1',
      'list 0-aaaaa=a1',
      'defrag now all',
      'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1',
    ].join('\n'),
  );
  const stepFor = (of: Observed): Step | undefined => defragment.evaluate(classify(of) as Listed);
  assert.equal(stepFor(observed)?.do, 'RecordDefrag');
  const { quorum } = observed;
  assert.ok(quorum);
  const during: Observed = { ...observed, quorum: { ...quorum, status: { ...quorum.status, restoring: restoring() } } };
  assert.equal(stepFor(during), undefined);
});

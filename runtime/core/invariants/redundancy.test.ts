import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runCommand } from '../../../test/simulated/scenarios/runner.ts';
import { observe } from '../../../test/simulated/scenarios/simulate.ts';
import { emptySimulation } from '../../../test/simulated/scenarios/simulation.ts';
import { classify } from '../cluster/state.ts';
import { redundancyKept } from './membership.ts';

it('lets a serving member leave first only if it was deleted and a stand-in found no room', () => {
  const sim = emptySimulation();
  const violationAfter = (...commands: string[]): string | undefined => {
    for (const command of commands) runCommand(sim, command);
    return redundancyKept.check(classify(observe(sim)), {
      do: 'BeginOperation',
      kind: 'ReplaceMember',
      target: 'demo-1',
      why: '',
    });
  };
  const violation = '2 of 3 healthy voters would remain without demo-1';
  assert.equal(violationAfter('claim replicas=3', 'run'), violation);
  assert.equal(
    violationAfter('trouble unschedulable full', 'claim class=fast replaceVolumes', 'run', 'turn 300000', 'run'),
    violation,
  );
  assert.equal(violationAfter('delete member demo-1'), undefined);
  assert.equal(violationAfter('run'), violation, 'while a new stand-in is still a learner');
});

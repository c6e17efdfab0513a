import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { play, playAll } from '../scenarios/runner.ts';
import { emptySimulation, REAL_PLANNER } from '../scenarios/simulate.ts';
import { breaks, brokenPlanner } from './breaks.ts';
import { explore, type Sweep, storyOf } from './explorer.ts';
import { fingerprintOf, pack, unpack } from './state.ts';
import { sweeps } from './sweeps.ts';

/**
 * Limits states rather than time, so that the result does not depend on machine load. `npm run soak -- model` explores
 * more.
 */
const STATES = 30;

describe('the model checker', () => {
  for (const sweep of sweeps) {
    it(`finds no violation in the first states of the sweep "${sweep.name}"`, () => {
      const { violation, states } = explore(sweep, REAL_PLANNER, { states: STATES });
      assert.equal(violation, undefined, `${violation?.why}\n${violation?.story}`);
      assert.equal(states, STATES, 'fewer states were explored than requested');
    });
  }

  for (const [name, broken] of Object.entries(breaks)) {
    it(`finds a violation when ${broken.what}`, (t) => {
      const { violation } = explore({ name, ...broken.sweep }, brokenPlanner(broken), { states: 5_000 });
      assert.ok(violation, 'no violation was found');
      t.diagnostic(`after ${violation.moves} moves: ${violation.why}`);
      assert.doesNotMatch(violation.why, /\.ts:\d+/, 'expected a violation, not an unexpected exception');
      assert.ok(violation.story.includes(broken.sweep.prelude[0] ?? ''), violation.story);
    });
  }

  it('writes a counterexample as a scenario that can be replayed', () => {
    const sweep: Sweep = { name: 'x', prelude: ['claim replicas=1', 'run'], edits: [], faults: [], budget: {} };
    const moves = [
      'claim replicas=2',
      'pass',
      'die after=1',
      'turn kubelet',
      'restart demo-0',
      'remember',
      'pass late',
    ];
    const scenario = storyOf(
      sweep,
      moves.map((line) => ({ line })),
      REAL_PLANNER,
      'an example',
      true,
    );
    const { actual, chapters } = playAll(scenario);
    assert.equal(actual, scenario, 'replaying the scenario gives different results');
    assert.ok(chapters.length > moves.length + sweep.prelude.length, 'the fault-free run is missing');
  });

  it('explores every state within a small budget and reports the sweep as complete', () => {
    const [sweep] = sweeps;
    assert.ok(sweep);
    const observed = explore({ ...sweep, budget: { deaths: 1 } }, REAL_PLANNER);
    assert.equal(observed.complete, true);
    assert.equal(observed.violation, undefined);
    assert.deepEqual([...observed.ends.keys()], ['Settled']);
  });
});

describe('the fingerprint of a state', () => {
  const grown = (...directives: readonly string[]) => {
    const w = emptySimulation();
    for (const directive of directives) play(w, directive);
    return w;
  };

  it('ignores member names but reflects other changes', () => {
    const one = grown('claim replicas=1', 'run');
    const renamed = grown(
      'claim replicas=3',
      'turn crossplane',
      'claim replicas=1',
      'turn crossplane',
      'turn collector',
      'run',
    );
    assert.notDeepEqual(one.pods[0]?.name, renamed.pods[0]?.name);
    // The highest revision that the controller has observed is part of the state.
    play(one, 'pass');
    play(renamed, 'pass');
    const print = fingerprintOf(one);
    assert.equal(fingerprintOf(renamed), print);
    assert.equal(fingerprintOf(unpack(pack(one))), print);
    play(one, 'pass');
    assert.equal(fingerprintOf(one), print, 'a no-op reconcile must not change the fingerprint');
    play(one, 'lag demo-0');
    assert.notEqual(fingerprintOf(one), print);
  });
});

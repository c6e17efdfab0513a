import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { play, playAll } from '../scenarios/runner.ts';
import { emptySimulation, REAL_PLANNER } from '../scenarios/simulate.ts';
import { breaks, brokenPlanner } from './breaks.ts';
import { explore, type Sweep, storyOf } from './explorer.ts';
import { fingerprintOf, pack, unpack } from './state.ts';
import { sweeps } from './sweeps.ts';

/** A limit of states and not of time, so that a busy machine finds the same. `npm run soak -- model` tries more. */
const STATES = 30;

describe('the model', () => {
  for (const sweep of sweeps) {
    it(`finds no violation in the first states of the sweep "${sweep.name}"`, () => {
      const { violation, states } = explore(sweep, REAL_PLANNER, { states: STATES });
      assert.equal(violation, undefined, `${violation?.why}\n${violation?.story}`);
      assert.equal(states, STATES, 'the model has tried fewer states');
    });
  }

  for (const [name, broken] of Object.entries(breaks)) {
    it(`finds the damage when ${broken.what}`, (t) => {
      const { violation } = explore({ name, ...broken.sweep }, brokenPlanner(broken), { states: 5_000 });
      assert.ok(violation, 'the model has found no violation');
      t.diagnostic(`after ${violation.moves} moves: ${violation.why}`);
      assert.doesNotMatch(
        violation.why,
        /\.ts:\d+/,
        'the model has to find a violation, and not an exception of the program',
      );
      assert.ok(violation.story.includes(broken.sweep.prelude[0] ?? ''), violation.story);
    });
  }

  it('writes the way to a violation as a scenario that can be played', () => {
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
    assert.equal(actual, scenario, 'playing the scenario gives other results');
    assert.ok(chapters.length > moves.length + sweep.prelude.length, 'the run without new faults is missing');
  });

  it('tries everything that a small budget allows, and reports that the sweep is complete', () => {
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

  it('does not depend on the names of members, but on all else', () => {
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
    // The runtime remembers the newest revision that it has seen, and this is part of the state.
    play(one, 'pass');
    play(renamed, 'pass');
    const print = fingerprintOf(one);
    assert.equal(fingerprintOf(renamed), print);
    assert.equal(fingerprintOf(unpack(pack(one))), print);
    play(one, 'pass');
    assert.equal(fingerprintOf(one), print, 'a pass that changes nothing must not change the fingerprint');
    play(one, 'lag demo-0');
    assert.notEqual(fingerprintOf(one), print);
  });
});

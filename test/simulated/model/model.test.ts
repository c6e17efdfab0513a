import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { runCommand, runScenarioFile } from '../scenarios/runner.ts';
import { REAL_PLANNER } from '../scenarios/simulate.ts';
import { emptySimulation } from '../scenarios/simulation.ts';
import { EXPLORED, STEP_COVERAGE } from '../scenarios/step-coverage.ts';
import { explore, formatScenario, type Sweep } from './explorer.ts';
import { findMisdeclaredSteps, findOversight, GATE_STATES } from './gate.ts';
import { injectedBugs } from './injected-bugs.ts';
import { fingerprintOf, pack, unpack } from './state.ts';
import { sweeps } from './sweeps.ts';

/**
 * Limits states rather than time, so that the result does not depend on machine load. `npm run verify` explores more.
 */
const STATES = 30;

describe('the model checker', () => {
  for (const sweep of sweeps) {
    it(`finds no violation in the first states of the sweep "${sweep.name}"`, () => {
      const { violation, states } = explore(sweep, REAL_PLANNER, { states: STATES });
      assert.equal(violation, undefined, `${violation?.why}\n${violation?.scenario}`);
      assert.equal(states, STATES, 'fewer states were explored than requested');
    });
  }

  for (const bug of Object.values(injectedBugs)) {
    it(`finds a violation when ${bug.description}`, () => assert.equal(findOversight(bug), undefined));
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
    const scenario = formatScenario(
      sweep,
      moves.map((line) => ({ line })),
      REAL_PLANNER,
      'an example',
      true,
    );
    const { actual, entries: chapters } = runScenarioFile(scenario);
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

describe('the gate', () => {
  const explored = Object.entries(STEP_COVERAGE).flatMap(([step, coverage]) => (coverage === EXPLORED ? step : []));

  it('does not accept a bug that does no damage, or other damage than expected', () => {
    const { overrideStep: _, ...harmless } = injectedBugs['expired-early'] ?? assert.fail();
    const sweep = { ...harmless.sweep, prelude: ['claim replicas=1', 'run'] };
    assert.equal(findOversight({ ...harmless, sweep }), 'no violation was found');
    const other = { ...(injectedBugs['expired-early'] ?? assert.fail()), damage: /something else/ };
    assert.match(findOversight(other) ?? '', /^expected \/something else\//);
  });

  it('requires the sweeps to reach exactly the steps that are listed as explored', () => {
    assert.deepEqual(findMisdeclaredSteps(new Set(explored)), []);
    assert.deepEqual(findMisdeclaredSteps(new Set([...explored.filter((step) => step !== 'Fence'), 'Disarm'])), [
      'Fence is listed as explored, but no sweep reaches it',
      'Disarm is reached, but not listed as explored',
    ]);
  });

  it('is described correctly in the docs', () => {
    const read = (path: string): string =>
      readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8').replaceAll(/\s+/g, ' ');
    const page = read('docs/development/model-checker.md');
    const count = `${explored.length} of the planner's ${Object.keys(STEP_COVERAGE).length} steps`;
    const others = Object.entries(STEP_COVERAGE).filter(([, coverage]) => coverage !== EXPLORED);
    const rows = [...Map.groupBy(others, ([, reason]) => reason)].map(
      ([reason, steps]) => `| ${steps.map(([step]) => `\`${step}\``).join(', ')} | ${reason} |`,
    );
    for (const text of [
      count,
      `| Steps that are not explored | Reason | |---|---| ${rows.join(' ')} #`,
      `${GATE_STATES.toLocaleString('en')} states`,
    ])
      assert.ok(page.includes(text), `model-checker.md must contain: ${text}`);
    assert.ok(read('README.md').includes(count), `README.md must contain: ${count}`);
  });
});

describe('the fingerprint of a state', () => {
  const simulate = (...directives: readonly string[]) => {
    const w = emptySimulation();
    for (const directive of directives) runCommand(w, directive);
    return w;
  };

  it('ignores member names but reflects other changes', () => {
    const one = simulate('claim replicas=1', 'run');
    const renamed = simulate(
      'claim replicas=3',
      'turn crossplane',
      'claim replicas=1',
      'turn crossplane',
      'turn collector',
      'run',
    );
    assert.notDeepEqual(one.pods[0]?.name, renamed.pods[0]?.name);
    // The highest revision that the controller has observed is part of the state.
    runCommand(one, 'pass');
    runCommand(renamed, 'pass');
    const fingerprint = fingerprintOf(one);
    assert.equal(fingerprintOf(renamed), fingerprint);
    assert.equal(fingerprintOf(unpack(pack(one))), fingerprint);
    runCommand(one, 'pass');
    assert.equal(fingerprintOf(one), fingerprint, 'a no-op reconcile must not change the fingerprint');
    runCommand(one, 'lag demo-0');
    assert.notEqual(fingerprintOf(one), fingerprint);
  });
});

import assert from 'node:assert/strict';
import type { Cases } from '../in-worker.ts';
import { runScenario, sampleCrashPoints } from './crashes.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';

/**
 * Reruns the scenario until the controller has crashed at all of its writes. The final state must always be the same.
 */
const runWithCrashes = async (scenario: Scenario): Promise<void> => {
  const { finalState, writes } = await runScenario(scenario);
  assert.ok(writes.length > 0, 'the controller writes something in this scenario');
  let remaining = sampleCrashPoints(writes);
  while (remaining.size > 0) {
    const { finalState: found, crashes } = await runScenario(scenario, remaining);
    assert.ok(crashes.length > 0, `the scenario does not reach these crash points: ${[...remaining].join('; ')}`);
    assert.deepEqual(found, finalState, `crashed ${crashes.join('; ')}`);
    remaining = new Set([...remaining].filter((crashPoint) => !crashes.includes(crashPoint)));
  }
};

export const cases: Cases = new Map(
  scenarios.map((scenario) => [
    scenario.name,
    async () => void (await (scenario.skipCrashes === true ? runScenario(scenario) : runWithCrashes(scenario))),
  ]),
);

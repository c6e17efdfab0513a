import assert from 'node:assert/strict';
import type { Cases } from '../apart.ts';
import { deathsOf, runScenario } from './deaths.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';

/**
 * Reruns the scenario until the controller has crashed at all of its writes. The final state must always be the same.
 */
const playWithDeaths = async (scenario: Scenario): Promise<void> => {
  const { ending, writes } = await runScenario(scenario);
  assert.ok(writes.length > 0, 'the controller writes something in this scenario');
  let left = deathsOf(writes);
  while (left.size > 0) {
    const { ending: found, died } = await runScenario(scenario, left);
    assert.ok(died.length > 0, `the scenario does not reach these crash points: ${[...left].join('; ')}`);
    assert.deepEqual(found, ending, `crashed ${died.join('; ')}`);
    left = new Set([...left].filter((death) => !died.includes(death)));
  }
};

export const cases: Cases = new Map(
  scenarios.map((scenario) => [
    scenario.name,
    async () => void (await (scenario.immortal === true ? runScenario(scenario) : playWithDeaths(scenario))),
  ]),
);

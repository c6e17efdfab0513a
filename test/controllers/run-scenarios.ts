import assert from 'node:assert/strict';
import type { Cases } from '../apart.ts';
import { deathsOf, runScenario } from './deaths.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';

/** Plays the story again until the runtime has died at all its writes. The end must always be the same. */
const playWithDeaths = async (scenario: Scenario): Promise<void> => {
  const { ending, writes } = await runScenario(scenario);
  assert.ok(writes.length > 0, 'the runtime writes something in this story');
  let left = deathsOf(writes);
  while (left.size > 0) {
    const { ending: found, died } = await runScenario(scenario, left);
    assert.ok(died.length > 0, `the story does not reach these deaths: ${[...left].join('; ')}`);
    assert.deepEqual(found, ending, `died ${died.join('; ')}`);
    left = new Set([...left].filter((death) => !died.includes(death)));
  }
};

export const cases: Cases = new Map(
  scenarios.map((scenario) => [
    scenario.name,
    async () => void (await (scenario.immortal === true ? runScenario(scenario) : playWithDeaths(scenario))),
  ]),
);

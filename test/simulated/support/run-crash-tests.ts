import assert from 'node:assert/strict';
import type { Cases } from '../../tools/cases.ts';
import type { CrashTest } from './crash-test.ts';
import { crashTests } from './crash-tests.ts';
import { runCrashTest, sampleCrashPoints } from './crashes.ts';

/**
 * Reruns the test until the controller has crashed at all of its writes. The final state must always be the same.
 */
const runWithCrashes = async (crashTest: CrashTest): Promise<void> => {
  const { finalState, writes } = await runCrashTest(crashTest);
  assert.ok(writes.length > 0, 'the controller writes something in this test');
  let remaining = sampleCrashPoints(writes);
  while (remaining.size > 0) {
    const { finalState: found, crashes } = await runCrashTest(crashTest, remaining);
    assert.ok(crashes.length > 0, `the test does not reach these crash points: ${[...remaining].join('; ')}`);
    assert.deepEqual(found, finalState, `crashed ${crashes.join('; ')}`);
    remaining = new Set([...remaining].filter((crashPoint) => !crashes.includes(crashPoint)));
  }
};

export const cases: Cases = new Map(
  crashTests.map((crashTest) => [
    crashTest.name,
    async () => void (await (crashTest.skipCrashes === true ? runCrashTest(crashTest) : runWithCrashes(crashTest))),
  ]),
);

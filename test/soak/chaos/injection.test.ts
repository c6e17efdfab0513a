import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { findDataRisk } from './data-guard.ts';
import { performActions } from './injector.ts';
import { sample } from './recording.fixture.ts';
import { runChaos } from './run.ts';
import { CHANGES, FAULTS, planActions } from './schedule.ts';

describe('chaos', () => {
  test('follows the seed, and has every kind of action within six minutes', () => {
    const actions = planActions(2, 6);
    assert.deepEqual(planActions(2, 60).slice(0, actions.length), actions);
    assert.notDeepEqual(planActions(6, 6), actions);
    assert.deepEqual(new Set(actions.map(({ kind }) => kind)), new Set([...FAULTS, ...CHANGES, 'take-over']));
  });

  test('destroys data only while all voters are known to have theirs', () => {
    const risk = (members: string, destroyed = 'z', now = 0) =>
      findDataRisk(sample(0, members), new Set([destroyed]), now);
    assert.equal(risk('a1* b2 c3'), undefined);
    assert.equal(risk('a1* b2 c3', 'b'), 'the previous victim is still a voter');
    assert.equal(risk('a1* b2 c3', 'z', 9_000), 'the membership is unknown');
    assert.equal(risk('a1* b2 c3-'), 'a voter is down');
    assert.equal(risk('a1* b2'), 'there are fewer than three voters');
  });

  test('skips a conflicting fault, and undoes the others when it is stopped, even a failed one', async () => {
    const stop = new AbortController();
    const outcomes: string[] = [];
    const undone = new Set<number>();
    await performActions(
      [0, 1, 2].map((id) => ({ id, kind: 'unplug', afterMs: 0, durationMs: 60_000, choice: 0 })),
      {
        prepare: ({ id }) => ({
          locks: [`n${id % 2}`],
          inject: async () => assert.equal(id, 0),
          undo: async () => undone.add(id),
        }),
        onRecord: ({ id, outcome }) => {
          outcomes[id] = outcome;
          stop.abort();
        },
        onError: assert.ifError,
        maxDelayMs: 0,
        signal: stop.signal,
      },
    );
    assert.deepEqual(outcomes, ['applied', 'failed', 'skipped']);
    assert.deepEqual(undone, new Set([0, 1]));
  });

  test('refuses any cluster but the local one', () =>
    // With no minutes, the run would not start even if this check were broken.
    assert.rejects(
      runChaos({ seed: 1, minutes: 0, staleReads: false }, { KUBECONFIG: '/nonexistent' }),
      /only on the local test cluster/,
    ));
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildConditions, type ConditionValue } from './conditions.ts';

const at = (time: string): number => Date.parse(time);
const value: ConditionValue = { status: 'False', reason: 'Starting', message: 'its Pod is starting' };
const first = buildConditions(undefined, at('2026-01-01T00:00:00Z'), 1, { Ready: value });

describe('a condition', () => {
  it('keeps its transition time if only reason and message change', () => {
    const next = { ...value, reason: 'Restarting', message: 'its Pod is terminating' } as const;
    assert.deepEqual(buildConditions(first, at('2026-01-01T01:00:00Z'), 2, { Ready: next }), [
      { type: 'Ready', ...next, lastTransitionTime: '2026-01-01T00:00:00.000Z', observedGeneration: 2 },
    ]);
  });

  it('gets a new transition time when its status changes', () => {
    const [turned] = buildConditions(first, at('2026-01-01T01:00:00Z'), 1, { Ready: { ...value, status: 'True' } });
    assert.equal(turned?.lastTransitionTime, '2026-01-01T01:00:00.000Z');
  });

  it('does not take the transition time of a condition of another type', () => {
    const [other] = buildConditions(first, at('2026-01-01T01:00:00Z'), 1, { Synced: value });
    assert.equal(other?.lastTransitionTime, '2026-01-01T01:00:00.000Z');
  });

  it('truncates a long message to the length that the API allows', () => {
    const [long] = buildConditions(undefined, 0, 1, { Ready: { ...value, message: 'x'.repeat(5_000) } });
    assert.equal(long?.message?.length, 1_000);
    assert.match(long?.message ?? '', /…$/);
  });

  it('contains no lone surrogates, which the API server would replace', () => {
    for (const message of ['😀'.repeat(600), '😀'.slice(0, 1)]) {
      const [short] = buildConditions(undefined, 0, 1, { Ready: { ...value, message: `.${message}` } });
      assert.ok(short?.message?.isWellFormed());
    }
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, mergeRepeats } from '../timeline/model.ts';
import { toPageEvents } from './events.ts';

const time = (second: number): string => new Date(Date.parse('2026-01-01T00:00:00Z') + second * 1_000).toISOString();

const entry = (second: number, what: string, why: string): Entry => ({ at: time(second), what, why, isTrouble: false });

test('titles reasons and operations in words, newest first, and leaves other titles alone', () => {
  const entries = [
    entry(0, 'RollingOut', 'a'),
    { ...entry(1, 'AddMember demo-1', 'b'), until: time(13) },
    entry(2, 'Snapshot nightly', 'c'),
  ];
  assert.deepEqual(toPageEvents(entries), [
    { at: time(2), title: 'Snapshot nightly', detail: 'c', isWarning: false },
    { at: time(1), title: 'Add member demo-1', detail: 'b', durationMs: 12_000, isWarning: false },
    { at: time(0), title: 'Rolling update', reason: 'RollingOut', detail: 'a', isWarning: false },
  ]);
});

test('merges events that differ only in a timestamp, and keeps the latest message', () => {
  const retained = (second: number): Entry => entry(second, 'VolumesRetained', `until ${time(second + 3_600.25)}`);
  const events = toPageEvents(mergeRepeats([retained(0), entry(1, 'Deleting', 'x'), retained(1), retained(2)]));
  assert.deepEqual(
    events.map(({ at, detail, durationMs }) => [at, detail, durationMs]),
    [
      [time(1), 'x', undefined],
      [time(0), 'until 2026-01-01 01:00:02 UTC', 2_000],
    ],
  );
});

test('does not merge different members, separate incidents or operations', () => {
  const pairs = [
    [entry(0, 'NodeLost', 'demo-0'), entry(0, 'NodeLost', 'demo-1')],
    [entry(0, 'NodeLost', 'demo-0'), entry(61, 'NodeLost', 'demo-0')],
    [entry(0, 'AddMember demo-1', 'abandoned'), entry(5, 'AddMember demo-1', 'abandoned')],
  ];
  assert.deepEqual(
    pairs.map((pair) => mergeRepeats(pair).length),
    [2, 2, 2],
  );
});

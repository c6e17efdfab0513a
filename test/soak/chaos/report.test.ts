import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resolveHistory } from './history.ts';
import { event, fault, passing, put } from './recording.fixture.ts';
import type { Recording, RuntimeExit, RuntimeLine, SnapshotRecord, WatchEvent } from './records.ts';
import { createReport, type KeyResults } from './report.ts';
import { parseRuntimeLog } from './runtime-checks.ts';

type Change = Partial<Recording>;
const failures = (change: Change, results: KeyResults = { k: 'Ok' }): string =>
  createReport({ ...passing, ...change }, results).failures.join('\n');
const watched = (...n2: WatchEvent[]): Change => ({ watches: { ...passing.watches, n2 } });
const stored = (hash: number, ...keys: WatchEvent[]): Change => ({
  data: [...passing.data, { pod: 'c', revision: 3, hash, keys }],
});
const exited = (exitCode: number, more: Partial<RuntimeExit> = {}): Change => ({
  exits: [
    { startedAt: 0, at: 1_000, pod: 'runtime', node: 'n1', exitCode, reason: 'Error', podDeleted: false, ...more },
  ],
});
const logged = (more: Partial<RuntimeLine>): Change => ({
  runtimeLog: [...passing.runtimeLog, { at: 1_000, pod: 'runtime', level: 30, msg: '', ...more }],
});
const tested = (more: Partial<SnapshotRecord['proof']>): Change => ({
  snapshots: [
    { name: 's', phase: 'Complete', proof: { request: '', result: 'Passed', reason: '', time: '', ...more } },
  ],
});
const lostLease = { ...exited(1), ...logged({ why: 'lease lost' }) };
const unknown = put(4, 400, { outcome: 'unknown' });

describe('the verdict of a chaos run', () => {
  const good: Record<string, Change> = {
    'a tested snapshot': tested({}),
    'an unknown write that never happened': { history: [...passing.history, unknown] },
    'an injected kill': exited(137),
    'a power loss': { ...exited(255), actions: [fault('power-off', { nodes: ['n1'] })] },
    'an exit without an API server or a log': {
      ...exited(1),
      actions: [fault('stop-api-server'), fault('stop-kubelet', { nodes: ['n1'] })],
    },
    'a Lease lost without an API server': { ...lostLease, actions: [fault('stop-api-server')] },
  };
  for (const [name, change] of Object.entries(good)) test(`accepts ${name}`, () => assert.equal(failures(change), ''));

  const bad: Record<string, [Change, RegExp]> = {
    'a gap in a watch': [watched(event(3)), /n2 .* instead of revision 2/],
    'a repeated event': [watched(event(2), event(2), event(3)), /instead of revision 3/],
    'a short watch': [watched(event(2)), /n2 missed the acknowledged write k=v3/],
    'an invented event': [watched(event(2), event(3), event(4)), /no client had written/],
    'a write applied twice': [watched(event(2), event(3), { ...event(3), revision: 4 }), /applied twice/],
    'watches that disagree': [watched({ ...event(3), revision: 2 }), /another watch/],
    'revisions against real time': [{ history: [put(3, 100), put(2, 200, { key: 'other' })] }, /was written after/],
    'a lost write': [stored(1, event(2)), /c has k=v2 at revision 2 instead of k=v3/],
    'a lost key': [stored(1), /c has nothing/],
    'different hashes': [stored(2, event(3)), /hashes differ/],
    'unread data': [{ data: [] }, /not read/],
    'a bad snapshot': [tested({ result: 'Failed' }), /did not pass/],
    'a bad archive': [tested({ archive: { result: 'Different', message: '' } }), /archive does not match/],
    'an invariant violation': [logged({ veto: 'no quorum' }), /InvariantBroken/],
    'a fatal log line': [logged({ level: 60 }), /crashed/],
    'a crash during a fault': [{ ...exited(1), actions: [fault('stop-api-server')] }, /exited with 1/],
    'a crash of the container after one that lost its Lease': [
      { ...lostLease, ...exited(1, { startedAt: 2_000, at: 3_000 }), actions: [fault('stop-api-server')] },
      /exited with 1/,
    ],
    'a stack trace': [
      { runtimeLog: parseRuntimeLog('p', '1970-01-01T00:00:02.123456789Z stderr F Node.js v24.0.0', passing.run) },
      /p crashed/,
    ],
    'a Lease lost without a cause': [lostLease, /exited with 1/],
    'a kill of another Pod': [exited(137, { pod: 'other' }), /exited with 137/],
    'a kill at another time': [exited(137, { at: 60_000 }), /exited with 137/],
    'running out of memory': [exited(137, { reason: 'OOMKilled' }), /OOMKilled/],
    'a missing log': [{ runtimeLog: [] }, /not recorded/],
    'only skipped faults': [{ actions: [fault('drain', { outcome: 'skipped' })] }, /no fault took effect/],
    'an empty history': [{ history: [] }, /no get succeeded/],
    'an outage that never ends': [{ run: { ...passing.run, to: 9_000 } }, /8.7 s without writes/],
    'a cluster that stays broken': [{ run: { ...passing.run, errors: ['not whole'] } }, /not whole/],
  };
  for (const [name, [change, expected]] of Object.entries(bad))
    test(`rejects ${name}`, () => assert.match(failures(change), expected));

  test('requires Ok from Porcupine, and Illegal in a control run', () => {
    const control = { run: { ...passing.run, staleReads: true } };
    assert.match(failures({}, { k: 'Illegal' }), /not linearizable/);
    assert.match(failures({}, { k: 'Unknown' }), /timed out/);
    assert.match(failures(control, { j: 'Ok', k: 'Unknown' }), /did not detect/);
    assert.equal(failures(control, { k: 'Illegal' }), '');
  });

  test('ends an unknown write when it was first watched, and drops it otherwise', () => {
    const history = [unknown, put(5, 500, { outcome: 'unknown' })];
    const { k } = resolveHistory({ history, watches: { n1: [event(4, 700)], n2: [event(4, 800)] } });
    assert.deepEqual(
      k?.map((operation) => [operation.value, operation.return]),
      [['v4', 700_000]],
    );
  });

  test("joins split log lines, and ignores other clusters' lines", () => {
    const log = ['ns', 'other']
      .map((ns) => `t stdout P {"time":"1970-01-01T00:00:02Z","ve\nt stdout F to":"x","cluster":"${ns}/demo"}\n`)
      .join('');
    assert.deepEqual(
      parseRuntimeLog('p', log, passing.run).map(({ at, veto }) => [at, veto]),
      [[2_000, 'x']],
    );
  });
});

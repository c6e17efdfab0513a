import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Cause, findOutages } from './outages.ts';
import { fault, passing, put, sample } from './recording.fixture.ts';
import type { ActionRecord } from './records.ts';

const WHOLE = 'a1* b2 c3';
const power = fault('power-off', { nodes: ['n1'] });
const kill = fault('kill-etcd', { pod: 'b', to: 900 });
const healed = fault('cut-link', { nodes: ['n2', 'n3'], from: -28_000, to: 0 });
const slow = fault('slow-disk', { pod: 'b' });
const hang = fault('hang-disk', { pod: 'b', uid: 'b' });
const api = fault('stop-api-server');
const FAULTS: Cause = 'lost majority (faults alone)';
const SILENT: Cause = 'clients on a silent member';
const OPERATOR: Cause = 'lost majority (operator step contributed)';

/** Writes stop after the first second. Each phase is a sample and its length in seconds. Another leader has a new term. */
const classify = (actions: ActionRecord[], before: string, ...phases: (readonly [string, number])[]): Cause[] => {
  const samples = [[before, 1] as const, ...phases]
    .flatMap(([text, seconds]) => Array<string>(seconds * 2).fill(text))
    .map((text, index) => sample(index * 500, text, text.indexOf('*')));
  const run = { ...passing.run, to: samples.length * 500 };
  return findOutages({ ...passing, run, actions, samples, history: [put(2, 900)] }).map(({ cause }) => cause);
};

const cases: Record<string, [Cause, ...Parameters<typeof classify>]> = {
  'a dead leader': ['leader election', [power], WHOLE, ['a1- b2 c3', 2], ['a1- b2* c3', 1]],
  'a leadership transfer': ['leader election', [], WHOLE, ['a1 b2* c3', 2]],
  'two faults': [FAULTS, [power, kill], WHOLE, ['a1- b2- c3', 20], [WHOLE, 5]],
  'a partition and a kill': [
    FAULTS,
    [fault('partition', { nodes: ['n1', 'n2', 'n3'] }), kill],
    WHOLE,
    ['a1 b2- c3', 9],
  ],
  'a link that was just healed': [FAULTS, [power, healed], WHOLE, ['a1- b2 c3', 20]],
  'a link that stays silent': ['unexplained', [power, healed], WHOLE, ['a1- b2 c3', 50]],
  'a fault and an eviction': [FAULTS, [power, fault('drain', { nodes: ['n2'] })], WHOLE, ['a1- b2e c3', 9]],
  'a fault during a rollout': [OPERATOR, [power], WHOLE, ['a1- b2x c3', 9]],
  'a fault after a removal': [OPERATOR, [power], 'a1* b2 c3 d1 e2', ['a1- b2 c3 d1-', 9]],
  'a majority that the operator stopped': ['unexplained', [], WHOLE, ['a1x b2x c3', 9]],
  'a healthy cluster during a fault': ['unexplained', [kill], WHOLE, ['a1* b2- c3', 2]],
  'a slow follower that the majority needs': ['slow disk', [power, slow], 'a1- b2 c3*', ['a1- b2 c3*', 2]],
  'a slow leader': ['slow disk', [slow], 'a1 b2* c3', ['a1 b2* c3', 2]],
  'a slow follower that nobody waits for': ['unexplained', [slow], WHOLE, [WHOLE, 2]],
  'a disk that is fast again': ['unexplained', [{ ...slow, from: 0, to: 500 }], 'a1 b2* c3', ['a1 b2* c3', 2]],
  'a long wait for a slow disk': ['unexplained', [slow], 'a1 b2* c3', ['a1 b2* c3', 9]],
  'a follower whose disk hangs': [SILENT, [hang], WHOLE, ['a1* b2- c3', 2]],
  'a frozen follower': [SILENT, [fault('freeze-etcd', { pod: 'b' })], WHOLE, ['a1* b2- c3', 2]],
  'a follower without power': [SILENT, [{ ...power, nodes: ['n2'] }], WHOLE, ['a1* b2- c3', 2]],
  'an unplugged follower': [SILENT, [fault('unplug', { nodes: ['n2'] })], WHOLE, ['a1* b2- c3', 2]],
  'a partitioned follower': [SILENT, [fault('partition', { nodes: ['n2', 'n1', 'n3'] })], WHOLE, [WHOLE, 2]],
  'a follower cut off from the leader': [SILENT, [fault('cut-link', { nodes: ['n1', 'n2'] })], WHOLE, [WHOLE, 2]],
  'a long wait for a silent follower': ['unexplained', [hang], WHOLE, ['a1* b2- c3', 4]],
  'a follower that went silent earlier': ['unexplained', [{ ...hang, from: -5_000 }], 'a1* b2- c3', ['a1* b2- c3', 2]],
  'a follower that goes silent later': ['unexplained', [{ ...hang, from: 2_500 }], WHOLE, [WHOLE, 2]],
  'a disk that did not hang': ['unexplained', [{ ...hang, outcome: 'skipped' }], WHOLE, [WHOLE, 2]],
  'a node without voters that loses power': ['unexplained', [power], 'a2* b2 c3', ['a2* b2 c3', 2]],
  'a hung disk that the majority needs, on a member that responds': [FAULTS, [hang], 'a1* b2', ['a1* b2', 15]],
  'a hung disk that works again': ['unexplained', [{ ...hang, to: 2_000 }], 'a1* b2', ['a1* b2', 15]],
  'a hung disk of a former Pod': ['unexplained', [{ ...hang, uid: 'former' }], 'a1* b2', ['a1* b2', 15]],
  'a member that died by itself': ['unexplained', [power], WHOLE, ['a1- b2- c3', 9]],
  'a skipped fault': ['unexplained', [power, { ...kill, outcome: 'skipped' }], WHOLE, ['a1- b2- c3', 9]],
  'members that stay down': ['unexplained', [power, kill], WHOLE, ['a1- b2- c3', 130]],
  'an endless election': ['unexplained', [power], WHOLE, ['a1- b2 c3', 20], ['a1- b2* c3', 1]],
  'a long wait after an election': ['unexplained', [power], WHOLE, ['a1- b2 c3', 1], ['a1- b2* c3', 9]],
  'a long wait after the majority is back': ['unexplained', [power, kill], WHOLE, ['a1- b2- c3', 5], [WHOLE, 20]],
  'a majority that returns without an API server': [
    'lost majority (prolonged by an API server outage)',
    [power, kill, api],
    WHOLE,
    ['a1- b2- c3', 5],
    [WHOLE, 60],
  ],
  'a long wait after the API server is back': [
    'unexplained',
    [power, kill, api],
    WHOLE,
    ['a1- b2- c3', 5],
    [WHOLE, 90],
  ],
  'an API server outage alone': ['unexplained', [api], WHOLE, [WHOLE, 15]],
};

describe('a period without writes', () => {
  test('without endpoints is explained only if the majority was on a node that was just unplugged', () => {
    const samples = [0, 1, 2, 3, 4, 5].map((second) => ({ ...sample(second * 1_000, 'a1* b1 c3'), endpoints: 0 }));
    const after = (node: string, to: number) =>
      findOutages({
        ...passing,
        run: { ...passing.run, to: 5_000 },
        samples,
        actions: [fault('unplug', { nodes: [node], from: to - 25_000, to })],
      })[0]?.cause;
    assert.equal(after('n1', 0), FAULTS);
    assert.equal(after('n3', 0), 'unexplained');
    assert.equal(after('n1', -30_000), 'unexplained');
  });

  for (const [name, [cause, ...input]] of Object.entries(cases)) {
    test(`with ${name} is classified as ${cause}`, () => assert.deepEqual(classify(...input), [cause]));
  }
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved, START } from '../../../test/simulated/scenarios/notation.ts';
import { type ClusterState, classify, type Slot } from '../cluster/state.ts';
import { plan } from '../plan.ts';
import { quorumStatus } from '../report/report.ts';
import { holdRepair, MAX_REPAIRS, mayRepair, withRepair } from './repair-budget.ts';

/** A cluster whose slot 0 failed `since` seconds ago, or is healthy. */
const clusterState = (records: string, slot = 'reason=DataCorrupt since=10'): ClusterState =>
  classify(
    parseObserved(
      `formed c1\nwant 1\n${records}\nslot 0 inc=aaaaa id=a1 phase=Restarting ${slot} | volume aaaaa id=a1`,
    ),
  );
const first = (s: ClusterState): Slot => {
  const [slot] = s.slots;
  assert.ok(slot);
  return slot;
};
const may = (records: string, slot?: string): unknown => {
  const s = clusterState(records, slot);
  return mayRepair(s, first(s), 'DataCorrupt');
};

describe('the repair budget', () => {
  it('allows the first repair immediately', () => {
    assert.deepEqual(may(''), { may: 'begin' });
    assert.equal(holdRepair(clusterState(''), first(clusterState('')), 'DataCorrupt', 'why'), undefined);
  });

  it('counts each member and each cause separately', () => {
    assert.deepEqual(may('repaired demo-1 DataCorrupt count=3'), { may: 'begin' });
    assert.deepEqual(may('repaired demo-0 VolumeEmpty count=3'), { may: 'begin' });
  });

  for (const [count, seconds] of [
    [1, 60],
    [2, 240],
  ] as const) {
    it(`waits ${seconds} seconds after repair ${count} did not help`, () => {
      const at = START + 1_000;
      assert.deepEqual(may(`repaired demo-0 DataCorrupt count=${count} ago=${seconds - 1}`), {
        may: 'later',
        at,
        count,
      });
      assert.deepEqual(may(`repaired demo-0 DataCorrupt count=${count} ago=${seconds}`), { may: 'begin' });
    });
  }

  it(`requires manual action after ${MAX_REPAIRS} failed repairs, however much time passes`, () => {
    const exhausted = { may: 'not', count: MAX_REPAIRS };
    assert.deepEqual(may(`repaired demo-0 DataCorrupt count=${MAX_REPAIRS} ago=30`), exhausted);
    assert.deepEqual(
      may(`repaired demo-0 DataCorrupt count=${MAX_REPAIRS} ago=90000`, 'reason=DataCorrupt since=89000'),
      exhausted,
    );
    const s = clusterState(`repaired demo-0 DataCorrupt count=${MAX_REPAIRS} ago=30`);
    const step = holdRepair(s, first(s), 'DataCorrupt', 'its database is damaged');
    assert.ok(step?.do === 'AskHuman');
    assert.equal(step.reason, 'RepairExhausted');
    assert.match(step.message, /demo-0 was repaired 3 times for DataCorrupt .*its database is damaged/);
  });

  it('does not count a repair after which the member was healthy for an hour', () => {
    assert.deepEqual(may(`repaired demo-0 DataCorrupt count=${MAX_REPAIRS} ago=90000`, 'reason=DataCorrupt since=10'), {
      may: 'begin',
    });
  });

  it('allows another repair if the retry annotation is set', () => {
    const records = `repaired demo-0 DataCorrupt count=${MAX_REPAIRS} ago=30`;
    assert.deepEqual(may(records, 'retry reason=DataCorrupt since=10'), { may: 'begin' });
    assert.deepEqual(withRepair(clusterState(records, 'retry'), 'demo-0', 'DataCorrupt'), [
      { member: 'demo-0', cause: 'DataCorrupt', count: 1, lastTime: new Date(START).toISOString() },
    ]);
  });

  it('reports the time of the next repair in a message that is stable until then', () => {
    const s = clusterState('repaired demo-0 DataCorrupt ago=20');
    const step = holdRepair(s, first(s), 'DataCorrupt', 'its database is damaged');
    assert.deepEqual(step, {
      do: 'Wait',
      reason: 'RepairDelayed',
      message:
        'demo-0 was repaired once for DataCorrupt and is still not healthy (its database is damaged); the next repair begins at 2026-01-01T00:00:40.000Z',
      recheckMs: 40_000,
      details: { members: ['demo-0'], repairCause: 'DataCorrupt' },
    });
  });
});

describe('the repair records', () => {
  it('increment the count, keep other current records and drop expired ones', () => {
    const s = clusterState(
      'repaired demo-0 DataCorrupt ago=100\nrepaired demo-0 VolumeEmpty ago=90\nrepaired demo-0 PodRefused ago=9000\nrepaired demo-7 DataCorrupt',
      'reason=DataCorrupt since=10',
    );
    assert.deepEqual(
      withRepair(s, 'demo-0', 'DataCorrupt').map(({ member, cause, count }) => `${member} ${cause} ${count}`),
      ['demo-0 VolumeEmpty 1', 'demo-0 DataCorrupt 2'],
    );
  });

  it('are part of every status that the controller writes', () => {
    const s = clusterState('repaired demo-0 DataCorrupt ago=100');
    const due = quorumStatus(plan(s.observed));
    assert.deepEqual(due?.status.repairs, s.quorum?.status.repairs);
    assert.equal(due?.status.repairs?.length, 1);
  });
});

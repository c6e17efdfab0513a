import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import { addSample, historyWarning, needsSample, SAMPLE_INTERVAL_MS } from './compaction.ts';
import type { CompactionStats } from './observed.ts';
import { classify } from './state.ts';

const MIB = 1n << 20n;
type Row = readonly [minute: number, inUseMiB: number, revision: number, keys: number, compacted?: number];

const historyOf = (rows: readonly Row[], clusterID = 'c1', start?: CompactionStats): CompactionStats | undefined =>
  rows.reduce<CompactionStats | undefined>(
    (history, [minute, inUse, revision, keys, compacted = 0]) =>
      addSample(history, {
        clusterID,
        at: minute * 60_000,
        inUse: BigInt(inUse) * MIB,
        revision: BigInt(revision),
        keys: BigInt(keys),
        compactRevision: BigInt(compacted),
      }),
    start,
  );

/** The warning for a single member with a quota of 100 MiB. */
const warningFor = (history: CompactionStats | undefined, capacity = '10Gi'): string | undefined => {
  const size = (history?.last.inUse ?? 70n * MIB) / MIB;
  const observed = parseObserved(`
    formed c1
    want 1
    list 0-aaaaa=a1
    slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | space ${size}/${size}/100 | volume aaaaa id=a1`);
  const members = observed.members.map((member) => ({
    ...member,
    volumes: member.volumes.map((volume) => ({ ...volume, capacity })),
  }));
  return historyWarning(classify({ ...observed, members, history }));
};

describe('uncompacted history', () => {
  // biome-ignore format: one case per line
  const cases: readonly (readonly [what: string, warns: boolean, ...rows: Row[]])[] = [
    ['updates fill half of the quota', true, [0, 30, 100, 10], [5, 50, 900, 10]],
    ['updates add a tenth to live keys', true, [0, 45, 900, 900], [5, 50, 950, 900], [10, 55, 1000, 900]],
    ['keys are added, but mostly updated', true, [0, 30, 1000, 100], [5, 60, 2000, 200]],
    ['a client stopped compacting', true, [0, 30, 100, 10, 50], [120, 60, 900, 10, 50]],
    ['nothing was sampled', false],
    ['less than half is used', false, [0, 5, 100, 10], [5, 49, 900, 10]],
    ['the cluster is quiet', false, [0, 70, 9000, 10], [600, 70, 9000, 10]],
    ['new keys fill it', false, [0, 5, 100, 100], [5, 70, 900, 900]],
    ['one transaction adds many keys', false, [0, 5, 100, 100], [5, 70, 101, 900]],
    ['large keys are loaded beside a heartbeat', false, [0, 2, 90000, 1], [5, 70, 90100, 71], [600, 71, 99000, 71]],
    ['a client compacts', false, [0, 30, 100, 10, 50], [100, 45, 500, 10, 400], [200, 60, 900, 10, 800]],
    ['the next hourly compaction is not overdue', false, [0, 30, 100, 10, 50], [60, 60, 900, 10, 50]],
  ];
  for (const [what, warns, ...rows] of cases) {
    it(`is ${warns ? '' : 'not '}reported if ${what}`, () =>
      assert.equal(warningFor(historyOf(rows)) !== undefined, warns));
  }

  const before: Row = [0, 10, 100, 10];
  const after: Row = [5, 40, 900, 10];

  it('is compared with the volume if that holds less than the quota', () => {
    assert.equal(warningFor(historyOf([before, after])), undefined);
    assert.match(warningFor(historyOf([before, after]), '512Mi') ?? '', /half of its limit of 7\d(\.\d+)? MiB/);
  });

  it('is not carried over to a restored cluster', () => {
    assert.equal(historyOf([after], 'c2', historyOf([before, after]))?.bytes, 0n);
  });

  it('is sampled every five minutes or after a change of 5%, but not in a nearly empty database', () => {
    const history = historyOf([[0, 100, 1, 1]]);
    assert.deepEqual([needsSample(undefined, MIB - 1n, 0), needsSample(undefined, MIB, 0)], [false, true]);
    assert.deepEqual(
      [95n, 96n, 104n, 105n].map((size) => needsSample(history, size * MIB, 1)),
      [true, false, false, true],
    );
    assert.equal(needsSample(history, 100n * MIB, SAMPLE_INTERVAL_MS), true);
  });
});

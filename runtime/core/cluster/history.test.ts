import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type HistorySample, sizeRecheckMs, type TrackedHistory, trackHistory } from './history.ts';

const sample = (seconds: number, revision: number, mebibytes: number): HistorySample => ({
  clusterID: 'c1',
  at: seconds * 1_000,
  revision: BigInt(revision),
  inUse: BigInt(mebibytes) << 20n,
  isFull: false,
});

const first = trackHistory(undefined, sample(0, 1_000, 100));

it('takes the newest twentieth of the revisions for recent until it has seen the database grow', () => {
  assert.equal(first.history.recentFrom, 950n);
  assert.deepEqual(trackHistory(first, sample(60, 9_000, 104)).history, first.history);
});

it('counts the revisions of the last step of growth as recent', () =>
  assert.equal(trackHistory(first, sample(60, 2_000, 200)).history.recentFrom, 1_900n));

it('measures growth from the size after a compaction', () => {
  const compacted = trackHistory(first, sample(60, 2_000, 50));
  assert.equal(trackHistory(compacted, sample(120, 3_000, 100)).history.recentFrom, 2_900n);
});

it('polls fast after a step of growth, and slower from then on', () => {
  const { history } = trackHistory(first, sample(60, 2_000, 110));
  assert.deepEqual([sizeRecheckMs({ history, now: 60_000 }), sizeRecheckMs({ history, now: 68_000 })], [1_000, 8_000]);
  assert.equal(sizeRecheckMs({ history: first.history, now: 0 }), Infinity);
});

it('remembers when an alarm began, until it ends', () => {
  const fullAt = (before: TrackedHistory, seconds: number) =>
    trackHistory(before, { ...sample(seconds, 1_000, 100), isFull: true });
  const full = fullAt(fullAt(first, 5), 9);
  assert.equal(full.history.fullSince, 5_000);
  assert.equal(trackHistory(full, sample(20, 1_000, 100)).history.fullSince, undefined);
});

it('forgets a compaction of other data', () => {
  const before = { ...first, history: { ...first.history, compacted: 900n } };
  const samples = [sample(9, 1_000, 100), sample(9, 800, 100), { ...sample(9, 1_000, 100), clusterID: 'c2' }];
  assert.deepEqual(
    samples.map((next) => trackHistory(before, next).history.compacted),
    [900n, 0n, 0n],
  );
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gaugesIn, type Memory, measuresOf, NOTHING, remember } from './metrics.ts';

const BOUNDS = ['0.008', '0.064', '0.128', '0.256', '+Inf'];

/** `counts`: how many writes to the log were done after each of the bounds. */
const metrics = (applied: number, counts: readonly number[]): string =>
  [
    '# HELP etcd_mvcc_db_total_size_in_bytes Total size',
    'etcd_mvcc_db_total_size_in_bytes 4.096e+06',
    'etcd_server_proposals_committed_total 100',
    `etcd_server_proposals_applied_total ${applied}`,
    ...counts.map((count, at) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="${BOUNDS[at]}"} ${count}`),
  ].join('\n');

const MINUTE = 60_000;

/** What one member has measured, one look a minute. */
const after = (...texts: readonly string[]): Memory =>
  texts.reduce(
    (memory, text, minute) => remember(memory, minute * MINUTE, new Map([['demo-0-x', gaugesIn(text)]])),
    NOTHING,
  );

const logSync = (...counts: readonly (readonly number[])[]) =>
  measuresOf(after(...counts.map((one) => metrics(100, one))))[0]?.logSync;

describe('what members measure', () => {
  it('leaves out what a member does not tell', () => {
    assert.deepEqual(measuresOf(after(metrics(98, []))), [{ pod: 'demo-0-x', databaseBytes: 4_096_000, behind: 2 }]);
    assert.deepEqual(measuresOf(after('all is well')), [{ pod: 'demo-0-x' }]);
    assert.deepEqual(measuresOf(NOTHING), []);
  });

  it('has the disk times of the last minutes, so that an old slow time does not hide a fast disk, or the reverse', () => {
    assert.deepEqual(logSync([1_000, 1_000, 1_000, 1_000, 1_000]), { ms: 8, isLonger: false, isSlow: false });
    const slowNow = [
      [1_000, 1_000, 1_000, 1_000, 1_000],
      [1_000, 1_000, 1_000, 1_010, 1_010],
    ];
    assert.deepEqual(logSync(...slowNow), { ms: 256, isLonger: false, isSlow: true });
  });

  it('begins anew when a member has restarted', () => {
    assert.equal(logSync([0, 0, 0, 900, 900], [5, 5, 5, 5, 5])?.ms, 8);
  });

  it('says of a disk that is slower than the member measures that it is slow, and not that nothing is known', () => {
    assert.deepEqual(logSync([0, 0, 0, 0, 7]), { ms: 256, isLonger: true, isSlow: true });
  });

  it('comes to an end with what a stranger sends, and remembers little of it', () => {
    const bucket = 'etcd_disk_wal_fsync_duration_seconds_bucket{le="1"} 1\n';
    assert.equal(gaugesIn(bucket.repeat(50_000)).logSync.length, 50);
    // If the time grew with the square of the length, this would take hours.
    assert.deepEqual(gaugesIn('a{\n'.repeat(1_000_000)), { logSync: [], commit: [] });
  });

  it('keeps the sizes of days in a bounded memory, with the first and the last one', () => {
    const { sizes } = after(...Array.from({ length: 2_000 }, () => metrics(100, [])));
    assert.ok(sizes.length <= 400, `${sizes.length}`);
    assert.equal(sizes[0]?.at, new Date(0).toISOString());
    assert.equal(sizes.at(-1)?.at, new Date(1_999 * MINUTE).toISOString());
  });
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY_HISTORY, latestMemberMetrics, type MetricsHistory, parseMetrics, recordSample } from './metrics.ts';

const BOUNDS = ['0.008', '0.064', '0.128', '0.256', '+Inf'];

/** `counts` holds the cumulative WAL fsync count for each bucket. */
const metrics = (applied: number, counts: readonly number[]): string =>
  [
    '# HELP etcd_mvcc_db_total_size_in_bytes Total size',
    'etcd_mvcc_db_total_size_in_bytes 4.096e+06',
    'etcd_server_proposals_committed_total 100',
    `etcd_server_proposals_applied_total ${applied}`,
    ...counts.map((count, at) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="${BOUNDS[at]}"} ${count}`),
  ].join('\n');

const MINUTE = 60_000;

/** The history of one member that is scraped once a minute. */
const historyAfter = (...texts: readonly string[]): MetricsHistory =>
  texts.reduce(
    (history, text, minute) => recordSample(history, minute * MINUTE, new Map([['demo-0-x', parseMetrics(text)]])),
    EMPTY_HISTORY,
  );

const logSync = (...counts: readonly (readonly number[])[]) =>
  latestMemberMetrics(historyAfter(...counts.map((count) => metrics(100, count))))[0]?.logSync;

describe('member metrics', () => {
  it('omits metrics that a member does not report', () => {
    assert.deepEqual(latestMemberMetrics(historyAfter(metrics(98, []))), [
      { pod: 'demo-0-x', databaseBytes: 4_096_000, behind: 2 },
    ]);
    assert.deepEqual(latestMemberMetrics(historyAfter('all is well')), [{ pod: 'demo-0-x' }]);
    assert.deepEqual(latestMemberMetrics(historyAfter('etcd_server_proposals_applied_total 5')), [{ pod: 'demo-0-x' }]);
    assert.deepEqual(latestMemberMetrics(EMPTY_HISTORY), []);
  });

  it('computes disk latency from recent writes only', () => {
    assert.deepEqual(logSync([1_000, 1_000, 1_000, 1_000, 1_000]), { ms: 8, isLonger: false, isSlow: false });
    const slowNow = [
      [1_000, 1_000, 1_000, 1_000, 1_000],
      [1_000, 1_000, 1_000, 1_010, 1_010],
    ];
    assert.deepEqual(logSync(...slowNow), { ms: 256, isLonger: false, isSlow: true });
  });

  it('handles the counter reset historyAfter a restart', () => {
    assert.equal(logSync([0, 0, 0, 900, 900], [5, 5, 5, 5, 5])?.ms, 8);
  });

  it('reports latency above the last bucket as slow instead of unknown', () => {
    assert.deepEqual(logSync([0, 0, 0, 0, 7]), { ms: 256, isLonger: true, isSlow: true });
  });

  it('bounds time and memory on untrusted input', () => {
    const bucket = 'etcd_disk_wal_fsync_duration_seconds_bucket{le="1"} 1\n';
    assert.equal(parseMetrics(bucket.repeat(50_000)).logSync.length, 50);
    // A parser with quadratic run time would take hours on this input.
    assert.deepEqual(parseMetrics('a{\n'.repeat(1_000_000)), { logSync: [], commit: [] });
  });

  it('downsamples a long size history and keeps its first and last sample', () => {
    const { sizes } = historyAfter(...Array.from({ length: 2_000 }, () => metrics(100, [])));
    assert.ok(sizes.length <= 400, `${sizes.length}`);
    assert.equal(sizes[0]?.at, new Date(0).toISOString());
    assert.equal(sizes.at(-1)?.at, new Date(1_999 * MINUTE).toISOString());
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildChart, type Tick } from './chart.ts';
import type { DatabaseSize } from './model.ts';

const MIB = 1024 ** 2;
const START = Date.parse('2026-01-01T10:00:00Z');

const size = (minute: number, mebibytes: number, snapshot?: string): DatabaseSize => ({
  ...{ at: new Date(START + minute * 60_000).toISOString(), bytes: mebibytes * MIB },
  ...(snapshot === undefined ? {} : { snapshot }),
});

const labels = (ticks: readonly Tick[] = []): string[] => ticks.map(({ label }) => label);

test('scales to the data and omits a quota that is far above it', () => {
  const chart = buildChart({ sizes: [size(0, 2, 'nightly'), size(1, 2), size(4, 4)], quotaBytes: 2_048 * MIB });
  assert.deepEqual(chart?.points, [
    { x: 0, y: 50, isSnapshot: true },
    { x: 25, y: 50, isSnapshot: false },
    { x: 100, y: 0, isSnapshot: false },
  ]);
  assert.deepEqual(labels(chart.sizeTicks), ['0', '1 MiB', '2 MiB', '3 MiB', '4 MiB']);
  assert.equal(chart.limit, undefined);
});

test('draws the tighter limit once the database has reached half of it', () => {
  const sizes = [size(0, 100), size(1, 128)];
  const volume = { sizeBytes: 1_024 * MIB, limitBytes: 192 * MIB };
  assert.deepEqual(buildChart({ sizes, quotaBytes: 256 * MIB })?.limit, { position: 0, label: 'Quota 256 MiB' });
  assert.equal(buildChart({ sizes, quotaBytes: 257 * MIB })?.limit, undefined);
  assert.equal(
    buildChart({ sizes, volume, quotaBytes: 256 * MIB, limitedBy: 'volume' })?.limit?.label,
    'Volume limit 192 MiB',
  );
  assert.equal(buildChart({ sizes, volume, quotaBytes: 160 * MIB, limitedBy: 'quota' })?.limit?.label, 'Quota 160 MiB');
});

test('fits a database that exceeds its quota, and an empty one', () => {
  const exceeded = buildChart({ sizes: [size(0, 100), size(1, 300)], quotaBytes: 200 * MIB });
  const highest = exceeded?.points[1]?.y ?? 0;
  assert.ok(highest > 0 && highest < (exceeded?.limit?.position ?? 0));
  assert.equal(buildChart({ sizes: [size(0, 0), size(1, 0)] })?.points[1]?.y, 100);
});

test('labels the time axis with at most four round times', () => {
  const ticks = (minutes: number): string[] => labels(buildChart({ sizes: [size(0, 1), size(minutes, 1)] })?.timeTicks);
  assert.deepEqual(ticks(0.25), ['10:00:00', '10:00:05', '10:00:10', '10:00:15']);
  assert.deepEqual(ticks(25), ['10:00', '10:10', '10:20']);
  assert.deepEqual(ticks(1_440), ['12:00', 'Jan 2']);
  assert.deepEqual(ticks(3 * 1_440), ['Jan 2', 'Jan 3', 'Jan 4']);
  assert.equal(ticks(400 * 1_440).length, 4);
});

test('needs sizes from two different times', () => {
  assert.equal(buildChart({ sizes: [] }), undefined);
  assert.equal(buildChart({ sizes: [size(0, 300)] }), undefined);
  assert.equal(buildChart({ sizes: [size(0, 300), size(0, 301)] }), undefined);
});

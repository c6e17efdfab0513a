import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chartOf } from './chart.ts';

const size = (minute: number, bytes: number, snapshot?: string) => ({
  ...{ at: `2026-01-01T00:0${minute}:00Z`, bytes },
  ...(snapshot === undefined ? {} : { snapshot }),
});

test('the picture has time from left to right, and sizes against the quota', () => {
  const chart = chartOf({ sizes: [size(0, 50, 'nightly'), size(1, 50), size(4, 100)], quotaBytes: 200 });
  assert.ok(chart?.quotaY !== undefined);
  const { points, quotaY } = chart;
  assert.deepEqual(
    points.map(({ x, isSnapshot }) => [x, isSnapshot]),
    [
      [0, true],
      [250, false],
      [1_000, false],
    ],
  );
  const heights = [...points.map(({ y }) => 100 - y), 100 - quotaY].map((height) => height / (100 - quotaY));
  assert.deepEqual(
    heights.map((height) => height.toFixed(2)),
    ['0.25', '0.25', '0.50', '1.00'],
  );
});

test('the picture has room for a database beyond its quota, and needs no quota', () => {
  const beyond = chartOf({ sizes: [size(0, 100), size(1, 300)], quotaBytes: 200 });
  const highest = beyond?.points[1]?.y ?? 0;
  assert.ok(highest > 0 && highest < (beyond?.quotaY ?? 0));
  assert.equal(chartOf({ sizes: [size(0, 0), size(1, 0)] })?.points[1]?.y, 100);
});

test('there is no picture before the second size', () => {
  assert.equal(chartOf({ sizes: [] }), undefined);
  assert.equal(chartOf({ sizes: [size(0, 300)] }), undefined);
});

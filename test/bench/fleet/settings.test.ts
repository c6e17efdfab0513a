import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSettings } from './settings.ts';

test('fleet sizes are sorted, because a fleet only grows', () => {
  assert.deepEqual(readSettings({ ETCD_OPERATOR_BENCH_SIZES: '100,20' }).sizes, [20, 100]);
});

test('an empty list of parts measures nothing', () => {
  assert.deepEqual(readSettings({ ETCD_OPERATOR_BENCH_PARTS: '' }).parts, []);
});

test('an invalid fleet setting is rejected by name', () => {
  assert.throws(() => readSettings({ ETCD_OPERATOR_BENCH_SIZES: '1,000' }), /SIZES: "000"/);
  assert.throws(() => readSettings({ ETCD_OPERATOR_BENCH_PARTS: 'zones' }), /PARTS: "zones"/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { archiveRemarks, stopRemark } from './archive.ts';

test('plan says when an edit starts, stops, moves or shortens the archive', () => {
  const s3 = { endpoint: 'https://s3.example.org', bucket: 'b' };
  const off = { schedule: '@daily', destination: { s3 } };
  const on = { ...off, continuous: {} };
  const after = (edit: object): string => archiveRemarks(on, { ...on, ...edit }).join();
  assert.match(archiveRemarks(off, on).join(), /archiver Pod starts/);
  assert.match(archiveRemarks(on, undefined).join(), /continuous backup stops/);
  assert.match(after({ destination: { s3: { ...s3, key: 'new' } } }), /neither copied nor deleted/);
  assert.match(after({ continuous: { keepFor: '48h' } }), /older than 48h is permanently deleted/);
  assert.equal(after({ continuous: { keepFor: '8d' }, destination: { s3: { ...s3, region: 'x' } } }), '');
  assert.deepEqual(archiveRemarks(undefined, off), []);
});

test('plan announces a write block only where the operator will set one', () => {
  assert.match(stopRemark('3.6.16'), /writes are blocked/);
  for (const version of ['3.5.35', '3.5.35-3.6.16', undefined]) assert.match(stopRemark(version), /stays open/);
});

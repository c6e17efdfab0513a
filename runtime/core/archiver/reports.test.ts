import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readArchiveProof, readArchiverReport } from './reports.ts';

const time = '2026-11-30T08:10:00.000Z';
const window = { fromRevision: '1', toRevision: '7', from: time, to: time };
const archive = {
  archivedRevision: '7',
  lagMs: 5,
  windows: [window],
  needsBase: false,
  sizeBytes: 1,
  damaged: ['a.seg'],
};
const problem = { task: 'upload', reason: 'Refused', message: 'no way', forMs: 1 };
const report = { clusterID: 'cdf8', problems: [problem], archive };

test('drops unknown fields, control characters and surplus entries', () => {
  const problems = [{ ...problem, message: 'no\u001b\nway' }];
  assert.deepEqual(readArchiverReport({ ...report, problems, archive: { ...archive, uri: 's3://other' } }), report);
  const windows = Array.from({ length: 40 }, () => window);
  assert.equal(readArchiverReport({ ...report, archive: { ...archive, windows } })?.archive?.windows.length, 16);
});

test('rejects a report with a value that does not belong in a status', () => {
  for (const change of [
    { archivedRevision: 7 },
    { archivedUntil: '2026-13-01T00:00:00Z' },
    { lagMs: -1 },
    { sizeBytes: 1e30 },
    { windows: [null] },
    { needsBase: 'no' },
    { damaged: ['$(NAME)'] },
  ]) {
    assert.equal(
      readArchiverReport({ ...report, archive: { ...archive, ...change } }),
      undefined,
      JSON.stringify(change),
    );
  }
  assert.equal(readArchiverReport(null), undefined);
  assert.equal(readArchiveProof({ result: 'Fine', message: '' }), undefined);
  assert.equal(readArchiveProof({ result: 'Equal', message: '', revision: 'x' }), undefined);
});

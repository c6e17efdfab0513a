import assert from 'node:assert/strict';
import { mkdir, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openArchiveFixture, revisionRecord, writeDatabase } from './archive.fixture.ts';
import { proveArchive } from './prove-archive.ts';

test('a restore test compares the archive with a snapshot, and reports each kind of damage once', async () => {
  await using f = await openArchiveFixture();
  await mkdir(f.work);
  writeDatabase(join(f.work, 'snapshot.db'), 9);
  const prove = (options = {}) => proveArchive(f.archive, { work: f.work, version: '3.6.16', waitMs: 0, ...options });
  const verdict = async (options = {}) => prove(options).then(({ result, damaged = [] }) => [result, ...damaged]);
  await f.addBase(1);
  const early = await f.addSegment(1, 4);
  assert.partialDeepStrictEqual(await prove(), { result: 'NotCompared', revision: '4' });

  await f.addSegment(4, 8);
  const base = await f.addBase(6);
  await f.addSegment(8, 9, { records: [revisionRecord(9, [{ key: 'k9', value: 'other' }])] });
  assert.deepEqual(await verdict(), ['Different', base.name]);
  await f.addSegment(8, 9);
  assert.partialDeepStrictEqual(await prove(), { result: 'Equal', revision: '9' });

  await truncate(early.path, 50);
  assert.deepEqual(await verdict(), ['Damaged', early.name]);
  assert.deepEqual(await verdict({ damaged: [early.name] }), ['Equal']);
  await rm(early.path);
  assert.match((await prove()).message, /revisions 2 to 4 is missing/);
  assert.deepEqual(await verdict({ testedRevision: '5' }), ['Equal']);
  await truncate(base.path, 50);
  assert.deepEqual(await verdict({ testedRevision: '5' }), ['Damaged', base.name]);
});

import assert from 'node:assert/strict';
import { mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { manifestKey, manifestText, parseManifest, type SnapshotManifest } from '../../core/store/manifest.ts';
import { fetchProof } from '../restore/prove-snapshot.ts';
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
  assert.deepEqual(await verdict({ confirmedBy: '2' }), ['Different', base.name]);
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

for (const [name, snapshotWitness, baseWitness, isRejected] of [
  ['rejects the base if only the snapshot is confirmed', '2', undefined, true],
  ['blames neither side if neither is confirmed', undefined, undefined, false],
  ['blames neither side if only the base is confirmed', undefined, '2', false],
  ['blames neither side if both are confirmed', '2', '2', false],
] as const)
  test(`a restore test that finds a difference ${name}`, async () => {
    await using f = await openArchiveFixture();
    const confirm = async (path: string, confirmedBy: string | undefined): Promise<SnapshotManifest> => {
      const manifest = {
        ...parseManifest(await readFile(manifestKey(path), 'utf8')),
        ...omitUndefined({ confirmedBy }),
      };
      await writeFile(manifestKey(path), manifestText(manifest));
      return manifest;
    };
    const base = await f.addBase(2);
    await f.addSegment(2, 3, { records: [revisionRecord(3, [{ key: 'k3', value: 'other' }])] });
    await confirm(base.path, baseWitness);
    // Outside the archive, a base is an ordinary snapshot.
    const snapshot = await f.addBase(3);
    const { snapshotUID, sha256 } = await confirm(snapshot.path, snapshotWitness);
    await f.store.putBytes('tested.db', await readFile(snapshot.path));
    await f.store.putBytes(manifestKey('tested.db'), await readFile(manifestKey(snapshot.path)));
    for (const path of [snapshot.path, manifestKey(snapshot.path)]) await rm(path);

    const source = { ...f.location, subPath: 'tested.db' };
    await fetchProof({ source, snapshotUID, sha256, archive: { directory: f.location.subPath } }, f.store, f.work);
    const { result, damaged } = JSON.parse(await readFile(join(f.work, 'archive.json'), 'utf8')).archive;
    assert.deepEqual([result, damaged], ['Different', isRejected ? [base.name] : undefined]);
  });

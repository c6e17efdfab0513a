import assert from 'node:assert/strict';
import { truncate } from 'node:fs/promises';
import { test } from 'node:test';
import { iso, openArchiveFixture, revisionRecord } from './archive.fixture.ts';
import { readHistory } from './history.ts';

test('the history lists the newest revisions that match, and what it could not read', async () => {
  await using f = await openArchiveFixture();
  await f.addBase(1);
  const first = await f.addSegment(1, 5);
  await f.addSegment(3, 6);
  await f.addSegment(6, 7, {
    records: [
      revisionRecord(
        7,
        ['k2', 'k3', 'k4', 'k5', 'other'].map((key) => ({ key })),
      ),
    ],
  });
  const read = (query = {}) => readHistory(f.archive, { clusterID: 'a1', prefix: '', limit: 6, ...query });
  const list = async (query = {}) =>
    read(query).then(
      ({ entries, truncated }) => `${truncated ? '…' : ''}${entries.map((entry) => entry.revision).join('')}`,
    );
  assert.equal(await list(), '234567');
  assert.equal(await list({ limit: 2 }), '…67');
  assert.equal(await list({ prefix: 'k3' }), '37');
  assert.equal(await list({ since: iso(3), until: iso(4) }), '34');
  assert.deepEqual((await read({ prefix: 'k', deletesOnly: true })).entries, [
    {
      revision: '7',
      time: iso(7),
      puts: 0,
      deletes: 4,
      keys: ['k2', 'k3', 'k4'].map((key) => ({ key, deleted: true })),
    },
  ]);
  await truncate(first.path, 10);
  await f.addSegment(8, 9);
  assert.equal(await list(), '45679');
  assert.match((await read()).skipped.join(), new RegExp(`8 to 8 is missing.*${first.name} is damaged`));
});

test('a key that is not UTF-8 keeps its bytes', async () => {
  await using f = await openArchiveFixture();
  await f.addBase(1);
  const record = revisionRecord(2, [{ key: 'é-XX' }]);
  record.events.set([0xff, 0xc3], record.events.indexOf('XX'));
  await f.addSegment(1, 2, { records: [record] });
  const { entries } = await readHistory(f.archive, { clusterID: 'a1', prefix: '', limit: 1 });
  assert.equal(entries[0]?.keys[0]?.key, 'é-\udcff\udcc3');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SearchReport } from './search.ts';
import { combineReports } from './two-stores.ts';

const data = (revision: number, clusterID = 'a1', firstRevision = 1_000): SearchReport => ({
  message: `restoring ${revision}`,
  source: { clusterID, revision: String(revision) },
  bump: String(firstRevision - revision),
  parents: [{ clusterID, revision: String(revision) }],
});
const inSecond = (report: SearchReport) => ({ ...report, source: { ...report.source, second: true } });
const empty = { message: 'no backups' };
const failed = (reason: string): SearchReport => ({ reason, message: 'it failed.' });

test('the store that is ahead is restored, and the first one if they are level', () => {
  assert.deepEqual(combineReports(data(7), data(5)), data(7));
  assert.deepEqual(combineReports(data(7), data(7)), data(7));
  assert.deepEqual(combineReports(data(5), data(7)), inSecond(data(7)));
  assert.deepEqual(combineReports(data(7), empty), data(7));
  assert.deepEqual(combineReports(empty, data(7)), inSecond(data(7)));
  assert.deepEqual(combineReports(empty, empty), empty);
});

test('the cluster starts above the revisions of both stores', () => {
  assert.equal(combineReports(data(7), data(5, 'a1', 2_000)).bump, '1993');
  const startedBefore = { message: 'no backups', source: { path: '_archive/starts/3000-u.db' }, bump: '3000' };
  assert.deepEqual(combineReports(startedBefore, data(7)), { ...inSecond(data(7)), bump: '2993' });
  assert.deepEqual(combineReports(empty, startedBefore), inSecond(startedBefore));
});

test('a source in the spec replaces the histories of both stores', () => {
  const replacing = (clusterID: string, bump: string) => ({
    message: 'replaces',
    bump,
    parents: [{ clusterID, revision: '5' }],
  });
  assert.deepEqual(combineReports(replacing('a1', '1000'), replacing('b2', '2000')), {
    message: 'replaces',
    bump: '2000',
    parents: ['a1', 'b2'].map((clusterID) => ({ clusterID, revision: '5' })),
  });
});

test('a store that cannot be read may be ahead, so the cluster waits and says how to go on without it', () => {
  for (const reason of ['StoreUnreachable', 'StoreAccessDenied', 'BackupExists']) {
    assert.match(combineReports(failed(reason), data(7)).message, /^it failed\. To use only the second store/);
    assert.match(combineReports(data(7), failed(reason)).message, /^it failed\. To use only the first store/);
    for (const { source, ...rest } of [
      combineReports(failed(reason), data(7)),
      combineReports(data(7), failed(reason)),
    ])
      assert.deepEqual([source, rest.reason], [undefined, reason]);
  }
});

test('a bucket that does not exist is skipped only if the other store has backups', () => {
  const missing = failed('StoreMissing');
  assert.partialDeepStrictEqual(combineReports(missing, data(7)), { source: inSecond(data(7)).source, bump: '993' });
  assert.deepEqual(combineReports(data(7), missing), data(7));
  for (const reason of ['ArchiveOpen', 'BackupExists'])
    assert.equal(combineReports(missing, failed(reason)).reason, reason);
  for (const other of [empty, missing]) {
    assert.equal(combineReports(missing, other).reason, 'StoreMissing');
    assert.equal(combineReports(other, missing).reason, 'StoreMissing');
  }
});

test('stores that end in different clusters need a decision, and an original that runs is waited for', () => {
  assert.partialDeepStrictEqual(combineReports(data(9), data(5, 'b2')), { reason: 'BackupExists' });
  const replacesLater = { message: 'replaces', bump: '1000', parents: [{ clusterID: 'b2', revision: '9' }] };
  assert.partialDeepStrictEqual(combineReports(replacesLater, data(5)), { reason: 'BackupExists' });
  assert.deepEqual(combineReports(data(9), failed('ArchiveOpen')), failed('ArchiveOpen'));
});

test('a store that ends in a cluster which the other store has replaced only lags', () => {
  const after = (revision?: string) => ({
    ...data(9),
    ancestors: [{ clusterID: 'b2', ...(revision && { revision }) }],
  });
  const parents = [...(data(9).parents ?? []), ...(data(5, 'b2').parents ?? [])];
  for (const ahead of [after(), after('5')]) {
    assert.partialDeepStrictEqual(combineReports(ahead, data(5, 'b2')), { source: data(9).source, parents });
    assert.partialDeepStrictEqual(combineReports(data(5, 'b2'), ahead), { source: inSecond(data(9)).source });
  }
  assert.equal(combineReports(after('4'), data(5, 'b2')).reason, 'BackupExists', 'it went on after it was replaced');
  assert.equal(combineReports(after(), data(5, 'c3')).reason, 'BackupExists');
});

test('while the original may be running, the newer data of both stores is the provisional source', () => {
  const open = (report: SearchReport): SearchReport => ({ ...report, reason: 'ArchiveOpen' });
  const final = { ...combineReports(data(5), data(9)), message: data(5).message };
  assert.partialDeepStrictEqual(combineReports(open(data(5)), data(9)), open(final));
  assert.partialDeepStrictEqual(combineReports(open(data(5)), open(data(9))), open(final));
  for (const other of [failed('StoreUnreachable'), data(9, 'b2')])
    assert.equal(combineReports(open(data(5)), other).source, undefined);
});

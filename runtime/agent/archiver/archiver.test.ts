/** The archiver's work on the store. test/contract/archiver/archiver.test.ts covers its work with etcd. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rm, truncate } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { systemClock } from '../../adapters/system-clock.ts';
import { firstRevision, inLogOrder, lastRevision } from '../../core/archive/layout.ts';
import { findMissing } from '../../core/archive/windows.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { at, keysAt, mark, openArchiveFixture, revisionRecord } from '../archive/archive.fixture.ts';
import { listClusterIDs } from '../archive/archive-store.ts';
import { Catalog } from './catalog.ts';
import { createHeartbeatTask } from './heartbeat.ts';
import { LogWriter } from './log-writer.ts';
import { createMaintenanceTask } from './maintenance.ts';

const open = async () => {
  const f = await openArchiveFixture();
  let seconds = 0;
  const clock = { ...systemClock, now: () => at(seconds), elapsed: () => seconds * 1_000 };
  const catalog = new Catalog(f.archive);
  const cluster = { namespace: 'ns', name: 'demo', uid: 'uid', clusterID: 'a1' };
  const request = { cluster, endpoints: [], location: f.location, flushIntervalMs: 1_000, keepForMs: 1_000_000 };
  await f.addBase(1);
  return {
    ...f,
    catalog,
    setTime: (to: number) => (seconds = to),
    writer: new LogWriter(catalog, clock, 1),
    heartbeat: createHeartbeatTask({ request, catalog, log: () => undefined }),
    maintain: createMaintenanceTask({
      request,
      catalog,
      clock,
      log: () => undefined,
      signal: new AbortController().signal,
    }),
    contents: async () =>
      (await f.archive.list()).objects
        .toSorted(inLogOrder)
        .map((object) => `${object.kind} ${firstRevision(object)}-${lastRevision(object)}`)
        .join(', '),
  };
};

describe("the archiver's log", () => {
  test('counts as archived only after an upload, and survives one whose response was lost', async (t) => {
    await using f = await open();
    const { putBytes } = f.store;
    const loseResponse = (key: string, bytes: Uint8Array) =>
      putBytes(key, bytes).then(() => Promise.reject(new Error('lost')));
    t.mock.method(f.store, 'putBytes', loseResponse, { times: 1 });
    f.writer.appendRevision(revisionRecord(2).events);
    f.writer.mark({ revision: 2, time: at(2) });
    await assert.rejects(f.writer.upload(), /lost/);
    assert.equal(f.writer.archivedUntil, undefined);
    f.writer.appendRevision(revisionRecord(3).events);
    f.writer.startAt({ revision: 7, time: at(7) });
    await f.writer.upload();
    assert.equal(f.writer.archivedUntil, at(2));
    await f.writer.upload();
    assert.equal(await f.contents(), 'base 1-1, segment 1-2, segment 1-3, segment 7-7');
    assert.deepEqual((await f.restore({ revision: '3' })).keys, keysAt(3));
  });

  test('includes the revision at which it starts once, unless that would close a gap', async () => {
    await using f = await open();
    for (const revision of [2, 7]) {
      f.writer.startAt({ revision, time: at(f.setTime(revision)) });
      await f.catalog.refresh();
      f.writer.includeHead(revisionRecord(revision).events);
      f.writer.includeHead(revisionRecord(revision).events);
      while (f.writer.hasPending) await f.writer.upload();
    }
    assert.equal(await f.contents(), 'base 1-1, segment 2-2, segment 6-7, segment 7-7');
    assert.deepEqual(findMissing(f.catalog.all), []);
  });

  test('refuses a restore if that revision is not the one in the base snapshot', async () => {
    await using f = await open();
    await f.addBase(7);
    f.writer.startAt({ revision: 7, time: at(f.setTime(8)) });
    f.writer.includeHead(revisionRecord(7, [{ key: 'other', value: 'v' }]).events);
    f.writer.appendRevision(revisionRecord(8).events);
    while (f.writer.hasPending) await f.writer.upload();
    await assert.rejects(f.restore({ latest: true }), /two different versions of revision 7/);
  });

  test('gets one heartbeat a minute without writes', async () => {
    await using f = await open();
    for (let seconds = 1; seconds <= 150; seconds += 1) {
      f.writer.mark({ revision: 1, time: at(f.setTime(seconds)) });
      if (f.writer.hasPending) await f.writer.upload();
    }
    assert.deepEqual(
      f.catalog.all.map(({ time }) => time),
      [1, 61, 121].map(at),
    );
  });

  test('is buffered only up to a limit, and drains in small segments', async () => {
    await using f = await open();
    const events = randomBytes(2 ** 20);
    while (!f.writer.isFull) f.writer.appendRevision(events);
    assert.equal(f.writer.head, 1 + 48);
    await f.writer.upload();
    assert.match(await f.contents(), /segment 1-3/);
    assert.deepEqual([f.writer.isFull, f.writer.hasBacklog], [false, true]);
  });
});

describe("the archiver's maintenance", () => {
  test('merges segments, and deletes them a round later if the pack is intact', async () => {
    await using f = await open();
    for (const after of [1, 2]) await f.addSegment(after, after + 1);
    await f.maintain();
    assert.equal(await f.contents(), 'base 1-1, segment 1-2, pack 1-3, segment 2-3');
    for (const pack of f.catalog.all.filter(({ kind }) => kind === 'pack'))
      await f.store.putBytes(f.archive.key(pack), Buffer.from('damaged'));
    await f.maintain();
    assert.equal(await f.contents(), 'base 1-1, segment 1-2, pack 1-3, segment 2-3');
    await f.maintain();
    assert.equal(await f.contents(), 'base 1-1, pack 1-3');
    assert.deepEqual(f.catalog.partition().damaged, []);
    assert.deepEqual((await f.restore({ latest: true })).keys, keysAt(3));
  });

  test('reports a damaged segment, and merges around it even if the store refuses deletions', async (t) => {
    await using f = await open();
    for (const after of [1, 2, 4]) await f.addSegment(after, after + 1);
    const damaged = await f.addSegment(3, 4);
    await truncate(damaged.path, 5);
    await f.maintain();
    await f.maintain();
    assert.deepEqual(
      f.catalog.partition().damaged.map(({ name }) => name),
      [damaged.name],
    );
    await f.addSegment(5, 6);
    t.mock.method(f.store, 'remove', () => Promise.reject(new StoreError('AccessDenied', 'delete', 'locked')));
    await assert.rejects(f.maintain(), /AccessDenied/);
    assert.deepEqual((await f.contents()).match(/pack \d-\d/g), ['pack 1-3', 'pack 4-6']);
  });

  test('keeps a segment that differs from the pack that would replace it', async () => {
    await using f = await open();
    await f.addSegment(1, 4, { pack: true });
    await f.addSegment(1, 2, { records: [revisionRecord(2, [{ key: 'drill', value: 'v' }])] });
    await f.maintain();
    assert.equal(await f.contents(), 'base 1-1, segment 1-2, pack 1-4');
    await assert.rejects(f.restore({ latest: true }), /two different versions of revision 2/);
  });

  test('deletes nothing because of a clock that jumps ahead', async () => {
    await using f = await open();
    await f.addSegment(1, 4, { pack: true });
    await f.addBase(5);
    await f.addSegment(4, 9, { pack: true });
    await f.addBase(9, { seconds: f.setTime(1_000_000) });
    await f.maintain();
    assert.equal(await f.contents(), 'base 1-1, pack 1-4, pack 4-9, base 5-5, base 9-9');
  });

  test('notices within a heartbeat that the store was emptied', async () => {
    await using f = await open();
    await f.addSegment(1, 4);
    await f.catalog.refresh();
    for (const object of f.catalog.all) await f.archive.remove(object);
    await f.heartbeat();
    assert.deepEqual(f.catalog.all, []);
  });

  test('keeps restores from using a base snapshot that failed a restore test', async () => {
    await using f = await open();
    await f.catalog.refresh();
    for (const base of f.catalog.all) f.catalog.markDamaged(base);
    await f.maintain();
    await assert.rejects(f.restore({ latest: true }), /ArchiveDamaged: .* failed a restore test .*\.db\.rejected/);
  });

  test('deletes expired data and former histories, but not those of another EtcdCluster', async () => {
    await using f = await open();
    await f.addSegment(1, 4, { pack: true });
    await f.addSegment(4, 9, { pack: true });
    await f.addBase(5);
    await rm(`${(await f.addBase(8)).path}.manifest.json`);
    await f.history('b2').addBase(1, { seconds: -5_000 });
    await f.history('c3', 'other-uid').addBase(1, { seconds: -5_000 });
    const idsAfterMaintenance = async (seconds: number) => {
      f.setTime(seconds);
      await f.maintain();
      return [...(await listClusterIDs(f.store, f.location)).keys()];
    };
    assert.deepEqual(await idsAfterMaintenance(900), ['a1', 'b2', 'c3']);
    assert.deepEqual(await idsAfterMaintenance(20_000), ['a1', 'b2', 'c3'], 'an outage counts only in part');
    await f.addSegment(9, 9, { pack: true, records: [mark(9, 19_000)] });
    await f.addSegment(9, 9, { pack: true, records: [mark(9, 19_500)] });
    assert.deepEqual(await idsAfterMaintenance(20_000), ['a1', 'c3']);
    assert.equal(await f.contents(), 'pack 4-9, base 5-5, pack 9-9, pack 9-9');
    assert.deepEqual((await f.archive.list()).incomplete, []);
  });
});

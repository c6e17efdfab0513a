import assert from 'node:assert/strict';
import { copyFile, rm, truncate } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import { at, iso, keysAt, mark, openArchiveFixture, randomKeys, revisionRecord } from './archive.fixture.ts';
import { leaseEntry, rowKey } from './etcd-schema.ts';
import { waitUntilClosed } from './fetch-archive.ts';

describe('a restore from an archive', () => {
  test('gives the same keys however the segments overlap', async () => {
    const cuts = fc.uniqueArray(fc.integer({ min: 2, max: 19 }), { maxLength: 4 });
    await fc.assert(
      fc.property(cuts, cuts, fc.integer({ min: 4, max: 20 }), async (first, other, revision) => {
        await using f = await openArchiveFixture();
        await f.addBase(4, { fileRevision: 7 });
        for (const ends of [first, other].map((some) => [...some.toSorted((a, b) => a - b), 20]))
          for (const [index, last] of ends.entries()) await f.addSegment(ends[index - 1] ?? 1, last);
        assert.deepEqual((await f.restore({ revision: `${revision}` })).keys, keysAt(revision));
        assert.deepEqual((await f.restore({ time: iso(revision) })).keys, keysAt(revision));
      }),
      { numRuns: 15 },
    );
  });

  test('to a time includes nothing later, and is refused where the archiver was disconnected', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 5);
    await f.addSegment(5, 5, { records: [mark(5, 65)] });
    const caughtUp = [6, 7].map((revision) => revisionRecord(revision, undefined, at(300)));
    await f.addSegment(5, 7, { records: [...caughtUp, mark(7, 300)] });
    for (const [seconds, revision, asOf] of [
      [3.999, 3, 3],
      [4, 4, 4],
      [40, 5, 40],
      [67, 5, 65],
      [300, 7, 300],
    ] as const) {
      const restored = await f.restore({ time: iso(seconds) });
      assert.deepEqual([restored.revision, restored.takenAt], [`${revision}`, iso(asOf)]);
    }
    await assert.rejects(f.restore({ time: iso(200) }), /Unavailable: .*revision 5 \(.*:01:05.* and revision 7 /);
  });

  test('is refused outside the windows, with the nearest targets', async () => {
    await using f = await openArchiveFixture();
    await assert.rejects(f.restore({ latest: true }), /Unavailable: .* contains no archive/);
    await f.addSegment(2, 5, { starts: true });
    await assert.rejects(f.restore({ latest: true }), /Unavailable: .* has no base snapshot/);
    await f.addBase(3);
    await f.addSegment(10, 15, { starts: true });
    await assert.rejects(f.restore({ latest: true }), /Unavailable: revision 15 .* possible target is revision 5 /);
    await f.addBase(12);
    for (const [position, nearest] of [
      [2, /Unavailable: .* earliest possible target is revision 3 /],
      [11, /Unavailable: .* in a gap, .* revision 5 .* revision 12 /],
      [16, /Unavailable: .* latest possible target is revision 15 /],
    ] as const) {
      await assert.rejects(f.restore({ revision: `${position}` }), nearest);
      await assert.rejects(f.restore({ time: iso(position) }), nearest);
    }
  });

  test('names a damaged, reordered or missing segment, and still reaches the revisions before it', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    const [, middle, last] = [await f.addSegment(1, 4), await f.addSegment(4, 6), await f.addSegment(6, 8)];
    const reordered = { records: [revisionRecord(6), revisionRecord(5)] };
    for (const [harm, message] of [
      [() => truncate(middle.path, 100), `${middle.name} is damaged: its checksum`],
      [() => copyFile(last.path, middle.path), `${middle.name} is damaged: it was stored as a1/${last.name}`],
      [() => f.addSegment(4, 6, reordered), `${middle.name} is damaged: revision 5 is out of order`],
      [() => truncate(middle.path, 50 * 2 ** 20), `${middle.name} is damaged: it is larger than`],
      [() => rm(middle.path), 'the segment with revisions 5 to 6 is missing'],
    ] as const) {
      await harm();
      await assert.rejects(f.restore({ latest: true }), new RegExp(`ArchiveDamaged: .*${message}.* is revision 4 `));
      assert.deepEqual((await f.restore({ revision: '4' })).keys, keysAt(4));
    }
  });

  test('works around a damaged pack, and around a base snapshot that is damaged or compacted too far', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 4);
    await f.addSegment(4, 9);
    await truncate((await f.addSegment(1, 9, { pack: true })).path, 10);
    await truncate((await f.addBase(3)).path, 10);
    await f.addBase(5, { fileRevision: 8, meta: { scheduledCompactRev: rowKey(8, 0) } });
    assert.deepEqual((await f.restore({ revision: '6' })).keys, keysAt(6));
  });

  test('gives each leased key its lease, and drops alarms', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    const changes = [1n, 2n, -3n].map((lease) => ({ key: `${lease}`, value: '', lease }));
    await f.addSegment(1, 2, { records: [revisionRecord(2, changes), { type: 'lease', id: 1n, ttl: 10 }] });
    await f.addSegment(2, 3, { records: [revisionRecord(3), { type: 'lease', id: -3n, ttl: 30 }] });
    const { leases, alarms } = await f.restore({ revision: '2' });
    assert.deepEqual(leases, [leaseEntry(1n, 10), leaseEntry(2n, 60), leaseEntry(-3n, 30)]);
    assert.deepEqual(alarms, []);
  });

  test('never guesses between the histories of several cluster IDs', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 5);
    await f.history('b2').addBase(1, { seconds: 100 });
    await assert.rejects(f.restore({ latest: true }), /set archive.clusterID to "b2" .* or "a1"/);
    await assert.rejects(
      f.restore({ time: iso(3), clusterID: 'b2' }),
      /another history, set archive.clusterID to "a1"/,
    );
    assert.equal((await f.restore({ time: iso(3) })).clusterID, 'a1');
  });

  test('refuses to merge the logs of two copies, or the log of one with the base snapshot of the other', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    const copy = await f.addSegment(1, 2, { records: [revisionRecord(2, [{ key: 'drill', value: 'v' }], at(9))] });
    await f.addSegment(1, 3);
    await assert.rejects(f.restore({ latest: true }), /ArchiveDamaged: .* two different versions of revision 2/);
    assert.deepEqual((await f.restore({ revision: '1' })).keys, []);
    await rm(copy.path);
    await f.addBase(4);
    await f.addSegment(3, 5, { records: [revisionRecord(4, [{ key: 'drill', value: 'v' }]), revisionRecord(5)] });
    await assert.rejects(f.restore({ latest: true }), /two different versions of revision 4/);
  });

  test('reports that the users are older if it has to use an earlier base snapshot', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 5);
    const { path } = await f.addBase(3, { state: '1'.repeat(16) });
    assert.equal((await f.restore({ latest: true })).warning, undefined);
    await truncate(path, 10);
    assert.match((await f.restore({ latest: true })).warning ?? '', /users and roles are those of 2027-01-01T00:00:01/);
  });

  test('of a closed history proves that it is complete', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 3);
    const last = await f.addSegment(3, 5);
    const close = (name: string) => f.store.putBytes(f.archive.markerKey({ kind: 'closed', name }), Buffer.alloc(0));
    await close('3');
    await assert.rejects(f.restore({ closed: true }), /ArchiveOpen/);
    assert.equal((await f.restore({ latest: true })).closed, undefined);
    await close('5');
    const { closed, keys } = await f.restore({ closed: true });
    assert.deepEqual([closed, keys], [true, keysAt(5)]);
    await f.store.remove(f.archive.markerKey({ kind: 'closed', name: '3' }));
    await rm(last.path);
    await assert.rejects(f.restore({ latest: true }), /revision 5 cannot be restored/);
  });

  test('waits until the history is closed at its end, and for an hour at most', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 5);
    const close = (name: string) => f.store.putBytes(f.archive.markerKey({ kind: 'closed', name }), Buffer.alloc(0));
    const secondsWaited = async (closedAt: Record<number, string>): Promise<number> => {
      let seconds = 0;
      await waitUntilClosed({ ...f.location, archive: { closed: true } }, f.store, async (ms) => {
        seconds += ms / 1_000;
        const revision = closedAt[seconds];
        if (revision !== undefined) await close(revision);
      });
      return seconds;
    };
    assert.equal(await secondsWaited({}), 3_600);
    assert.equal(await secondsWaited({ 10: '3', 77: '5' }), 77);
    assert.equal(await secondsWaited({}), 0);
  });

  test('ignores segments with another encryption setting, unless it needs them', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1);
    await f.addSegment(1, 4);
    await f.addSegment(4, 8);
    f.archive.keys = randomKeys();
    await f.addSegment(2, 6);
    await f.addSegment(6, 10);
    assert.deepEqual((await f.restore({ time: iso(7) })).keys, keysAt(7));
    for (const target of [{ latest: true }, { time: iso(9) }])
      await assert.rejects(f.restore(target), /SnapshotKeyMissing/);
  });

  test('refuses an untested storage version', async () => {
    await using f = await openArchiveFixture();
    await f.addBase(1, { meta: { storageVersion: Buffer.from('3.99.0') } });
    await assert.rejects(f.restore({ latest: true }), /SnapshotFormatUnsupported: .* but not 3.99.0/);
  });
});

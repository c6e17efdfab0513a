import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MARKER_KINDS } from '../../core/archive/layout.ts';
import { readSearchReport } from '../../core/lineage/search.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import {
  ARCHIVE_URI,
  type Cluster,
  type Destination,
  LOCATION,
  openDestination,
  revisionOf,
} from './histories.fixture.ts';
import { readBackups } from './read-backups.ts';

const RESTORE = { ifExists: 'Restore' } as const;

/** A cluster with one write in its archive, which has been silent for ten minutes. */
const archived = async (d: Destination, settings: Partial<Cluster> = {}): Promise<Cluster> => {
  const cluster = d.create(settings);
  await d.heartbeat(cluster);
  await d.flush(cluster);
  await d.base(cluster);
  d.write(cluster);
  await d.flush(cluster);
  d.state.now += 600_000;
  return cluster;
};

describe('the search for backups', () => {
  test('lets the first cluster start at revision 1, and a second one empty above it', async () => {
    await using d = await openDestination();
    for (const _ of ['first attempt', 'retry'])
      assert.deepEqual(await d.search({ ...RESTORE, uid: 'first' }), {
        message: 'pvc://backups/ns/demo holds no backups',
      });
    const second = await d.search({ ...RESTORE, uid: 'second' });
    assert.deepEqual([second.bump, await d.restore(second.source)], ['20000000000', []]);
    assert.equal((await d.search({ ...RESTORE, uid: 'third' })).bump, '40000000000');
    assert.deepEqual(readSearchReport(JSON.parse(JSON.stringify(second))), second);
  });

  test('restores, waits or starts empty as the spec says', async () => {
    await using d = await openDestination();
    const { clusterID, rows } = await archived(d);
    const restored = await d.search(RESTORE);
    assert.deepEqual([await d.restore(restored.source), restored.parents], [rows, [{ clusterID, revision: '2' }]]);
    for (const request of [{}, { ifExists: 'Wait' }] as const)
      assert.equal((await d.search(request)).reason, 'BackupExists');
    const ignored = await d.search({ ifExists: 'Ignore' });
    assert.deepEqual(
      [await d.restore(ignored.source), ignored.bump, ignored.parents],
      [[], '20000000000', restored.parents],
    );
  });

  test('takes a snapshot that is ahead of the archive, but never one that is behind a gap', async () => {
    await using d = await openDestination();
    const cluster = await archived(d);
    d.write(cluster);
    await d.snapshot(cluster);
    assert.deepEqual(await d.restore((await d.search(RESTORE)).source), cluster.rows);
    d.write(cluster);
    await d.flush({ ...cluster, archived: revisionOf(cluster) });
    assert.match((await d.search(RESTORE)).message, /neither its archive nor its last snapshot can restore revision 4/);
  });

  test('does not take a snapshot file without a manifest for no backup', async () => {
    await using d = await openDestination();
    d.objects.delete(`${await d.snapshot(d.create())}.manifest.json`);
    const { reason, message } = await d.search(RESTORE);
    assert.equal(reason, 'BackupExists');
    assert.match(message, /nightly-2\.db may be the newest backup, but it has no manifest/);
  });

  test('ignores what another cluster stores below its directories', async () => {
    await using d = await openDestination();
    const cluster = await archived(d);
    const expected = await d.search(RESTORE);
    await using other = await openDestination();
    const snapshot = await other.snapshot(other.create({ clusterID: 'ff', first: 9e12 }));
    const history = `ns/demo_archive/${cluster.clusterID}`;
    const markers = MARKER_KINDS.map((kind) => `${history}/${kind}`);
    for (const prefix of ['ns/demo', 'ns/demo_archive', 'ns/demo_archive/starts', history, ...markers]) {
      for (const [key, { bytes }] of other.objects)
        await d.store.putBytes(key.replace(snapshot, `${prefix}/shop/orders/9000000000000-abcdef12.db`), bytes);
      assert.deepEqual(await d.search(RESTORE), expected, prefix);
    }
    assert.deepEqual((await d.archiveOf(cluster).list()).markers, []);
  });

  test('waits while the original writes, also after an outage of the store, until it is closed', async () => {
    await using d = await openDestination();
    const cluster = await archived(d);
    assert.equal((await d.search(RESTORE, () => d.claimOf(cluster).acquire())).reason, 'ArchiveOpen');
    const open = await d.search(RESTORE);
    assert.equal(open.reason, 'ArchiveOpen');
    await d.mark(cluster, 'closed');
    const { reason, source, bump } = await d.search(RESTORE, assert.fail);
    assert.deepEqual([reason, source?.revision], [undefined, '2']);
    assert.deepEqual([open.source, open.bump], [source, bump], 'what was restored meanwhile can be kept');
  });

  test('follows the parents, and asks at a fork', async () => {
    await using d = await openDestination();
    const original = await archived(d);
    const ancestry = { parents: [{ clusterID: original.clusterID, revision: '2' }] };
    const successor = await archived(d, { first: 2e10, rows: original.rows, ancestry });
    const { source, ancestors } = await d.search(RESTORE);
    assert.deepEqual([source?.clusterID, ancestors], [successor.clusterID, ancestry.parents]);
    assert.deepEqual(await d.restore(undefined), successor.rows);
    d.write(original);
    await d.flush(original);
    assert.match((await d.search(RESTORE)).message, /clusters "c1" .* and "c3" .* none replaces the others/);
    await assert.rejects(d.restore(undefined), /several histories: set archive.clusterID to "c1" .* or "c3"/);
  });

  test('tells existing data how far their own line reaches, and stores nothing', async () => {
    await using d = await openDestination();
    const cluster = await archived(d);
    const { clusterID } = cluster;
    const end = async () => (await d.search({ ...RESTORE, resumes: clusterID }, assert.fail)).source;
    await archived(d);
    assert.deepEqual(await end(), { clusterID, revision: '2' }, 'an unrelated history that is not ahead');
    d.write(cluster);
    await d.snapshot(cluster);
    const stored = d.objects.size;
    assert.deepEqual([await end(), d.objects.size], [{ clusterID, revision: '3' }, stored]);

    const successor = await archived(d, { first: 2e10, ancestry: { parents: [{ clusterID, revision: '3' }] } });
    assert.equal((await end())?.clusterID, successor.clusterID);
    await d.claimOf({ ...cluster, uid: 'recreated' }).acquire();
    assert.equal((await end())?.clusterID, successor.clusterID, 'also once their archiver has started');
  });

  test('counts an unrelated history only if it is ahead of the existing data, and was not given up', async () => {
    await using d = await openDestination();
    const other = await archived(d, { first: 500 });
    const end = async (resumes: string, reached: string) => (await d.search({ resumes, reached })).source?.clusterID;
    assert.equal(await end('ff', '1'), other.clusterID);
    assert.equal(
      await end('ff', '1000000000'),
      undefined,
      'a cluster that was restored from it has stored nothing yet',
    );
    const { clusterID } = await archived(d, { ancestry: { parents: [{ clusterID: other.clusterID, revision: '1' }] } });
    assert.equal(await end(clusterID, '1'), clusterID);
  });

  test('orders the histories of earlier releases by their writer, and asks if they have none in common', async () => {
    await using d = await openDestination();
    const { uid } = await archived(d);
    const { clusterID } = await archived(d, { uid, first: 1e9 });
    assert.equal((await d.search(RESTORE)).source?.clusterID, clusterID);
    await archived(d);
    assert.equal((await d.search(RESTORE)).reason, 'BackupExists');
  });

  test('does not fall back to a former history while the newest has no base snapshot', async () => {
    await using d = await openDestination();
    await archived(d);
    await d.flush(d.create({ first: 1e9 }));
    await assert.rejects(d.restore(undefined), /set archive.clusterID to "c3" .* or "c1"/);
  });
});

describe('spec.bootstrap.restore', () => {
  test('is used once, and never rolls its own successor back', async () => {
    for (const source of [`${ARCHIVE_URI}?latest&clusterID=c1`, `${ARCHIVE_URI}?revision=1`, 's3://elsewhere/a.db']) {
      await using d = await openDestination();
      if (source.startsWith(ARCHIVE_URI)) await archived(d);
      const first = await d.search({ source });
      assert.deepEqual([first.reason, first.source], [undefined, undefined]);
      const { clusterID } = await archived(d, { first: 3e10, ancestry: { source } });
      assert.match(
        (await d.search({ source })).message,
        new RegExp(`set spec.bootstrap.restore.replaces to "${clusterID}"`),
      );
      assert.equal((await d.search({ ...RESTORE, source })).source?.clusterID, clusterID);
      const confirmed = await d.search({ ...RESTORE, source, replaces: clusterID });
      assert.deepEqual([confirmed.reason, confirmed.source, confirmed.bump], [undefined, undefined, '50000000000']);
    }
  });

  test('is not skipped in favour of the newest backup if it is a new request', async () => {
    await using d = await openDestination();
    await archived(d);
    assert.equal((await d.search({ ...RESTORE, source: 's3://elsewhere/a.db' })).reason, 'BackupExists');
  });
});

describe('a cluster that started empty', () => {
  test('finds the earlier data among many snapshots, until it restores it or gives it up', async () => {
    for (const decision of ['restore', 'ignore']) {
      await using d = await openDestination();
      const [earlier, empty] = [d.create(), d.create()];
      for (const cluster of [earlier, earlier, earlier, empty, empty, empty]) await d.snapshot(cluster);
      assert.equal(empty.otherHistory, earlier.clusterID);
      const parents = [empty, earlier].map(({ clusterID }) => ({ clusterID }));
      const current = decision === 'ignore' ? empty : d.create({ uid: empty.uid, first: 1e9, ancestry: { parents } });
      await d.snapshot(current, '1', decision === 'ignore');
      assert.equal(current.otherHistory, undefined);
      assert.equal((await d.search(RESTORE)).source?.clusterID, current.clusterID);
    }
  });

  test('finds it with credentials that cover only the snapshots', async () => {
    await using d = await openDestination();
    d.state.denied = /_archive/;
    const [earlier, empty] = [d.create(), d.create()];
    for (const cluster of [earlier, empty]) await d.snapshot(cluster);
    assert.equal(empty.otherHistory, earlier.clusterID);
  });
});

describe('a running cluster', () => {
  const latest = `${ARCHIVE_URI}?latest`;
  const successorOf = (d: Destination, cluster: Cluster, settings: Partial<Cluster> = {}): Promise<Cluster> =>
    archived(d, {
      first: revisionOf(cluster) + 1e10,
      rows: cluster.rows,
      ancestry: { parents: [{ clusterID: cluster.clusterID, revision: String(revisionOf(cluster)) }] },
      ...settings,
    });

  test('does not take its successor for the source that it was restored from', async () => {
    await using d = await openDestination();
    const second = await successorOf(d, await archived(d), { ancestry: { source: latest } });
    const third = await successorOf(d, second);
    d.write(second);
    await d.snapshot(second);
    assert.equal(second.otherHistory, third.clusterID);
    assert.equal((await d.search(RESTORE)).reason, 'BackupExists');
  });

  test('finds the source of an earlier release, which recorded no parents, after a restore in place', async () => {
    await using d = await openDestination();
    const second = await successorOf(d, await archived(d), { ancestry: {} });
    const third = await successorOf(d, second, { uid: second.uid, ancestry: {} });
    third.ancestry = { source: latest, parents: [{ clusterID: second.clusterID }] };
    await d.snapshot(third);
    assert.equal(third.otherHistory, undefined);
  });

  test('reports a trial restore between two of its snapshots, but not once it is given up', async () => {
    await using d = await openDestination();
    const original = d.create();
    await d.snapshot(original);
    const trial = d.create({ first: 2e10, ancestry: { parents: [{ clusterID: original.clusterID, revision: '1' }] } });
    await d.snapshot(trial);
    await d.snapshot(original);
    assert.equal(original.otherHistory, trial.clusterID);
    await d.snapshot(original, '1', true);
    assert.equal(original.otherHistory, undefined);
  });

  test('that resumed without an archiver does not count as closed once it has a later snapshot', async () => {
    await using d = await openDestination();
    const cluster = await archived(d);
    await d.mark(cluster, 'closed');
    assert.deepEqual(await d.restore({ closed: true } as never), cluster.rows);
    d.write(cluster);
    await d.snapshot(cluster);
    await assert.rejects(d.restore({ closed: true } as never), /has not been closed/);
  });
});

describe("an archiver's claim", () => {
  test('keeps a copy out until it expires or the history is closed, and is then lost', async () => {
    await using d = await openDestination();
    const original = d.create();
    const [claim, rival] = [d.claimOf(original), d.claimOf({ ...original, uid: 'copy' })];
    await claim.acquire();
    await d.claimOf(original).acquire();
    await assert.rejects(rival.acquire(), /UID uid-1 has the same cluster ID/);
    d.state.now += 600_000;
    await claim.ensure();
    await assert.rejects(rival.acquire(), /UID uid-1/, 'an outage alone loses nothing');
    d.state.now += 600_000;
    await rival.acquire();
    await assert.rejects(claim.ensure(), /UID copy/);
    assert.equal(claim.lost.aborted, true);
    await d.mark(original, 'closed');
    await d.claimOf(original).acquire();
  });
});

describe('objects in an offline tier', () => {
  const DAY_MS = 86_400_000;

  const takeOffline = (d: Destination, isOffline: (key: string, ageMs: number) => boolean): void => {
    const { read } = d.store;
    d.store.read = async function* (key, call) {
      const { modified = d.state.now } = d.objects.get(key) ?? {};
      if (isOffline(key, d.state.now - modified)) throw new StoreError('Refused', `read ${key}`, 'BlobArchived');
      yield* read(key, call);
    };
  };
  const olderThanAMonth = (_: string, ageMs: number): boolean => ageMs > 30 * DAY_MS;

  const archive = async (d: Destination, cluster: Cluster): Promise<void> => {
    await d.base(cluster);
    await d.flush(cluster);
    d.write(cluster);
    await d.flush(cluster);
  };

  /** A cluster that replaced the history of another EtcdCluster 40 days ago, which only its lineage.json shows. */
  const restoredLongAgo = async (d: Destination): Promise<Cluster> => {
    const old = d.create();
    await archive(d, old);
    const cluster = d.create({ first: 1e9, ancestry: { parents: [{ clusterID: old.clusterID }] } });
    await d.snapshot(cluster);
    d.state.now += 40 * DAY_MS;
    await archive(d, cluster);
    return cluster;
  };

  for (const writer of ['snapshot', 'heartbeat'] as const) {
    test(`do not include the lineage, which a ${writer} writes again`, async () => {
      await using d = await openDestination();
      const cluster = await restoredLongAgo(d);
      await d[writer](cluster);
      await d.mark(cluster, 'closed');
      takeOffline(d, olderThanAMonth);
      assert.equal((await d.search({ ifExists: 'Restore' })).source?.clusterID, cluster.clusterID);
      assert.deepEqual(await d.restore(undefined), cluster.rows);
    });
  }

  test('make a restore ask if the lineage is among them, until the archiver has rebuilt it', async () => {
    await using d = await openDestination();
    const cluster = await restoredLongAgo(d);
    takeOffline(d, olderThanAMonth);
    assert.equal((await readBackups(d.store, LOCATION, 'all')).histories.length, 2);
    await assert.rejects(d.restore(undefined), /several histories/);
    await d.heartbeat(cluster);
    assert.deepEqual(await d.restore(undefined), cluster.rows);
  });

  test('do not block a closed archive that is online', async () => {
    await using d = await openDestination();
    const cluster = d.create();
    await d.snapshot(cluster);
    d.state.now += 40 * DAY_MS;
    await archive(d, cluster);
    await d.mark(cluster, 'closed');
    takeOffline(d, olderThanAMonth);
    assert.deepEqual(await d.restore(undefined), cluster.rows);
  });

  test('are not taken for no backup', async () => {
    await using d = await openDestination();
    await d.snapshot(d.create());
    takeOffline(d, (key) => key.includes('nightly'));
    const { reason, message } = await d.search({ ifExists: 'Restore' });
    assert.equal(reason, 'BackupExists');
    assert.match(message, /may be the newest backup, but .*BlobArchived/);
  });
});

/** Runs retention against the real stores. It must remove the snapshots that no rule keeps, and nothing else. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { applyRetention, type RetentionRequest } from '../../../runtime/agent/snapshot/apply-retention.ts';
import { artifactKey, manifestKey, manifestText, type SnapshotManifest } from '../../../runtime/core/store/manifest.ts';
import { type SnapshotStore, StoreError } from '../../../runtime/ports/snapshot-store.ts';
import { connect } from '../../tools/cluster/cluster.ts';
import { ensureBucket } from '../support/bucket.ts';

const HOUR = 3_600_000;
const now = Date.parse('2026-11-30T12:00:00Z');

async function* one(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

const retentionOn = (name: string, open: () => Promise<SnapshotStore>): void => {
  describe(`retention on ${name}`, () => {
    /** Each test uses its own prefix, like teams that share a bucket. */
    const setUp = async () => {
      const store = await open();
      const prefix = `retention-${randomBytes(4).toString('hex')}`;
      const order: RetentionRequest = {
        schedule: 'nightly',
        clusterUID: 'c1',
        namespace: 'shop',
        cluster: 'orders',
        prefix,
        rules: {},
      };
      const snapshot = async (hoursAgo: number, change: Partial<SnapshotManifest> = {}): Promise<string> => {
        const snapshotUID = `${randomBytes(4).toString('hex')}-0000`;
        const of = { namespace: 'shop', cluster: 'orders', snapshot: `nightly-${hoursAgo}`, ...change, snapshotUID };
        const key = artifactKey(prefix, of);
        const manifest: SnapshotManifest = {
          format: 1,
          schedule: 'nightly',
          clusterUID: 'c1',
          clusterID: 'cdf8',
          member: 'orders-0',
          memberID: '8e9e',
          etcdVersion: '3.6.16',
          revision: '7',
          sizeBytes: '100',
          sha256: 'a'.repeat(64),
          takenAt: new Date(now - hoursAgo * HOUR).toISOString(),
          ...of,
        };
        await store.put(key, one('x'.repeat(100)), { owner: snapshotUID });
        await store.put(manifestKey(key), one(manifestText(manifest)), { owner: snapshotUID });
        return key;
      };
      const keys = async (): Promise<string[]> => {
        const found: string[] = [];
        for await (const { key } of store.list(`${prefix}/`)) found.push(key);
        return found.sort();
      };
      return { store, prefix, order, snapshot, keys };
    };
    const pairs = (keys: readonly string[]): string[] => keys.flatMap((key) => [key, manifestKey(key)]).sort();

    test('removes the database and manifest of each snapshot that no rule keeps, and nothing else', async () => {
      const { store, prefix, order, snapshot, keys } = await setUp();
      const own = [await snapshot(1), await snapshot(2), await snapshot(3), await snapshot(4)];
      const foreign = [
        await snapshot(50, { schedule: 'weekly' }),
        await snapshot(51, { clusterUID: 'an-earlier-cluster-of-this-name' }),
        await snapshot(52, { cluster: 'invoices' }),
        await snapshot(53, { namespace: 'shop-of-others' }),
      ];
      const manual = await snapshot(54);
      const { schedule: _, ...unscheduled } = JSON.parse(
        Buffer.concat(await Array.fromAsync(store.read(manifestKey(manual)))).toString(),
      );
      await store.remove(manifestKey(manual));
      await store.put(manifestKey(manual), one(JSON.stringify(unscheduled)), { owner: 'somebody' });
      const strays = [
        'README.txt',
        'shop/orders/notes.db',
        'shop/orders/broken.db.manifest.json',
        'shop/orders/.manifest.json',
      ];
      for (const stray of strays) await store.put(`${prefix}/${stray}`, one('{"format":1}'), { owner: 'somebody' });

      const outcome = await applyRetention({ ...order, rules: { keepLast: 2 } }, store, now);
      assert.deepEqual(outcome.removed, ['nightly-3', 'nightly-4']);
      assert.deepEqual([outcome.count, outcome.sizeBytes], [2, 200n]);
      const left = [...pairs([...own.slice(0, 2), ...foreign, manual]), ...strays.map((stray) => `${prefix}/${stray}`)];
      assert.deepEqual(await keys(), left.sort());
      store.close();
    });

    test('finishes removing a partially removed snapshot on the next run', async () => {
      const { store, order, snapshot, keys } = await setUp();
      const [newest] = [await snapshot(1), await snapshot(2), await snapshot(3)];
      const rules = { keepLast: 1 };
      let removals = 0;
      const breaking: SnapshotStore = {
        ...store,
        remove: async (key, call) => {
          removals += 1;
          if (removals === 2) throw new StoreError('Unavailable', 'remove', '503');
          return store.remove(key, call);
        },
      };
      const broken = await applyRetention({ ...order, rules }, breaking, now);
      assert.match(broken.error?.message ?? '', /503/);
      assert.deepEqual(broken.removed, ['nightly-3'], 'its data is gone, so its record can be deleted');
      const { removed } = await applyRetention({ ...order, rules }, store, now);
      assert.deepEqual(removed, ['nightly-2', 'nightly-3']);
      assert.deepEqual(await keys(), pairs([newest ?? '']));
      store.close();
    });

    test('removes nothing while there is no complete snapshot, and never a snapshot dated in the future', async () => {
      const { store, order, snapshot, keys } = await setUp();
      const first = await snapshot(30);
      await store.remove(first);
      const rules = { keepLast: 1, maxAgeMs: HOUR };
      assert.deepEqual((await applyRetention({ ...order, rules }, store, now)).removed, []);
      const [ahead, later] = [await snapshot(-40), await snapshot(-41)];
      const { removed } = await applyRetention({ ...order, rules: { maxAgeMs: HOUR } }, store, now);
      assert.deepEqual(removed, ['nightly-30'], 'a manifest without its database');
      assert.deepEqual(await keys(), pairs([ahead, later]));
      store.close();
    });
  });
};

const volume = await mkdtemp(join(tmpdir(), 'retention-'));
after(() => rm(volume, { recursive: true, force: true }));
retentionOn('a volume', async () => createFileStore({ root: volume, name: 'backups' }));

const bucket = await ensureBucket(await connect({ addons: ['s3'], progress: () => undefined }), 'contract');
retentionOn('S3', async () => bucket.open());

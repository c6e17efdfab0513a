/** Takes snapshots of real etcd and restores them with etcdutl. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { parseSnapshotKey } from '../../../runtime/adapters/encryption-keys.ts';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { BoltReader } from '../../../runtime/agent/bbolt/reader.ts';
import { fetchSnapshot } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { readManifest, takeSnapshot } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { isolatesAlarms } from '../../../runtime/core/cluster/alarms.ts';
import { manifestKey } from '../../../runtime/core/store/manifest.ts';
import { WRITE_BLOCK } from '../../../runtime/ports/etcd.ts';
import { StoreError } from '../../../runtime/ports/snapshot-store.ts';
import { ensureEtcd } from '../../../scripts/lib/builds.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { realEtcd } from '../support/etcd-real.ts';

const run = promisify(execFile);
const directory = await mkdtemp(join(tmpdir(), 'take-snapshot-'));
after(() => rm(directory, { recursive: true, force: true }));

for (const version of memberEtcdVersions) {
  describe(`a snapshot of etcd ${version}`, () => {
    test('contains every key, records the key count in its manifest, and can be restored with etcdutl', async () => {
      await using lab = await realEtcd(version).open();
      {
        const place = await lab.allocateAddress('m0');
        await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
        const client = lab.clients.at({ url: place.clientURL });
        while ((await client.status().catch(() => undefined))?.leaderId === undefined);
        for (let key = 0; key < 50; key += 1) await client.put(`key-${key}`, 'x'.repeat(2_000));
        const status = await client.status();
        const root = join(directory, version);
        await run('mkdir', ['-p', root]);
        const store = createFileStore({ root, name: 'backups' });
        const order = {
          snapshot: { name: 'first', uid: '11111111-aaaa' },
          cluster: { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: status.clusterId },
          members: [{ member: 'orders-0', url: place.clientURL }],
        };
        const tools = { store, etcd: lab.clients, endpoint: (url: string) => ({ url }), now: () => new Date() };
        const { key, manifest, uri } = await takeSnapshot(order, tools);
        assert.equal(uri, `pvc://backups/${key}`);
        assert.equal(manifest.revision, String(status.revision));
        assert.equal(manifest.etcdVersion, version);
        assert.equal(manifest.keys, '50');
        assert.deepEqual(await readManifest(store, key), manifest);

        const etcdutl = join(dirname(await ensureEtcd(version, () => undefined)), 'etcdutl');
        const { stdout } = await run(etcdutl, ['snapshot', 'status', join(root, key), '-w', 'json']);
        const reported = JSON.parse(stdout) as { revision: number; totalKey: number };
        assert.ok(reported.revision >= Number(status.revision), stdout);
        await run(etcdutl, ['snapshot', 'restore', join(root, key), '--data-dir', join(root, 'restored')]);

        const [before, again] = [await readFile(join(root, key)), await takeSnapshot(order, tools)];
        assert.deepEqual(again.manifest, manifest, 'a retry reports the existing snapshot');
        assert.ok(before.equals(await readFile(join(root, key))), 'a retry writes nothing');

        await rm(join(root, manifestKey(key)));
        await takeSnapshot(order, tools);
        assert.ok(
          (await store.find(manifestKey(key))) !== undefined,
          'without its manifest, the snapshot is taken again',
        );

        await assert.rejects(
          takeSnapshot({ ...order, snapshot: { name: 'first', uid: '11111111-bbbb' } }, tools),
          (error) => error instanceof StoreError && error.reason === 'TakenByOther',
          'another snapshot never overwrites this one',
        );

        const [abandoned, running] = [join(root, 'shop/orders/a.db.part'), join(root, 'shop/orders/b.db.part')];
        await Promise.all([writeFile(abandoned, ''), writeFile(running, '')]);
        await utimes(abandoned, 0, 0);
        await takeSnapshot({ ...order, snapshot: { name: 'nightly-1', uid: '3333' }, schedule: 'nightly' }, tools);
        assert.deepEqual([abandoned, running].map(existsSync), [false, true], 'a schedule removes abandoned uploads');

        // An encrypted snapshot contains no plaintext keys. The agent's `decrypt` command produces a file that etcdutl
        // can restore.
        const text = randomBytes(32).toString('base64');
        const keys = join(root, 'keys');
        await mkdir(keys);
        await writeFile(join(keys, 'key'), text);
        const secret = await takeSnapshot(
          { ...order, snapshot: { name: 'secret', uid: '2222' } },
          { ...tools, key: parseSnapshotKey('key', text) },
        );
        const stored = await readFile(join(root, secret.key));
        assert.deepEqual(
          [String(stored.length), createHash('sha256').update(stored).digest('hex'), stored.indexOf('key-1')],
          [secret.manifest.sizeBytes, secret.manifest.sha256, -1],
        );
        assert.ok(before.indexOf('key-1') > 0);
        assert.equal(secret.manifest.encryption?.keyID, parseSnapshotKey('key', text).id);
        const plain = join(root, 'plain.db');
        const agent = join(import.meta.dirname, '../../../runtime/agent/main.ts');
        await run(process.execPath, [
          agent,
          'decrypt',
          '--keys',
          keys,
          '--from',
          join(root, secret.key),
          '--to',
          plain,
        ]);
        await run(etcdutl, ['snapshot', 'restore', plain, '--data-dir', join(root, 'restored-plain')]);

        const foreign = {
          ...order,
          snapshot: { name: 'other', uid: '2' },
          cluster: { ...order.cluster, clusterID: 'abc' },
        };
        await assert.rejects(
          takeSnapshot(foreign, tools),
          /it serves cluster/,
          'a member of another cluster is rejected',
        );
      }
    });
  });
}

for (const version of memberEtcdVersions.filter(isolatesAlarms)) {
  test(`the final snapshot of etcd ${version} needs blocked writes, and is restored without the block`, async () => {
    await using lab = await realEtcd(version).open();
    const place = await lab.allocateAddress('m0');
    await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
    const client = lab.clients.at({ url: place.clientURL });
    while ((await client.status().catch(() => undefined))?.leaderId === undefined);
    const revision = await client.put('last', 'write');
    const root = await mkdtemp(join(directory, 'final-'));
    const store = createFileStore({ root, name: 'backups' });
    const order = {
      snapshot: { name: 'last', uid: '11111111-aaaa' },
      cluster: { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: (await client.status()).clusterId },
      members: [{ member: 'orders-0', url: place.clientURL }],
    };
    const tools = { store, etcd: lab.clients, endpoint: (url: string) => ({ url }), now: () => new Date() };
    await assert.rejects(takeSnapshot({ ...order, final: true }, tools), /has not blocked writes/);
    await client.arm(WRITE_BLOCK);
    await assert.rejects(takeSnapshot(order, tools), /rejects writes/);
    const { key, manifest } = await takeSnapshot({ ...order, final: true }, tools);
    assert.deepEqual([manifest.final, manifest.revision, manifest.keys], [true, String(revision), '1']);

    const work = join(root, 'work');
    await fetchSnapshot({ source: { kind: 'pvc', claimName: 'backups', subPath: key }, version }, store, work);
    using stored = new BoltReader(join(root, key));
    using fetched = new BoltReader(join(work, 'snapshot.db'));
    const entries = (database: BoltReader, bucket: string) => [...database.entries(bucket, 'descending')];
    assert.deepEqual([entries(stored, 'alarm').length, entries(fetched, 'alarm').length], [1, 0]);
    assert.deepEqual(entries(fetched, 'key'), entries(stored, 'key'));
    const etcdutl = join(dirname(await ensureEtcd(version, () => undefined)), 'etcdutl');
    await run(etcdutl, ['snapshot', 'restore', join(work, 'snapshot.db'), '--data-dir', join(root, 'restored')]);
  });
}

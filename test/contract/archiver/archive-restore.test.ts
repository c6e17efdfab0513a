/** Archives random histories of real etcd and compares restores with the source. `ARCHIVE_SEED` selects another one. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { Etcd3, IRequestOp } from 'etcd3';
import { minorOf } from '../../../api/upgrade-path.ts';
import { TESTED_MINORS } from '../../../runtime/agent/archive/etcd-schema.ts';
import { proveArchive } from '../../../runtime/agent/archive/prove-archive.ts';
import { saveSnapshot } from '../../../runtime/agent/files/save-snapshot.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { randomFrom } from '../../tools/random.ts';
import { ALL_KEYS, openArchiveLab } from '../support/archive-lab.ts';
import { etcdBinary } from '../support/etcd-process.ts';

const SEED = Number(process.env.ARCHIVE_SEED ?? 1);
const TARGETS = process.env.ARCHIVE_SEED === undefined ? 4 : 12;

const randomWriter = ({ kv, leaseClient }: Etcd3, random: () => number) => {
  const below = (limit: number): number => Math.floor(random() * limit);
  const key = (index = below(600)): Buffer => Buffer.from(`/k\xff/${String(index).padStart(3, '0')}`, 'latin1');
  /** The TTL of each lease that has not been revoked. */
  const leases = new Map<string, number>();
  const anyLease = (): string => [...leases.keys()][below(leases.size)] ?? '0';
  const put = (index?: number) => ({
    key: key(index),
    value: Buffer.alloc([0, below(50), below(3_000), below(20_000)][below(4)] ?? 0, String(random())),
    lease: below(5) === 0 ? anyLease() : '0',
  });
  const transact = (success: IRequestOp[]) => kv.txn({ success });
  const rare: (() => Promise<unknown>)[] = [
    () => kv.deleteRange({ key: key() }),
    (from = below(600)) => kv.deleteRange({ key: key(from), range_end: key(from + below(30)) }),
    (indexes = new Set(Array.from({ length: 2 + below(30) }, () => below(600)))) =>
      transact(
        [...indexes].map((at) =>
          below(4) === 0 ? { request_delete_range: { key: key(at) } } : { request_put: put(at) },
        ),
      ),
    // An open-ended range lets one revision both write and delete a key, in either order.
    async () => {
      const both = [{ request_put: put(599) }, { request_delete_range: { ...ALL_KEYS, key: key(595) } }];
      await transact(below(2) === 0 ? both : both.reverse());
      // etcd itself loses the key and crashes if it is compacted at exactly the revision that deletes and rewrites it.
      await kv.put(put());
    },
    async (TTL = 600 + below(1_000)) => leases.set((await leaseClient.leaseGrant({ TTL })).ID, TTL),
    async (ID = anyLease()) => below(2) === 0 && leases.delete(ID) && (await leaseClient.leaseRevoke({ ID })),
  ];
  return {
    leases,
    write: async (): Promise<void> => {
      for (let left = 20 + below(150); left > 0; left -= 1) await (rare[below(12)]?.() ?? kv.put(put()));
    },
  };
};

test('the fold accepts exactly the versions that are tested here', () => {
  assert.deepEqual(TESTED_MINORS, memberEtcdVersions.map(minorOf));
});

for (const [index, version] of memberEtcdVersions.entries()) {
  test(`etcd ${version}, seed ${SEED}`, async (t) => {
    await using lab = await openArchiveLab({ version });
    const { client, etcd3 } = lab.first;
    const random = randomFrom(3 * SEED + index);
    const { write, leases } = randomWriter(etcd3, random);
    await write();
    const archiver = await lab.startArchiver();
    await archiver.reaches(1);

    await t.test("random revisions are restored with the source's hash, keys and leases", async () => {
      const targets = [];
      for (let round = 0; round < TARGETS; round += 1) {
        await write();
        // A restore is compacted at its revision, and the hash depends on that.
        const { revision } = await client.status();
        await archiver.reaches(revision);
        await client.compact(revision);
        const { kvs } = await etcd3.kv.range(ALL_KEYS);
        targets.push({ revision: String(revision), kvs, hash: await client.hashKv(0n) });
      }
      for (const { revision, kvs, hash } of targets) {
        await using restored = await lab.restore({ revision });
        assert.deepEqual(await restored.client.hashKv(0n), hash, `revision ${revision}`);
        assert.deepEqual((await restored.etcd3.kv.range(ALL_KEYS)).kvs, kvs);
        for (const [ID, attached] of Map.groupBy(kvs, ({ lease }) => lease)) {
          if (ID === '0') continue;
          const lease = await restored.etcd3.leaseClient.leaseTimeToLive({ ID, keys: true });
          assert.equal(lease.keys.length, attached.length);
          if (leases.has(ID)) assert.equal(Number(lease.grantedTTL), leases.get(ID));
        }
      }
    });

    await t.test('so is a revision in the middle of a segment', async () => {
      const before = Number((await client.status()).revision);
      await write();
      const last = await client.put('last', '');
      await archiver.reaches(last);
      const revision = String(before + Math.floor(random() * (Number(last) - before)));
      await using restored = await lab.restore({ revision });
      assert.deepEqual(
        (await restored.etcd3.kv.range(ALL_KEYS)).kvs,
        (await etcd3.kv.range({ ...ALL_KEYS, revision })).kvs,
      );
    });

    await t.test('a restore test finds the archive equal to a snapshot', async () => {
      await saveSnapshot(client, lab.bench.path('work/snapshot.db'));
      const report = await proveArchive(lab.archive, { work: lab.bench.path('work'), version });
      assert.equal(report.result, 'Equal', report.message);
    });

    await t.test('a restored cluster keeps working, and can be archived and restored in turn', async () => {
      await client.delete('last');
      const { revision } = await client.status();
      await archiver.reaches(revision);
      await lab.fetchTo({ latest: true });
      const file = lab.bench.path('work/snapshot.db');
      // This runs bbolt's own consistency check.
      await promisify(execFile)(join(dirname(await etcdBinary(version)), 'etcdutl'), ['snapshot', 'status', file]);
      await using bumped = await lab.serve(file, '--bump-revision=10000000000', '--mark-compacted');
      const { clusterId: clusterID, revision: start } = await bumped.client.status();
      assert.equal(start, revision + 10_000_000_000n);
      assert.deepEqual((await bumped.etcd3.kv.range(ALL_KEYS)).kvs, (await etcd3.kv.range(ALL_KEYS)).kvs);

      const next = await lab.startArchiver({ endpoints: [bumped.url], cluster: { ...lab.cluster, clusterID } });
      await next.reaches(start);
      await randomWriter(bumped.etcd3, random).write();
      const end = BigInt((await bumped.etcd3.kv.deleteRange(ALL_KEYS)).header.revision);
      assert.deepEqual(await next.reaches(end), [[Number(start), Number(end)]]);
      await bumped.client.compact(end);
      await bumped.client.defragment();
      await using emptied = await lab.restore({ latest: true, clusterID });
      assert.deepEqual(await emptied.client.hashKv(0n), await bumped.client.hashKv(0n));
    });
  });
}

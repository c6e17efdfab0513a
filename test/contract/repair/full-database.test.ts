/**
 * Shows that real etcd may still report a database as full after a compaction, and that starting a snapshot corrects
 * the size. The controller relies on this (runtime/controllers/defragmentation/free-pages.ts).
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createFreePagesProbe } from '../../../runtime/controllers/defragmentation/free-pages.ts';
import { known } from '../../../runtime/core/cluster/fact.ts';
import type { ObservedPod } from '../../../runtime/core/cluster/observed.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { EtcdError, type EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { type EtcdProcess, EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const MIB = 1n << 20n;
const QUOTA = 16n * MIB;
/** Much longer than etcd's commit interval of 100 ms. */
const SETTLED_MS = 1_500;
const TIMEOUT_MS = 30_000;
/**
 * Several rounds may be needed, because etcd does count the freed pages if it commits during the compaction or writes
 * something itself afterwards.
 */
const ROUNDS = 6;

/** Overwrites one key until the database reaches its quota. */
const fill = async (client: EtcdMemberClient): Promise<void> => {
  for (let i = 0; i < 200; i += 1) {
    try {
      await client.put('same', Buffer.alloc(400_000, i));
    } catch (error) {
      if (!(error instanceof EtcdError) || error.reason !== 'NoSpace') throw error;
      return;
    }
  }
  assert.fail('the quota was never reached');
};

for (const version of memberEtcdVersions) {
  describe(`a full database of etcd ${version}`, { concurrency: 1 }, () => {
    const clients = createEtcdClients();
    let bench: EtcdWorkbench;
    let member: EtcdProcess;
    let client: EtcdMemberClient;
    let admin: Etcd3;

    before(async () => {
      bench = await EtcdWorkbench.open();
      const place = await freeAddress('full');
      const config = buildConfig(version, place, bench.path('full', 'data'), {
        state: 'new',
        token: 'full',
        initialCluster: [place],
      });
      member = await bench.start(
        version,
        'full',
        etcdConfigFile({ ...config, options: { ...config.options, quotaBackendBytes: Number(QUOTA) } }),
      );
      client = clients.at({ url: place.clientURL });
      admin = new Etcd3({ hosts: place.clientURL });
      await eventually(() => client.put('first', '1'));
    });
    after(async () => {
      admin.close();
      clients.close();
      await bench[Symbol.asyncDispose]();
    });

    const inUse = async (): Promise<bigint> => (await client.status()).dbSizeInUse;

    /** Defragments and disarms the alarm, so that etcd accepts writes again. */
    const reclaimSpace = async (): Promise<void> => {
      await client.defragment();
      const { memberId, dbSize } = await client.status();
      assert.ok(dbSize < MIB, `${dbSize} bytes after a defragmentation`);
      await client.disarm({ memberId, alarm: 'NOSPACE' });
    };

    /** Fills the database with old revisions and compacts them in the background, as auto-compaction does. */
    const fillAndCompact = async (): Promise<void> => {
      await fill(client);
      const { revision } = await client.status();
      await admin.kv.compact({ revision: revision.toString(), physical: false });
      // This takes seconds on a busy machine, and a snapshot that starts earlier shows no free space.
      await member.waitForLine(
        new RegExp(`finished scheduled compaction.*"compact-revision":${revision}\\b`),
        TIMEOUT_MS,
      );
      await delay(SETTLED_MS);
    };

    /**
     * The stale size in use, if etcd still has not counted the freed pages after some time and reads. Otherwise
     * undefined.
     */
    const staleSizeInUse = async (): Promise<bigint | undefined> => {
      const reported = await inUse();
      if (reported <= QUOTA / 2n) return undefined;
      await client.get('same');
      await client.get('same', { serializable: true });
      await client.hashKv(0n);
      await delay(SETTLED_MS);
      return (await inUse()) === reported ? reported : undefined;
    };

    test('appears full after a compaction, even after reads, until a snapshot starts', async (t) => {
      let rounds = 1;
      await fillAndCompact();
      let reported = await staleSizeInUse();
      while (reported === undefined) {
        assert.ok(rounds < ROUNDS, 'the freed pages were counted in every round: the workaround may be obsolete');
        rounds += 1;
        await reclaimSpace();
        await fillAndCompact();
        reported = await staleSizeInUse();
      }
      t.diagnostic(`freed pages not counted in round ${rounds}`);

      const pod = { etcd: known(await client.status()) } as unknown as ObservedPod;
      const [observed] = await createFreePagesProbe(() => 0)('full', [pod], () => client, AbortSignal.timeout(20_000));
      assert.ok(observed?.etcd.known === true);
      assert.ok(observed.etcd.value.dbSizeInUse < MIB, `${observed.etcd.value.dbSizeInUse} bytes in use`);
      assert.ok(observed.etcd.value.dbSize >= reported, 'the file does not shrink');
    });

    test('can be defragmented right after that snapshot, and accepts writes again', async () => {
      await reclaimSpace();
      await eventually(() => client.put('after', '1'));
      assert.deepEqual(await client.alarms(), []);
    });

    test('accepts deletions, and reports the freed space immediately after a physical compaction', async () => {
      let isShown = false;
      // A physical compaction finishes with a commit, which counts the freed pages. If etcd's timer has just committed,
      // though, there is nothing left to commit and the pages are counted later.
      for (let round = 1; !isShown; round += 1) {
        assert.ok(round <= ROUNDS, 'the freed space was never reported immediately');
        await fill(client);
        await client.delete('same');
        const { revision } = await client.status();
        await client.compact(revision);
        isShown = (await inUse()) < MIB;
        await reclaimSpace();
      }
      await eventually(() => client.put('after', '2'));
    });
  });
}

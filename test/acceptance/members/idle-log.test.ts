/**
 * Shows that in an idle cluster, a real etcd member that catches up from a raft snapshot is blocked until one more log
 * entry is committed. The controller writes that entry (runtime/core/members/commit-entry.ts).
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { isBehind } from '../../../runtime/core/members/commit-entry.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { EtcdError, type EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import type { MemberAddress, StartOptions } from '../../contract/support/etcd-lab.ts';
import { type EtcdProcess, EtcdWorkbench } from '../../contract/support/etcd-process.ts';
import { buildConfig, freeAddress } from '../../contract/support/etcd-real.ts';
import { eventually } from '../../contract/support/eventually.ts';

/** etcd keeps 5,000 log entries for lagging members. A member that is further behind receives a snapshot. */
const ENTRIES = 12_000;
const CONCURRENCY = 100;
/** On startup a member publishes its name and URLs to the cluster, and retries after 7 s without a response. */
const PUBLISHED_MS = 9_000;

for (const version of memberEtcdVersions) {
  describe(`an idle cluster of etcd ${version}`, () => {
    const open = async (size: number) => {
      const bench = await EtcdWorkbench.open();
      const clients = createEtcdClients();
      const places = await Promise.all(Array.from({ length: size }, (_, n) => freeAddress(`m${n}`)));
      const client = (place: MemberAddress): EtcdMemberClient => clients.at({ url: place.clientURL });
      const run = (
        place: MemberAddress,
        state: StartOptions['state'],
        initialCluster: readonly MemberAddress[],
      ): Promise<EtcdProcess> => {
        const config = buildConfig(version, place, bench.path(place.name, 'data'), {
          state,
          token: 'quiet',
          initialCluster,
        });
        return bench.start(version, place.name, etcdConfigFile({ ...config, options: { snapshotCount: 1_000 } }));
      };
      const processes = await Promise.all(places.map((place) => run(place, 'new', places)));
      const [first] = places;
      assert.ok(first !== undefined);
      await eventually(() => client(first).put('first', '1'));
      return {
        places,
        processes,
        client,
        run,
        first,
        fill: async () => {
          for (let n = 0; n < ENTRIES; n += CONCURRENCY) {
            await Promise.all(
              Array.from({ length: CONCURRENCY }, (_, i) => eventually(() => client(first).put(`k${i}`, 'x'))),
            );
          }
        },
        /** Commits a log entry the same way the controller does. */
        writeEntry: async () => {
          const { members } = await client(first).memberList({ linearizable: true });
          const line = members.find(({ name }) => name === first.name);
          assert.ok(line !== undefined);
          await client(first).memberUpdate(line.id, line.peerURLs);
        },
        [Symbol.asyncDispose]: async () => {
          clients.close();
          await bench[Symbol.asyncDispose]();
        },
      };
    };

    test('rejects writes on a member that was frozen for a long time, until one more entry is committed', async () => {
      await using cluster = await open(3);
      const { places, processes, client, fill, writeEntry } = cluster;
      const [, , frozen] = places;
      assert.ok(frozen !== undefined);
      await eventually(() => client(frozen).status());
      const term = async (): Promise<bigint> => (await client(cluster.first).status()).raftTerm;
      for (let refused = false; !refused;) {
        const before = await eventually(term);
        await processes[2]?.freeze();
        await eventually(() => client(cluster.first).put('first', '2'));
        await fill();
        processes[2]?.thaw();
        const elected = async (): Promise<boolean> => (await term()) !== before;
        await eventually(async () =>
          assert.ok(
            isBehind(await client(frozen).status()) || (await elected()),
            'the member has received the snapshot',
          ),
        );
        const refusal: unknown = await client(frozen)
          .put('a', 'b')
          .then(
            () => undefined,
            (error: unknown) => error,
          );
        refused = refusal instanceof EtcdError && refusal.reason === 'RateLimited';
        // On a busy machine a new leader may be elected meanwhile, and its first entry unblocks this member.
        assert.ok(refused || (await elected()), String(refusal));
      }
      await writeEntry();
      await eventually(async () => assert.ok(!isBehind(await client(frozen).status())));
      await client(frozen).put('a', 'b');
    });

    test('unblocks new members once one more entry is committed', async (t) => {
      await using cluster = await open(1);
      const { first, client, run, fill, writeEntry } = cluster;
      await fill();
      let unresponsive = 0;
      for (const name of ['l1', 'l2', 'l3']) {
        const place = await freeAddress(name);
        const { memberId } = await client(first).memberAddLearner([place.peerURL]);
        const process = await run(place, 'existing', [first, place]);
        const probe = (): Promise<unknown> => client(place).status({ deadlineMs: 500 });
        await eventually(probe, PUBLISHED_MS).catch(() => {
          unresponsive += 1;
        });
        await writeEntry();
        await eventually(probe, 2_000);
        await client(first).memberRemove(memberId);
        await process.stop('SIGKILL');
      }
      t.diagnostic(`${unresponsive} of 3 members were unresponsive until then`);
    });
  });
}

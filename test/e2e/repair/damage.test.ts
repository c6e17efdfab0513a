/**
 * Members whose etcd crashes. The controller replaces a member only if etcd cannot start on its volume. The tests
 * damage the volumes on the nodes' disks.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { variant } from '../../tools/variants.ts';
import { etcdctl, read, writer } from '../support/client.ts';
import {
  condition,
  conditionOf,
  etcdCluster,
  getCluster,
  getMember,
  getQuorum,
  podOf,
  ready,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, callGateway, leaderAndFollower, reachable } from '../support/identity.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import {
  breakDatabase,
  corruptValue,
  killAfter,
  moveDataAside,
  restoreData,
  type Volume,
  volumeOf,
} from '../support/volume.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the nodes of the local cluster';

const MIB = 1 << 20;
/**
 * The quota applies to the database file, which grows in steps of 16 MiB. With a smaller quota, much of a full file
 * would be unused.
 */
const QUOTA = 80 * MIB;
/**
 * The test can find and alter this value in the database file, because etcd neither compresses nor checksums its pages.
 */
const MARKER = 'this-value-is-the-same-everywhere';
const base64 = (value: string): string => Buffer.from(value).toString('base64');

/** The controller replaces a member only after at least three failed starts, which take the kubelet half a minute. */
const REPLACED_WITHIN_MS = 150_000;

const waitForReplacement = (ns: TestNamespace, member: string, incarnation: string): Promise<void> =>
  eventually(
    `${member} is replaced`,
    async () => {
      const { metadata } = await podOf(ns, member);
      if (metadata.name === incarnation) notYet(`it is still ${incarnation}`);
    },
    { deadlineMs: REPLACED_WITHIN_MS },
  );

describe('damaged data and exhausted resources', { skip, concurrency: true }, () => {
  test(
    'a member whose volume was emptied or damaged is replaced, and no acknowledged write is lost',
    inNamespace('damage', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      await using writes = await writer(ns, 'demo');

      for (const [reason, damage] of [
        ['VolumeEmpty', async () => {}],
        [
          'DataCorrupt',
          async (volume: Volume, aside: string) => {
            await breakDatabase(aside);
            await restoreData(volume, aside);
          },
        ],
      ] as const) {
        const began = performance.now();
        const { follower } = await leaderAndFollower(ns, 'demo');
        const victim = await podOf(ns, follower);
        const volume = await volumeOf(ns, follower);
        // Damage the data while etcd is suspended, or it would rewrite the broken pages.
        await killAfter(victim.metadata, async () => damage(volume, await moveDataAside(volume)));
        const { message } = await condition(() => getMember(ns, follower), 'Ready', { status: 'False', reason });
        t.diagnostic(`EtcdMember ${follower}: ${message}`);
        await waitForReplacement(ns, follower, victim.metadata.name);
        await ready(ns, 'demo', { deadlineMs: 120_000 });
        t.diagnostic(`${reason}: ${follower} serves again after ${Math.round(performance.now() - began)} ms`);
        const now = await assertSingleCluster(ns, 'demo', 3);
        assert.equal(now.clusterID, before.clusterID);
        await eventually('its volume is deleted', async () => {
          const left = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name);
          if (left.includes(victim.metadata.name) || left.length !== 3) notYet(left.join(', '));
        });
        const { repairs = [] } = (await getQuorum(ns, 'demo')).status ?? {};
        assert.deepEqual(
          repairs.filter(({ cause }) => cause === reason).map(({ member, count }) => [member, count]),
          [[follower, 1]],
        );
      }

      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);
      assert.deepEqual(written.lost, []);
    }),
  );

  variant(
    'a member that runs out of memory with a lower limit is not replaced, but gets its previous limit back',
    inNamespace('memory-limit', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');

      const limited = { limits: { memory: '10Mi' }, requests: { cpu: '20m', memory: '10Mi' } };
      const incarnations = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name).toSorted();
      await ns.apply(etcdCluster('demo', { resources: limited }));
      const failed = await condition(
        () => getCluster(ns, 'demo'),
        'Stalled',
        {
          status: 'True',
          reason: 'RolloutFailed',
          pattern: /spec.resources .* OutOfMemory.*the current limit is 10Mi/,
        },
        { deadlineMs: 120_000 },
      );
      t.diagnostic(`EtcdCluster: Stalled ${failed.reason}: ${failed.message}`);
      await condition(() => getCluster(ns, 'demo'), 'Available', { reason: 'QuorumHealthy' }, { deadlineMs: 90_000 });
      assert.deepEqual(
        (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name).toSorted(),
        incarnations,
        'no member is replaced for running out of memory',
      );
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo', { deadlineMs: 120_000 });
    }),
  );

  test(
    "the controller clears etcd's alarms once there is space again and the members' data matches",
    inNamespace('alarms', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { options: { quotaBackendBytes: QUOTA } }));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const callLeader = async <T>(path: string, body: unknown): Promise<T> => {
        const { leader } = await leaderAndFollower(ns, 'demo');
        const [pod] = reachable([await podOf(ns, leader)]);
        assert.ok(pod);
        return callGateway<T>(ns, pod, path, body, 10_000);
      };
      const write = (key: string, value: string): Promise<unknown> =>
        callLeader('/v3/kv/put', { key: base64(key), value: base64(value) });

      // Fill the database with live keys, which no compaction can free.
      await write('marker', MARKER);
      let versions = 0;
      const fill = async (): Promise<void> => {
        for (;;) {
          versions += 1;
          const refused = await write(`big/${versions}`, String(versions).padEnd(MIB, '.')).then(
            () => undefined,
            (error: unknown) => (error instanceof Error ? error.message : String(error)),
          );
          if (refused === undefined) continue;
          assert.match(refused, /database space exceeded/);
          return;
        }
      };
      // This takes a minute on a slow disk, so it happens before the timed wait below.
      await fill();
      const stalled = await eventually(
        'the cluster reports SpaceExhausted',
        async () => {
          await fill();
          const found = conditionOf(await getCluster(ns, 'demo'), 'Stalled');
          return found?.reason === 'SpaceExhausted' ? found : notYet(`Stalled ${found?.status} ${found?.reason}`);
        },
        { deadlineMs: 90_000 },
      );
      const full = await condition(() => getCluster(ns, 'demo'), 'Ready', { status: 'False' });
      t.diagnostic(`EtcdCluster: Ready=False ${full.reason}; Stalled ${stalled.reason}: ${stalled.message}`);

      await etcdctl(ns, 'demo', 'del', 'big/', '--prefix');
      const began = performance.now();
      await eventually('clients can write again', () => write('after', 'the alarm'), { deadlineMs: 120_000 });
      t.diagnostic(`writes are allowed ${Math.round(performance.now() - began)} ms after the deletion`);
      await ready(ns, 'demo');

      // Old revisions alone interrupt writes at most for a moment.
      for (let written = 0; written < 2 * QUOTA; written += MIB)
        await eventually('an overwrite succeeds', () => write('big', '.'.repeat(MIB)), { deadlineMs: 60_000 });
      await eventually('clients can write', () => write('after', 'the overwrites'), { deadlineMs: 60_000 });
      await etcdctl(ns, 'demo', 'del', 'big');
      await ready(ns, 'demo');

      // Raise a false CORRUPT alarm for a member whose data matches the others.
      const { follower } = await leaderAndFollower(ns, 'demo');
      const victim = await podOf(ns, follower);
      const blamed = BigInt(`0x${before.members.get(victim.metadata.name) ?? '0'}`).toString();
      await callLeader('/v3/maintenance/alarm', { action: 'ACTIVATE', memberID: blamed, alarm: 'CORRUPT' });
      await assert.rejects(write('during', 'the alarm'), /corrupt cluster/);
      await eventually('clients can write again', () => write('after', 'the second alarm'), { deadlineMs: 60_000 });
      await ready(ns, 'demo');
      assert.equal(
        (await podOf(ns, follower)).metadata.name,
        victim.metadata.name,
        'the member that the alarm names is not replaced',
      );

      // Alter one value on one member. etcd detects the difference at startup.
      const volume = await volumeOf(ns, follower);
      await killAfter(victim.metadata, async () => {
        const aside = await moveDataAside(volume);
        await corruptValue(aside, MARKER);
        await restoreData(volume, aside);
      });
      const { message } = await condition(() => getMember(ns, follower), 'Ready', {
        status: 'False',
        reason: 'DataDiffers',
      });
      t.diagnostic(`EtcdMember ${follower}: ${message}`);
      await waitForReplacement(ns, follower, victim.metadata.name);
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      const [now] = reachable([await podOf(ns, follower)]);
      assert.ok(now);
      assert.equal(await read(ns, now, 'marker', { serializable: true }), MARKER);
      const { repairs = [] } = (await getQuorum(ns, 'demo')).status ?? {};
      t.diagnostic(`repairs: ${repairs.map(({ member, cause, count }) => `${member} ${cause} ${count}`).join(', ')}`);
    }),
  );
});

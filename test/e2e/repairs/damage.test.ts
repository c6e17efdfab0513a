/**
 * Members whose etcd crashes. The controller replaces a member only if etcd cannot start on its volume. The tests
 * damage the volumes on the nodes' disks.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { etcdctl, read, writer } from '../client.ts';
import {
  clusterIn,
  condition,
  conditionOf,
  etcdCluster,
  memberIn,
  podOf,
  quorumIn,
  ready,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { askMember, leaderAndFollower, oneCluster, reachable } from '../identity.ts';
import { connected, inNamespace, type Place } from '../place.ts';
import { variant } from '../variants.ts';
import { breakDatabase, falsify, killAfter, putBack, takeAway, type Volume, volumeOf } from '../volume.ts';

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
const MARK = 'this-value-is-the-same-everywhere';
const base64 = (value: string): string => Buffer.from(value).toString('base64');

/** The controller replaces a member only after at least three failed starts, which take the kubelet half a minute. */
const REPLACED_WITHIN_MS = 150_000;

const replaced = (place: Place, member: string, incarnation: string): Promise<void> =>
  eventually(
    `${member} is replaced`,
    async () => {
      const { metadata } = await podOf(place, member);
      if (metadata.name === incarnation) notYet(`it is still ${incarnation}`);
    },
    { deadlineMs: REPLACED_WITHIN_MS },
  );

describe('damaged data and exhausted resources', { skip, concurrency: true }, () => {
  test(
    'a member whose volume was emptied or damaged is replaced, and no acknowledged write is lost',
    inNamespace('damage', async (place, t) => {
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      await using writes = await writer(place, 'demo');

      for (const [reason, harm] of [
        ['VolumeEmpty', async () => {}],
        [
          'DataCorrupt',
          async (volume: Volume, aside: string) => {
            await breakDatabase(aside);
            await putBack(volume, aside);
          },
        ],
      ] as const) {
        const began = performance.now();
        const { follower } = await leaderAndFollower(place, 'demo');
        const victim = await podOf(place, follower);
        const volume = await volumeOf(place, follower);
        // Damage the data while etcd is suspended, or it would rewrite the broken pages.
        await killAfter(victim.metadata, async () => harm(volume, await takeAway(volume)));
        const { message } = await condition(() => memberIn(place, follower), 'Ready', { status: 'False', reason });
        t.diagnostic(`EtcdMember ${follower}: ${message}`);
        await replaced(place, follower, victim.metadata.name);
        await ready(place, 'demo', { deadlineMs: 120_000 });
        t.diagnostic(`${reason}: ${follower} serves again after ${Math.round(performance.now() - began)} ms`);
        const now = await oneCluster(place, 'demo', 3);
        assert.equal(now.clusterID, before.clusterID);
        await eventually('its volume is deleted', async () => {
          const left = (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.name);
          if (left.includes(victim.metadata.name) || left.length !== 3) notYet(left.join(', '));
        });
        const { repairs = [] } = (await quorumIn(place, 'demo')).status ?? {};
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
    'a member that runs out of memory is not replaced, because a new one would have the same limit',
    inNamespace('memory-limit', async (place, t) => {
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');

      const limited = { limits: { memory: '10Mi' }, requests: { cpu: '20m', memory: '10Mi' } };
      const incarnations = (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.name).toSorted();
      await place.apply(etcdCluster('demo', { resources: limited }));
      const short = await condition(
        () => clusterIn(place, 'demo'),
        'Degraded',
        { status: 'True', reason: 'OutOfMemory', words: /the current limit is 10Mi/ },
        { deadlineMs: 90_000 },
      );
      t.diagnostic(`EtcdCluster: Degraded ${short.reason}: ${short.message}`);
      // Wait for as many failed starts as would get a damaged volume replaced.
      await eventually(
        'the restart backoff has reached 40 s',
        async () => {
          const [status] = (await Promise.all(['demo-0', 'demo-1', 'demo-2'].map((name) => podOf(place, name))))
            .flatMap(({ status: of }) => of?.containerStatuses ?? [])
            .filter(({ state }) => /^back-off (?:40|\dm)/.test(state?.waiting?.message ?? ''));
          if (status === undefined) notYet('no container has backed off that long');
        },
        { deadlineMs: 150_000 },
      );
      assert.deepEqual(
        (await volumesOf(place, 'demo')).map(({ metadata }) => metadata.name).toSorted(),
        incarnations,
        'no member is replaced for running out of memory',
      );
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo', { deadlineMs: 120_000 });
    }),
  );

  test(
    "the controller clears etcd's alarms once there is space again and the members' data matches",
    inNamespace('alarms', async (place, t) => {
      await place.apply(etcdCluster('demo', { options: { quotaBackendBytes: QUOTA } }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      const ask = async <T>(path: string, body: unknown): Promise<T> => {
        const { leader } = await leaderAndFollower(place, 'demo');
        const [pod] = reachable([await podOf(place, leader)]);
        assert.ok(pod);
        return askMember<T>(place, pod, path, body, 10_000);
      };
      const write = (key: string, value: string): Promise<unknown> =>
        ask('/v3/kv/put', { key: base64(key), value: base64(value) });

      // Fill the database with revisions of one key, so that defragmentation frees nothing without a compaction.
      await write('marker', MARK);
      let versions = 0;
      const fill = async (): Promise<void> => {
        for (;;) {
          versions += 1;
          const refused = await write('big', String(versions).padEnd(MIB, '.')).then(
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
          const found = conditionOf(await clusterIn(place, 'demo'), 'Stalled');
          return found?.reason === 'SpaceExhausted' ? found : notYet(`Stalled ${found?.status} ${found?.reason}`);
        },
        { deadlineMs: 90_000 },
      );
      const full = await condition(() => clusterIn(place, 'demo'), 'Ready', { status: 'False' });
      t.diagnostic(`EtcdCluster: Ready=False ${full.reason}; Stalled ${stalled.reason}: ${stalled.message}`);

      // Compact the history as described in docs/runbooks/database-full.md.
      const fields = await etcdctl(place, 'demo', 'get', '/', '-w', 'fields');
      const revision = /^"Revision" : (\d+)$/m.exec(fields)?.[1] ?? assert.fail(`no revision in ${fields}`);
      await etcdctl(place, 'demo', 'compact', '--physical', revision);
      const began = performance.now();
      await eventually('clients can write again', () => write('after', 'the alarm'), { deadlineMs: 120_000 });
      t.diagnostic(`writes are allowed ${Math.round(performance.now() - began)} ms after the compaction`);
      await ready(place, 'demo');

      // Raise a false CORRUPT alarm for a member whose data matches the others.
      const { follower } = await leaderAndFollower(place, 'demo');
      const victim = await podOf(place, follower);
      const blamed = BigInt(`0x${before.members.get(victim.metadata.name) ?? '0'}`).toString();
      await ask('/v3/maintenance/alarm', { action: 'ACTIVATE', memberID: blamed, alarm: 'CORRUPT' });
      await assert.rejects(write('during', 'the alarm'), /corrupt cluster/);
      await eventually('clients can write again', () => write('after', 'the second alarm'), { deadlineMs: 60_000 });
      await ready(place, 'demo');
      assert.equal(
        (await podOf(place, follower)).metadata.name,
        victim.metadata.name,
        'the member that the alarm names is not replaced',
      );

      // Alter one value on one member. etcd detects the difference at startup.
      const volume = await volumeOf(place, follower);
      await killAfter(victim.metadata, async () => {
        const aside = await takeAway(volume);
        await falsify(aside, MARK);
        await putBack(volume, aside);
      });
      const { message } = await condition(() => memberIn(place, follower), 'Ready', {
        status: 'False',
        reason: 'DataDiffers',
      });
      t.diagnostic(`EtcdMember ${follower}: ${message}`);
      await replaced(place, follower, victim.metadata.name);
      await ready(place, 'demo', { deadlineMs: 120_000 });
      const [now] = reachable([await podOf(place, follower)]);
      assert.ok(now);
      assert.equal(await read(place, now, 'marker', { serializable: true }), MARK);
      const { repairs = [] } = (await quorumIn(place, 'demo')).status ?? {};
      t.diagnostic(`repairs: ${repairs.map(({ member, cause, count }) => `${member} ${cause} ${count}`).join(', ')}`);
    }),
  );
});

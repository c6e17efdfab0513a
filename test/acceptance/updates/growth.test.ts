/** `storage.growUpTo` on volumes that enforce their size, and resizing without a restart. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { quotaForVolume } from '../../../api/default-quota.ts';
import { addressURL, PORTS } from '../../../api/names.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { countKeys, watchReadyEndpoints } from '../../e2e/support/client.ts';
import {
  condition,
  conditionOf,
  edit,
  etcdCluster,
  getCluster,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { forecast } from '../../e2e/support/forecast.ts';
import { reachable } from '../../e2e/support/identity.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';

const MIB = 2 ** 20;
const WAIT = { deadlineMs: 300_000 };
const storage = { size: '400Mi', growUpTo: '1Gi', storageClassName: 'local-sized', retention: 'Delete' } as const;

test(
  'a writer passes five times the first quota, is warned at the ceiling, and a restore finds the size again',
  inNamespace('growth', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, ns.namespace);
    await ns.apply(bucket.secret('s3'), etcdCluster('demo', { storage }));
    await ready(ns, 'demo');
    await using endpoints = await watchReadyEndpoints(ns, 'demo');
    const firstQuota = quotaForVolume(400 * MIB);
    let written = 0;
    const writeOne = async (): Promise<void> => {
      const all = endpoints.members();
      const client = createMemberClient({ url: addressURL('http', all[written % all.length]?.ip ?? '', PORTS.client) });
      try {
        await client.put(`key-${written}`, randomBytes(MIB - 8_192));
        written += 1;
      } catch (error) {
        assert.doesNotMatch(String(error), /space exceeded/, `after ${written} MiB`);
      } finally {
        client.close();
      }
    };
    const lastQuota = quotaForVolume(1024 * MIB);
    /** The smallest quota among the members, because that one raises the alarm. */
    let quota = firstQuota;
    const readQuota = async (): Promise<void> => {
      const members = endpoints.members();
      if (members.length < 3) return;
      const answers = members.map(async ({ ip }) => {
        const client = createMemberClient({ url: addressURL('http', ip, PORTS.client) });
        const status = await client.status().catch(() => undefined);
        client.close();
        return Number(status?.dbSizeQuota ?? quota);
      });
      quota = Math.min(...(await Promise.all(answers)));
    };
    const hasRoom = async (): Promise<void> => {
      await readQuota();
      if (quota < lastQuota && written * MIB >= 0.75 * quota) notYet(`the quota is still ${quota / MIB} MiB`);
    };
    const isWarned = async (): Promise<boolean> => {
      const cluster = await getCluster(ns, 'demo');
      const isAtCeiling = cluster.status?.growth?.quotaBackendBytes === lastQuota;
      return isAtCeiling && written * MIB > 5 * firstQuota && conditionOf(cluster, 'Degraded')?.reason === 'SpaceLow';
    };
    while (!(await isWarned())) {
      // A growth starts at 60% of the quota. The writer continues into it, but does not outrun it on a busy machine.
      await eventually('every member has room for more', hasRoom, WAIT);
      await writeOne();
      await pause((200_000 * MIB) / quota);
    }
    t.diagnostic(`${written} MiB were written; the first quota was ${firstQuota / MIB} MiB`);
    const sizes = (name: string) =>
      volumesOf(ns, name).then((all) => all.map((volume) => volume.status?.capacity?.storage));
    assert.deepEqual(await sizes('demo'), ['1Gi', '1Gi', '1Gi']);
    assert.equal((await getCluster(ns, 'demo')).spec.storage?.size, '400Mi');

    const { artifact } = await takeSnapshot(ns, 'full', { s3: bucket.location });
    const source = { s3: { ...bucket.location, key: bucket.keyOf(artifact?.uri) } };
    await ns.apply(etcdCluster('copy', { replicas: 1, storage, bootstrap: { restore: { source } } }));
    await ready(ns, 'copy', WAIT);
    const [copy] = reachable(await podsOf(ns, 'copy'));
    assert.equal(await countKeys(ns, copy ?? assert.fail('no Pod'), 'key-'), written);
    assert.deepEqual(await sizes('copy'), ['1Gi']);
  }),
);

test(
  'CPU and memory change without a restart, unless the limit is lowered',
  inNamespace('resize', async (ns) => {
    const resources = (cpu: string, memory: string) => ({ requests: { cpu, memory: '64Mi' }, limits: { memory } });
    await ns.apply(etcdCluster('demo', { resources: resources('20m', '256Mi') }));
    await ready(ns, 'demo');
    const before = uidsOf(await podsOf(ns, 'demo'));
    const reach = async (wanted: ReturnType<typeof resources>): Promise<void> => {
      await edit(ns, 'demo', { resources: wanted });
      const hasThem = async (): Promise<void> => {
        const actual = (await podsOf(ns, 'demo')).map(({ status }) => status?.containerStatuses?.[0]);
        assert.deepEqual(
          actual.map((container) => [container?.resources, container?.restartCount]),
          Array(3).fill([wanted, 0]),
        );
      };
      await eventually(
        'the containers have the resources',
        () => hasThem().catch((error) => notYet(error.message)),
        WAIT,
      );
      await ready(ns, 'demo', WAIT);
    };

    const more = resources('30m', '512Mi');
    const { steps } = await forecast(ns, etcdCluster('demo', { resources: more }));
    assert.deepEqual(new Set(steps.map((step) => step.do)), new Set(['ResizeMember']));
    await reach(more);
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), before);
    await condition(() => getCluster(ns, 'demo'), 'Progressing', { reason: 'Settled' });

    await reach(resources('30m', '300Mi'));
    assert.ok(uidsOf(await podsOf(ns, 'demo')).every((uid) => !before.includes(uid)));
  }),
);

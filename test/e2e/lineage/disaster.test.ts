/** A namespace is deleted and its files are applied again. test/acceptance/gitops/rebuild.test.ts destroys all of Kubernetes. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS } from '../../../api/names.ts';
import { waitUntilArchived } from '../support/archive.ts';
import { ensureBucket } from '../support/bucket.ts';
import { put, read, writer } from '../support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../support/disaster.ts';
import { condition, edit, etcdCluster, getCluster, getQuorum, podsOf, ready } from '../support/etcd-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { fetchMemberStatus } from '../support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { restoreOf, waitForRestore } from '../support/snapshots.ts';

const { cluster } = await connected();
const bucket = await ensureBucket(cluster, 'disaster');
const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };

const backupHealthy = (ns: TestNamespace, expected: Parameters<typeof condition>[2] = { status: 'True' }) =>
  condition(() => getCluster(ns, 'demo'), 'BackupHealthy', expected, SLOW);

describe('after its namespace was deleted', {
  concurrency: true,
  skip: !cluster.local && 'needs to reach Pods',
}, () => {
  test(
    'a cluster with ifExists: Restore comes back from its archive',
    inNamespace('disaster', async (ns, t) => {
      const spec = { replicas: 1, backup: { ...backup, continuous: {}, ifExists: 'Restore' } } as const;
      const files = [bucket.secret('s3'), etcdCluster('demo', spec)];
      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);
      await waitUntilArchived(ns);
      await using writes = await writer(ns, 'demo');
      await pause(3_000);
      await loseNamespace(ns);
      const { acknowledged } = writes.stats();
      await writes[Symbol.asyncDispose]();

      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);
      const member = await anyMember(ns);
      const { lost } = await writes.stop(member);
      t.diagnostic(`lost ${lost.length} of ${acknowledged} writes`);
      assert.ok(
        lost.length < acknowledged && (lost.at(-1)?.at ?? 0) - (lost[0]?.at ?? 0) <= 2_000,
        JSON.stringify(lost),
      );
      assert.ok((await fetchMemberStatus(ns, member)).revision > 10_000_000_000n);
      await backupHealthy(ns);
    }),
  );

  test(
    'a cluster without ifExists waits, and a decision brings the earlier snapshot back, also after a fork',
    inNamespace('started-empty', async (ns) => {
      const apply = (spec: object) => ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: 1, ...spec }));
      await apply({});
      const { clusterID } = (await ready(ns, 'demo', SLOW)).status ?? {};
      await put(ns, await anyMember(ns), 'key', 'precious');
      await edit(ns, 'demo', { backup });
      await backupHealthy(ns);

      await loseNamespace(ns);
      await apply({ backup });
      const waiting = { status: 'True', reason: 'BackupExists', pattern: /to Restore .* to Ignore/ } as const;
      await condition(() => getCluster(ns, 'demo'), 'Stalled', waiting, SLOW);
      assert.deepEqual(await podsOf(ns, 'demo'), []);

      // Only a cluster that gets its destination later can fork the backups.
      await edit(ns, 'demo', { backup: null });
      await ready(ns, 'demo', SLOW);
      await edit(ns, 'demo', { backup });
      await backupHealthy(ns, { status: 'False', reason: 'BackupExists', pattern: new RegExp(`${clusterID}`) });
      assert.match(await ns.kubectl(['events', '--for', 'etcdcluster/demo', '--types=Warning']), /BackupExists/);
      const empty = (await getCluster(ns, 'demo')).status?.clusterID;

      await loseNamespace(ns);
      await apply({ backup: { ...backup, ifExists: 'Restore' } });
      await condition(
        () => getCluster(ns, 'demo'),
        'Stalled',
        { reason: 'BackupExists', pattern: /none replaces/ },
        SLOW,
      );
      const store = bucket.open();
      const stored = await Array.fromAsync(store.list(`${ns.namespace}/demo/`)).finally(() => store.close());
      const key = stored
        .filter((object) => object.key.endsWith('.db'))
        .toSorted((a, b) => a.modified - b.modified)[0]?.key;
      await edit(ns, 'demo', {
        bootstrap: { restore: { source: { s3: { ...bucket.location, key } }, replaces: empty } },
      });
      await ready(ns, 'demo', SLOW);
      assert.equal(await read(ns, await anyMember(ns), 'key'), 'precious');
      await backupHealthy(ns);
      await edit(ns, 'demo', { bootstrap: null });
      await ready(ns, 'demo');
      assert.ok(BigInt((await getQuorum(ns, 'demo')).status?.restored?.revisionAfter ?? 0) > 10_000_000_000n);
    }),
  );
});

test(
  'a paused cluster resumes at the end of its own backups, but not after a successor has gone on',
  { skip: !cluster.local && 'needs to reach Pods' },
  inNamespace('moved-back', async (ns, t) => {
    const spec = { replicas: 1, backup: { ...backup, continuous: {}, ifExists: 'Restore' } } as const;
    const leave = async (value: string): Promise<void> => {
      await ready(ns, 'demo', SLOW);
      await put(ns, await anyMember(ns), 'balance', value);
      await waitUntilArchived(ns);
      await edit(ns, 'demo', { replicas: 0 });
      await eventually('all Pods have stopped', async () => assert.deepEqual(await podsOf(ns, 'demo'), []), SLOW);
    };
    const remove = async (): Promise<string> => {
      await ns.kubectl(['delete', 'etcdcluster', 'demo', '--wait=false']);
      return await eventually(
        'the volume is retained',
        async () => {
          const [volume] = await ns.list(allKinds.persistentvolumeclaims, `${LABELS.retained}=demo`);
          assert.deepEqual(await ns.list(allKinds.etcdmembers), []);
          return volume?.metadata.name ?? assert.fail();
        },
        SLOW,
      );
    };
    await ns.apply(bucket.secret('s3'), etcdCluster('demo', spec));
    await leave('first');
    await edit(ns, 'demo', { replicas: 1 });
    await leave('original');

    // The namespace plays both sites, so the original's volume is hidden while the successor runs.
    const original = await remove();
    await ns.kubectl(['label', 'pvc', original, `${LABELS.retained}-`]);
    await ns.apply(etcdCluster('demo', spec));
    await leave('successor');
    await ns.kubectl(['delete', 'pvc', await remove()]);
    await ns.kubectl(['label', 'pvc', original, `${LABELS.retained}=demo`]);

    await ns.apply(etcdCluster('demo', spec));
    const waiting = { status: 'True', reason: 'BackupExists' } as const;
    t.diagnostic((await condition(() => getCluster(ns, 'demo'), 'Stalled', waiting, SLOW)).message ?? '');
    await condition(() => getCluster(ns, 'demo'), 'Available', { status: 'False' });
    const { clusterID = '', backupSearch } = (await getQuorum(ns, 'demo')).status ?? {};
    const archive = { latest: true, clusterID: backupSearch?.source?.clusterID ?? '' };
    await ns.apply(restoreOf('newest', clusterID, { archive }));
    await waitForRestore(ns, 'newest', 'Complete');
    await ready(ns, 'demo', SLOW);
    assert.equal(await read(ns, await anyMember(ns), 'balance'), 'successor');
    await backupHealthy(ns);
  }),
);

/** EtcdSnapshots to a bucket and to a volume, and the ways in which they can fail. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot, EtcdSnapshotSpec } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { API_VERSION, clientServiceName } from '../../../api/names.ts';
import { readManifest } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { SCHEDULE_LABEL } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { ensureBucket } from '../support/bucket.ts';
import { put } from '../support/client.ts';
import { etcdCluster, podOf, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { leaderAndFollower, reachable } from '../support/identity.ts';
import { allKinds, connected, expectRejection, inNamespace, type TestNamespace } from '../support/namespace.ts';

const { cluster } = await connected();

const snapshot = (name: string, destination: EtcdSnapshotSpec['destination'], of = 'demo'): EtcdSnapshot => ({
  apiVersion: API_VERSION,
  kind: 'EtcdSnapshot',
  metadata: { name },
  spec: { clusterRef: { name: of }, destination },
});

const waitForResult = (ns: TestNamespace, name: string): Promise<NonNullable<EtcdSnapshot['status']>> =>
  eventually(
    `snapshot ${name} has finished`,
    async () => {
      const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
      const ready = status?.conditions?.find(({ type }) => type === 'Ready');
      if (status?.phase !== 'Complete' && status?.phase !== 'Failed') {
        notYet(`${status?.phase}: ${ready?.reason} ${ready?.message}`);
      }
      return status ?? notYet('no status');
    },
    { deadlineMs: 90_000 },
  );

const waitForPending = (ns: TestNamespace, name: string, reason: string): Promise<void> =>
  eventually(`snapshot ${name} is pending with reason ${reason}`, async () => {
    const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    if (status?.phase !== 'Pending' || ready?.reason !== reason) notYet(`${status?.phase} ${ready?.reason}`);
  });

/** Waits for the schedule to create `count` snapshots, and returns their names. */
const scheduled = (ns: TestNamespace, count: number): Promise<string[]> =>
  eventually(`the schedule has created ${count} snapshots`, async () => {
    const created = await ns.list(allKinds.etcdsnapshots, `${SCHEDULE_LABEL}=nightly`);
    if (created.length < count) notYet(`${created.length}`);
    return created.map(({ metadata }) => metadata.name);
  });

describe('an EtcdSnapshot', { skip: cluster.s3 === undefined ? 'needs an S3 server' : false }, () => {
  test(
    'copies data from a follower to a bucket or a volume, with a manifest, or reports why it failed or is pending',
    inNamespace('snapshot', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-snapshots');
      const to = (change: object = {}): EtcdSnapshotSpec['destination'] => ({
        s3: { ...bucket.location, key: 'backups', ...change },
      });
      const volume: PersistentVolumeClaim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'backups' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      };
      await ns.apply(bucket.secret('s3'), bucket.secret('wrong', 'not-the-key'), volume);
      // The cluster does not exist yet, so the snapshot waits for it.
      await ns.apply(snapshot('to-s3', to()));
      await waitForPending(ns, 'to-s3', 'ClusterNotFound');
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const { leader, follower } = await leaderAndFollower(ns, 'demo');
      const [pod] = reachable([await podOf(ns, follower)]);
      assert.ok(pod !== undefined);
      for (let key = 0; key < 20; key += 1) await put(ns, pod, `key-${key}`, 'value'.repeat(1_000));

      await ns.apply(
        snapshot('to-volume', { pvc: { claimName: 'backups', subPath: 'etcd' } }),
        snapshot('again', to()),
        snapshot('wrong-key', to({ credentialsSecretRef: { name: 'wrong' } })),
        snapshot('no-bucket', to({ bucket: 'no-such-bucket' })),
        snapshot('no-secret', to({ credentialsSecretRef: { name: 'absent' } })),
        snapshot('nobody', to(), 'nobody'),
      );
      const again = await waitForResult(ns, 'again');
      assert.equal(again.phase, 'Complete', JSON.stringify(again.conditions));
      assert.notEqual(again.member, leader, 'the snapshot does not come from the leader');
      assert.ok(BigInt(again.revision ?? '0') >= 21n, `revision ${again.revision}`);
      const key = bucket.keyOf(again.artifact?.uri);
      const objects = bucket.open();
      const manifest = await readManifest(objects, key);
      objects.close();
      assert.equal(`sha256:${manifest.sha256}`, again.artifact?.checksum);
      assert.equal(manifest.sizeBytes, String(again.artifact?.sizeBytes));
      t.diagnostic(`${again.artifact?.uri}, ${again.artifact?.sizeBytes} bytes, ${again.duration}`);

      assert.equal((await waitForResult(ns, 'to-s3')).phase, 'Complete');
      const onVolume = await waitForResult(ns, 'to-volume');
      assert.equal(onVolume.phase, 'Complete', JSON.stringify(onVolume.conditions));
      assert.match(onVolume.artifact?.uri ?? '', /^pvc:\/\/backups\/etcd\/.*\.db$/);

      for (const [name, reason] of [
        ['wrong-key', 'StoreAccessDenied'],
        ['no-bucket', 'StoreMissing'],
      ] as const) {
        const { phase, conditions } = await waitForResult(ns, name);
        assert.deepEqual([phase, conditions?.[0]?.reason], ['Failed', reason], name);
        assert.ok(!JSON.stringify(conditions).includes('not-the-key'), 'the conditions do not contain the secret key');
      }
      await waitForPending(ns, 'nobody', 'ClusterNotFound');
      await eventually('the condition names the missing Secret', async () => {
        const { status } = (await ns.get(allKinds.etcdsnapshots, 'no-secret')) ?? notYet('not found');
        const { reason, message } = status?.conditions?.[0] ?? notYet('no condition');
        if (reason !== 'SnapshotJobWaiting' || !message?.includes('absent')) notYet(`${reason}: ${message}`);
      });

      const refused = await expectRejection(
        ns.kubectl(['patch', 'etcdsnapshot/again', '--type=merge', '-p', '{"spec":{"clusterRef":{"name":"x"}}}']),
      );
      assert.match(refused, /the spec of an EtcdSnapshot is immutable/);

      // A schedule takes its first snapshot immediately. Retention deletes it once a second one has the schedule's
      // label.
      const schedule: EtcdSnapshotSchedule = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshotSchedule',
        metadata: { name: 'nightly' },
        spec: {
          clusterRef: { name: 'demo' },
          schedule: '0 3 * * *',
          timeZone: 'Europe/Berlin',
          destination: to(),
          retention: { keepLast: 1 },
        },
      };
      await ns.apply(schedule);
      const [first] = await scheduled(ns, 1);
      assert.ok(first !== undefined);
      const { artifact } = await waitForResult(ns, first);
      await eventually('the schedule reports a healthy backup', async () => {
        const { status } = (await ns.get(allKinds.etcdsnapshotschedules, 'nightly')) ?? notYet('not found');
        const healthy = status?.conditions?.find(({ type }) => type === 'BackupHealthy');
        if (healthy?.status !== 'True') notYet(JSON.stringify(status));
      });
      const second = snapshot('nightly-2', to());
      await ns.apply({ ...second, metadata: { name: 'nightly-2', labels: { [SCHEDULE_LABEL]: 'nightly' } } });
      const { retention } = await waitForResult(ns, 'nightly-2');
      assert.deepEqual(retention?.removed, [first]);
      assert.equal(retention?.count, 1);
      await eventually('the pruned EtcdSnapshot is deleted', async () => {
        if ((await ns.get(allKinds.etcdsnapshots, first)) !== undefined) notYet('it still exists');
      });
      const left = bucket.open();
      assert.equal(await left.find(bucket.keyOf(artifact?.uri)), undefined);
      assert.ok((await left.find(key)) !== undefined, 'retention keeps the on-demand snapshot');
      left.close();

      const slices = await ns.list(
        allKinds.endpointslices,
        `kubernetes.io/service-name in (demo,${clientServiceName('demo')})`,
      );
      const targets = slices.flatMap(({ endpoints }) =>
        (endpoints ?? []).map(({ targetRef }) => targetRef?.name ?? ''),
      );
      assert.ok(targets.length >= 6 && targets.every((name) => name.startsWith('demo-')), targets.join(', '));
    }),
  );
});

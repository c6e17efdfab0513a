/**
 * Every way of deleting an EtcdCluster. None may leak objects or hang. Clusters have three members where the count can
 * matter, as for the PodDisruptionBudget, and one member otherwise.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { variant } from '../../tools/variants.ts';
import { ensureBucket } from '../support/bucket.ts';
import { writer } from '../support/client.ts';
import { anyMember, SLOW } from '../support/disaster.ts';
import {
  clusterSelector,
  condition,
  etcdCluster,
  getCluster,
  getQuorum,
  membersOf,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
  waitForCleanup,
} from '../support/etcd-cluster.ts';
import { eventually, notYet, throughout } from '../support/eventually.ts';
import { assertSingleCluster } from '../support/identity.ts';
import {
  allKinds,
  connected,
  inNamespace,
  onSameCluster,
  type TestNamespace,
  waitForNamespaceDeletion,
} from '../support/namespace.ts';

const { cluster } = await connected();

const remove = (ns: TestNamespace, name: string, cascade: 'background' | 'foreground' | 'orphan'): Promise<string> =>
  ns.kubectl(['delete', 'etcdcluster', name, `--cascade=${cascade}`, '--wait=false']);

/** Deletes the volumes together with the EtcdCluster. */
const gone = { storage: { size: '1Gi', retainFor: '0h' } };

const waitForDeletion = (ns: TestNamespace): Promise<void> =>
  eventually('the EtcdCluster is deleted', async () => {
    if ((await ns.get(allKinds.etcdclusters, 'demo')) !== undefined) notYet('it still exists');
  });

const retained = (ns: TestNamespace): Promise<Stored<PersistentVolumeClaim>[]> =>
  ns.list(allKinds.persistentvolumeclaims, `${LABELS.retained}=demo`);

/** Waits until Crossplane has been idle for as long as docs/design/deletion.md#orphaning found to be safe. */
const waitUntilUnchanged = async (ns: TestNamespace, name: string): Promise<void> => {
  let last = '';
  let since = 0;
  const isQuiet = async (): Promise<void> => {
    const { resourceVersion } = (await getCluster(ns, name)).metadata;
    if (resourceVersion !== last) since = performance.now();
    last = resourceVersion;
    if (performance.now() - since < 20_000) notYet('it is still changing');
  };
  await eventually(`EtcdCluster ${name} has not changed for 20 s`, isQuiet, { deadlineMs: 180_000 });
};

/** Waits until the first Pods exist, at which point the cluster is still bootstrapping. */
const waitForFirstPods = (ns: TestNamespace, name: string): Promise<void> =>
  eventually(
    `${name} has its first Pods`,
    async () => {
      if ((await podsOf(ns, name)).length === 0) notYet('there is no Pod');
    },
    { everyMs: 30 },
  );

/** A final subtest for tests that no longer need their cluster. The cluster must not retain its volumes. */
const leavesNothing = (
  here: { readonly ns: TestNamespace; readonly t: TestContext },
  cascade: 'background' | 'foreground',
): Promise<void> =>
  onSameCluster(
    here,
    `${cascade} deletion leaves no members, Pods, volumes, PodDisruptionBudget or Services`,
    async () => {
      await remove(here.ns, 'demo', cascade);
      await waitForCleanup(here.ns, 'demo');
    },
  );

describe('a deleted EtcdCluster', () => {
  for (const { cascade, replicas } of [
    { cascade: 'background', replicas: 1 },
    { cascade: 'foreground', replicas: 3 },
  ] as const) {
    test(
      `leaves no objects after ${cascade} deletion during bootstrap`,
      inNamespace(`half-${cascade.slice(0, 4)}`, async (ns) => {
        await ns.apply(etcdCluster('demo', { ...gone, replicas }));
        await waitForFirstPods(ns, 'demo');
        await remove(ns, 'demo', cascade);
        await waitForCleanup(ns, 'demo');
      }),
    );
  }

  variant(
    'does not delay the deletion of its namespace during bootstrap',
    inNamespace('half-ns', async (ns) => {
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await waitForFirstPods(ns, 'demo');
      await ns.cluster.kubectl(['delete', 'namespace', ns.namespace, '--wait=false']);
      await waitForNamespaceDeletion(ns);
    }),
  );

  variant(
    'becomes a new cluster without old objects if its volumes are not retained and it is reapplied immediately',
    inNamespace('again', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 1);
      const old = uidsOf([...(await podsOf(ns, 'demo')), ...(await volumesOf(ns, 'demo'))]);
      await remove(ns, 'demo', 'background');
      // The name is free as soon as the old EtcdCluster is gone, even though the old members may still be terminating.
      await waitForDeletion(ns);
      await ns.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      const after = await assertSingleCluster(ns, 'demo', 1);
      assert.notEqual(after.clusterID, before.clusterID);
      const now = uidsOf([...(await podsOf(ns, 'demo')), ...(await volumesOf(ns, 'demo'))]);
      assert.deepEqual(
        now.filter((uid) => old.includes(uid)),
        [],
        'the new cluster reuses Pods or volumes of the old one',
      );
      await leavesNothing({ ns, t }, 'foreground');
    }),
  );

  test(
    'resumes as the same cluster with all keys when it is reapplied, immediately or later',
    inNamespace('return', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const volumes = uidsOf(await volumesOf(ns, 'demo'));
      await using writes = await writer(ns, 'demo');
      for (const cascade of ['foreground', 'background'] as const) {
        await remove(ns, 'demo', cascade);
        await waitForDeletion(ns);
        if (cascade === 'foreground') await waitForCleanup(ns, 'demo');
        const started = performance.now();
        await ns.apply(etcdCluster('demo'));
        await ready(ns, 'demo', { deadlineMs: 120_000 });
        t.diagnostic(`resumed in ${Math.round(performance.now() - started)} ms after ${cascade} deletion`);
        assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
        assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
      }
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);
      assert.ok(written.acknowledged > 0);
      assert.deepEqual(written.lost, []);
    }),
  );

  test(
    'has every acknowledged write in its backups before its volumes expire',
    { skip: (!cluster.local || cluster.s3 === undefined) && 'needs the local cluster with an S3 server' },
    inNamespace('final', async (ns) => {
      const bucket = await ensureBucket(cluster, 'final');
      const backup = { destination: { s3: bucket.location } };
      await ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: 1, backup }));
      await ready(ns, 'demo', SLOW);
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
      await using writes = await writer(ns, 'demo');
      await eventually('the writer has started', () => assert.ok(writes.stats().acknowledged > 10));
      await remove(ns, 'demo', 'background');
      await waitForCleanup(ns, 'demo', SLOW);
      await writes[Symbol.asyncDispose]();
      await ns.kubectl([
        'label',
        'pvc',
        '-l',
        LABELS.retainedUntil,
        '--overwrite',
        `${LABELS.retainedUntil}=2026-01-01`,
      ]);
      await eventually('the volume has expired', async () => assert.deepEqual(await retained(ns), []));

      await ns.apply(etcdCluster('demo', { replicas: 1, backup: { ...backup, ifExists: 'Restore' } }));
      await ready(ns, 'demo', SLOW);
      assert.deepEqual((await writes.stop(await anyMember(ns))).lost, []);
    }),
  );

  test(
    'labels its retained volumes with an expiry time that the user can change',
    inNamespace('until', async (ns) => {
      await ns.apply(
        etcdCluster('demo', { replicas: 1, storage: { size: '1Gi', retention: 'Delete', retainFor: '2h' } }),
      );
      await ready(ns, 'demo');
      const volumes = uidsOf(await volumesOf(ns, 'demo'));
      await remove(ns, 'demo', 'background');
      await waitForCleanup(ns, 'demo');
      const retainedVolumes = await retained(ns);
      assert.deepEqual(uidsOf(retainedVolumes), volumes);
      const until = retainedVolumes[0]?.metadata.labels?.[LABELS.retainedUntil] ?? '';
      const hours = (Date.parse(until.replace('.', ':')) - Date.now()) / 3_600_000;
      assert.ok(hours > 1.9 && hours < 2.1, `${until} is in two hours`);
      await ns.kubectl(['label', 'pvc', '--all', '--overwrite', `${LABELS.retainedUntil}=2026-01-01`]);
      await eventually('the volume is deleted', async () => {
        if ((await retained(ns)).length > 0) notYet('it still exists');
      });
    }),
  );
});

describe('an orphaned cluster', () => {
  test(
    'is adopted with the same ID, members and Pods when the EtcdCluster is reapplied',
    inNamespace('orphan', async (ns) => {
      await ns.apply(etcdCluster('demo'));
      const first = await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const pods = uidsOf(await podsOf(ns, 'demo'));

      // An in-flight Crossplane reconcile would restore the owner references that the garbage collector has just
      // removed, and Kubernetes would then delete the objects with the EtcdCluster.
      await waitUntilUnchanged(ns, 'demo');
      await remove(ns, 'demo', 'orphan');
      await waitForDeletion(ns);
      await eventually('the old EtcdCluster no longer owns any Pod', async () => {
        const owned = (await podsOf(ns, 'demo')).filter(({ metadata }) => metadata.ownerReferences !== undefined);
        if (owned.length > 0) notYet(`${owned.map(({ metadata }) => metadata.name).join(', ')} still have owners`);
      });
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods, 'the orphaned cluster keeps running');

      await ns.apply(etcdCluster('demo'));
      const second = await ready(ns, 'demo');
      assert.notEqual(second.metadata.uid, first.metadata.uid);
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods);
      await eventually(
        'the new EtcdCluster controls the Pods, PodDisruptionBudget, EtcdMembers and EtcdQuorum',
        async () => {
          const budget = await ns.list(allKinds.poddisruptionbudgets, clusterSelector('demo'));
          const objects = [
            ...(await podsOf(ns, 'demo')),
            ...budget,
            ...(await membersOf(ns, 'demo')),
            await getQuorum(ns, 'demo'),
          ];
          for (const { kind, metadata } of objects) {
            const controller = metadata.ownerReferences?.find((reference) => reference.controller === true);
            if (controller?.uid !== second.metadata.uid)
              notYet(`${kind} ${metadata.name} is controlled by ${controller?.uid}`);
          }
        },
      );

      await remove(ns, 'demo', 'background');
      await waitForCleanup(ns, 'demo');
    }),
  );

  variant(
    'loses no data if it is orphaned during a Crossplane reconcile, and resumes as the same cluster when reapplied',
    inNamespace('orphan-busy', async (ns) => {
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 1);
      const volumes = uidsOf(await volumesOf(ns, 'demo'));
      // An in-flight Crossplane reconcile restores the owner references that the garbage collector removes, so
      // Kubernetes deletes the members with the EtcdCluster even though the user wanted to keep them.
      await ns.kube.mergePatch(
        { resource: allKinds.etcdclusters, namespace: ns.namespace, name: 'demo' },
        { spec: { progressDeadlineSeconds: 601 } },
      );
      await ns.kube.delete(
        { resource: allKinds.etcdclusters, namespace: ns.namespace, name: 'demo' },
        { propagationPolicy: 'Orphan' },
      );
      await waitForDeletion(ns);
      // Give the garbage collector time to delete the volumes, which it must not do.
      await throughout(8_000, async () => {
        const kept = uidsOf(await volumesOf(ns, 'demo'));
        assert.deepEqual(kept, volumes, 'volumes');
        assert.equal((await volumesOf(ns, 'demo')).filter(({ metadata }) => metadata.deletionTimestamp).length, 0);
      });
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 1), before);
      assert.deepEqual(uidsOf(await volumesOf(ns, 'demo')), volumes);
    }),
  );

  variant(
    'becomes a single cluster if it is orphaned during bootstrap and then reapplied',
    inNamespace('half-orph', async (ns) => {
      await ns.apply(etcdCluster('demo'));
      await waitForFirstPods(ns, 'demo');
      await remove(ns, 'demo', 'orphan');
      await waitForDeletion(ns);
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      await assertSingleCluster(ns, 'demo', 3);
      await remove(ns, 'demo', 'foreground');
      await waitForCleanup(ns, 'demo');
    }),
  );
});

describe('a deleted EtcdQuorum', () => {
  variant(
    'is recreated with the same cluster ID, without bootstrapping a new cluster',
    inNamespace('quorum', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 1);
      const pods = uidsOf(await podsOf(ns, 'demo'));
      const { metadata: gone } = await getQuorum(ns, 'demo');
      await ns.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await eventually('a new EtcdQuorum reports the same cluster', async () => {
        const { metadata, status } = await getQuorum(ns, 'demo');
        if (metadata.uid === gone.uid) notYet('still the old EtcdQuorum');
        if (status?.clusterID !== before.clusterID) notYet(`the cluster ID is ${status?.clusterID}`);
        if (status?.phase !== 'Running') notYet(`the phase is ${status?.phase}`);
      });
      await ready(ns, 'demo');
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 1), before);
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods);
      assert.equal((await getCluster(ns, 'demo')).status?.clusterID, before.clusterID);

      await onSameCluster({ ns, t }, 'the cluster does not delay the deletion of its namespace', async () => {
        await ns.cluster.kubectl(['delete', 'namespace', ns.namespace, '--wait=false']);
        await waitForNamespaceDeletion(ns);
      });
    }),
  );

  variant(
    'is recreated during bootstrap, which results in a single cluster',
    inNamespace('quorum-half', async (ns, t) => {
      await ns.apply(etcdCluster('demo', gone));
      await waitForFirstPods(ns, 'demo');
      await ns.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      await assertSingleCluster(ns, 'demo', 3);
      await eventually('three Pods and three volumes exist', async () => {
        const counts = [(await podsOf(ns, 'demo')).length, (await volumesOf(ns, 'demo')).length];
        if (counts.join() !== '3,3') notYet(`there are ${counts.join(' and ')}`);
      });
      await leavesNothing({ ns, t }, 'background');
    }),
  );
});

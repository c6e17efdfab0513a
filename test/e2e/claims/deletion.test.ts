/**
 * Every way of deleting an EtcdCluster. None may leak objects or hang. Clusters have three members where the count can
 * matter, as for the PodDisruptionBudget, and one member otherwise.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { writer } from '../client.ts';
import {
  clusterIn,
  clusterSelector,
  etcdCluster,
  membersOf,
  nothingLeft,
  podsOf,
  quorumIn,
  ready,
  uidsOf,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet, throughout } from '../eventually.ts';
import { oneCluster } from '../identity.ts';
import { allKinds, inNamespace, namespaceGone, onSameCluster, type Place } from '../place.ts';
import { variant } from '../variants.ts';

const remove = (place: Place, name: string, cascade: 'background' | 'foreground' | 'orphan'): Promise<string> =>
  place.kubectl(['delete', 'etcdcluster', name, `--cascade=${cascade}`, '--wait=false']);

/** Deletes the volumes together with the EtcdCluster. */
const gone = { storage: { size: '1Gi', retainFor: '0h' } };

const claimGone = (place: Place): Promise<void> =>
  eventually('the EtcdCluster is deleted', async () => {
    if ((await place.get(allKinds.etcdclusters, 'demo')) !== undefined) notYet('it still exists');
  });

const retained = (place: Place): Promise<Stored<PersistentVolumeClaim>[]> =>
  place.list(allKinds.persistentvolumeclaims, `${LABELS.retained}=demo`);

/** Waits until Crossplane stops updating the EtcdCluster. */
const quiet = async (place: Place, name: string): Promise<void> => {
  let last = '';
  let since = 0;
  await eventually(`EtcdCluster ${name} has not changed for 4 s`, async () => {
    const { resourceVersion } = (await clusterIn(place, name)).metadata;
    if (resourceVersion !== last) since = performance.now();
    last = resourceVersion;
    if (performance.now() - since < 4_000) notYet('it is still changing');
  });
};

/** Waits until the first Pods exist, at which point the cluster is still bootstrapping. */
const halfway = (place: Place, name: string): Promise<void> =>
  eventually(
    `${name} has its first Pods`,
    async () => {
      if ((await podsOf(place, name)).length === 0) notYet('there is no Pod');
    },
    { everyMs: 30 },
  );

/** A final subtest for tests that no longer need their cluster. The cluster must not retain its volumes. */
const leavesNothing = (
  here: { readonly place: Place; readonly t: TestContext },
  cascade: 'background' | 'foreground',
): Promise<void> =>
  onSameCluster(
    here,
    `${cascade} deletion leaves no members, Pods, volumes, PodDisruptionBudget or Services`,
    async () => {
      await remove(here.place, 'demo', cascade);
      await nothingLeft(here.place, 'demo');
    },
  );

describe('a deleted EtcdCluster', () => {
  for (const { cascade, replicas } of [
    { cascade: 'background', replicas: 1 },
    { cascade: 'foreground', replicas: 3 },
  ] as const) {
    test(
      `leaves no objects after ${cascade} deletion during bootstrap`,
      inNamespace(`half-${cascade.slice(0, 4)}`, async (place) => {
        await place.apply(etcdCluster('demo', { ...gone, replicas }));
        await halfway(place, 'demo');
        await remove(place, 'demo', cascade);
        await nothingLeft(place, 'demo');
      }),
    );
  }

  variant(
    'does not delay the deletion of its namespace during bootstrap',
    inNamespace('half-ns', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await halfway(place, 'demo');
      await place.cluster.kubectl(['delete', 'namespace', place.namespace, '--wait=false']);
      await namespaceGone(place);
    }),
  );

  variant(
    'becomes a new cluster without old objects if its volumes are not retained and it is reapplied immediately',
    inNamespace('again', async (place, t) => {
      await place.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const old = uidsOf([...(await podsOf(place, 'demo')), ...(await volumesOf(place, 'demo'))]);
      await remove(place, 'demo', 'background');
      // The name is free as soon as the old EtcdCluster is gone, even though the old members may still be terminating.
      await claimGone(place);
      await place.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(place, 'demo', { deadlineMs: 120_000 });
      const after = await oneCluster(place, 'demo', 1);
      assert.notEqual(after.clusterID, before.clusterID);
      const now = uidsOf([...(await podsOf(place, 'demo')), ...(await volumesOf(place, 'demo'))]);
      assert.deepEqual(
        now.filter((uid) => old.includes(uid)),
        [],
        'the new cluster reuses Pods or volumes of the old one',
      );
      await leavesNothing({ place, t }, 'foreground');
    }),
  );

  test(
    'resumes as the same cluster with all keys when it is reapplied, immediately or later',
    inNamespace('return', async (place, t) => {
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      await using writes = await writer(place, 'demo');
      for (const cascade of ['foreground', 'background'] as const) {
        await remove(place, 'demo', cascade);
        await claimGone(place);
        if (cascade === 'foreground') await nothingLeft(place, 'demo');
        const started = performance.now();
        await place.apply(etcdCluster('demo'));
        await ready(place, 'demo', { deadlineMs: 120_000 });
        t.diagnostic(`resumed in ${Math.round(performance.now() - started)} ms after ${cascade} deletion`);
        assert.deepEqual(await oneCluster(place, 'demo', 3), before);
        assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);
      }
      const written = await writes.stop();
      t.diagnostic(`writes: ${JSON.stringify(written)}`);
      assert.ok(written.acknowledged > 0);
      assert.deepEqual(written.lost, []);
    }),
  );

  test(
    'labels its retained volumes with an expiry time that the user can change',
    inNamespace('until', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 1, storage: { size: '1Gi', retainFor: '2h' } }));
      await ready(place, 'demo');
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      await remove(place, 'demo', 'background');
      await nothingLeft(place, 'demo');
      const stayed = await retained(place);
      assert.deepEqual(uidsOf(stayed), volumes);
      const until = stayed[0]?.metadata.labels?.[LABELS.retainedUntil] ?? '';
      const hours = (Date.parse(until.replace('.', ':')) - Date.now()) / 3_600_000;
      assert.ok(hours > 1.9 && hours < 2.1, `${until} is in two hours`);
      await place.kubectl(['label', 'pvc', '--all', '--overwrite', `${LABELS.retainedUntil}=2026-01-01`]);
      await eventually('the volume is deleted', async () => {
        if ((await retained(place)).length > 0) notYet('it still exists');
      });
    }),
  );
});

describe('an orphaned cluster', () => {
  test(
    'is adopted with the same ID, members and Pods when the EtcdCluster is reapplied',
    inNamespace('orphan', async (place) => {
      await place.apply(etcdCluster('demo'));
      const first = await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      const pods = uidsOf(await podsOf(place, 'demo'));

      // An in-flight Crossplane reconcile would restore the owner references that the garbage collector has just
      // removed, and Kubernetes would then delete the objects with the EtcdCluster.
      await quiet(place, 'demo');
      await remove(place, 'demo', 'orphan');
      await claimGone(place);
      await eventually('the old EtcdCluster no longer owns any Pod', async () => {
        const owned = (await podsOf(place, 'demo')).filter(({ metadata }) => metadata.ownerReferences !== undefined);
        if (owned.length > 0) notYet(`${owned.map(({ metadata }) => metadata.name).join(', ')} still have owners`);
      });
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods, 'the orphaned cluster keeps running');

      await place.apply(etcdCluster('demo'));
      const second = await ready(place, 'demo');
      assert.notEqual(second.metadata.uid, first.metadata.uid);
      assert.deepEqual(await oneCluster(place, 'demo', 3), before);
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods);
      await eventually(
        'the new EtcdCluster controls the Pods, PodDisruptionBudget, EtcdMembers and EtcdQuorum',
        async () => {
          const budget = await place.list(allKinds.poddisruptionbudgets, clusterSelector('demo'));
          const objects = [
            ...(await podsOf(place, 'demo')),
            ...budget,
            ...(await membersOf(place, 'demo')),
            await quorumIn(place, 'demo'),
          ];
          for (const { kind, metadata } of objects) {
            const controller = metadata.ownerReferences?.find((reference) => reference.controller === true);
            if (controller?.uid !== second.metadata.uid)
              notYet(`${kind} ${metadata.name} is controlled by ${controller?.uid}`);
          }
        },
      );

      await remove(place, 'demo', 'background');
      await nothingLeft(place, 'demo');
    }),
  );

  variant(
    'loses no data if it is orphaned during a Crossplane reconcile, and resumes as the same cluster when reapplied',
    inNamespace('orphan-busy', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      // An in-flight Crossplane reconcile restores the owner references that the garbage collector removes, so
      // Kubernetes deletes the members with the EtcdCluster even though the user wanted to keep them.
      await place.kube.mergePatch(
        { resource: allKinds.etcdclusters, namespace: place.namespace, name: 'demo' },
        { spec: { progressDeadlineSeconds: 601 } },
      );
      await place.kube.delete(
        { resource: allKinds.etcdclusters, namespace: place.namespace, name: 'demo' },
        { propagationPolicy: 'Orphan' },
      );
      await claimGone(place);
      // Give the garbage collector time to delete the volumes, which it must not do.
      await throughout(8_000, async () => {
        const kept = uidsOf(await volumesOf(place, 'demo'));
        assert.deepEqual(kept, volumes, 'volumes');
        assert.equal((await volumesOf(place, 'demo')).filter(({ metadata }) => metadata.deletionTimestamp).length, 0);
      });
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo', { deadlineMs: 120_000 });
      assert.deepEqual(await oneCluster(place, 'demo', 1), before);
      assert.deepEqual(uidsOf(await volumesOf(place, 'demo')), volumes);
    }),
  );

  variant(
    'becomes a single cluster if it is orphaned during bootstrap and then reapplied',
    inNamespace('half-orph', async (place) => {
      await place.apply(etcdCluster('demo'));
      await halfway(place, 'demo');
      await remove(place, 'demo', 'orphan');
      await claimGone(place);
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');
      await oneCluster(place, 'demo', 3);
      await remove(place, 'demo', 'foreground');
      await nothingLeft(place, 'demo');
    }),
  );
});

describe('a deleted EtcdQuorum', () => {
  variant(
    'is recreated with the same cluster ID, without bootstrapping a new cluster',
    inNamespace('quorum', async (place, t) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const pods = uidsOf(await podsOf(place, 'demo'));
      const { metadata: gone } = await quorumIn(place, 'demo');
      await place.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await eventually('a new EtcdQuorum reports the same cluster', async () => {
        const { metadata, status } = await quorumIn(place, 'demo');
        if (metadata.uid === gone.uid) notYet('still the old EtcdQuorum');
        if (status?.clusterID !== before.clusterID) notYet(`the cluster ID is ${status?.clusterID}`);
        if (status?.phase !== 'Running') notYet(`the phase is ${status?.phase}`);
      });
      await ready(place, 'demo');
      assert.deepEqual(await oneCluster(place, 'demo', 1), before);
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods);
      assert.equal((await clusterIn(place, 'demo')).status?.clusterID, before.clusterID);

      await onSameCluster({ place, t }, 'the cluster does not delay the deletion of its namespace', async () => {
        await place.cluster.kubectl(['delete', 'namespace', place.namespace, '--wait=false']);
        await namespaceGone(place);
      });
    }),
  );

  variant(
    'is recreated during bootstrap, which results in a single cluster',
    inNamespace('quorum-half', async (place, t) => {
      await place.apply(etcdCluster('demo', gone));
      await halfway(place, 'demo');
      await place.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await ready(place, 'demo', { deadlineMs: 120_000 });
      await oneCluster(place, 'demo', 3);
      await eventually('three Pods and three volumes exist', async () => {
        const there = [(await podsOf(place, 'demo')).length, (await volumesOf(place, 'demo')).length];
        if (there.join() !== '3,3') notYet(`there are ${there.join(' and ')}`);
      });
      await leavesNothing({ place, t }, 'background');
    }),
  );
});

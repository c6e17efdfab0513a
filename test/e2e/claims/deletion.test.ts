/**
 * All ways to delete a claim. None may leave objects that should be gone, and none may hang. Clusters have three members where their number
 * can matter, as for the disruption budget, and one elsewhere.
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

/** The volumes are deleted together with the claim. */
const gone = { storage: { size: '1Gi', retainFor: '0h' } };

const claimGone = (place: Place): Promise<void> =>
  eventually('the claim is gone', async () => {
    if ((await place.get(allKinds.etcdclusters, 'demo')) !== undefined) notYet('it is still there');
  });

const retained = (place: Place): Promise<Stored<PersistentVolumeClaim>[]> =>
  place.list(allKinds.persistentvolumeclaims, `${LABELS.retained}=demo`);

/** Waits until Crossplane no longer changes the claim. */
const quiet = async (place: Place, name: string): Promise<void> => {
  let last = '';
  let since = 0;
  await eventually(`EtcdCluster ${name} has not changed for 4 s`, async () => {
    const { resourceVersion } = (await clusterIn(place, name)).metadata;
    if (resourceVersion !== last) since = performance.now();
    last = resourceVersion;
    if (performance.now() - since < 4_000) notYet('it changes');
  });
};

/** Waits until the first Pods exist. The cluster has not formed yet at this moment. */
const halfway = (place: Place, name: string): Promise<void> =>
  eventually(
    `${name} has its first Pods`,
    async () => {
      if ((await podsOf(place, name)).length === 0) notYet('there is no Pod');
    },
    { everyMs: 30 },
  );

/** The end of tests that need their cluster no longer. Its volumes have to go with it. */
const leavesNothing = (
  here: { readonly place: Place; readonly t: TestContext },
  cascade: 'background' | 'foreground',
): Promise<void> =>
  onSameCluster(
    here,
    `the claim leaves no members, Pods, volumes, budget or Services after a deletion in the ${cascade}`,
    async () => {
      await remove(here.place, 'demo', cascade);
      await nothingLeft(here.place, 'demo');
    },
  );

describe('a deleted claim', () => {
  for (const { cascade, replicas } of [
    { cascade: 'background', replicas: 1 },
    { cascade: 'foreground', replicas: 3 },
  ] as const) {
    test(
      `leaves no objects after a deletion in the ${cascade} while the cluster forms`,
      inNamespace(`half-${cascade.slice(0, 4)}`, async (place) => {
        await place.apply(etcdCluster('demo', { ...gone, replicas }));
        await halfway(place, 'demo');
        await remove(place, 'demo', cascade);
        await nothingLeft(place, 'demo');
      }),
    );
  }

  variant(
    'does not delay the deletion of its namespace while the cluster forms',
    inNamespace('half-ns', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await halfway(place, 'demo');
      await place.cluster.kubectl(['delete', 'namespace', place.namespace, '--wait=false']);
      await namespaceGone(place);
    }),
  );

  variant(
    'becomes a new cluster without old objects if its volumes do not stay and it is applied again at once',
    inNamespace('again', async (place, t) => {
      await place.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const old = uidsOf([...(await podsOf(place, 'demo')), ...(await volumesOf(place, 'demo'))]);
      await remove(place, 'demo', 'background');
      // A new claim can have the name as soon as the old one is gone. The old members may still be ending then.
      await claimGone(place);
      await place.apply(etcdCluster('demo', { ...gone, replicas: 1 }));
      await ready(place, 'demo', { deadlineMs: 120_000 });
      const after = await oneCluster(place, 'demo', 1);
      assert.notEqual(after.clusterID, before.clusterID);
      const now = uidsOf([...(await podsOf(place, 'demo')), ...(await volumesOf(place, 'demo'))]);
      assert.deepEqual(
        now.filter((uid) => old.includes(uid)),
        [],
        'Pods and volumes of the old cluster in the new one',
      );
      await leavesNothing({ place, t }, 'foreground');
    }),
  );

  test(
    'comes back as the same cluster with every key when it is applied again, at once or later',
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
        t.diagnostic(
          `after a deletion in the ${cascade}, it was back in ${Math.round(performance.now() - started)} ms`,
        );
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
    'leaves volumes with the time at which the runtime deletes them, and a person can change that time',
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
      await eventually('the volume is gone', async () => {
        if ((await retained(place)).length > 0) notYet('it is still there');
      });
    }),
  );
});

describe('an orphaned claim', () => {
  test(
    'becomes the same cluster when it is applied again, with the same ID, members and Pods',
    inNamespace('orphan', async (place) => {
      await place.apply(etcdCluster('demo'));
      const first = await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      const pods = uidsOf(await podsOf(place, 'demo'));

      // A running reconcile of Crossplane would write the owner references back that the garbage collector has just removed.
      // Kubernetes would then delete the objects with the claim.
      await quiet(place, 'demo');
      await remove(place, 'demo', 'orphan');
      await claimGone(place);
      await eventually('nothing is owned by the old claim any more', async () => {
        const owned = (await podsOf(place, 'demo')).filter(({ metadata }) => metadata.ownerReferences !== undefined);
        if (owned.length > 0) notYet(`${owned.map(({ metadata }) => metadata.name).join(', ')} are`);
      });
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods, 'the orphaned cluster runs on');

      await place.apply(etcdCluster('demo'));
      const second = await ready(place, 'demo');
      assert.notEqual(second.metadata.uid, first.metadata.uid);
      assert.deepEqual(await oneCluster(place, 'demo', 3), before);
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), pods);
      await eventually('the new claim controls Pods, budget, members and quorum', async () => {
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
      });

      await remove(place, 'demo', 'background');
      await nothingLeft(place, 'demo');
    }),
  );

  variant(
    'loses no data while Crossplane reconciles it, and becomes the same cluster when it is applied again',
    inNamespace('orphan-busy', async (place) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const volumes = uidsOf(await volumesOf(place, 'demo'));
      // A running reconcile of Crossplane writes the owner references back that the garbage collector removes. So Kubernetes
      // deletes the members with the claim, although a person asked to keep them.
      await place.kube.mergePatch(
        { resource: allKinds.etcdclusters, namespace: place.namespace, name: 'demo' },
        { spec: { progressDeadlineSeconds: 601 } },
      );
      await place.kube.delete(
        { resource: allKinds.etcdclusters, namespace: place.namespace, name: 'demo' },
        { propagationPolicy: 'Orphan' },
      );
      await claimGone(place);
      // Gives the garbage collector time to delete more, which it must not do.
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
    'becomes one cluster if it is orphaned while the cluster forms and then applied again',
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

describe('an EtcdQuorum that a person deletes', () => {
  variant(
    'comes back with the same cluster ID, and no new cluster is formed',
    inNamespace('quorum', async (place, t) => {
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 1);
      const pods = uidsOf(await podsOf(place, 'demo'));
      const { metadata: gone } = await quorumIn(place, 'demo');
      await place.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await eventually('another EtcdQuorum says the same', async () => {
        const { metadata, status } = await quorumIn(place, 'demo');
        if (metadata.uid === gone.uid) notYet('it is still the old one');
        if (status?.clusterID !== before.clusterID) notYet(`it knows cluster ID ${status?.clusterID}`);
        if (status?.phase !== 'Running') notYet(`it is ${status?.phase}`);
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
    'comes back if the cluster has not formed yet, and one cluster forms',
    inNamespace('quorum-half', async (place, t) => {
      await place.apply(etcdCluster('demo', gone));
      await halfway(place, 'demo');
      await place.kubectl(['delete', 'etcdquorum', 'demo', '--wait=false']);
      await ready(place, 'demo', { deadlineMs: 120_000 });
      await oneCluster(place, 'demo', 3);
      await eventually('three Pods and three volumes are there', async () => {
        const there = [(await podsOf(place, 'demo')).length, (await volumesOf(place, 'demo')).length];
        if (there.join() !== '3,3') notYet(`there are ${there.join(' and ')}`);
      });
      await leavesNothing({ place, t }, 'background');
    }),
  );
});

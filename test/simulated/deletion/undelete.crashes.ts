/** Crash tests in which a deleted cluster resumes from its retained volumes, or those volumes expire. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary, bootstrappedWith } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { assertGone } from '../support/final-state.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const DAY = 86_400_000;
const expiring = { storage: { size: '1Gi', retention: 'Delete', retainFor: '3d' } };

const deleteCluster = async (harness: Harness, volumes = 3): Promise<void> => {
  harness.remove(resources.etcdclusters, CLUSTER);
  await untilGone(harness, volumes);
};

const untilGone = async (harness: Harness, volumes = 3): Promise<void> => {
  await harness.until(
    ({ etcdCluster, members, pods }) => etcdCluster === undefined && members.length + pods.length === 0,
    'only the volumes remain',
  );
  assertGone(harness, volumes);
};

/** Runs an action once, synchronously with the first object change that matches. */
const once = async (harness: Harness, matches: (object: Obj) => boolean, act: () => void): Promise<void> => {
  let done = false;
  harness.store.onChange(({ object }) => {
    if (done || !matches(object)) return;
    done = true;
    act();
  });
  await harness.until(() => done, 'the object has changed');
};

/** Asserts that the cluster has the same ID as before its deletion. */
const assertSameCluster = async (harness: Harness, clusterID: string | undefined): Promise<void> => {
  assert.ok(clusterID !== undefined);
  assert.equal(harness.quorum?.status?.clusterID, clusterID, 'it is the same cluster');
};

const assertResumed = async (harness: Harness): Promise<void> => {
  await assertCanary(harness);
  assert.deepEqual(
    harness.volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] !== undefined),
    [],
    'every volume belongs to a member again',
  );
};

/**
 * Bootstraps an in-memory cluster, which cannot use the deleted cluster's volume, while deleting that volume is
 * forbidden. Returns a function that allows the deletion.
 */
const withProtectedExpiredVolume = async (harness: Harness): Promise<() => void> => {
  await deleteCluster(harness, 1);
  await harness.advance(3 * DAY - 60_000);
  let isRefused = true;
  harness.intercept(async (call, proceed) => {
    if (isRefused && call.what.startsWith('delete persistentvolumeclaims'))
      throw new KubeError('Forbidden', 'volumes are protected', { status: 403 });
    return proceed();
  });
  harness.apply({ replicas: 3, storage: { medium: 'Memory', size: '1Gi' } });
  await harness.settled();
  await harness.advance(120_000);
  return () => {
    isRefused = false;
  };
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'resumes a deleted cluster with its data when the EtcdCluster is reapplied',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness);
      harness.apply({});
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
  },
  {
    name: 'resumes a deleted cluster when the EtcdCluster is reapplied while the old members are still terminating',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      harness.remove(resources.etcdclusters, CLUSTER);
      harness.apply({});
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
  },
  {
    name: 'resumes a cluster that was deleted a second time before its members had started',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness);
      harness.apply({});
      await once(
        harness,
        ({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.labels?.[LABELS.retained] === undefined,
        () => harness.remove(resources.etcdclusters, CLUSTER),
      );
      await untilGone(harness);
      harness.apply({ replicas: 1 });
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
  },
  {
    name: 'resumes a cluster even if its EtcdQuorum is deleted midway',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness);
      // The EtcdCluster gets the cluster ID while the volumes wait for the other EtcdMembers.
      harness.apply({ replicas: 1 });
      await once(
        harness,
        () => harness.etcdCluster?.status?.clusterID !== undefined && harness.quorum?.status?.returning !== undefined,
        () => harness.remove(resources.etcdquorums, CLUSTER),
      );
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
  },
  {
    name: 'resumes a cluster even if the member label was removed from a volume',
    setup: bootstrappedWith({ replicas: 1 }),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness, 1);
      const [volume] = harness.volumes;
      harness.change(resources.persistentvolumeclaims, volume?.metadata.name ?? '', ({ metadata: { labels = {} } }) => {
        delete labels[LABELS.member];
      });
      harness.apply({ replicas: 1 });
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
    skipCrashes: true,
  },
  {
    name: 'annotates a volume right after its member is promoted, because only annotated volumes are retained',
    setup: bootstrappedWith({ replicas: 1 }),
    run: async (harness) => {
      harness.edit({ replicas: 2 });
      await harness.settled();
      const next = harness.writes[harness.writes.lastIndexOf('memberPromote') + 1];
      assert.match(next ?? '', /^patch persistentvolumeclaims demo-1-/);
    },
    skipCrashes: true,
  },
  {
    name: 'resumes all three members before scaling down when the EtcdCluster is reapplied with one replica',
    setup: bootstrappedWith(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness);
      harness.apply({ replicas: 1 });
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
  },
  {
    name: 'keeps volumes indefinitely with retention Retain, and resumes the cluster from them',
    setup: bootstrappedWith({ replicas: 1, storage: { size: '1Gi', retention: 'Retain' } }),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      await deleteCluster(harness, 1);
      await harness.advance(30 * DAY);
      assertGone(harness, 1);
      harness.apply({ replicas: 1 });
      await harness.settled();
      await assertSameCluster(harness, clusterID);
    },
    verify: assertResumed,
    skipCrashes: true,
  },
  {
    name: 'deletes the volumes of a deleted cluster with retention Delete after retainFor, and not before',
    setup: bootstrappedWith(expiring),
    run: async (harness) => {
      await deleteCluster(harness);
      await harness.advance(3 * DAY - 60_000);
      assertGone(harness, 3);
      await harness.advance(DAY);
    },
    verify: assertGone,
  },
  {
    name: "repairs a new cluster while the deletion of its predecessor's expired volumes is forbidden",
    setup: bootstrappedWith({ replicas: 1, ...expiring }),
    run: async (harness) => {
      await withProtectedExpiredVolume(harness);
      assert.match(JSON.stringify(harness.quorum?.status?.conditions), /volumes are protected/);
      const lost = harness.podOf(1).metadata;
      harness.remove(resources.pods, lost.name);
      await harness.advance(60_000);
      assert.notEqual(harness.podOf(1).metadata.uid, lost.uid);
      assert.equal(harness.volumes.length, 1);
    },
    skipCrashes: true,
  },
  {
    name: 'still reports quorum loss while the deletion of expired volumes is forbidden, and deletes them later',
    setup: bootstrappedWith({ replicas: 1, ...expiring }),
    run: async (harness) => {
      const allow = await withProtectedExpiredVolume(harness);
      for (const ordinal of [0, 1]) harness.remove(resources.pods, harness.podOf(ordinal).metadata.name);
      await harness.until(({ quorum }) => quorum?.status?.phase === 'QuorumLost', 'the loss is reported');
      const phases = new Set<string | undefined>();
      harness.store.onChange(() => void phases.add(harness.quorum?.status?.phase));
      await harness.advance(150_000);
      assert.deepEqual([...phases.add(harness.quorum?.status?.phase)], ['QuorumLost']);
      allow();
      await harness.until(({ volumes }) => volumes.length === 0, 'the volume is deleted');
    },
    skipCrashes: true,
  },
];

/** Stories in which a deleted cluster comes back on its volumes, or in which these volumes are deleted in the end. */
import assert from 'node:assert/strict';
import { LABELS } from '../../api/names.ts';
import { KubeError, resources } from '../../runtime/ports/kube.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { bootstrappedWith, canaryLives } from './canary.ts';
import { assertGone } from './ending.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, type Stage } from './stage.ts';

const DAY = 86_400_000;

const deleted = async (stage: Stage, volumes = 3): Promise<void> => {
  stage.remove(resources.etcdclusters, CLUSTER);
  await gone(stage, volumes);
};

const gone = async (stage: Stage, volumes = 3): Promise<void> => {
  await stage.until(
    ({ etcdCluster, members, pods }) => etcdCluster === undefined && members.length + pods.length === 0,
    'all but the volumes is gone',
  );
  assertGone(stage, volumes);
};

/** Does something in the very moment in which an object has changed in this way. */
const once = async (stage: Stage, isIt: (object: Obj) => boolean, act: () => void): Promise<void> => {
  let done = false;
  stage.store.onChange(({ object }) => {
    if (done || !isIt(object)) return;
    done = true;
    act();
  });
  await stage.until(() => done, 'the object has changed');
};

/** The ID of the cluster before it was deleted. */
const hasReturned = async (stage: Stage, clusterID: string | undefined): Promise<void> => {
  assert.ok(clusterID !== undefined);
  assert.equal(stage.quorum?.status?.clusterID, clusterID, 'it is the same cluster');
};

const allIsBack = async (stage: Stage): Promise<void> => {
  await canaryLives(stage);
  assert.deepEqual(
    stage.volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] !== undefined),
    [],
    'every volume belongs to a member again',
  );
};

/** Forms a cluster in memory, which cannot use the volume of the deleted one. Returns a function that ends the protection. */
const withProtectedExpiredVolume = async (stage: Stage): Promise<() => void> => {
  await deleted(stage, 1);
  await stage.pass(3 * DAY - 60_000);
  let isRefused = true;
  stage.between(async (call, happen) => {
    if (isRefused && call.what.startsWith('delete persistentvolumeclaims'))
      throw new KubeError('Forbidden', 'volumes are protected', { status: 403 });
    return happen();
  });
  stage.apply({ replicas: 3, storage: { medium: 'Memory', size: '1Gi' } });
  await stage.settled();
  await stage.pass(120_000);
  return () => {
    isRefused = false;
  };
};

export const returnScenarios: readonly Scenario[] = [
  {
    name: 'brings a deleted cluster back with its data when its claim is applied again',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage);
      stage.apply({});
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
  },
  {
    name: 'brings a deleted cluster back when its claim is applied again at once, while the old members still end',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.remove(resources.etcdclusters, CLUSTER);
      stage.apply({});
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
  },
  {
    name: 'brings a cluster back that was deleted again before its members had started',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage);
      stage.apply({});
      await once(
        stage,
        ({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.labels?.[LABELS.retained] === undefined,
        () => stage.remove(resources.etcdclusters, CLUSTER),
      );
      await gone(stage);
      stage.apply({ replicas: 1 });
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
  },
  {
    name: 'brings a cluster back although a person deletes its EtcdQuorum during the return',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage);
      // The claim gets the cluster ID while the volumes wait for the other EtcdMembers.
      stage.apply({ replicas: 1 });
      await once(
        stage,
        () => stage.etcdCluster?.status?.clusterID !== undefined && stage.quorum?.status?.returning !== undefined,
        () => stage.remove(resources.etcdquorums, CLUSTER),
      );
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
  },
  {
    name: 'brings a cluster back although a person took the label of its member from a volume',
    before: bootstrappedWith({ replicas: 1 }),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage, 1);
      const [volume] = stage.volumes;
      stage.change(resources.persistentvolumeclaims, volume?.metadata.name ?? '', ({ metadata: { labels = {} } }) => {
        delete labels[LABELS.member];
      });
      stage.apply({ replicas: 1 });
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
    immortal: true,
  },
  {
    name: 'notes on a volume that its member votes right after the promotion, since only volumes with notes outlive a cluster',
    before: bootstrappedWith({ replicas: 1 }),
    play: async (stage) => {
      stage.edit({ replicas: 2 });
      await stage.settled();
      const next = stage.writes[stage.writes.lastIndexOf('memberPromote') + 1];
      assert.match(next ?? '', /^patch persistentvolumeclaims demo-1-/);
    },
    immortal: true,
  },
  {
    name: 'brings a cluster of three back for a claim of one member, and makes it smaller only then',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage);
      stage.apply({ replicas: 1 });
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
  },
  {
    name: 'continues on the volumes although the claim names the snapshot with which the cluster once began',
    before: bootstrappedWith({ replicas: 1 }),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage, 1);
      const restore = { source: { pvc: { claimName: 'backups', subPath: 'old.db' } } };
      stage.apply({ replicas: 1, bootstrap: { restore } });
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
    immortal: true,
  },
  {
    name: 'keeps volumes with retention Retain without an end, and brings the cluster back on them',
    before: bootstrappedWith({ replicas: 1, storage: { size: '1Gi', retention: 'Retain' } }),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage, 1);
      await stage.pass(30 * DAY);
      assertGone(stage, 1);
      stage.apply({ replicas: 1 });
      await stage.settled();
      await hasReturned(stage, clusterID);
    },
    ends: allIsBack,
    immortal: true,
  },
  {
    name: 'deletes the volumes of a deleted cluster after three days, and not before',
    before: bootstrappedWith(),
    play: async (stage) => {
      await deleted(stage);
      await stage.pass(3 * DAY - 60_000);
      assertGone(stage, 3);
      await stage.pass(DAY);
    },
    ends: assertGone,
  },
  {
    name: 'repairs a new cluster while Kubernetes refuses to delete the expired volumes of the one before',
    before: bootstrappedWith({ replicas: 1, storage: { size: '1Gi' } }),
    play: async (stage) => {
      await withProtectedExpiredVolume(stage);
      assert.match(JSON.stringify(stage.quorum?.status?.conditions), /volumes are protected/);
      const lost = stage.podOf(1).metadata;
      stage.remove(resources.pods, lost.name);
      await stage.pass(60_000);
      assert.notEqual(stage.podOf(1).metadata.uid, lost.uid);
      assert.equal(stage.volumes.length, 1);
    },
    immortal: true,
  },
  {
    name: 'still reports a lost quorum while Kubernetes refuses to delete expired volumes, and deletes them later',
    before: bootstrappedWith({ replicas: 1, storage: { size: '1Gi' } }),
    play: async (stage) => {
      const allow = await withProtectedExpiredVolume(stage);
      for (const ordinal of [0, 1]) stage.remove(resources.pods, stage.podOf(ordinal).metadata.name);
      await stage.until(({ quorum }) => quorum?.status?.phase === 'QuorumLost', 'the loss is reported');
      const phases = new Set<string | undefined>();
      stage.store.onChange(() => void phases.add(stage.quorum?.status?.phase));
      await stage.pass(150_000);
      assert.deepEqual([...phases.add(stage.quorum?.status?.phase)], ['QuorumLost']);
      allow();
      await stage.until(({ volumes }) => volumes.length === 0, 'the volume is deleted');
    },
    immortal: true,
  },
];

/** Scenarios in which a deleted cluster resumes from its retained volumes, or those volumes expire. */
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
    'only the volumes remain',
  );
  assertGone(stage, volumes);
};

/** Runs an action once, synchronously with the first object change that matches. */
const once = async (stage: Stage, isIt: (object: Obj) => boolean, act: () => void): Promise<void> => {
  let done = false;
  stage.store.onChange(({ object }) => {
    if (done || !isIt(object)) return;
    done = true;
    act();
  });
  await stage.until(() => done, 'the object has changed');
};

/** Asserts that the cluster has the same ID as before its deletion. */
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

/**
 * Bootstraps an in-memory cluster, which cannot use the deleted cluster's volume, while deleting that volume is
 * forbidden. Returns a function that allows the deletion.
 */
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
    name: 'resumes a deleted cluster with its data when the EtcdCluster is reapplied',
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
    name: 'resumes a deleted cluster when the EtcdCluster is reapplied while the old members are still terminating',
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
    name: 'resumes a cluster that was deleted a second time before its members had started',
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
    name: 'resumes a cluster even if its EtcdQuorum is deleted midway',
    before: bootstrappedWith(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      await deleted(stage);
      // The EtcdCluster gets the cluster ID while the volumes wait for the other EtcdMembers.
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
    name: 'resumes a cluster even if the member label was removed from a volume',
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
    name: 'annotates a volume right after its member is promoted, because only annotated volumes are retained',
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
    name: 'resumes all three members before scaling down when the EtcdCluster is reapplied with one replica',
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
    name: 'resumes from the retained volumes even if the spec names a snapshot to bootstrap from',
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
    name: 'keeps volumes indefinitely with retention Retain, and resumes the cluster from them',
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
    name: "repairs a new cluster while the deletion of its predecessor's expired volumes is forbidden",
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
    name: 'still reports quorum loss while the deletion of expired volumes is forbidden, and deletes them later',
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

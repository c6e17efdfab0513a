/** Scenarios in which a node or Pod is lost while the controller seeds a new volume from a snapshot or a survivor. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { incarnationName } from '../../api/names.ts';
import { isSeedPod, seedPodName } from '../../runtime/core/restore/seeding.ts';
import { resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, type Stage } from './stage.ts';

export const KEY = 'backups/last.db';
export const URI = `pvc://backups/${KEY}`;
const MINUTE = 60_000;
const SEEDS = /-seed$/;
export const MEMBERS = /^demo-\d-[a-z0-9]{5}$/;

const said = ({ quorum }: Stage): string =>
  (quorum?.status?.conditions ?? []).map(({ reason, message }) => `${reason}: ${message}`).join('\n');
const degraded = ({ quorum }: Stage): string | undefined =>
  quorum?.status?.conditions?.find(({ type, status }) => type === 'Degraded' && status === 'True')?.reason;
const restoreSays = (stage: Stage): string =>
  stage.restores[0]?.status?.conditions?.map(({ reason, message }) => `${reason}: ${message}`).join('\n') ?? '';

const seedsOf = ({ pods }: Stage): readonly Stored<Pod>[] => pods.filter(({ metadata }) => isSeedPod(metadata));
/** The scheduled seed Pod that is not being deleted. */
export const seed = (stage: Stage): Stored<Pod> | undefined =>
  seedsOf(stage).find(({ metadata, spec }) => metadata.deletionTimestamp === undefined && spec?.nodeName !== undefined);
export const begun = (stage: Stage): Promise<void> =>
  stage.until((now) => seed(now) !== undefined, 'a volume is being seeded');
export const loseSeed = (stage: Stage): string => {
  const away = seed(stage)?.spec?.nodeName ?? '';
  stage.kubelet.loseNode(away);
  return away;
};
const clean = (stage: Stage, volumes: number): void => {
  assert.deepEqual(seedsOf(stage), [], 'no seed Pod remains');
  assert.equal(stage.volumes.length, volumes, 'no abandoned volume remains');
};

const stored = async (stage: Stage, spec: Record<string, unknown> = {}): Promise<void> => {
  stage.apply(spec);
  await stage.settled();
  await stage.put('before', 'the snapshot');
  stage.etcd.copyDisk(stage.kubelet.diskOf(stage.podOf(0).metadata.name), URI);
  await stage.put('after', 'the snapshot');
};

/** Stores a snapshot of another cluster, and applies an EtcdCluster that bootstraps from it. */
export const claimWithSnapshot =
  (replicas: number) =>
  async (stage: Stage): Promise<void> => {
    await stored(stage, { replicas: 1, storage: { size: '1Gi', retainFor: '0h' } });
    stage.remove(resources.etcdclusters, CLUSTER);
    await stage.until(
      ({ etcdCluster, pods, volumes }) => etcdCluster === undefined && pods.length + volumes.length === 0,
      'the cluster is gone',
    );
    stage.kubelet.hold(SEEDS);
    stage.apply({ replicas, bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: KEY } } } } });
  };
export const hasBegun =
  (replicas: number) =>
  async (stage: Stage): Promise<void> => {
    assert.equal(await stage.read('before'), 'the snapshot');
    assert.equal(await stage.read('after'), undefined);
    assert.equal((await stage.membership())?.members.length, replicas);
    clean(stage, replicas);
  };

export const inPlace =
  (replicas: number) =>
  async (stage: Stage): Promise<void> => {
    await stored(stage, { replicas });
    stage.kubelet.hold(SEEDS);
  };
const verified = ({ quorum }: Stage): boolean => quorum?.status?.restoring?.verified !== undefined;
const restorePhase =
  (phase: string) =>
  (stage: Stage): boolean =>
    stage.restores[0]?.status?.phase === phase;
const replaced = async (stage: Stage): Promise<void> => {
  assert.equal(await stage.read('before'), 'the snapshot');
  assert.equal(await stage.read('after'), undefined);
  assert.deepEqual(seedsOf(stage), []);
};
const ownData = async (stage: Stage): Promise<void> => {
  assert.equal(await stage.read('after'), 'the snapshot', 'the cluster still has its original data');
  clean(stage, 3);
};

const recover = (stage: Stage, from: Record<string, unknown>): void => {
  const clusterID = stage.quorum?.status?.clusterID ?? '';
  stage.edit({ recovery: { ...from, clusterID, acceptDataLoss: true } });
};
const fromStore = { source: { pvc: { claimName: 'backups', subPath: KEY } } };
const recovered = async (stage: Stage, lostID: string | undefined): Promise<void> => {
  await stage.until(({ quorum }) => {
    const { clusterID, operation } = quorum?.status ?? {};
    return clusterID !== lostID && operation === undefined;
  }, 'the cluster has a new ID');
};
const loseEverything = (stage: Stage): void => {
  for (const { metadata } of stage.pods) stage.remove(resources.pods, metadata.name);
  for (const { metadata } of stage.volumes) stage.remove(resources.persistentvolumeclaims, metadata.name);
};

export const seedingScenarios: readonly Scenario[] = [
  {
    name: 'restarts a restore on another node when the node of the seed Pod is lost',
    before: claimWithSnapshot(1),
    play: async (stage) => {
      await begun(stage);
      const [first] = stage.volumes;
      const away = loseSeed(stage);
      await stage.until(
        (now) => said(now).includes(`NodeLost: node ${away} has not been ready since`),
        'the lost node is reported',
      );
      assert.match(said(stage), /starts over on another node after .*Z unless the node returns/);
      await stage.until((now) => degraded(now) === 'NodeLost', 'Degraded is set, so an alert would fire', MINUTE / 2);
      stage.kubelet.hold(undefined);
      await stage.settled();
      assert.notEqual(
        stage.volumes.find(({ metadata }) => metadata.name === first?.metadata.name),
        undefined,
      );
      stage.kubelet.restoreNode(away);
      await stage.until(({ volumes }) => volumes.length === 1, 'the abandoned volume is deleted once its node returns');
      await stage.settled();
    },
    ends: hasBegun(1),
  },
  {
    name: 'continues a restore on the same volume when its node returns within a minute',
    before: claimWithSnapshot(3),
    play: async (stage) => {
      await begun(stage);
      const [first] = stage.volumes;
      const away = loseSeed(stage);
      await stage.pass(MINUTE / 2);
      assert.equal(degraded(stage), 'NodeLost');
      stage.kubelet.restoreNode(away);
      await stage.until((now) => degraded(now) === undefined, 'the same Pod continues and Degraded is cleared', MINUTE);
      stage.kubelet.hold(undefined);
      await stage.settled();
      assert.ok(stage.volumes.some(({ metadata }) => metadata.uid === first?.metadata.uid));
    },
    ends: hasBegun(3),
    immortal: true,
  },
  {
    name: 'restarts a restore immediately when the Node with the new volume is deleted',
    before: claimWithSnapshot(3),
    play: async (stage) => {
      await begun(stage);
      const away = loseSeed(stage);
      stage.kubelet.dropNode(away);
      stage.kubelet.hold(undefined);
      await stage.until(({ quorum }) => quorum?.status?.restored !== undefined, 'the snapshot is restored', MINUTE);
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the abandoned volume is gone');
    },
    ends: hasBegun(3),
    immortal: true,
  },
  {
    name: 'restarts a restore when the node with the seeded volume is lost before the member has started',
    before: claimWithSnapshot(3),
    play: async (stage) => {
      await begun(stage);
      stage.kubelet.refuse(MEMBERS);
      const away = seed(stage)?.spec?.nodeName ?? '';
      stage.kubelet.hold(undefined);
      await stage.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the volume is seeded');
      await stage.until((now) => seedsOf(now).length === 0, 'the seed Pod is gone');
      stage.kubelet.loseNode(away);
      stage.kubelet.refuse(undefined);
      await stage.until(
        (now) => said(now).includes(`NodeLost: node ${away}, which holds the new volume,`),
        'the lost node is reported',
      );
      await stage.settled();
      stage.kubelet.restoreNode(away);
      await stage.until(({ volumes }) => volumes.length === 3, 'the abandoned volume is gone');
    },
    ends: hasBegun(3),
    immortal: true,
  },
  {
    name: 'seeds the volume again when the seed Pod is deleted or evicted',
    before: claimWithSnapshot(3),
    play: async (stage) => {
      await begun(stage);
      const { uid, name } = seed(stage)?.metadata ?? {};
      stage.remove(resources.pods, name ?? '');
      await stage.until((now) => seed(now) !== undefined && seed(now)?.metadata.uid !== uid, 'a new seed Pod exists');
      await stage.pass(MINUTE / 4);
      assert.equal(degraded(stage), undefined, 'a restore that is progressing is not Degraded');
      stage.kubelet.evict(seed(stage)?.metadata.name ?? '');
      await stage.until((now) => degraded(now) === 'SeedingFailed', 'the failure is reported');
      await stage.pass(MINUTE);
      assert.equal(seed(stage)?.status?.phase === 'Failed', false, 'the next attempt is running');
      assert.equal(degraded(stage), 'SeedingFailed', 'the alert keeps firing during the next attempt');
      stage.kubelet.hold(undefined);
      await stage.settled();
      assert.equal(degraded(stage), undefined);
    },
    ends: hasBegun(3),
    immortal: true,
  },
  {
    name: 'verifies a snapshot again on another node when the first is lost, and then replaces a member that runs elsewhere',
    before: inPlace(1),
    play: async (stage) => {
      stage.restore('back', KEY);
      await begun(stage);
      assert.notEqual(
        seed(stage)?.spec?.nodeName,
        stage.pods.find(({ metadata }) => MEMBERS.test(metadata.name))?.spec?.nodeName,
      );
      const away = loseSeed(stage);
      await stage.until(
        (now) => restoreSays(now).includes(`NodeLost: node ${away}`),
        'the EtcdRestore reports the lost node',
      );
      stage.kubelet.hold(undefined);
      await stage.until(restorePhase('Complete'), 'the restore is complete');
      stage.kubelet.restoreNode(away);
      await stage.settled();
      await stage.until((now) => seedsOf(now).length === 0, 'the abandoned seed Pod is gone');
    },
    ends: replaced,
  },
  {
    name: 'verifies a snapshot again on another node, and stops no member while one may still be running on a lost node',
    before: inPlace(3),
    play: async (stage) => {
      stage.restore('back', KEY);
      await begun(stage);
      const away = loseSeed(stage);
      await stage.until(
        (now) => restoreSays(now).includes(`NodeLost: node ${away}`),
        'the EtcdRestore reports the lost node',
      );
      stage.kubelet.hold(undefined);
      await stage.until(verified, 'the snapshot is verified on another node');
      await stage.until(
        (now) => restoreSays(now).includes('could not confirm that they have stopped'),
        'the EtcdRestore reports why it is waiting',
      );
      assert.equal(await stage.read('after'), 'the snapshot', 'the cluster keeps serving in the meantime');
      assert.equal(stage.steps.get('CloseToClients'), undefined, 'all members stay open to clients');
      stage.kubelet.restoreNode(away);
      await stage.until(restorePhase('Complete'), 'the restore is complete');
      await stage.settled();
      await stage.until((now) => seedsOf(now).length === 0, 'the abandoned seed Pod is gone');
    },
    ends: replaced,
    immortal: true,
  },
  {
    name: 'rolls back to the old data when the node of the restored member is lost while it starts',
    before: inPlace(3),
    play: async (stage) => {
      stage.kubelet.refuse(MEMBERS);
      stage.restore('back', KEY);
      await begun(stage);
      const away = seed(stage)?.spec?.nodeName ?? '';
      stage.kubelet.hold(undefined);
      await stage.until(
        ({ quorum }) => quorum?.status?.operation?.step === 'starting',
        'the restored member is starting',
      );
      stage.kubelet.loseNode(away);
      stage.kubelet.refuse(undefined);
      await stage.until(restorePhase('Failed'), 'the restore has failed', 3 * MINUTE);
      assert.match(restoreSays(stage), new RegExp(`^NodeLost: node ${away}.*the cluster keeps its current data`));
      await stage.until(
        ({ quorum }) => (quorum?.status?.readyMembers ?? 0) >= 2,
        'the other members are serving',
        MINUTE,
      );
      stage.kubelet.restoreNode(away);
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the volume created by the restore is gone');
    },
    ends: ownData,
  },
  {
    name: 'rolls back to the old data when a node is lost while its member is being stopped',
    before: inPlace(3),
    play: async (stage) => {
      stage.restore('back', KEY);
      await begun(stage);
      const lost = (stage.leader() + 1) % 3;
      const away = stage.podOf(lost).spec?.nodeName ?? '';
      stage.between(async (call, happen) => {
        if (call.what.startsWith('delete pods') && stage.quorum?.status?.operation?.kind === 'RestoreInPlace') {
          stage.between(undefined);
          stage.kubelet.loseNode(away);
        }
        return happen();
      });
      stage.kubelet.hold(undefined);
      await stage.until(restorePhase('Failed'), 'the restore has failed', 3 * MINUTE);
      assert.match(restoreSays(stage), /NodeLost: .* may still be running/);
      await stage.until(
        ({ quorum }) => (quorum?.status?.readyMembers ?? 0) >= 2,
        'the other members are serving',
        MINUTE,
      );
      stage.kubelet.restoreNode(away);
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the volume created by the restore is gone');
    },
    ends: ownData,
    immortal: true,
  },
  {
    name: "fetches the snapshot again on another node when the seed Pod's node is lost during a recovery",
    before: async (stage) => {
      await stored(stage, { replicas: 1 });
      loseEverything(stage);
      await stage.until((now) => said(now).includes('AllDataLost'), 'the loss is reported');
      stage.kubelet.hold(SEEDS);
    },
    play: async (stage) => {
      const lostID = stage.quorum?.status?.clusterID;
      recover(stage, fromStore);
      await begun(stage);
      const away = loseSeed(stage);
      await stage.until((now) => said(now).includes(`NodeLost: node ${away}`), 'the lost node is reported');
      stage.kubelet.hold(undefined);
      await recovered(stage, lostID);
      await stage.settled();
      stage.kubelet.restoreNode(away);
      await stage.until(({ volumes }) => volumes.length === 1, 'the abandoned volume is gone');
      await stage.settled();
    },
    ends: hasBegun(1),
  },
  {
    name: "requires confirmation that the recovered member's node is shut down, and then restarts the recovery",
    before: async (stage) => {
      await stored(stage);
      loseEverything(stage);
      await stage.until((now) => said(now).includes('AllDataLost'), 'the loss is reported');
      stage.kubelet.refuse(MEMBERS);
      stage.kubelet.hold(SEEDS);
    },
    play: async (stage) => {
      const lostID = stage.quorum?.status?.clusterID;
      recover(stage, fromStore);
      await begun(stage);
      const away = seed(stage)?.spec?.nodeName ?? '';
      stage.kubelet.hold(undefined);
      await stage.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the volume is seeded');
      stage.kubelet.loseNode(away);
      stage.kubelet.refuse(undefined);
      await stage.until((now) => said(now).includes('RecoveryBlocked'), 'the blocked recovery is reported');
      assert.match(said(stage), new RegExp(`node ${away}, .*kubectl taint nodes NODE`));
      await stage.pass(10 * MINUTE);
      stage.kubelet.declareOff(away);
      await recovered(stage, lostID);
      await stage.settled();
    },
    ends: hasBegun(3),
    immortal: true,
  },
  {
    name: "waits for the survivor's node if it is lost while its data is being copied, and reports this",
    before: async (stage) => {
      await stored(stage);
      for (const ordinal of [0, 1]) stage.kubelet.loseNode(stage.podOf(ordinal).spec?.nodeName ?? '');
      await stage.until((now) => said(now).includes('QuorumLost'), 'the loss is reported');
      for (const ordinal of [0, 1]) stage.kubelet.declareOff(stage.podOf(ordinal).spec?.nodeName ?? '');
      stage.kubelet.hold(SEEDS);
    },
    play: async (stage) => {
      const lostID = stage.quorum?.status?.clusterID;
      const survivor = `${CLUSTER}-2`;
      const { incarnation = '' } = stage.member(2).status ?? {};
      const source = incarnationName(survivor, incarnation);
      recover(stage, { survivor });
      await begun(stage);
      const { target = '', incarnation: own = '' } = stage.quorum?.status?.operation ?? {};
      assert.equal(seed(stage)?.metadata.name, seedPodName(target, own));
      const away = loseSeed(stage);
      await stage.until((now) => said(now).includes('RecoveryBlocked'), 'the blocked recovery is reported');
      assert.match(said(stage), new RegExp(`node ${away} has not been ready.*${source}`));
      await stage.pass(10 * MINUTE);
      assert.ok(
        stage.volumes.some(({ metadata }) => metadata.name === source && metadata.deletionTimestamp === undefined),
        "the survivor's volume is kept",
      );
      stage.kubelet.restoreNode(away);
      stage.kubelet.hold(undefined);
      await recovered(stage, lostID);
      assert.equal(await stage.read('after'), 'the snapshot', "all of the survivor's data is recovered");
    },
    immortal: true,
  },
];

/** Crash tests in which a node or Pod is lost while the controller seeds a new volume from a snapshot or a survivor. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { incarnationName } from '../../../api/names.ts';
import { isSeedPod, seedPodName } from '../../../runtime/core/restore/seeding.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

export const KEY = 'backups/last.db';
export const URI = `pvc://backups/${KEY}`;
const MINUTE = 60_000;
const SEEDS = /-seed$/;
export const MEMBERS = /^demo-\d-[a-z0-9]{5}$/;

const conditionText = ({ quorum }: Harness): string =>
  (quorum?.status?.conditions ?? []).map(({ reason, message }) => `${reason}: ${message}`).join('\n');
const degraded = ({ quorum }: Harness): string | undefined =>
  quorum?.status?.conditions?.find(({ type, status }) => type === 'Degraded' && status === 'True')?.reason;
const restoreConditionText = (harness: Harness): string =>
  harness.restores[0]?.status?.conditions?.map(({ reason, message }) => `${reason}: ${message}`).join('\n') ?? '';

const seedPods = ({ pods }: Harness): readonly Stored<Pod>[] => pods.filter(({ metadata }) => isSeedPod(metadata));
/** The scheduled seed Pod that is not being deleted. */
export const activeSeedPod = (harness: Harness): Stored<Pod> | undefined =>
  seedPods(harness).find(
    ({ metadata, spec }) => metadata.deletionTimestamp === undefined && spec?.nodeName !== undefined,
  );
export const untilSeeding = (harness: Harness): Promise<void> =>
  harness.until((now) => activeSeedPod(now) !== undefined, 'a volume is being seeded');
export const loseSeedNode = (harness: Harness): string => {
  const lostNode = activeSeedPod(harness)?.spec?.nodeName ?? '';
  harness.kubelet.loseNode(lostNode);
  return lostNode;
};
const assertNoLeftovers = (harness: Harness, volumes: number): void => {
  assert.deepEqual(seedPods(harness), [], 'no seed Pod remains');
  assert.equal(harness.volumes.length, volumes, 'no abandoned volume remains');
};

const bootstrapAndSnapshot = async (harness: Harness, spec: Record<string, unknown> = {}): Promise<void> => {
  harness.apply(spec);
  await harness.settled();
  await harness.put('before', 'the snapshot');
  harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);
  await harness.put('after', 'the snapshot');
};

/** Stores a snapshot of another cluster, and applies an EtcdCluster that bootstraps from it. */
export const applyFromSnapshot =
  (replicas: number) =>
  async (harness: Harness): Promise<void> => {
    await bootstrapAndSnapshot(harness, { replicas: 1, storage: { size: '1Gi', retainFor: '0h' } });
    harness.remove(resources.etcdclusters, CLUSTER);
    await harness.until(
      ({ etcdCluster, pods, volumes }) => etcdCluster === undefined && pods.length + volumes.length === 0,
      'the cluster is gone',
    );
    harness.kubelet.holdSeedPods(SEEDS);
    harness.apply({ replicas, bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: KEY } } } } });
  };
export const assertSeeded =
  (replicas: number) =>
  async (harness: Harness): Promise<void> => {
    assert.equal(await harness.read('before'), 'the snapshot');
    assert.equal(await harness.read('after'), undefined);
    assert.equal((await harness.membership())?.members.length, replicas);
    assertNoLeftovers(harness, replicas);
  };

export const prepareInPlaceRestore =
  (replicas: number) =>
  async (harness: Harness): Promise<void> => {
    await bootstrapAndSnapshot(harness, { replicas });
    harness.kubelet.holdSeedPods(SEEDS);
  };
const verified = ({ quorum }: Harness): boolean => quorum?.status?.restoring?.verified !== undefined;
const restorePhase =
  (phase: string) =>
  (harness: Harness): boolean =>
    harness.restores[0]?.status?.phase === phase;
const assertRestored = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('before'), 'the snapshot');
  assert.equal(await harness.read('after'), undefined);
  assert.deepEqual(seedPods(harness), []);
};
const assertOriginalData = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('after'), 'the snapshot', 'the cluster still has its original data');
  assertNoLeftovers(harness, 3);
};

const recover = (harness: Harness, from: Record<string, unknown>): void => {
  const clusterID = harness.quorum?.status?.clusterID ?? '';
  harness.edit({ recovery: { ...from, clusterID, acceptDataLoss: true } });
};
const fromStore = { source: { pvc: { claimName: 'backups', subPath: KEY } } };
const untilRecovered = async (harness: Harness, lostID: string | undefined): Promise<void> => {
  await harness.until(({ quorum }) => {
    const { clusterID, operation } = quorum?.status ?? {};
    return clusterID !== lostID && operation === undefined;
  }, 'the cluster has a new ID');
};
const loseEverything = (harness: Harness): void => {
  for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
  for (const { metadata } of harness.volumes) harness.remove(resources.persistentvolumeclaims, metadata.name);
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'restores in place although an injected sidecar keeps the seed Pod running',
    setup: (harness) => bootstrapAndSnapshot(harness),
    run: async (harness) => {
      harness.kubelet.injectSidecar('istio-proxy');
      harness.restore('back', KEY);
      await harness.until(restorePhase('Complete'), 'the restore is complete');
    },
    verify: assertRestored,
    skipCrashes: true,
  },
  {
    name: 'retries a failed seed Pod that an injected sidecar keeps running',
    setup: applyFromSnapshot(1),
    run: async (harness) => {
      harness.kubelet.injectSidecar('vault-agent');
      harness.etcd.copyDisk(URI, 'saved');
      harness.etcd.wipe(URI);
      harness.kubelet.holdSeedPods(undefined);
      await harness.until((now) => conditionText(now).includes('report ended with 1'), 'the failure is reported');
      harness.etcd.copyDisk('saved', URI);
      await harness.settled();
    },
    verify: assertSeeded(1),
    skipCrashes: true,
  },
  {
    name: 'restarts a restore on another node when the node of the seed Pod is lost',
    setup: applyFromSnapshot(1),
    run: async (harness) => {
      await untilSeeding(harness);
      const [first] = harness.volumes;
      const lostNode = loseSeedNode(harness);
      await harness.until(
        (now) => conditionText(now).includes(`NodeLost: node ${lostNode} has not been ready since`),
        'the lost node is reported',
      );
      assert.match(conditionText(harness), /starts over on another node after .*Z unless the node returns/);
      await harness.until((now) => degraded(now) === 'NodeLost', 'Degraded is set, so an alert would fire', MINUTE / 2);
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
      assert.notEqual(
        harness.volumes.find(({ metadata }) => metadata.name === first?.metadata.name),
        undefined,
      );
      harness.kubelet.restoreNode(lostNode);
      await harness.until(
        ({ volumes }) => volumes.length === 1,
        'the abandoned volume is deleted once its node returns',
      );
      await harness.settled();
    },
    verify: assertSeeded(1),
  },
  {
    name: 'continues a restore on the same volume when its node returns within a minute',
    setup: applyFromSnapshot(3),
    run: async (harness) => {
      await untilSeeding(harness);
      const [first] = harness.volumes;
      const lostNode = loseSeedNode(harness);
      await harness.advance(MINUTE / 2);
      assert.equal(degraded(harness), 'NodeLost');
      harness.kubelet.restoreNode(lostNode);
      await harness.until(
        (now) => degraded(now) === undefined,
        'the same Pod continues and Degraded is cleared',
        MINUTE,
      );
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
      assert.ok(harness.volumes.some(({ metadata }) => metadata.uid === first?.metadata.uid));
    },
    verify: assertSeeded(3),
    skipCrashes: true,
  },
  {
    name: 'restarts a restore immediately when the Node with the new volume is deleted',
    setup: applyFromSnapshot(3),
    run: async (harness) => {
      await untilSeeding(harness);
      const lostNode = loseSeedNode(harness);
      harness.kubelet.deleteNode(lostNode);
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(({ quorum }) => quorum?.status?.restored !== undefined, 'the snapshot is restored', MINUTE);
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the abandoned volume is gone');
    },
    verify: assertSeeded(3),
    skipCrashes: true,
  },
  {
    name: 'restarts a restore when the node with the seeded volume is lost before the member has started',
    setup: applyFromSnapshot(3),
    run: async (harness) => {
      await untilSeeding(harness);
      harness.kubelet.makeUnschedulable(MEMBERS);
      const lostNode = activeSeedPod(harness)?.spec?.nodeName ?? '';
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the volume is seeded');
      await harness.until((now) => seedPods(now).length === 0, 'the seed Pod is gone');
      harness.kubelet.loseNode(lostNode);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(
        (now) => conditionText(now).includes(`NodeLost: node ${lostNode}, which holds the new volume,`),
        'the lost node is reported',
      );
      await harness.settled();
      harness.kubelet.restoreNode(lostNode);
      await harness.until(({ volumes }) => volumes.length === 3, 'the abandoned volume is gone');
    },
    verify: assertSeeded(3),
    skipCrashes: true,
  },
  {
    name: 'seeds the volume again when the seed Pod is deleted or evicted',
    setup: applyFromSnapshot(3),
    run: async (harness) => {
      await untilSeeding(harness);
      const { uid, name } = activeSeedPod(harness)?.metadata ?? {};
      harness.remove(resources.pods, name ?? '');
      await harness.until(
        (now) => activeSeedPod(now) !== undefined && activeSeedPod(now)?.metadata.uid !== uid,
        'a new seed Pod exists',
      );
      await harness.advance(MINUTE / 4);
      assert.equal(degraded(harness), undefined, 'a restore that is progressing is not Degraded');
      harness.kubelet.evict(activeSeedPod(harness)?.metadata.name ?? '');
      await harness.until((now) => degraded(now) === 'SeedingFailed', 'the failure is reported');
      await harness.advance(MINUTE);
      assert.equal(activeSeedPod(harness)?.status?.phase === 'Failed', false, 'the next attempt is running');
      assert.equal(degraded(harness), 'SeedingFailed', 'the alert keeps firing during the next attempt');
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
      assert.equal(degraded(harness), undefined);
    },
    verify: assertSeeded(3),
    skipCrashes: true,
  },
  {
    name: 'verifies a snapshot again on another node when the first is lost, and then replaces a member that runs elsewhere',
    setup: prepareInPlaceRestore(1),
    run: async (harness) => {
      harness.restore('back', KEY);
      await untilSeeding(harness);
      assert.notEqual(
        activeSeedPod(harness)?.spec?.nodeName,
        harness.pods.find(({ metadata }) => MEMBERS.test(metadata.name))?.spec?.nodeName,
      );
      const lostNode = loseSeedNode(harness);
      await harness.until(
        (now) => restoreConditionText(now).includes(`NodeLost: node ${lostNode}`),
        'the EtcdRestore reports the lost node',
      );
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(restorePhase('Complete'), 'the restore is complete');
      harness.kubelet.restoreNode(lostNode);
      await harness.settled();
      await harness.until((now) => seedPods(now).length === 0, 'the abandoned seed Pod is gone');
    },
    verify: assertRestored,
  },
  {
    name: 'verifies a snapshot again on another node, and stops no member while one may still be running on a lost node',
    setup: prepareInPlaceRestore(3),
    run: async (harness) => {
      harness.restore('back', KEY);
      await untilSeeding(harness);
      const lostNode = loseSeedNode(harness);
      await harness.until(
        (now) => restoreConditionText(now).includes(`NodeLost: node ${lostNode}`),
        'the EtcdRestore reports the lost node',
      );
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(verified, 'the snapshot is verified on another node');
      await harness.until(
        (now) => restoreConditionText(now).includes('could not confirm that they have stopped'),
        'the EtcdRestore reports why it is waiting',
      );
      assert.equal(await harness.read('after'), 'the snapshot', 'the cluster keeps serving in the meantime');
      assert.equal(harness.steps.get('CloseToClients'), undefined, 'all members stay open to clients');
      harness.kubelet.restoreNode(lostNode);
      await harness.until(restorePhase('Complete'), 'the restore is complete');
      await harness.settled();
      await harness.until((now) => seedPods(now).length === 0, 'the abandoned seed Pod is gone');
    },
    verify: assertRestored,
    skipCrashes: true,
  },
  {
    name: 'rolls back to the old data when the node of the restored member is lost while it starts',
    setup: prepareInPlaceRestore(3),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(MEMBERS);
      harness.restore('back', KEY);
      await untilSeeding(harness);
      const lostNode = activeSeedPod(harness)?.spec?.nodeName ?? '';
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(
        ({ quorum }) => quorum?.status?.operation?.step === 'starting',
        'the restored member is starting',
      );
      harness.kubelet.loseNode(lostNode);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(restorePhase('Failed'), 'the restore has failed', 3 * MINUTE);
      assert.match(
        restoreConditionText(harness),
        new RegExp(`^NodeLost: node ${lostNode}.*the cluster keeps its current data`),
      );
      await harness.until(
        ({ quorum }) => (quorum?.status?.readyMembers ?? 0) >= 2,
        'the other members are serving',
        MINUTE,
      );
      harness.kubelet.restoreNode(lostNode);
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the volume created by the restore is gone');
    },
    verify: assertOriginalData,
  },
  {
    name: 'rolls back to the old data when a node is lost while its member is being stopped',
    setup: prepareInPlaceRestore(3),
    run: async (harness) => {
      harness.restore('back', KEY);
      await untilSeeding(harness);
      const lost = (harness.leader() + 1) % 3;
      const lostNode = harness.podOf(lost).spec?.nodeName ?? '';
      harness.intercept(async (call, proceed) => {
        if (call.what.startsWith('delete pods') && harness.quorum?.status?.operation?.kind === 'RestoreInPlace') {
          harness.intercept(undefined);
          harness.kubelet.loseNode(lostNode);
        }
        return proceed();
      });
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(restorePhase('Failed'), 'the restore has failed', 3 * MINUTE);
      assert.match(restoreConditionText(harness), /NodeLost: .* may still be running/);
      await harness.until(
        ({ quorum }) => (quorum?.status?.readyMembers ?? 0) >= 2,
        'the other members are serving',
        MINUTE,
      );
      harness.kubelet.restoreNode(lostNode);
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the volume created by the restore is gone');
    },
    verify: assertOriginalData,
    skipCrashes: true,
  },
  {
    name: "fetches the snapshot again on another node when the seed Pod's node is lost during a recovery",
    setup: async (harness) => {
      await bootstrapAndSnapshot(harness, { replicas: 1 });
      loseEverything(harness);
      await harness.until((now) => conditionText(now).includes('AllDataLost'), 'the loss is reported');
      harness.kubelet.holdSeedPods(SEEDS);
    },
    run: async (harness) => {
      const lostID = harness.quorum?.status?.clusterID;
      recover(harness, fromStore);
      await untilSeeding(harness);
      const lostNode = loseSeedNode(harness);
      await harness.until(
        (now) => conditionText(now).includes(`NodeLost: node ${lostNode}`),
        'the lost node is reported',
      );
      harness.kubelet.holdSeedPods(undefined);
      await untilRecovered(harness, lostID);
      await harness.settled();
      harness.kubelet.restoreNode(lostNode);
      await harness.until(({ volumes }) => volumes.length === 1, 'the abandoned volume is gone');
      await harness.settled();
    },
    verify: assertSeeded(1),
  },
  {
    name: "requires confirmation that the recovered member's node is shut down, and then restarts the recovery",
    setup: async (harness) => {
      await bootstrapAndSnapshot(harness);
      loseEverything(harness);
      await harness.until((now) => conditionText(now).includes('AllDataLost'), 'the loss is reported');
      harness.kubelet.makeUnschedulable(MEMBERS);
      harness.kubelet.holdSeedPods(SEEDS);
    },
    run: async (harness) => {
      const lostID = harness.quorum?.status?.clusterID;
      recover(harness, fromStore);
      await untilSeeding(harness);
      const lostNode = activeSeedPod(harness)?.spec?.nodeName ?? '';
      harness.kubelet.holdSeedPods(undefined);
      await harness.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the volume is seeded');
      harness.kubelet.loseNode(lostNode);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until((now) => conditionText(now).includes('RecoveryBlocked'), 'the blocked recovery is reported');
      assert.match(conditionText(harness), new RegExp(`node ${lostNode}, .*kubectl taint nodes NODE`));
      await harness.advance(10 * MINUTE);
      harness.kubelet.markOutOfService(lostNode);
      await untilRecovered(harness, lostID);
      await harness.settled();
    },
    verify: assertSeeded(3),
    skipCrashes: true,
  },
  {
    name: "waits for the survivor's node if it is lost while its data is being copied, and reports this",
    setup: async (harness) => {
      await bootstrapAndSnapshot(harness);
      for (const ordinal of [0, 1]) harness.kubelet.loseNode(harness.podOf(ordinal).spec?.nodeName ?? '');
      await harness.until((now) => conditionText(now).includes('QuorumLost'), 'the loss is reported');
      for (const ordinal of [0, 1]) harness.kubelet.markOutOfService(harness.podOf(ordinal).spec?.nodeName ?? '');
      harness.kubelet.holdSeedPods(SEEDS);
    },
    run: async (harness) => {
      const lostID = harness.quorum?.status?.clusterID;
      const survivor = `${CLUSTER}-2`;
      const { incarnation = '' } = harness.member(2).status ?? {};
      const source = incarnationName(survivor, incarnation);
      recover(harness, { survivor });
      await untilSeeding(harness);
      const { target = '', incarnation: own = '' } = harness.quorum?.status?.operation ?? {};
      assert.equal(activeSeedPod(harness)?.metadata.name, seedPodName(target, own));
      const lostNode = loseSeedNode(harness);
      await harness.until((now) => conditionText(now).includes('RecoveryBlocked'), 'the blocked recovery is reported');
      assert.match(conditionText(harness), new RegExp(`node ${lostNode} has not been ready.*${source}`));
      await harness.advance(10 * MINUTE);
      assert.ok(
        harness.volumes.some(({ metadata }) => metadata.name === source && metadata.deletionTimestamp === undefined),
        "the survivor's volume is kept",
      );
      harness.kubelet.restoreNode(lostNode);
      harness.kubelet.holdSeedPods(undefined);
      await untilRecovered(harness, lostID);
      assert.equal(await harness.read('after'), 'the snapshot', "all of the survivor's data is recovered");
    },
    skipCrashes: true,
  },
];

/** Scenarios for successful and failed in-place restores. */
import assert from 'node:assert/strict';
import type { EtcdRestoreStatus } from '../../api/generated/etcdrestore.gen.ts';
import { ANNOTATIONS, incarnationName } from '../../api/names.ts';
import { REVISION_BUMP } from '../../runtime/core/restore/seeding.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { accepts, authOn, password } from './auth-scenarios.ts';
import type { Scenario } from './scenario.ts';
import type { Stage } from './stage.ts';
import { both, bringCertificates } from './tls-secrets.ts';

const KEY = 'backups/last.db';

/** Creates a cluster whose data has changed since its snapshot. */
const changedSinceSnapshot =
  (spec: Record<string, unknown> = {}) =>
  async (stage: Stage): Promise<void> => {
    stage.apply(spec);
    await stage.settled();
    await stage.put('before', 'the snapshot');
    stage.etcd.copyDisk(stage.kubelet.diskOf(stage.podOf(0).metadata.name), `pvc://backups/${KEY}`);
    await stage.put('after', 'the snapshot');
    await stage.put('before', 'overwritten');
  };

const statusOf = (stage: Stage, name = 'back'): EtcdRestoreStatus =>
  stage.restores.find(({ metadata }) => metadata.name === name)?.status ?? {};
const reasonOf = (stage: Stage, name?: string): string | undefined =>
  statusOf(stage, name).conditions?.find(({ type }) => type === 'Ready')?.reason;
const reached =
  (phase: EtcdRestoreStatus['phase'], name?: string) =>
  (stage: Stage): boolean =>
    statusOf(stage, name).phase === phase;

const restored = async (stage: Stage): Promise<void> => {
  assert.equal(await stage.read('before'), 'the snapshot');
  assert.equal(await stage.read('after'), undefined);
};
const ownData = async (stage: Stage): Promise<void> => {
  assert.equal(await stage.read('before'), 'overwritten');
  assert.equal(await stage.read('after'), 'the snapshot');
  const made = stage.volumes.filter(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clusterID] === undefined);
  assert.deepEqual(made, [], 'nothing created by the restore remains');
};
const volumesOf = (stage: Stage, clusterID: string | undefined): string[] =>
  stage.volumes
    .filter(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clusterID] === clusterID)
    .map(({ metadata }) => metadata.name)
    .toSorted();

/** Starts a restore whose restored member will be unschedulable. */
const beginRestoreWithoutNode = async (stage: Stage): Promise<void> => {
  stage.kubelet.refuse(/-seed$/);
  stage.restore('back', KEY);
  await stage.until(({ quorum }) => quorum?.status?.restoring?.incarnation !== undefined, 'the restore has started');
  const { target = '', incarnation = '' } = stage.quorum?.status?.restoring ?? {};
  stage.kubelet.refuse(new RegExp(`^${incarnationName(target, incarnation)}$`));
};

const completes = (replicas: number): Scenario => ({
  name: `replaces the data of ${replicas === 1 ? 'a single member' : `${replicas} members`} with a snapshot, and keeps the old volumes until the EtcdRestore is deleted`,
  before: changedSinceSnapshot({ replicas }),
  play: async (stage) => {
    const clusterID = stage.quorum?.status?.clusterID;
    const old = volumesOf(stage, clusterID);
    stage.restore('back', KEY);
    await stage.until(reached('Complete'), 'the restore is complete');
    await stage.settled();
    const { before, after, verified, lost } = statusOf(stage);
    assert.equal(before?.clusterID, clusterID);
    assert.deepEqual(before?.volumes, old);
    assert.equal(after?.clusterID, stage.quorum?.status?.clusterID);
    assert.notEqual(after?.clusterID, clusterID);
    assert.equal(verified?.keys, '1');
    assert.ok(BigInt(before?.revision ?? '0') > BigInt(verified?.revision ?? '0'), JSON.stringify(before));
    assert.ok(BigInt(after?.revision ?? '0') > BigInt(before?.revision ?? '0') + REVISION_BUMP - 1n);
    assert.match(lost ?? '', /all data of cluster|revisions \d+ to \d+/);
    stage.remove(resources.etcdrestores, 'back');
    await stage.until((now) => volumesOf(now, clusterID).length === 0, 'the old volumes are gone');
    await stage.settled();
  },
  ends: async (stage) => {
    await restored(stage);
    assert.equal(stage.volumes.length, replicas);
    assert.equal((await stage.membership())?.members.length, replicas);
  },
});

export const restoreScenarios: readonly Scenario[] = [
  completes(3),
  completes(1),
  {
    name: 'replaces a member whose EtcdMember was deleted while its slot still has a volume with the old data',
    before: changedSinceSnapshot({ replicas: 5 }),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID;
      stage.restore('back', KEY);
      await stage.until(reached('Complete'), 'the restore is complete');
      await stage.settled();
      stage.edit({ replicas: 3 });
      await stage.until(({ members }) => members.length === 3, 'the EtcdMembers of the removed members are gone');
      await stage.settled();
      const kept = volumesOf(stage, clusterID);
      const { uid } = stage.member(1).metadata;
      stage.remove(resources.etcdmembers, stage.member(1).metadata.name);
      await stage.until(
        ({ members }) => members.every(({ metadata }) => metadata.uid !== uid),
        'the EtcdMember is recreated',
      );
      await stage.settled();
      assert.equal(kept.length, 5);
      assert.deepEqual(volumesOf(stage, clusterID), kept, 'the old volumes are kept as long as the EtcdRestore exists');
      stage.remove(resources.etcdrestores, 'back');
      await stage.until((now) => volumesOf(now, clusterID).length === 0, 'the old volumes are gone');
    },
    ends: restored,
    immortal: true,
  },
  {
    name: 'restores a snapshot that has the previous root password, and sets the password from the Secret',
    before: async (stage) => {
      bringCertificates(stage);
      password(stage, 'first');
      await changedSinceSnapshot({ tls: both, ...authOn })(stage);
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      password(stage, 'second');
      await stage.until(
        async (one) => (await accepts(one, 'second')).join() === 'true',
        'the root password is rotated',
      );
      await stage.settled();
    },
    play: async (stage) => {
      stage.restore('back', KEY);
      await stage.until(reached('Complete'), 'the restore is complete');
      await stage.settled();
    },
    ends: async (stage) => {
      await restored(stage);
      assert.deepEqual(await accepts(stage, 'second', 'first', undefined), [true, false, false]);
    },
    immortal: true,
  },
  {
    name: 'keeps serving the old data if the snapshot is damaged',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      stage.kubelet.spoil(`pvc://backups/${KEY}`, 'SnapshotDamaged: its SHA-256 is 00, but its manifest has 01');
      const pods = stage.pods.map(({ metadata }) => metadata.uid);
      stage.restore('back', KEY);
      await stage.until(reached('Failed'), 'the restore has failed');
      await stage.settled();
      assert.equal(reasonOf(stage), 'SnapshotDamaged');
      assert.deepEqual(
        stage.pods.map(({ metadata }) => metadata.uid),
        pods,
        'no Pod was touched',
      );
      assert.equal(stage.steps.get('CloseToClients'), undefined, 'all members stayed open to clients');
    },
    ends: ownData,
  },
  {
    name: 'rolls back to the old data if the restored member never becomes ready',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      await beginRestoreWithoutNode(stage);
      await stage.until(reached('Failed'), 'the restore has failed');
      await stage.settled();
      assert.equal(reasonOf(stage), 'RestoreFailed');
    },
    ends: ownData,
    // This scenario covers five minutes in small steps, and the next one performs the same writes.
    immortal: true,
  },
  {
    name: 'rolls back to the old data if the EtcdRestore is deleted while the restored member is starting',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      await beginRestoreWithoutNode(stage);
      await stage.until(
        ({ quorum }) => quorum?.status?.operation?.step === 'starting',
        'the restored member is starting',
      );
      stage.remove(resources.etcdrestores, 'back');
      await stage.settled();
      assert.equal(stage.quorum?.status?.pastRestores?.at(-1)?.reason, 'RestoreGivenUp');
    },
    ends: ownData,
  },
  {
    name: 'deletes the new Pod and volume if the EtcdRestore is deleted while the snapshot is being verified',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      stage.kubelet.refuse(/-seed$/);
      stage.restore('back', KEY);
      await stage.until(reached('Verifying'), 'the snapshot is being verified');
      await stage.until(({ pods }) => pods.length === 4, 'the seed Pod exists');
      await stage.until(
        (now) => statusOf(now).conditions?.[0]?.message?.includes('nodes are available') === true,
        'the EtcdRestore reports that the seed Pod is unschedulable',
      );
      stage.remove(resources.etcdrestores, 'back');
      await stage.settled();
      await stage.until(({ volumes }) => volumes.length === 3, 'the new volume is gone');
      assert.equal(stage.steps.get('CloseToClients'), undefined, 'all members stayed open to clients');
    },
    ends: ownData,
  },
  {
    name: 'replaces a member that loses its volume while a snapshot is being verified, and then restores the snapshot',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      stage.kubelet.refuse(/-seed$/);
      stage.restore('back', KEY);
      await stage.until(({ pods }) => pods.length === 4, 'the seed Pod exists');
      const lost = stage.podOf(2).metadata.name;
      stage.remove(resources.pods, lost);
      stage.remove(resources.persistentvolumeclaims, lost);
      await stage.until(async () => {
        const found = await stage.membership();
        return found?.members.length === 3 && found.members.every(({ name }) => name !== lost && name !== '');
      }, 'the member is replaced while verification is still in progress');
      assert.equal(statusOf(stage).phase, 'Verifying');
      stage.kubelet.refuse(undefined);
      await stage.until(reached('Complete'), 'the restore is complete');
      await stage.settled();
    },
    ends: restored,
    immortal: true,
  },
  {
    name: 'does not restore a second time when the same EtcdRestore is reapplied',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      const clusterID = stage.quorum?.status?.clusterID ?? '';
      stage.restore('back', KEY);
      await stage.until(reached('Complete'), 'the restore is complete');
      await stage.put('since', 'the restore');
      stage.remove(resources.etcdrestores, 'back');
      await stage.settled();
      stage.restore('back', KEY, clusterID);
      await stage.until(reached('Failed'), 'the reapplied restore is rejected');
      assert.equal(reasonOf(stage), 'RestoreRefused');
      await stage.settled();
      assert.equal(await stage.read('since'), 'the restore');
    },
    ends: restored,
    immortal: true,
  },
  {
    name: 'runs one restore at a time, waits while the cluster is paused, and rejects a restore for a stale cluster ID',
    before: changedSinceSnapshot(),
    play: async (stage) => {
      stage.edit({ replicas: 0 });
      await stage.until(({ pods }) => pods.length === 0, 'the cluster is paused');
      stage.restore('back', KEY);
      await stage.until((now) => reasonOf(now) === 'ClusterPaused', 'the restore reports that it is waiting');
      stage.kubelet.refuse(/-seed$/);
      stage.edit({ replicas: 3 });
      await stage.until(reached('Verifying'), 'the restore proceeds');
      await stage.pass(1_000);
      stage.restore('other', KEY);
      await stage.until((now) => reasonOf(now, 'other') === 'RestoreWaiting', 'the second restore is waiting');
      stage.kubelet.refuse(undefined);
      await stage.until(reached('Complete'), 'the first restore is complete');
      await stage.until(reached('Failed', 'other'), 'the second restore fails because its cluster ID no longer exists');
      assert.equal(reasonOf(stage, 'other'), 'RestoreRefused');
      await stage.settled();
    },
    ends: restored,
    immortal: true,
  },
];

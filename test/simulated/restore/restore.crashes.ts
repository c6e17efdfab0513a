/** Crash tests for successful and failed in-place restores. */
import assert from 'node:assert/strict';
import type { EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import { ANNOTATIONS, incarnationName } from '../../../api/names.ts';
import { REVISION_BUMP } from '../../../runtime/core/restore/seeding.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import type { CrashTest } from '../support/crash-test.ts';
import type { Harness } from '../support/harness.ts';
import { accepts, authOn, setRootPassword } from '../users/auth.crashes.ts';

const KEY = 'backups/last.db';

/** Creates a cluster whose data has changed since its snapshot. */
const changedSinceSnapshot =
  (spec: Record<string, unknown> = {}) =>
  async (harness: Harness): Promise<void> => {
    harness.apply(spec);
    await harness.settled();
    await harness.put('before', 'the snapshot');
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), `pvc://backups/${KEY}`);
    await harness.put('after', 'the snapshot');
    await harness.put('before', 'overwritten');
  };

export const statusOf = (harness: Harness, name = 'back'): EtcdRestoreStatus =>
  harness.restores.find(({ metadata }) => metadata.name === name)?.status ?? {};
const reasonOf = (harness: Harness, name?: string): string | undefined =>
  statusOf(harness, name).conditions?.find(({ type }) => type === 'Ready')?.reason;
export const reached =
  (phase: EtcdRestoreStatus['phase'], name?: string) =>
  (harness: Harness): boolean =>
    statusOf(harness, name).phase === phase;

const assertRestored = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('before'), 'the snapshot');
  assert.equal(await harness.read('after'), undefined);
};
const assertOriginalData = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('before'), 'overwritten');
  assert.equal(await harness.read('after'), 'the snapshot');
  const created = harness.volumes.filter(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clusterID] === undefined);
  assert.deepEqual(created, [], 'nothing created by the restore remains');
};
const volumesOf = (harness: Harness, clusterID: string | undefined): string[] =>
  harness.volumes
    .filter(({ metadata }) => metadata.annotations?.[ANNOTATIONS.clusterID] === clusterID)
    .map(({ metadata }) => metadata.name)
    .toSorted();

/** Starts a restore whose restored member will be unschedulable. */
const beginRestoreWithoutNode = async (harness: Harness): Promise<void> => {
  harness.kubelet.makeUnschedulable(/-seed$/);
  harness.restore('back', KEY);
  await harness.until(({ quorum }) => quorum?.status?.restoring?.incarnation !== undefined, 'the restore has started');
  const { target = '', incarnation = '' } = harness.quorum?.status?.restoring ?? {};
  harness.kubelet.makeUnschedulable(new RegExp(`^${incarnationName(target, incarnation)}$`));
};

const completes = (replicas: number): CrashTest => ({
  name: `replaces the data of ${replicas === 1 ? 'a single member' : `${replicas} members`} with a snapshot, and keeps the old volumes until the EtcdRestore is deleted`,
  setup: changedSinceSnapshot({ replicas }),
  run: async (harness) => {
    const clusterID = harness.quorum?.status?.clusterID;
    const old = volumesOf(harness, clusterID);
    harness.restore('back', KEY);
    await harness.until(reached('Complete'), 'the restore is complete');
    await harness.settled();
    const { before, after, verified, lost } = statusOf(harness);
    assert.equal(before?.clusterID, clusterID);
    assert.deepEqual(before?.volumes, old);
    assert.equal(after?.clusterID, harness.quorum?.status?.clusterID);
    assert.notEqual(after?.clusterID, clusterID);
    assert.equal(verified?.keys, '1');
    assert.ok(BigInt(before?.revision ?? '0') > BigInt(verified?.revision ?? '0'), JSON.stringify(before));
    assert.ok(BigInt(after?.revision ?? '0') > BigInt(before?.revision ?? '0') + REVISION_BUMP - 1n);
    assert.match(lost ?? '', /all data of cluster|revisions \d+ to \d+/);
    harness.remove(resources.etcdrestores, 'back');
    await harness.until((now) => volumesOf(now, clusterID).length === 0, 'the old volumes are gone');
    await harness.settled();
  },
  verify: async (harness) => {
    await assertRestored(harness);
    assert.equal(harness.volumes.length, replicas);
    assert.equal((await harness.membership())?.members.length, replicas);
  },
});

export const crashTests: readonly CrashTest[] = [
  completes(3),
  completes(1),
  {
    name: 'replaces a member whose EtcdMember was deleted while its slot still has a volume with the old data',
    setup: changedSinceSnapshot({ replicas: 5 }),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID;
      harness.restore('back', KEY);
      await harness.until(reached('Complete'), 'the restore is complete');
      await harness.settled();
      harness.edit({ replicas: 3 });
      await harness.until(({ members }) => members.length === 3, 'the EtcdMembers of the removed members are gone');
      await harness.settled();
      const kept = volumesOf(harness, clusterID);
      const { uid } = harness.member(1).metadata;
      harness.remove(resources.etcdmembers, harness.member(1).metadata.name);
      await harness.until(
        ({ members }) => members.every(({ metadata }) => metadata.uid !== uid),
        'the EtcdMember is recreated',
      );
      await harness.settled();
      assert.equal(kept.length, 5);
      assert.deepEqual(
        volumesOf(harness, clusterID),
        kept,
        'the old volumes are kept as long as the EtcdRestore exists',
      );
      harness.remove(resources.etcdrestores, 'back');
      await harness.until((now) => volumesOf(now, clusterID).length === 0, 'the old volumes are gone');
    },
    verify: assertRestored,
    skipCrashes: true,
  },
  {
    name: 'restores a snapshot that has the previous root password, and sets the password from the Secret',
    setup: async (harness) => {
      putCertificates(harness);
      setRootPassword(harness, 'first');
      await changedSinceSnapshot({ tls: fullTls, ...authOn })(harness);
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      setRootPassword(harness, 'second');
      await harness.until(
        async (current) => (await accepts(current, 'second')).join() === 'true',
        'the root password is rotated',
      );
      await harness.settled();
    },
    run: async (harness) => {
      harness.restore('back', KEY);
      await harness.until(reached('Complete'), 'the restore is complete');
      await harness.settled();
    },
    verify: async (harness) => {
      await assertRestored(harness);
      assert.deepEqual(await accepts(harness, 'second', 'first', undefined), [true, false, false]);
      assert.ok(harness.events.some(({ kind, message }) => kind === 'EtcdCluster' && message.includes('log in again')));
    },
    skipCrashes: true,
  },
  {
    name: 'keeps serving the old data if the snapshot is damaged',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      harness.kubelet.failFetch(`pvc://backups/${KEY}`, 'SnapshotDamaged: its SHA-256 is 00, but its manifest has 01');
      const pods = harness.pods.map(({ metadata }) => metadata.uid);
      harness.restore('back', KEY);
      await harness.until(reached('Failed'), 'the restore has failed');
      await harness.settled();
      assert.equal(reasonOf(harness), 'SnapshotDamaged');
      assert.deepEqual(
        harness.pods.map(({ metadata }) => metadata.uid),
        pods,
        'no Pod was touched',
      );
      assert.equal(harness.steps.get('CloseToClients'), undefined, 'all members stayed open to clients');
    },
    verify: assertOriginalData,
  },
  {
    name: 'rolls back to the old data if the restored member never becomes ready',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      await beginRestoreWithoutNode(harness);
      await harness.until(reached('Failed'), 'the restore has failed');
      await harness.settled();
      assert.equal(reasonOf(harness), 'RestoreFailed');
    },
    verify: assertOriginalData,
    // This test covers five minutes in small steps, and the next one performs the same writes.
    skipCrashes: true,
  },
  {
    name: 'rolls back to the old data if the EtcdRestore is deleted while the restored member is starting',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      await beginRestoreWithoutNode(harness);
      await harness.until(
        ({ quorum }) => quorum?.status?.operation?.step === 'starting',
        'the restored member is starting',
      );
      harness.remove(resources.etcdrestores, 'back');
      await harness.settled();
      assert.equal(harness.quorum?.status?.pastRestores?.at(-1)?.reason, 'RestoreGivenUp');
    },
    verify: assertOriginalData,
  },
  {
    name: 'deletes the new Pod and volume if the EtcdRestore is deleted while the snapshot is being verified',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-seed$/);
      harness.restore('back', KEY);
      await harness.until(reached('Verifying'), 'the snapshot is being verified');
      await harness.until(({ pods }) => pods.length === 4, 'the seed Pod exists');
      await harness.until(
        (now) => statusOf(now).conditions?.[0]?.message?.includes('nodes are available') === true,
        'the EtcdRestore reports that the seed Pod is unschedulable',
      );
      harness.remove(resources.etcdrestores, 'back');
      await harness.settled();
      await harness.until(({ volumes }) => volumes.length === 3, 'the new volume is gone');
      assert.equal(harness.steps.get('CloseToClients'), undefined, 'all members stayed open to clients');
    },
    verify: assertOriginalData,
  },
  {
    name: 'replaces a member that loses its volume while a snapshot is being verified, and then restores the snapshot',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-seed$/);
      harness.restore('back', KEY);
      await harness.until(({ pods }) => pods.length === 4, 'the seed Pod exists');
      const lost = harness.podOf(2).metadata.name;
      harness.remove(resources.pods, lost);
      harness.remove(resources.persistentvolumeclaims, lost);
      await harness.until(async () => {
        const found = await harness.membership();
        return found?.members.length === 3 && found.members.every(({ name }) => name !== lost && name !== '');
      }, 'the member is replaced while verification is still in progress');
      assert.equal(statusOf(harness).phase, 'Verifying');
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(reached('Complete'), 'the restore is complete');
      await harness.settled();
    },
    verify: assertRestored,
    skipCrashes: true,
  },
  {
    name: 'does not restore a second time when the same EtcdRestore is reapplied',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      const clusterID = harness.quorum?.status?.clusterID ?? '';
      harness.restore('back', KEY);
      await harness.until(reached('Complete'), 'the restore is complete');
      await harness.put('since', 'the restore');
      harness.remove(resources.etcdrestores, 'back');
      await harness.settled();
      await harness.advance(1_000);
      harness.restore('back', KEY, clusterID);
      await harness.until(reached('Failed'), 'the reapplied restore is rejected');
      assert.equal(reasonOf(harness), 'RestoreRefused');
      assert.equal(harness.restores[0]?.status?.obsolete, true);
      await harness.settled();
      assert.equal(await harness.read('since'), 'the restore');
    },
    verify: assertRestored,
    skipCrashes: true,
  },
  {
    name: 'runs one restore at a time, waits while the cluster is paused, and rejects a restore for a stale cluster ID',
    setup: changedSinceSnapshot(),
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'the cluster is paused');
      harness.restore('back', KEY);
      await harness.until((now) => reasonOf(now) === 'ClusterPaused', 'the restore reports that it is waiting');
      harness.kubelet.makeUnschedulable(/-seed$/);
      harness.edit({ replicas: 3 });
      await harness.until(reached('Verifying'), 'the restore proceeds');
      await harness.advance(1_000);
      harness.restore('other', KEY);
      await harness.until((now) => reasonOf(now, 'other') === 'RestoreWaiting', 'the second restore is waiting');
      harness.kubelet.makeUnschedulable(undefined);
      await harness.until(reached('Complete'), 'the first restore is complete');
      await harness.until(
        reached('Failed', 'other'),
        'the second restore fails because its cluster ID no longer exists',
      );
      assert.equal(reasonOf(harness, 'other'), 'RestoreRefused');
      await harness.settled();
    },
    verify: assertRestored,
    skipCrashes: true,
  },
];

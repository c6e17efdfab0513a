/** Crash tests in which a cluster without volumes finds its backups, and in which a cluster closes its archive. */
import assert from 'node:assert/strict';
import type { ArchiveStatus } from '../../../api/backup/archive.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { SearchReport } from '../../../runtime/core/lineage/search.ts';
import { WRITE_BLOCK } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { ARCHIVED_UNTIL } from '../../tools/fakes/fake-kubelet.ts';
import { activeSeedPod, applyFromSnapshot, KEY } from '../restore/seeding.crashes.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

const URI = `pvc://backups/${NAMESPACE}/${CLUSTER}_archive`;
const backup = {
  schedule: '0 2 * * *',
  destination: { pvc: { claimName: 'backups' } },
  continuous: {},
  ifExists: 'Restore',
};
const FIRST_REVISION = 20_000_000_000n;

const found = (revision = '2'): SearchReport => ({
  message: 'restoring the newest backup',
  source: { clusterID: 'a1', revision },
  bump: String(FIRST_REVISION - BigInt(revision)),
  parents: [{ clusterID: 'a1', revision }],
});

const stillOpen = (revision?: string): SearchReport => ({ ...found(revision), reason: 'ArchiveOpen' });

const conditionOf = ({ quorum }: Harness, type: string): string => {
  const { status, reason } = quorum?.status?.conditions?.find((condition) => condition.type === type) ?? {};
  return `${status} ${reason}`;
};

/** Leaves nothing of a cluster but its archive. */
const loseCluster = async (harness: Harness, archiveURI = URI): Promise<void> => {
  harness.apply({ replicas: 1, storage: { size: '1Gi', retainFor: '0h' } });
  await harness.settled();
  await harness.put('key', 'archived');
  harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), archiveURI);
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(
    ({ etcdCluster, pods, volumes }) => etcdCluster === undefined && pods.length + volumes.length === 0,
    'the cluster is gone',
  );
};

const assertRestored = async (harness: Harness): Promise<void> => {
  assert.equal(await harness.read('key'), 'archived');
  assert.ok(BigInt(harness.quorum?.status?.restored?.revisionAfter ?? 0) >= FIRST_REVISION);
  assert.equal(harness.get(resources.pods, `${CLUSTER}-backup-search`), undefined);
};

const setArchive = (harness: Harness, change: Partial<ArchiveStatus> = {}): void => {
  const [schedule] = harness.store.list(resources.etcdsnapshotschedules);
  assert.ok(schedule);
  const windows = [{ fromRevision: '1', toRevision: '2', from: ARCHIVED_UNTIL, to: ARCHIVED_UNTIL }];
  const archive = { uri: URI, clusterID: harness.quorum?.status?.clusterID, lagSeconds: 0, windows, ...change };
  harness.store.put(resources.etcdsnapshotschedules, {
    ...schedule,
    status: { archive: omitUndefined(archive) },
  } as never);
};

const archiving = async (harness: Harness, spec = {}): Promise<void> => {
  harness.apply({ replicas: 3, backup, ...spec });
  await harness.settled();
  await harness.put('key', 'archived');
  setArchive(harness);
};

const untilBlocked = (harness: Harness): Promise<void> =>
  harness.until(({ quorum }) => quorum?.status?.writesBlockedAt !== undefined, 'writes are blocked');

export const crashTests: readonly CrashTest[] = [
  {
    name: 'starts a cluster empty once its destination is known to hold no backups',
    run: async (harness) => {
      harness.apply({ replicas: 1, backup });
      await harness.settled();
    },
    verify: ({ quorum }) =>
      assert.deepEqual([quorum?.status?.backupSearch?.message, quorum?.status?.restored], ['no backups', undefined]),
  },
  {
    name: 'starts no member beside earlier backups if the spec names only their destination',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult({ reason: 'BackupExists', message: 'it holds backups' });
      harness.apply({ replicas: 1, backup: { destination: backup.destination } });
      await harness.advance(60_000);
      assert.deepEqual([conditionOf(harness, 'Stalled'), harness.volumes], ['True BackupExists', []]);
      harness.kubelet.setSearchResult(found());
      harness.edit({ backup: { ifExists: 'Restore' } });
      await harness.settled();
    },
    verify: assertRestored,
  },
  {
    name: 'does not start empty beside the backups of a separate EtcdSnapshotSchedule',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      const { destination, schedule } = backup;
      harness.kubelet.setSearchResult({ reason: 'BackupExists', message: 'it holds backups' });
      harness.store.put(resources.etcdsnapshotschedules, {
        metadata: { name: 'nightly', namespace: NAMESPACE },
        spec: { clusterRef: { name: CLUSTER }, destination, schedule },
      } as never);
      harness.apply({ replicas: 1 });
      await harness.advance(60_000);
      assert.deepEqual([conditionOf(harness, 'Stalled'), harness.volumes], ['True BackupExists', []]);
      assert.match(JSON.stringify(harness.quorum?.status?.conditions), /EtcdSnapshotSchedule nightly, so first copy/);
      harness.kubelet.setSearchResult(found());
      harness.edit({ backup: { destination, ifExists: 'Restore' } });
      await harness.settled();
    },
    verify: assertRestored,
  },
  {
    name: 'ends the search if spec.backup is removed to start without a store that does not respond',
    skipCrashes: true,
    run: async (harness) => {
      harness.kubelet.holdSeedPods(/-backup-search$/);
      harness.apply({ replicas: 1, backup });
      await harness.advance(20_000);
      assert.notEqual(harness.get(resources.pods, `${CLUSTER}-backup-search`), undefined);
      harness.edit({ backup: null });
      await harness.settled();
    },
    verify: (harness) => assert.equal(harness.get(resources.pods, `${CLUSTER}-backup-search`), undefined),
  },
  {
    name: 'restores the newest backup into a cluster without volumes, which keeps its default quota',
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found());
      harness.apply({ replicas: 3, backup, storage: { size: '1Gi' } });
      await harness.settled();
    },
    verify: async (harness) => {
      await assertRestored(harness);
      assert.equal(harness.member(0).spec.derivedQuota, true);
    },
  },
  {
    name: 'restores from the second store if the first is behind',
    setup: (harness) => loseCluster(harness, URI.replace('backups', 'copies')),
    run: async (harness) => {
      harness.kubelet.setSearchResult(found('1'), found());
      harness.apply({ replicas: 1, backup: { ...backup, second: { destination: { pvc: { claimName: 'copies' } } } } });
      await harness.settled();
    },
    verify: async (harness) => {
      await assertRestored(harness);
      assert.equal(harness.get(resources.pods, `${CLUSTER}-backup-search-2`), undefined);
    },
  },
  {
    name: 'restores the newest backup into an in-memory cluster',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found());
      harness.apply({ replicas: 3, backup, storage: { size: '1Gi', medium: 'Memory' } });
      await harness.settled();
    },
    verify: assertRestored,
  },
  {
    name: 'starts no member while the store fails, the original runs or a decision is due, and then continues',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.apply({ replicas: 1, backup });
      for (const [result, reason, stalled] of [
        ['Unreachable: list: connection refused', 'StoreUnreachable', 'False Settled'],
        ['AccessDenied: list: 403', 'StoreAccessDenied', 'False Settled'],
        [{ message: 'outside', source: { path: '/../other/a.db' } }, 'SeedingFailed', 'False Settled'],
        [{ reason: 'ArchiveOpen', message: 'still running' }, 'ArchiveOpen', 'False Settled'],
        [{ reason: 'BackupExists', message: 'a fork' }, 'BackupExists', 'True BackupExists'],
      ] as const) {
        harness.kubelet.setSearchResult(result);
        await harness.advance(60_000);
        assert.deepEqual(
          ['Ready', 'Degraded', 'Stalled'].map((type) => conditionOf(harness, type)),
          [`False ${reason}`, `True ${reason}`, stalled],
        );
        assert.deepEqual(harness.volumes, []);
      }
      harness.kubelet.setSearchResult(found());
      await harness.advance(300_000);
      await harness.settled();
    },
    verify: assertRestored,
  },
  {
    name: 'fills a volume while the original may be running, and starts a member on it only afterwards',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(stillOpen());
      harness.apply({ replicas: 1, backup });
      await harness.advance(120_000);
      assert.equal(conditionOf(harness, 'Ready'), 'False ArchiveOpen');
      const filled = harness.volumes.map(({ metadata }) => metadata.uid);
      assert.equal(filled.length, 1);
      assert.equal(harness.quorum?.status?.operation?.step, 'filling');
      harness.kubelet.setSearchResult(found());
      await harness.settled();
      assert.deepEqual(
        harness.volumes.map(({ metadata }) => metadata.uid),
        filled,
      );
    },
    verify: assertRestored,
  },
  {
    name: 'discards that volume if the original writes again, and fills no other until it is silent',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(stillOpen('1'));
      harness.apply({ replicas: 1, backup });
      await harness.advance(60_000);
      assert.equal(harness.volumes.length, 1);
      harness.kubelet.setSearchResult(stillOpen('2'));
      await harness.advance(120_000);
      assert.deepEqual([conditionOf(harness, 'Ready'), harness.volumes], ['False ArchiveOpen', []]);
      harness.kubelet.setSearchResult(found('2'));
      await harness.settled();
    },
    verify: async (harness) => {
      await assertRestored(harness);
      assert.equal(harness.quorum?.status?.restored?.uri, `${URI}?revision=2&clusterID=a1`);
    },
  },
  {
    name: 'searches again after a slow restore, and starts over if the backups have grown',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found('1'));
      harness.kubelet.holdSeedPods(/-seed$/);
      harness.apply({ replicas: 1, backup });
      await harness.until((now) => activeSeedPod(now) !== undefined, 'a volume is being seeded');
      await harness.clock.advance(600_000);
      harness.kubelet.setSearchResult(found('2'));
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      await assertRestored(harness);
      assert.equal(harness.quorum?.status?.restored?.uri, `${URI}?revision=2&clusterID=a1`);
    },
  },
  {
    name: 'keeps the restored volume while a repeated search fails',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found());
      harness.kubelet.holdSeedPods(/-seed$/);
      harness.apply({ replicas: 1, backup });
      await harness.until((now) => activeSeedPod(now) !== undefined, 'a volume is being seeded');
      const volumes = harness.volumes.map(({ metadata }) => metadata.uid);
      await harness.clock.advance(600_000);
      harness.kubelet.setSearchResult('Unreachable: connect ECONNREFUSED');
      harness.kubelet.holdSeedPods(undefined);
      await harness.until((now) => conditionOf(now, 'Degraded') === 'True StoreUnreachable', 'the search has failed');
      await harness.advance(60_000);
      harness.kubelet.setSearchResult({ ...found(), bump: 'invalid' });
      await harness.until((now) => conditionOf(now, 'Degraded') === 'True SeedingFailed', 'its report is invalid');
      await harness.advance(60_000);
      harness.kubelet.setSearchResult(found());
      await harness.settled();
      assert.deepEqual(
        harness.volumes.map(({ metadata }) => metadata.uid),
        volumes,
      );
    },
    verify: assertRestored,
  },
  {
    name: 'gives up starting empty if spec.backup is added before the members run',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found());
      harness.kubelet.makeUnschedulable(/^demo-0-/);
      harness.apply({ replicas: 1 });
      await harness.until(({ pods }) => pods.length > 0, 'an attempt has begun');
      harness.edit({ backup });
      await harness.advance(5_000);
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: assertRestored,
  },
  {
    name: 'reports a restore that lacks the root password as stalled',
    skipCrashes: true,
    setup: loseCluster,
    run: async (harness) => {
      harness.kubelet.setSearchResult(found());
      harness.kubelet.failFetch(URI, 'AuthCredentialsRejected: root had a different password');
      harness.apply({ replicas: 1, backup });
      await harness.advance(20_000);
      for (let seconds = 0; seconds < 90; seconds += 5) {
        assert.equal(conditionOf(harness, 'Stalled'), 'True AuthCredentialsRejected');
        await harness.advance(5_000);
      }
      harness.kubelet.failFetch(URI, undefined);
      await harness.settled();
    },
  },
  {
    name: 'resumes a deleted cluster only if that skips no newly requested restore',
    skipCrashes: true,
    setup: async (harness) => {
      await applyFromSnapshot(1)(harness);
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    run: async (harness) => {
      const reapply = async (subPath: string): Promise<void> => {
        harness.remove(resources.etcdclusters, CLUSTER);
        await harness.until(
          ({ etcdCluster, members }) => etcdCluster === undefined && members.length === 0,
          'it is gone',
        );
        harness.apply({ replicas: 1, bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath } } } } });
      };
      await reapply(KEY);
      await harness.settled();
      const { type, message } = harness.events.findLast(({ reason }) => reason === 'Returning') ?? {};
      assert.match(`${type}: ${message}`, /^Warning: .* spec.bootstrap.restore is not used/);
      await reapply('before-the-mistake.db');
      await harness.advance(60_000);
      assert.equal(conditionOf(harness, 'Stalled'), 'True ReturnRefused');
      harness.edit({ bootstrap: null });
      await harness.settled();
    },
  },
  {
    name: 'blocks writes until the archive is closed before a pause, and until it is open again afterwards',
    setup: archiving,
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await untilBlocked(harness);
      setArchive(harness, { finalRevision: '1' });
      await harness.advance(10_000);
      assert.equal(harness.pods.length, 3, 'an earlier final revision does not count');
      await assert.rejects(harness.put('key', 'lost'));
      assert.equal(conditionOf(harness, 'Degraded'), 'False Paused');
      setArchive(harness, { finalRevision: '2' });
      await harness.until(({ pods }) => pods.length === 0, 'the members have stopped', 20_000);
      harness.edit({ replicas: 3 });
      await harness.advance(10_000);
      await assert.rejects(harness.put('key', 'not archived'));
      setArchive(harness, { lagSeconds: undefined } as never);
      await harness.advance(5_000);
      await assert.rejects(harness.put('key', 'before the archiver has seen the final revision again'));
      setArchive(harness);
      await harness.settled();
      await harness.until(({ quorum }) => quorum?.status?.writesBlockedAt === undefined, 'writes are accepted', 10_000);
      await harness.put('key', 'resumed');
    },
  },
  {
    name: 'pauses etcd 3.5 without blocking writes, and says that the archive stays open',
    skipCrashes: true,
    setup: (harness) => archiving(harness, { version: '3.5.35' }),
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'the members have stopped', 10_000);
      assert.equal(harness.steps.get('BlockWrites'), undefined);
      assert.match(harness.events.find(({ reason }) => reason === 'ArchiveOpen')?.message ?? '', /stays open .* 3.5/);
      harness.edit({ replicas: 3 });
      await harness.settled();
      await harness.put('key', 'resumed');
    },
  },
  {
    name: 'resumes a full etcd 3.5 that an earlier release has blocked, and leaves no alarm that it does not enforce',
    setup: async (harness) => {
      await archiving(harness, { version: '3.5.35' });
      harness.edit({ replicas: 0 });
      harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'NOSPACE');
      await harness.etcd.clients
        .at({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) })
        .arm(WRITE_BLOCK);
      await harness.until(({ pods }) => pods.length === 0, 'the members have stopped', 10_000);
    },
    run: async (harness) => {
      harness.edit({ replicas: 3 });
      await harness.settled();
      await harness.put('key', 'resumed');
    },
    verify: ({ steps }) => assert.equal(steps.get('Disarm'), undefined, 'NOSPACE did not outlast the block'),
  },
  {
    name: 'pauses and resumes a cluster whose archiver never responds',
    skipCrashes: true,
    setup: archiving,
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'the members have stopped', 90_000);
      assert.ok(harness.events.some(({ reason }) => reason === 'ArchiveOpen'));
      setArchive(harness, { finalRevision: '2' });
      harness.edit({ replicas: 3 });
      await harness.advance(45_000);
      await harness.settled();
      await harness.put('key', 'resumed');
    },
  },
  {
    name: 'closes the archive before a pause although a Pod is stuck on a lost node',
    skipCrashes: true,
    setup: archiving,
    run: async (harness) => {
      const { metadata, spec } = harness.podOf((harness.leader() + 1) % 3);
      harness.kubelet.loseNode(spec?.nodeName ?? '');
      harness.remove(resources.pods, metadata.name);
      harness.edit({ replicas: 0 });
      await untilBlocked(harness);
      harness.kubelet.restoreNode(spec?.nodeName ?? '');
      harness.edit({ replicas: 3 });
      await harness.advance(45_000);
      await harness.settled();
    },
  },
  {
    name: 'unblocks writes if the cluster is suspended instead of paused',
    skipCrashes: true,
    setup: archiving,
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await untilBlocked(harness);
      harness.edit({ replicas: 3, suspend: true });
      await harness.advance(10_000);
      await harness.put('key', 'accepted');
      harness.edit({ suspend: false });
      await harness.settled();
    },
  },
];

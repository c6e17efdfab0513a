/** Crash tests that restore from a continuous backup: in a recovery, in place, and for a new cluster. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { parse } from 'yaml';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import { RESTORE_REQUEST_ENV, REVISION_BUMP } from '../../../runtime/core/restore/seeding.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { ARCHIVED_UNTIL } from '../../tools/fakes/fake-kubelet.ts';
import { available, isRecovered, loseEverything } from '../quorum-loss/recovery.crashes.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { reached, statusOf } from './restore.crashes.ts';
import { activeSeedPod, applyFromSnapshot, KEY, URI as OTHER_URI } from './seeding.crashes.ts';

const URI = `pvc://backups/${NAMESPACE}/${CLUSTER}_archive`;
const backup = { schedule: '0 2 * * *', destination: { pvc: { claimName: 'backups' } }, continuous: {} };
const CAUSE = 'the nearest targets are: revision 1, revision 2';

const clusterIDOf = ({ quorum }: Harness): string => quorum?.status?.clusterID ?? '';

const fetchedTarget = (pod: Pod | undefined): ArchiveTarget | undefined => {
  const request = pod?.spec?.initContainers
    ?.flatMap(({ env = [] }) => env)
    .find(({ name }) => name === RESTORE_REQUEST_ENV);
  return JSON.parse(request?.value ?? '{}').source?.archive;
};

/** Creates a cluster at revision 3 whose archive is restorable up to revision 2. */
const archived =
  (spec: Record<string, unknown> = {}, archivedRevision = '2') =>
  async (harness: Harness): Promise<void> => {
    harness.apply({ replicas: 1, backup, ...spec });
    await harness.settled();
    await harness.put('key', 'archived');
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);
    await harness.put('key', 'later');
    const [schedule] = harness.store.list(resources.etcdsnapshotschedules);
    assert.ok(schedule);
    const windows = [{ fromRevision: '1', toRevision: '2', from: ARCHIVED_UNTIL, to: ARCHIVED_UNTIL }];
    const archive = { uri: URI, clusterID: clusterIDOf(harness), archivedRevision, windows };
    harness.store.put(resources.etcdsnapshotschedules, { ...schedule, status: { archive } });
    await harness.advance(70_000);
  };

const lost =
  (spec?: Record<string, unknown>) =>
  async (harness: Harness): Promise<void> => {
    await archived(spec)(harness);
    loseEverything(harness);
    await harness.until((current) => available(current).includes('latest: true'), 'the archive is offered');
  };

const recovers = (medium: '' | 'Memory'): CrashTest => ({
  name: `recovers ${medium === '' ? 'on a volume' : 'in memory'} from the archive with the offered line`,
  setup: lost({ storage: { medium, size: '256Mi' } }),
  run: async (harness) => {
    const { clusterID = '', archive, furthest, conditionDetails = [] } = harness.quorum?.status ?? {};
    assert.deepEqual(archive, { uri: URI, revision: '2', time: ARCHIVED_UNTIL });
    assert.deepEqual(furthest, { kind: 'Archive', name: URI, revision: '2' });
    harness.edit(parse(conditionDetails.flatMap(({ recoveryOptions = [] }) => recoveryOptions)[0]?.spec ?? ''));
    await harness.until(isRecovered(clusterID), 'the cluster has a new ID');
    if (medium === 'Memory') assert.deepEqual(fetchedTarget(harness.podOf(0)), { revision: '2', clusterID });
    await harness.settled();
  },
  verify: async (harness) => {
    assert.equal(await harness.read('key'), 'archived');
    const { archive, recovered: [record] = [] } = harness.quorum?.status ?? {};
    assert.equal(archive, undefined);
    assert.equal(record?.uri, `${URI}?latest&clusterID=${record?.lostClusterID}`);
    assert.match(record?.lost?.message ?? '', /from archive pvc:.* at revision 2; revision 3, written since 2026/);
  },
});

const failsInPlace = (reason: string, message: string, setup: (harness: Harness) => Promise<void>): CrashTest => ({
  name: `fails a restore from the archive with ${reason} without stopping a member`,
  setup,
  run: async (harness) => {
    const { uid } = harness.podOf(0).metadata;
    harness.kubelet.failFetch(URI, `${reason}: ${CAUSE}`);
    harness.restore('back', { archive: { revision: '9' } });
    await harness.until(reached('Failed'), 'the restore has failed');
    await harness.settled();
    const [ready] = statusOf(harness).conditions ?? [];
    assert.equal(ready?.reason, reason);
    assert.ok(ready.message?.includes(message), ready.message);
    assert.equal(harness.podOf(0).metadata.uid, uid);
  },
  skipCrashes: true,
});

const bootstrapAt = (revision: string) => ({
  bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: KEY }, archive: { revision } } } },
});

export const crashTests: readonly CrashTest[] = [
  recovers(''),
  recovers('Memory'),
  {
    name: 'reports a target that the archive lacks, and restarts the recovery with the corrected one',
    setup: lost(),
    run: async (harness) => {
      const clusterID = clusterIDOf(harness);
      const confirm = (revision: string) =>
        harness.edit({ recovery: { source: { archive: { revision } }, clusterID, acceptDataLoss: true } });
      harness.kubelet.failFetch(URI, `ArchiveTargetUnavailable: ${CAUSE}`);
      confirm('9');
      await harness.until((current) => available(current).includes(CAUSE), "the agent's message is shown");
      assert.ok(harness.quorum?.status?.conditions?.some(({ reason }) => reason === 'ArchiveTargetUnavailable'));
      harness.kubelet.failFetch(URI, undefined);
      confirm('2');
      await harness.until(isRecovered(clusterID), 'the cluster has a new ID');
      await harness.settled();
    },
    verify: ({ quorum }) => assert.match(quorum?.status?.recovered?.[0]?.uri ?? '', /\?revision=2&/),
    skipCrashes: true,
  },
  {
    name: 'restores in place to a time in the archive, above every archived revision',
    setup: archived({}, '5000'),
    run: async (harness) => {
      const clusterID = clusterIDOf(harness);
      harness.restore('back', { archive: { time: '2026-01-01T00:00:08Z' } });
      await harness.until(reached('Complete'), 'the restore is complete');
      const status = statusOf(harness);
      assert.equal(status.uri, `${URI}?time=2026-01-01T00:00:08Z&clusterID=${clusterID}`);
      assert.equal(status.lost, `revision 3 of cluster ${clusterID}, written since ${ARCHIVED_UNTIL}`);
      assert.ok(status.conditions?.[0]?.message?.includes(`(revision 2, as of ${ARCHIVED_UNTIL})`));
      assert.ok(BigInt(status.after?.revision ?? 0) >= REVISION_BUMP + 5000n);
      harness.remove(resources.etcdrestores, 'back');
      await harness.until(({ volumes }) => volumes.length === 1, 'the old volume is gone');
      await harness.settled();
    },
    verify: async (harness) => assert.equal(await harness.read('key'), 'archived'),
  },
  failsInPlace('ArchiveTargetUnavailable', CAUSE, archived()),
  failsInPlace('ArchiveDamaged', CAUSE, archived()),
  failsInPlace('RestoreRefused', 'has no continuous backup', async (harness) => {
    harness.apply({ replicas: 1 });
    await harness.settled();
  }),
  {
    name: 'waits in the seed Pod for an archive that has to be closed',
    setup: applyFromSnapshot(1),
    run: async (harness) => {
      harness.edit({
        bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: KEY }, archive: { closed: true } } } },
      });
      await harness.until((now) => fetchedTarget(activeSeedPod(now))?.closed === true, 'the target is fetched');
      const [first, second] = activeSeedPod(harness)?.spec?.initContainers ?? [];
      assert.deepEqual([first?.name, second?.name, first?.env], ['await', 'fetch', second?.env]);
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    skipCrashes: true,
  },
  {
    name: 'bootstraps from an archive that etcd has opened, and starts over if the target changes',
    setup: async (harness) => {
      await applyFromSnapshot(1)(harness);
      harness.edit(bootstrapAt('1'));
      await harness.until(
        (current) => fetchedTarget(activeSeedPod(current))?.revision === '1',
        'the target is fetched',
      );
      const steps = activeSeedPod(harness)?.spec?.initContainers?.map(({ name }) => name);
      assert.deepEqual(steps, ['fetch', 'unpack', 'opened', 'check', 'restore']);
    },
    run: async (harness) => {
      harness.edit(bootstrapAt('2'));
      harness.kubelet.holdSeedPods(undefined);
      await harness.settled();
    },
    verify: ({ quorum }) => {
      const { uri, revisionBefore, time } = quorum?.status?.restored ?? {};
      assert.deepEqual([uri, revisionBefore, time], [`${OTHER_URI}?revision=2`, '2', ARCHIVED_UNTIL]);
    },
  },
];

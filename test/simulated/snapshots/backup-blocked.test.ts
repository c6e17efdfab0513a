/** Snapshots and restore tests whose objects are rejected or whose Pods do not start. The Job controller is simulated. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { type BackupHarness, createBackupHarness, MINUTE, NAMESPACE } from '../support/backup-harness.ts';

const START = '2026-11-30T08:10:00Z';
const QUOTA = 'failed quota: team: must specify limits.cpu';

const health = ({ schedule }: BackupHarness): string => {
  const { status, reason, message } = schedule?.status?.conditions?.find(({ type }) => type === 'BackupHealthy') ?? {};
  return `${status} ${reason}: ${message}`;
};
const reject = ({ store }: BackupHarness, kind: string, when: (text: string) => boolean = () => true): void =>
  store.setAdmission((object) => {
    if (object.kind === kind && when(JSON.stringify(object))) throw new StatusError(403, 'Forbidden', QUOTA);
  });
const removeCauses = ({ store, namespace }: BackupHarness): void => {
  store.setAdmission(undefined);
  Object.assign(namespace, { rejectPod: undefined, mountFailure: undefined });
};

const CAUSES: Record<string, (harness: BackupHarness) => void> = {
  'its Job is rejected': (harness) => reject(harness, 'Job'),
  'its Pod is rejected': ({ namespace }) => Object.assign(namespace, { rejectPod: () => QUOTA }),
  'its Pod is stuck in ContainerCreating': ({ namespace }) => Object.assign(namespace, { mountFailure: QUOTA }),
};

for (const [what, cause] of Object.entries(CAUSES)) {
  test(`a snapshot is reported within a minute if ${what}, and starts once the cause is gone`, async () => {
    const harness = createBackupHarness(START);
    cause(harness);
    harness.apply({});
    harness.etcdCluster();
    await harness.advance(MINUTE);
    const [ready] = harness.snapshots[0]?.status?.conditions ?? [];
    assert.equal(ready?.reason, 'SnapshotJobWaiting');
    assert.match(ready.message ?? '', new RegExp(QUOTA));
    assert.match(health(harness), new RegExp(`^False BackupBlocked: backup-\\d+ cannot start: .*${QUOTA}$`));
    assert.ok(harness.events.includes('EtcdSnapshotSchedule backup BackupBlocked'));
    assert.ok(harness.events.includes('EtcdCluster demo BackupBlocked'));

    const patches = (): number => harness.writes.filter((write) => write.startsWith('patch')).length;
    const before = patches();
    await harness.advance(3 * MINUTE);
    assert.equal(patches(), before, 'the status does not change with every attempt');

    removeCauses(harness);
    await harness.advance(MINUTE);
    assert.match(health(harness), /^True BackupFresh/);
    assert.equal(harness.snapshots[0]?.status?.blockedSince, undefined);
  });

  test(`a restore test is reported within a minute if ${what}, and starts once the cause is gone`, async () => {
    const harness = createBackupHarness(START);
    harness.apply({});
    await harness.advance(MINUTE);
    cause(harness);
    harness.annotate(harness.snapshots[0]?.metadata.name ?? '', 'now');
    await harness.advance(MINUTE);
    assert.match(health(harness), new RegExp(`^False ProofBlocked: the restore test of .*${QUOTA}$`));
    removeCauses(harness);
    await harness.advance(MINUTE);
    assert.match(health(harness), /^True BackupFresh: .* passed a restore test/);
  });
}

test('a schedule reports that its EtcdSnapshot is rejected, and retries', async () => {
  const harness = createBackupHarness(START);
  reject(harness, 'EtcdSnapshot');
  harness.apply({});
  await harness.advance(1_000);
  assert.match(health(harness), new RegExp(`^False BackupBlocked: .*${QUOTA}`));
  removeCauses(harness);
  await harness.advance(MINUTE);
  assert.match(health(harness), /^True BackupFresh/);
});

test('a schedule replaces a blocked snapshot as soon as its destination is corrected', async () => {
  const harness = createBackupHarness(START);
  const withSecret = (name: string) => ({
    s3: { endpoint: 'https://s3', bucket: 'b', credentialsSecretRef: { name } },
  });
  reject(harness, 'Job', (job) => job.includes('S3_Credentials'));
  harness.apply({ destination: withSecret('S3_Credentials') });
  await harness.advance(MINUTE);
  harness.apply({ destination: withSecret('s3') });
  await harness.advance(MINUTE);
  assert.match(health(harness), /^True BackupFresh/);
  assert.deepEqual(
    harness.snapshots.map(({ spec }) => spec.destination),
    [withSecret('s3')],
  );
});

test('a blocked Job is recreated when its settings change, and only then', async () => {
  const harness = createBackupHarness(START);
  harness.namespace.rejectPod = ({ spec }) => (spec?.containers[0]?.image === 'agent:1' ? 'image denied' : undefined);
  harness.apply({});
  await harness.advance(2 * MINUTE);
  assert.equal(harness.writes.filter((write) => write.startsWith('create jobs')).length, 1);
  Object.assign(harness.ctx, { agentImage: 'mirror/agent:1' });
  await harness.advance(MINUTE);
  assert.match(health(harness), /^True BackupFresh/);
});

test('a Job that reaches its deadline without a Pod fails with the cause', async () => {
  const harness = createBackupHarness(START);
  harness.namespace.rejectPod = () => QUOTA;
  harness.apply({});
  await harness.advance(MINUTE);
  const conditions = [{ type: 'Failed', status: 'True', message: 'deadline exceeded' }];
  harness.store.put(resources.jobs, { ...harness.jobs[0], status: { conditions } } as never);
  await harness.advance(MINUTE);
  assert.match(health(harness), new RegExp(`^False BackupFailed: .*deadline exceeded; .*${QUOTA}$`));
});

test('a deleted EtcdCluster reports that its final snapshot is rejected, and keeps its members', async () => {
  const harness = createBackupHarness(START);
  harness.apply({});
  harness.etcdCluster();
  await harness.advance(MINUTE);
  reject(harness, 'EtcdSnapshot');
  harness.remove();
  await harness.advance(MINUTE);
  assert.ok(harness.events.includes('EtcdCluster demo LastSnapshotFailed'));
  assert.equal(harness.store.list(resources.etcdmembers, NAMESPACE).length, 1);
  removeCauses(harness);
  await harness.advance(MINUTE);
  assert.equal(harness.clusterExists, false);
});

test('a snapshot that has been blocked for long is checked once a minute', async () => {
  const harness = createBackupHarness(START);
  reject(harness, 'Job');
  harness.apply({});
  await harness.advance(15 * MINUTE);
  const before = harness.writes.length;
  await harness.advance(10 * MINUTE);
  assert.equal(harness.writes.length - before, 10);
});

test('an image without etcdutl blocks the restore test, and is not blamed on the snapshot', async () => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  harness.outcome.startError = 'exec: "/usr/local/bin/etcdutl": stat /usr/local/bin/etcdutl: no such file or directory';
  harness.apply({ proof: { every: 1 } });
  await harness.advance(2 * MINUTE);
  const { proof, conditions } = harness.snapshots[0]?.status ?? {};
  assert.equal(proof?.result, 'Blocked');
  assert.match(JSON.stringify(conditions), /the etcd image lacks \/usr\/local\/bin\/etcdutl/);
});

/** Deletes EtcdClusters whose data does not outlive them, and checks that a last snapshot is stored first. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type BackupHarness, CLUSTER, createBackupHarness, MINUTE } from '../support/backup-harness.ts';

/** An in-memory EtcdCluster with backups, after its first snapshot. */
const settled = async (crashPoint?: Parameters<BackupHarness['crashAt']>): Promise<BackupHarness> => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  if (crashPoint !== undefined) harness.crashAt(...crashPoint);
  harness.apply({});
  harness.etcdCluster();
  await harness.advance(MINUTE);
  return harness;
};

const eventReasons = ({ events }: BackupHarness): string[] =>
  events.flatMap((event) => (event.startsWith('EtcdCluster ') ? [event.split(' ').at(-1) ?? ''] : []));
const lastSnapshot = ({ snapshots }: BackupHarness) =>
  snapshots.find(({ metadata }) => metadata.name.startsWith('demo-last-'));
const phaseOf = (harness: BackupHarness): string | undefined => lastSnapshot(harness)?.status?.phase;

describe('an in-memory EtcdCluster', () => {
  test('is deleted once a last snapshot is stored, and the snapshot is kept', async () => {
    const harness = await settled();
    harness.remove();
    await harness.advance(5_000);
    assert.equal(harness.clusterExists, true, 'it still exists while the snapshot is being taken');
    await harness.advance(MINUTE);
    assert.equal(harness.clusterExists, false);
    assert.equal(phaseOf(harness), 'Complete');
    assert.deepEqual(eventReasons(harness), ['LastSnapshotRunning', 'LastSnapshotTaken']);
  });

  test('is deleted in the same way if the controller crashes at any write', async () => {
    const run = async (crashPoint?: Parameters<BackupHarness['crashAt']>): Promise<BackupHarness> => {
      const harness = await settled(crashPoint);
      harness.remove();
      await harness.advance(2 * MINUTE);
      return harness;
    };
    const { writes } = await run();
    for (let at = 0; at < writes.length; at += 1) {
      for (const how of ['before', 'after'] as const) {
        const harness = await run([at, how]);
        assert.deepEqual([harness.clusterExists, phaseOf(harness)], [false, 'Complete'], `${how} ${writes[at]}`);
      }
    }
  });

  test('is deleted ten minutes after the store rejects the snapshot, or earlier on request', async () => {
    const harness = await settled();
    harness.outcome.snapshot = 'refused';
    harness.remove();
    await harness.advance(9 * MINUTE);
    assert.equal(harness.clusterExists, true);
    await harness.advance(2 * MINUTE);
    assert.equal(harness.clusterExists, false);
    assert.equal(eventReasons(harness).at(-1), 'LastSnapshotMissing');

    const skipping = await settled();
    skipping.outcome.snapshot = 'refused';
    skipping.remove();
    await skipping.advance(MINUTE);
    assert.equal(skipping.clusterExists, true);
    skipping.change(resources.etcdclusters, CLUSTER, { [ANNOTATIONS.skipLastSnapshot]: '' });
    await skipping.advance(1_000);
    assert.equal(skipping.clusterExists, false);
  });

  test('retries the last snapshot when a user fixes the store and deletes the failed snapshot', async () => {
    const harness = await settled();
    harness.outcome.snapshot = 'refused';
    harness.remove();
    await harness.advance(MINUTE);
    assert.equal(phaseOf(harness), 'Failed');
    harness.outcome.snapshot = 'stored';
    harness.deleteSnapshot(lastSnapshot(harness)?.metadata.name ?? '');
    await harness.advance(MINUTE);
    assert.deepEqual([harness.clusterExists, phaseOf(harness)], [false, 'Complete']);
  });

  test('keeps its members for the last snapshot when it is deleted in the foreground', async () => {
    const harness = await settled();
    harness.remove('Foreground');
    await harness.advance(MINUTE);
    assert.equal(phaseOf(harness), 'Complete');
    assert.deepEqual(eventReasons(harness), ['LastSnapshotRunning', 'LastSnapshotTaken']);
    assert.deepEqual(harness.finalizers, ['foregroundDeletion'], 'Kubernetes waits for the EtcdMember');
  });

  test('stops waiting for the snapshot if a foreground deletion reaches its members anyway', async () => {
    const harness = await settled();
    harness.outcome.snapshot = 'hangs';
    harness.remove('Foreground');
    await harness.advance(1_000);
    harness.deleteMember();
    await harness.advance(1_000);
    assert.deepEqual(harness.finalizers, ['foregroundDeletion']);
    assert.deepEqual(eventReasons(harness), ['LastSnapshotRunning', 'LastSnapshotMissing']);
  });

  test('does not wait for a snapshot when it is deleted with the Orphan policy', async () => {
    const orphaned = await settled();
    orphaned.remove('Orphan');
    await orphaned.advance(1_000);
    assert.deepEqual([orphaned.clusterExists, eventReasons(orphaned)], [false, []]);
  });

  test('gets its finalizer in one write, and no further writes while nothing changes', async () => {
    const harness = await settled();
    const writes = harness.writes.filter((write) => write === `patch etcdclusters ${CLUSTER}`);
    assert.equal(writes.length, 1);
    await harness.advance(30 * MINUTE);
    assert.equal(harness.writes.filter((write) => write.includes('etcdclusters')).length, 1);
    assert.deepEqual(harness.finalizers, [LAST_SNAPSHOT_FINALIZER]);
  });
});

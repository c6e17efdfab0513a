/** Deletes EtcdClusters whose data does not outlive them, and checks that a last snapshot is stored first. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, LAST_SNAPSHOT_FINALIZER } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { CLUSTER, MINUTE, openStage, type Stage } from './backup-stage.ts';

/** An in-memory EtcdCluster with backups, after its first snapshot. */
const settled = async (death?: Parameters<Stage['kill']>): Promise<Stage> => {
  const stage = openStage('2026-11-30T08:10:00Z');
  if (death !== undefined) stage.kill(...death);
  stage.apply({});
  stage.etcdCluster();
  await stage.pass(MINUTE);
  return stage;
};

const told = ({ events }: Stage): string[] =>
  events.flatMap((event) => (event.startsWith('EtcdCluster ') ? [event.split(' ').at(-1) ?? ''] : []));
const lastOf = ({ snapshots }: Stage) => snapshots.find(({ metadata }) => metadata.name.startsWith('demo-last-'));
const phaseOf = (stage: Stage): string | undefined => lastOf(stage)?.status?.phase;

describe('an in-memory EtcdCluster', () => {
  test('is deleted once a last snapshot is stored, and the snapshot is kept', async () => {
    const stage = await settled();
    stage.remove();
    await stage.pass(5_000);
    assert.equal(stage.there, true, 'it still exists while the snapshot is being taken');
    await stage.pass(MINUTE);
    assert.equal(stage.there, false);
    assert.equal(phaseOf(stage), 'Complete');
    assert.deepEqual(told(stage), ['LastSnapshotRunning', 'LastSnapshotTaken']);
  });

  test('is deleted in the same way if the controller crashes at any write', async () => {
    const play = async (death?: Parameters<Stage['kill']>): Promise<Stage> => {
      const stage = await settled(death);
      stage.remove();
      await stage.pass(2 * MINUTE);
      return stage;
    };
    const { writes } = await play();
    for (let at = 0; at < writes.length; at += 1) {
      for (const how of ['before', 'after'] as const) {
        const stage = await play([at, how]);
        assert.deepEqual([stage.there, phaseOf(stage)], [false, 'Complete'], `${how} ${writes[at]}`);
      }
    }
  });

  test('is deleted ten minutes after the store rejects the snapshot, or earlier on request', async () => {
    const stage = await settled();
    stage.outcome.snapshot = 'refused';
    stage.remove();
    await stage.pass(9 * MINUTE);
    assert.equal(stage.there, true);
    await stage.pass(2 * MINUTE);
    assert.equal(stage.there, false);
    assert.equal(told(stage).at(-1), 'LastSnapshotMissing');

    const hasty = await settled();
    hasty.outcome.snapshot = 'refused';
    hasty.remove();
    await hasty.pass(MINUTE);
    assert.equal(hasty.there, true);
    hasty.change(resources.etcdclusters, CLUSTER, { [ANNOTATIONS.skipLastSnapshot]: '' });
    await hasty.pass(1_000);
    assert.equal(hasty.there, false);
  });

  test('retries the last snapshot when a user fixes the store and deletes the failed snapshot', async () => {
    const stage = await settled();
    stage.outcome.snapshot = 'refused';
    stage.remove();
    await stage.pass(MINUTE);
    assert.equal(phaseOf(stage), 'Failed');
    stage.outcome.snapshot = 'stored';
    stage.forget(lastOf(stage)?.metadata.name ?? '');
    await stage.pass(MINUTE);
    assert.deepEqual([stage.there, phaseOf(stage)], [false, 'Complete']);
  });

  test('does not wait for a snapshot when it is deleted with the Foreground or Orphan policy', async () => {
    const ending = await settled();
    ending.remove('Foreground');
    await ending.pass(1_000);
    assert.deepEqual(ending.finalizers, ['foregroundDeletion'], 'Kubernetes waits for the EtcdMember');
    assert.deepEqual(told(ending), ['LastSnapshotMissing']);

    const orphaned = await settled();
    orphaned.remove('Orphan');
    await orphaned.pass(1_000);
    assert.deepEqual([orphaned.there, told(orphaned)], [false, []]);
  });

  test('gets its finalizer in one write, and no further writes while nothing changes', async () => {
    const stage = await settled();
    const writes = stage.writes.filter((write) => write === `patch etcdclusters ${CLUSTER}`);
    assert.equal(writes.length, 1);
    await stage.pass(30 * MINUTE);
    assert.equal(stage.writes.filter((write) => write.includes('etcdclusters')).length, 1);
    assert.deepEqual(stage.finalizers, [LAST_SNAPSHOT_FINALIZER]);
  });
});

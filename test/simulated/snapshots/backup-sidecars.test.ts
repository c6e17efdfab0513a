/** Snapshots and restore tests in a namespace whose webhook injects a sidecar. The Job controller is simulated. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { hasTerminated } from '../../../runtime/controllers/observe/helper-pods.ts';
import { KubeError } from '../../../runtime/ports/kube.ts';
import { type BackupHarness, createBackupHarness, MINUTE } from '../support/backup-harness.ts';

const START = '2026-11-30T08:10:00Z';
const result = ({ snapshots: [first] }: BackupHarness): string =>
  `${first?.status?.phase} ${first?.status?.conditions?.[0]?.reason}`;

/** The schedule follows a failed snapshot with another, which has Pods of its own. */
const attempts = ({ snapshots: [first], jobPods }: BackupHarness): number =>
  jobPods.filter(({ metadata }) => metadata.name.startsWith(`${first?.metadata.name}-`)).length;

for (const [what, sidecar] of [
  ['is listed before the agent', { name: 'a-proxy', state: { running: {} } }],
  ['is listed after the agent', { name: 'vault-agent', state: { running: {} } }],
  ['cannot pull its image', { name: 'a-proxy', state: { waiting: { reason: 'ImagePullBackOff' } } }],
  ['has failed', { name: 'a-proxy', state: { terminated: { exitCode: 2, message: 'no control plane' } } }],
] as const) {
  describe(`with a sidecar that ${what}`, () => {
    const run = async (outcome: Partial<BackupHarness['outcome']>): Promise<BackupHarness> => {
      const harness = createBackupHarness(START);
      harness.namespace.sidecar = sidecar;
      Object.assign(harness.outcome, outcome);
      harness.apply({ proof: { every: 1 } });
      await harness.advance(2 * MINUTE);
      assert.ok(harness.jobPods.every(hasTerminated), 'no Pod keeps running');
      return harness;
    };

    test('a snapshot and its restore test succeed, and their Jobs are deleted', async () => {
      const harness = await run({});
      assert.equal(result(harness), 'Complete SnapshotStored');
      assert.equal(harness.snapshots[0]?.status?.proof?.result, 'Passed');
      assert.deepEqual(harness.jobs, []);
    });

    test('a permanent failure is not retried', async () => {
      const harness = await run({ snapshot: 'refused' });
      assert.equal(result(harness), 'Failed StoreAccessDenied');
      assert.equal(attempts(harness), 1);
    });

    test("a transient failure is retried up to the Job's limit", async () => {
      const harness = await run({ snapshot: 'unreachable' });
      assert.equal(result(harness), 'Failed StoreUnreachable');
      assert.equal(attempts(harness), 4);
    });

    test('a failed restore test is recorded', async () => {
      const harness = await run({ proof: { done: false, reason: 'Different', message: 'another hash' } });
      assert.equal(harness.snapshots[0]?.status?.proof?.reason, 'SnapshotDiffers');
    });
  });
}

test('a failed Pod is deleted if the API server rejects its deadline', async () => {
  const harness = createBackupHarness(START);
  const { kube } = harness.ctx;
  const { mergePatch } = kube;
  kube.mergePatch = (ref, ...rest) =>
    ref.resource.kind === 'Pod'
      ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
      : mergePatch(ref, ...rest);
  harness.namespace.sidecar = { name: 'a-proxy', state: { running: {} } };
  harness.outcome.snapshot = 'unreachable';
  harness.apply({});
  await harness.advance(9_500);
  assert.ok(harness.writes.some((write) => write.startsWith('delete pods')));
});

test('without a sidecar, the Job of a snapshot is kept for its logs', async () => {
  const harness = createBackupHarness(START);
  harness.apply({});
  await harness.advance(MINUTE);
  assert.equal(result(harness), 'Complete SnapshotStored');
  assert.equal(harness.jobPods.length, 1);
});

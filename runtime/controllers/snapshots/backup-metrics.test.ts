import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Registry } from 'prom-client';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type {
  EtcdSnapshotSchedule,
  EtcdSnapshotScheduleStatus,
} from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import type { Stored } from '../../ports/kube.ts';
import { countCompletions, createBackupMetrics, updateBackupMetrics } from './backup-metrics.ts';

const schedule = (name: string, status?: EtcdSnapshotScheduleStatus): Stored<EtcdSnapshotSchedule> =>
  ({ metadata: { name, namespace: 'shop' }, status }) as Stored<EtcdSnapshotSchedule>;
const metricLines = async (registry: Registry): Promise<string[]> =>
  (await registry.metrics())
    .split('\n')
    .filter((line) => line.startsWith('etcd_operator_') && !/_total\{.* 0$/.test(line));

describe('backup metrics', () => {
  const nightly = schedule('nightly', {
    lastSuccessfulTime: '2026-11-30T12:00:00Z',
    lastProvenTime: '2026-11-29T12:00:00Z',
    lastProof: { snapshot: 'nightly-1', result: 'Failed', reason: 'SnapshotDamaged', time: '2026-11-30T12:01:00Z' },
    conditions: [
      { type: 'BackupHealthy', status: 'False', reason: 'ProofFailed', lastTransitionTime: '2026-11-30T12:01:00Z' },
    ],
  });

  test('report the timestamps of each schedule, and omit those that are not set', async () => {
    const registry = new Registry();
    const metrics = createBackupMetrics(registry);
    updateBackupMetrics(metrics, [nightly, schedule('young')]);
    const labels = '{namespace="shop",schedule="nightly"}';
    assert.deepEqual(await metricLines(registry), [
      `etcd_operator_backup_last_success_timestamp_seconds${labels} ${Date.parse('2026-11-30T12:00:00Z') / 1_000}`,
      `etcd_operator_backup_last_proof_timestamp_seconds${labels} ${Date.parse('2026-11-29T12:00:00Z') / 1_000}`,
      `etcd_operator_backup_last_proof_passed${labels} 0`,
      'etcd_operator_backup_healthy{namespace="shop",schedule="nightly",reason="ProofFailed"} 0',
    ]);
    updateBackupMetrics(metrics, []);
    assert.deepEqual(await metricLines(registry), [], 'a deleted schedule has no metrics');
  });

  test('export the counters at zero, so that an alert sees the first failure', async () => {
    const registry = new Registry();
    createBackupMetrics(registry);
    const output = await registry.metrics();
    assert.match(output, /^etcd_operator_proofs_total\{outcome="Failed",reason="SnapshotDiffers"\} 0$/m);
    assert.match(output, /^etcd_operator_snapshots_total\{outcome="Failed",reason="StoreFull"\} 0$/m);
  });

  test('do not count the result that a recreated snapshot inherits', async () => {
    const registry = new Registry();
    const copy = {
      metadata: { uid: 'new', labels: { 'velero.io/restore-name': 'r' } },
      spec: {},
    } as unknown as EtcdSnapshot;
    countCompletions(createBackupMetrics(registry), copy, { ...copy, status: { phase: 'Failed' } });
    assert.deepEqual(await metricLines(registry), []);
  });

  test('count each completion once, no matter how often the object changes afterwards', async () => {
    const registry = new Registry();
    const metrics = createBackupMetrics(registry);
    const running = { status: { phase: 'Started' } } as EtcdSnapshot;
    const ready = { type: 'Ready', status: 'True', reason: 'SnapshotStored', lastTransitionTime: '' } as const;
    const complete = { status: { phase: 'Complete', conditions: [ready] } } as EtcdSnapshot;
    const proof = { request: 'x', result: 'Passed', reason: 'ProofPassed', time: '2026-11-30T12:01:00Z' } as const;
    const proven: EtcdSnapshot = { ...complete, status: { ...complete.status, proof } };
    for (const [before, after] of [
      [undefined, running],
      [running, complete],
      [complete, complete],
      [complete, proven],
      [proven, proven],
      [proven, undefined],
    ] as const) {
      countCompletions(metrics, before, after);
    }
    assert.deepEqual(await metricLines(registry), [
      'etcd_operator_snapshots_total{outcome="Complete",reason="SnapshotStored"} 1',
      'etcd_operator_proofs_total{outcome="Passed",reason="ProofPassed"} 1',
    ]);
  });
});

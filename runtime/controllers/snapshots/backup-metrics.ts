/**
 * Backup metrics for alerting. The gauges are labelled by schedule because each schedule has its own alert. The
 * counters have no name label, which would create a new series for every snapshot.
 */
import { Counter, Gauge, type Registry } from 'prom-client';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { PROOF_VERDICTS } from '../../core/snapshots/proof-plan.ts';
import { SNAPSHOT_FAILURES } from '../../core/snapshots/snapshot-plan.ts';
import type { Stored } from '../../ports/kube.ts';
import { originalOf } from '../origin.ts';

export type BackupMetrics = ReturnType<typeof createBackupMetrics>;

const SCHEDULE = ['namespace', 'schedule'] as const;

export const createBackupMetrics = (registry: Registry) => {
  const registers = [registry];
  const metrics = {
    lastSuccess: new Gauge({
      name: 'etcd_operator_backup_last_success_timestamp_seconds',
      help: "Time of a schedule's last successful snapshot, as a Unix timestamp. Subtract it from time() to get its age. Absent if there is none.",
      labelNames: SCHEDULE,
      registers,
    }),
    lastProof: new Gauge({
      name: 'etcd_operator_backup_last_proof_timestamp_seconds',
      help: "Time of a schedule's last passed restore test, as a Unix timestamp. Absent if none has passed.",
      labelNames: SCHEDULE,
      registers,
    }),
    lastProofPassed: new Gauge({
      name: 'etcd_operator_backup_last_proof_passed',
      help: "Whether a schedule's last restore test passed (1), or failed or could not run (0). Absent if there has been none.",
      labelNames: SCHEDULE,
      registers,
    }),
    healthy: new Gauge({
      name: 'etcd_operator_backup_healthy',
      help: "A schedule's BackupHealthy condition, with its reason: 1 if True, 0 if False or Unknown.",
      labelNames: [...SCHEDULE, 'reason'] as const,
      registers,
    }),
    snapshots: new Counter({
      name: 'etcd_operator_snapshots_total',
      help: 'Total number of finished snapshots, by outcome and reason.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
    proofs: new Counter({
      name: 'etcd_operator_proofs_total',
      help: 'Total number of finished restore tests, by outcome and reason.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
  };
  // increase() misses the first event of a series that appears with the value 1.
  metrics.snapshots.inc({ outcome: 'Complete', reason: 'SnapshotStored' }, 0);
  for (const reason of SNAPSHOT_FAILURES) metrics.snapshots.inc({ outcome: 'Failed', reason }, 0);
  for (const { result, reason } of PROOF_VERDICTS) metrics.proofs.inc({ outcome: result, reason }, 0);
  return metrics;
};

const seconds = (time: string): number => Date.parse(time) / 1_000;

/** Updates the gauges of all schedules. It uses only cached objects, so a scrape sends no requests. */
export const updateBackupMetrics = (
  metrics: BackupMetrics,
  schedules: readonly Stored<EtcdSnapshotSchedule>[],
): void => {
  const { lastSuccess, lastProof, lastProofPassed, healthy } = metrics;
  for (const gauge of [lastSuccess, lastProof, lastProofPassed, healthy]) gauge.reset();
  for (const { metadata, status } of schedules) {
    const labels = { namespace: metadata.namespace ?? '', schedule: metadata.name };
    if (status?.lastSuccessfulTime !== undefined) lastSuccess.set(labels, seconds(status.lastSuccessfulTime));
    if (status?.lastProvenTime !== undefined) lastProof.set(labels, seconds(status.lastProvenTime));
    if (status?.lastProof !== undefined) lastProofPassed.set(labels, status.lastProof.result === 'Passed' ? 1 : 0);
    const condition = status?.conditions?.find(({ type }) => type === 'BackupHealthy');
    if (condition !== undefined) {
      healthy.set({ ...labels, reason: condition.reason }, condition.status === 'True' ? 1 : 0);
    }
  }
};

const isFinal = (phase: string | undefined): boolean => phase === 'Complete' || phase === 'Failed';

/** Counts a snapshot or restore test that finished between two versions of an EtcdSnapshot. */
export const countCompletions = (
  metrics: BackupMetrics,
  before: EtcdSnapshot | undefined,
  after: EtcdSnapshot | undefined,
): void => {
  if (before === undefined || after === undefined) return;
  // A recreated EtcdSnapshot only gets the results of its original.
  if (!isFinal(before.status?.phase) && originalOf(after) !== undefined) return;
  const { phase, proof, conditions } = after.status ?? {};
  if (phase !== undefined && isFinal(phase) && !isFinal(before.status?.phase)) {
    const reason = conditions?.find(({ type }) => type === 'Ready')?.reason ?? '';
    metrics.snapshots.inc({ outcome: phase, reason });
  }
  if (proof !== undefined && proof.time !== before.status?.proof?.time) {
    metrics.proofs.inc({ outcome: proof.result, reason: proof.reason });
  }
};

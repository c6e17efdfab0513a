/** When a schedule tries again after a failed snapshot or an inconclusive restore test. */
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotScheduleStatus } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import type { Instant } from '../cluster/fact.ts';

/** The delay before a retry, by the number of consecutive failures. A cloud role can take half an hour to apply. */
export const RETRY_MINUTES = [1, 3, 9, 27, 60] as const;

export const retryDelayMs = (failures: number): number =>
  (RETRY_MINUTES[Math.min(failures, RETRY_MINUTES.length) - 1] ?? RETRY_MINUTES[0]) * 60_000;

export type Retest = {
  readonly due: Instant;
  /** The new value of the annotation that requests the test. It counts the retries. */
  readonly request: string;
};

/**
 * The next test of the newest snapshot, if the schedule's last test was inconclusive. Without it, a short outage of the
 * store would leave the backups unhealthy until the next scheduled snapshot.
 */
export const nextRetest = (
  last: EtcdSnapshotScheduleStatus['lastProof'],
  { name, status }: { readonly name: string; readonly status: EtcdSnapshotStatus },
): Retest | undefined => {
  if (last?.result !== 'Blocked') return undefined;
  const retries = Number(/^retry-(\d{1,9})$/.exec(status.proof?.request ?? '')?.[1] ?? 0);
  const failures = last.snapshot === name ? retries + 1 : 1;
  return { due: Date.parse(last.time) + retryDelayMs(failures), request: `retry-${retries + 1}` };
};

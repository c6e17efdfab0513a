/** What continuous backup contributes to the BackupHealthy condition. */
import type { ArchiveStatus } from '../../../api/backup/archive.ts';
import type { Reason } from '../../../api/reasons.ts';
import { SILENCE_MS } from '../archive/layout.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ArchiverProblem, ArchiverReport } from '../store/archive.ts';

export type ArchiveHealthInput = {
  readonly now: Instant;
  /** Since when this controller has expected the archiver to run. */
  readonly since: Instant;
  /** The last reported `archivedUntil`, by the controller's clock. It outlasts a restart of the archiver. */
  readonly archivedUntil: Instant | undefined;
  readonly flushIntervalMs: number;
  readonly serving: boolean;
  readonly status: ArchiveStatus;
  /** The last report, if it is recent. */
  readonly report: ArchiverReport | undefined;
  /** Why the Pod is not created or its container is not running. */
  readonly podProblem: string | undefined;
  /** Why the Pod with the current settings cannot be created or does not take over. */
  readonly rejection: { readonly message: string; readonly since: Instant } | undefined;
};

/** Long enough for a leader election or a restart of the archiver. */
export const LAG_GRACE_MS = 30_000;
/** A first start may have to pull the image and attach a volume. */
export const STARTUP_GRACE_MS = 180_000;
const MAINTENANCE_GRACE_MS = 300_000;

const ACTIONS: Record<ArchiverProblem['task'], string> = {
  watch: 'watch etcd',
  upload: 'write to the store',
  base: 'store a base snapshot',
  maintenance: 'merge segments or delete old data',
  heartbeat: 'check the archive or record its history',
  close: 'close or reopen the archive',
  keys: 'check its encryption keys',
};

const describe = (problem: ArchiverProblem | undefined): string | undefined =>
  problem && `the archiver cannot ${ACTIONS[problem.task]}: ${problem.message}`;

const unhealthy = (reason: Reason, message: string): ConditionValue => ({ status: 'False', reason, message });

export const archivePending = (message: string): ConditionValue => ({
  status: 'Unknown',
  reason: 'ArchivePending',
  message,
});

const findProblem = ({ report }: ArchiveHealthInput, task: ArchiverProblem['task']): ArchiverProblem | undefined =>
  report?.problems.find((problem) => problem.task === task);

const lagCondition = (input: ArchiveHealthInput): ConditionValue | undefined => {
  const { now, since, archivedUntil, report } = input;
  const cause =
    input.podProblem ??
    describe(findProblem(input, 'upload')) ??
    (input.serving ? describe(findProblem(input, 'watch')) : 'the cluster is not serving');
  // The base snapshot of a large database takes a while, and has a condition of its own.
  if (cause === undefined && report?.archive?.needsBase === true) return undefined;
  const isStarting = archivedUntil === undefined && cause === undefined;
  if (now - (archivedUntil ?? since) < (isStarting ? STARTUP_GRACE_MS : input.flushIntervalMs + LAG_GRACE_MS)) {
    return undefined;
  }
  const otherwise =
    report === undefined
      ? 'the archiver does not respond; check its Pod, and that no NetworkPolicy keeps the operator from reaching it'
      : (describe(report.problems[0]) ?? 'the archiver has not caught up with the cluster');
  return unhealthy('ArchiveLagging', `recent writes may not be archived: ${cause ?? otherwise}`);
};

/** Returns undefined only if the archive was observed to be up to date and restorable. */
export const archiverCondition = (input: ArchiveHealthInput): ConditionValue | undefined => {
  const { now, status, report, rejection } = input;
  // The claim of a deleted EtcdCluster, whose volumes this one has resumed from, expires by itself.
  const diverged = report?.problems.find(
    ({ reason, forMs }) =>
      reason === 'ArchiveDiverged' || (reason === 'ArchiveInUse' && forMs > SILENCE_MS + LAG_GRACE_MS),
  );
  if (diverged !== undefined) return unhealthy('ArchiveDiverged', diverged.message);
  const lagging = lagCondition(input);
  if (lagging !== undefined) return lagging;
  // A cluster without writes has no lag, but its heartbeats show that the next write would not be stored.
  const upload = findProblem(input, 'upload');
  if (upload !== undefined && upload.forMs >= LAG_GRACE_MS)
    return unhealthy('ArchiveLagging', `new writes would not be archived: ${describe(upload)}`);

  const base = findProblem(input, 'base');
  const last = status.windows?.at(-1);
  if (status.needsBase === true && last !== undefined) {
    const progress = describe(base) ?? 'the archiver is storing a new base snapshot';
    return unhealthy('ArchiveGap', `revisions after ${last.toRevision} cannot be restored: ${progress}`);
  }
  const graceMs = last === undefined ? LAG_GRACE_MS : MAINTENANCE_GRACE_MS;
  const failing = describe(
    [base, findProblem(input, 'maintenance'), findProblem(input, 'heartbeat'), findProblem(input, 'keys')].find(
      // The schedule reports an unusable Secret itself.
      (problem) => (problem?.forMs ?? 0) >= graceMs && problem?.reason !== 'KeyUnusable',
    ),
  );
  if (failing !== undefined) return unhealthy('ArchiveMaintenanceFailed', failing);
  if (last === undefined || input.archivedUntil === undefined) {
    return archivePending('the archiver is starting or storing its first base snapshot');
  }
  return rejection !== undefined && now - rejection.since >= LAG_GRACE_MS
    ? unhealthy('BackupBlocked', `the archiver's new settings do not apply: ${rejection.message}`)
    : undefined;
};

export const failureCondition = ({ failure }: Partial<ArchiveStatus> = {}): ConditionValue | undefined => {
  if (failure === undefined) return undefined;
  const { reason, message, snapshot } = failure;
  return unhealthy(
    reason,
    snapshot === undefined
      ? message
      : reason === 'ArchiveDiffers'
        ? `snapshot ${snapshot} and the archive differ: ${message}`
        : `snapshot ${snapshot} passed its restore test, but the archive failed: ${message}`,
  );
};

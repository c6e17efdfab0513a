/**
 * Plans the restore test (proof) of one EtcdSnapshot and computes its Proven condition. An annotation requests a test,
 * which is done once the status contains that annotation's value. A Job can therefore be lost at any time and simply be
 * recreated.
 */

import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Failure } from '../agent-report.ts';
import { buildConditions, type ConditionValue } from '../cluster/conditions.ts';
import type { Fact, Instant } from '../cluster/fact.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import type { ArchiveProofReport } from '../store/archive.ts';
import { describeJobFailure, type JobStep, markBlocked, type ObservedAgentJob } from './observed-job.ts';

type Proof = NonNullable<EtcdSnapshotStatus['proof']>;
export type ProofResult = Proof['result'];

/** The result of the Job. */
export type ProofReport =
  | {
      readonly done: true;
      readonly etcdVersion: string;
      /** Decimal, as in the manifest. */
      readonly revision: string;
      readonly keys?: string;
      readonly hash?: number;
      readonly compared: readonly string[];
      readonly space?: Proof['space'];
      /** What could not be compared, and why. */
      readonly remark?: string;
      readonly archive?: ArchiveProofReport;
    }
  | Failure;

export type ObservedProofJob = ObservedAgentJob & {
  /** The value of the annotation that this Job was created for. */
  readonly request: string;
  readonly report: Fact<ProofReport>;
  /** The last output of the etcd that runs on the restored data. Undefined until it has exited more than once. */
  readonly crashOutput: string | undefined;
};

export type ProofObserved = {
  readonly now: Instant;
  readonly generation: number;
  readonly deleting: boolean;
  readonly status: EtcdSnapshotStatus;
  /** The value of the annotation that requests a restore test, if any. */
  readonly request: string | undefined;
  readonly job: ObservedProofJob | undefined;
  /**
   * Whether the schedule's retention has deleted the stored data. With `may run`, the Job of a later snapshot is
   * running and may delete it. With `removed it`, the deletion has been reported and the EtcdSnapshot will be deleted
   * too.
   */
  readonly retention: 'rests' | 'may run' | 'removed it';
  /** Another snapshot of this cluster whose restore test is running. */
  readonly busyWith: string | undefined;
  readonly agentImage: string | undefined;
};

/** `CreateJob` also replaces a blocked Job whose settings are outdated. */
export type ProofStep = JobStep | { readonly do: 'CreateJob'; readonly request: string };

export type ProofDecision = { readonly step: ProofStep; readonly status: EtcdSnapshotStatus | undefined };

const RECHECK_MS = 3_000;
const BUSY_MS = 5_000;
/** How long a Pod may wait for its volume and image before the condition reports the cause. */
const STARTUP_GRACE_MS = 20_000;
const PROVEN = 'Proven';

type Verdict = { readonly result: ProofResult; readonly reason: Reason };

const verdicts: Record<string, Verdict> = {
  NotFound: { result: 'Failed', reason: 'SnapshotMissing' },
  SnapshotDamaged: { result: 'Failed', reason: 'SnapshotDamaged' },
  Different: { result: 'Failed', reason: 'SnapshotDiffers' },
  Unrestorable: { result: 'Failed', reason: 'SnapshotUnrestorable' },
  // According to the EtcdSnapshot, it was stored encrypted.
  SnapshotNotEncrypted: { result: 'Failed', reason: 'SnapshotDamaged' },
  SnapshotKeyMissing: { result: 'Blocked', reason: 'SnapshotKeyMissing' },
  SnapshotKeyUnusable: { result: 'Blocked', reason: 'SnapshotKeyUnusable' },
  AccessDenied: { result: 'Blocked', reason: 'StoreAccessDenied' },
  BucketMissing: { result: 'Blocked', reason: 'StoreMissing' },
  ClockSkew: { result: 'Blocked', reason: 'StoreClockSkew' },
  Unreachable: { result: 'Blocked', reason: 'StoreUnreachable' },
  Unavailable: { result: 'Blocked', reason: 'StoreUnreachable' },
  Refused: { result: 'Blocked', reason: 'StoreRefused' },
};
/** An unknown error does not count against the snapshot and only blocks the test. */
const INCONCLUSIVE: Verdict = { result: 'Blocked', reason: 'ProofBlocked' };
const verdictFor = (reason: string): Verdict => verdicts[reason] ?? INCONCLUSIVE;

/** Every way in which a restore test can end. */
export const PROOF_VERDICTS: readonly Verdict[] = [
  { result: 'Passed', reason: 'ProofPassed' },
  INCONCLUSIVE,
  ...Object.values(verdicts),
];

const withProven = (
  observed: ProofObserved,
  condition: ConditionValue | undefined,
  change: Partial<EtcdSnapshotStatus> = {},
): EtcdSnapshotStatus | undefined => {
  const before = observed.status.conditions ?? [];
  const others = before.filter(({ type }) => type !== PROVEN);
  if (others.length === before.length && condition === undefined) return undefined;
  const { blockedSince: _, ...rest } = observed.status;
  const next: EtcdSnapshotStatus = {
    ...rest,
    ...change,
    conditions: [
      ...others,
      ...(condition === undefined
        ? []
        : buildConditions(before, observed.now, observed.generation, { [PROVEN]: condition })),
    ],
  };
  return equalJson(next, observed.status) ? undefined : next;
};

const provenCondition = (proof: Proof): ConditionValue => ({
  status: proof.result === 'Passed' ? 'True' : proof.result === 'Failed' ? 'False' : 'Unknown',
  reason: proof.reason as Reason,
  message: proof.message ?? '',
});

const recordResult = (observed: ProofObserved, job: ObservedProofJob, report: ProofReport): ProofDecision => {
  const base = {
    request: job.request,
    startTime: new Date(job.createdAt).toISOString(),
    time: new Date(observed.now).toISOString(),
  };
  const proof: Proof = report.done
    ? {
        ...base,
        result: 'Passed',
        reason: 'ProofPassed' satisfies Reason,
        message: `restored with etcd ${report.etcdVersion} and matches its manifest: ${report.compared.join(', ')}${report.remark === undefined ? '' : `; ${report.remark}`}`,
        etcdVersion: report.etcdVersion,
        revision: report.revision,
        ...omitUndefined({ keys: report.keys, hash: report.hash, space: report.space, archive: report.archive }),
        compared: [...report.compared],
      }
    : { ...base, ...verdictFor(report.reason), message: report.message.slice(0, 1_000) };
  // Record the result before deleting the Job, which holds the only copy of it.
  return { step: { do: 'Wait', recheckMs: 0 }, status: withProven(observed, provenCondition(proof), { proof }) };
};

/** The status of a test whose Job or Pod cannot be created or started, or undefined if it has not changed. */
export const blockedProofStatus = (observed: ProofObserved, message: string): EtcdSnapshotStatus | undefined =>
  withProven(
    observed,
    { status: 'Unknown', reason: 'ProofWaiting', message },
    markBlocked(observed.status, observed.now),
  );

const reportRunning = (observed: ProofObserved, job: ObservedProofJob): ProofDecision => {
  if (job.waiting !== undefined && observed.now - job.createdAt >= STARTUP_GRACE_MS) {
    return {
      step:
        observed.agentImage === undefined
          ? { do: 'Wait', recheckMs: BUSY_MS }
          : { do: 'CreateJob', request: job.request },
      status: blockedProofStatus(observed, job.waiting),
    };
  }
  const retried =
    job.report.known && !job.report.value.done ? `; the previous attempt failed: ${job.report.value.message}` : '';
  const condition: ConditionValue = {
    status: 'Unknown',
    reason: 'ProofRunning',
    message: `the restore test is running${retried}`,
  };
  return { step: { do: 'Wait', recheckMs: RECHECK_MS }, status: withProven(observed, condition) };
};

const reportWaiting = (observed: ProofObserved, reason: Reason, message: string): ProofDecision => ({
  step: { do: 'Wait', recheckMs: BUSY_MS },
  status: withProven(observed, { status: 'Unknown', reason, message }),
});

const planRunningJob = (observed: ProofObserved, job: ObservedProofJob): ProofDecision => {
  if (job.lingering !== undefined) return { step: { do: 'StopPod', pod: job.lingering }, status: undefined };
  if (job.crashOutput === undefined) return reportRunning(observed, job);
  const message = `etcd crashes on the restored data: ${job.crashOutput}`;
  return recordResult(observed, job, { done: false, reason: 'Unrestorable', message });
};

const planFinishedJob = (observed: ProofObserved, job: ObservedProofJob): ProofDecision => {
  if (job.report.known) {
    const report = job.report.value;
    // Missing data is not a failure if retention has deleted it.
    const missing = !report.done && verdictFor(report.reason).reason === 'SnapshotMissing';
    if (missing && observed.retention === 'removed it') return { step: { do: 'Nothing' }, status: undefined };
    if (missing && observed.retention === 'may run')
      return { step: { do: 'Wait', recheckMs: BUSY_MS }, status: undefined };
    return recordResult(observed, job, report);
  }
  // The Job succeeded, but its result was lost with its Pod, so a new Job repeats the test.
  if (job.state !== 'failed') return { step: { do: 'DeleteJob', uid: job.uid }, status: undefined };
  const message = describeJobFailure(job, observed.status, job.report.why);
  return recordResult(observed, job, { done: false, reason: 'Unknown', message });
};

export const planProof = (observed: ProofObserved): ProofDecision => {
  const { status, job, request } = observed;
  if (observed.deleting || status.phase !== 'Complete') return { step: { do: 'Nothing' }, status: undefined };
  const isDone = request === undefined || status.proof?.request === request;

  if (job !== undefined) {
    if (job.deleting) return { step: { do: 'Wait', recheckMs: 1_000 }, status: undefined };
    // The result has been recorded, or the annotation has changed.
    if (isDone || job.request !== request) return { step: { do: 'DeleteJob', uid: job.uid }, status: undefined };
    return job.state === 'running' ? planRunningJob(observed, job) : planFinishedJob(observed, job);
  }
  if (isDone) {
    // If the annotation is removed during a test, revert to the previous result so that the condition does not stay at
    // ProofRunning forever.
    return {
      step: { do: 'Nothing' },
      status: withProven(observed, status.proof === undefined ? undefined : provenCondition(status.proof)),
    };
  }
  if (observed.agentImage === undefined)
    return reportWaiting(observed, agentImageUnknown.reason, agentImageUnknown.message);
  // Run one test at a time per cluster, because each needs as much disk and memory as a member.
  if (observed.busyWith !== undefined)
    return reportWaiting(observed, 'ProofWaiting', `the restore test of ${observed.busyWith} has to finish first`);
  return { step: { do: 'CreateJob', request }, status: undefined };
};

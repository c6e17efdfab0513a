/**
 * Decides the next step for the proof of one EtcdSnapshot, and its condition. An annotation asks for a proof, and the proof is
 * done once the status has the value of that annotation. So a Job may be lost at any time, and another one repeats its work.
 */

import { equalJson } from '../../../api/equal-json.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { type ConditionValue, conditions } from '../cluster/conditions.ts';
import type { Fact, Instant } from '../cluster/fact.ts';
import { agentImageUnknown } from '../store/agent-image.ts';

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
    }
  | { readonly done: false; readonly reason: string; readonly message: string };

export type ObservedProofJob = {
  readonly uid: string;
  readonly deleting: boolean;
  readonly createdAt: Instant;
  /** The value of the annotation for which this Job was made. */
  readonly request: string;
  readonly state: 'running' | 'complete' | 'failed';
  /** Why the Job failed, in the words of Kubernetes. */
  readonly message: string | undefined;
  readonly report: Fact<ProofReport>;
  readonly waiting: string | undefined;
  /** The last output of the etcd that runs on the restored data. Undefined until this etcd has ended more than once. */
  readonly ended: string | undefined;
};

export type ProofObserved = {
  readonly now: Instant;
  readonly generation: number;
  readonly deleting: boolean;
  readonly status: EtcdSnapshotStatus;
  /** Value of the annotation that asks for a proof. Undefined if there is none. */
  readonly request: string | undefined;
  readonly job: ObservedProofJob | undefined;
  /**
   * Whether the retention of the schedule has deleted the stored data. `may run`: the Job of a later snapshot runs now and may
   * delete it. `removed it`: the retention has reported that, and the EtcdSnapshot will be deleted too.
   */
  readonly retention: 'rests' | 'may run' | 'removed it';
  /** Another snapshot of this cluster whose proof runs. */
  readonly busyWith: string | undefined;
  readonly agentImage: string | undefined;
};

export type ProofStep =
  | { readonly do: 'Wait'; readonly recheckMs: number }
  | { readonly do: 'CreateJob'; readonly request: string }
  | { readonly do: 'DeleteJob'; readonly uid: string }
  | { readonly do: 'Nothing' };

export type ProofDecision = { readonly step: ProofStep; readonly status: EtcdSnapshotStatus | undefined };

const RECHECK_MS = 3_000;
const BUSY_MS = 5_000;
/** How long a Pod may wait for its volume and image before the condition tells why. */
const STARTS_WITHIN_MS = 20_000;
const PROVEN = 'Proven';

type Verdict = { readonly result: ProofResult; readonly reason: Reason };

const verdicts: Record<string, Verdict> = {
  NotFound: { result: 'Failed', reason: 'SnapshotMissing' },
  SnapshotDamaged: { result: 'Failed', reason: 'SnapshotDamaged' },
  Different: { result: 'Failed', reason: 'SnapshotDiffers' },
  Unrestorable: { result: 'Failed', reason: 'SnapshotUnrestorable' },
  // The EtcdSnapshot says that it was stored encrypted.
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
/** An unknown failure does not count against the snapshot: the proof is only blocked. */
const verdictOn = (reason: string): Verdict => verdicts[reason] ?? { result: 'Blocked', reason: 'ProofBlocked' };

const withProven = (
  observed: ProofObserved,
  said: ConditionValue | undefined,
  change: Partial<EtcdSnapshotStatus> = {},
): EtcdSnapshotStatus | undefined => {
  const before = observed.status.conditions ?? [];
  const others = before.filter(({ type }) => type !== PROVEN);
  if (others.length === before.length && said === undefined) return undefined;
  const next: EtcdSnapshotStatus = {
    ...observed.status,
    ...change,
    conditions: [
      ...others,
      ...(said === undefined ? [] : conditions(before, observed.now, observed.generation, { [PROVEN]: said })),
    ],
  };
  return equalJson(next, observed.status) ? undefined : next;
};

const saidOf = (proof: Proof): ConditionValue => ({
  status: proof.result === 'Passed' ? 'True' : proof.result === 'Failed' ? 'False' : 'Unknown',
  reason: proof.reason as Reason,
  message: proof.message ?? '',
});

const concluded = (observed: ProofObserved, job: ObservedProofJob, report: ProofReport): ProofDecision => {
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
        message: `restored by etcd ${report.etcdVersion} and equal to its manifest: ${report.compared.join(', ')}${report.remark === undefined ? '' : `; ${report.remark}`}`,
        etcdVersion: report.etcdVersion,
        revision: report.revision,
        ...present({ keys: report.keys, hash: report.hash, space: report.space }),
        compared: [...report.compared],
      }
    : { ...base, ...verdictOn(report.reason), message: report.message.slice(0, 1_000) };
  // Record the result before the Job is deleted, since the result would be lost with it.
  return { step: { do: 'Wait', recheckMs: 0 }, status: withProven(observed, saidOf(proof), { proof }) };
};

const underway = (observed: ProofObserved, job: ObservedProofJob): ProofDecision => {
  const retried =
    job.report.known && !job.report.value.done ? `; the previous try failed: ${job.report.value.message}` : '';
  const said: ConditionValue =
    job.waiting === undefined || observed.now - job.createdAt < STARTS_WITHIN_MS
      ? { status: 'Unknown', reason: 'ProofRunning', message: `the runtime restores the snapshot to test it${retried}` }
      : { status: 'Unknown', reason: 'ProofWaiting', message: job.waiting };
  return { step: { do: 'Wait', recheckMs: RECHECK_MS }, status: withProven(observed, said) };
};

const waits = (observed: ProofObserved, reason: Reason, message: string): ProofDecision => ({
  step: { do: 'Wait', recheckMs: BUSY_MS },
  status: withProven(observed, { status: 'Unknown', reason, message }),
});

export const planProof = (observed: ProofObserved): ProofDecision => {
  const { status, job, request } = observed;
  if (observed.deleting || status.phase !== 'Complete') return { step: { do: 'Nothing' }, status: undefined };
  const answered = request === undefined || status.proof?.request === request;

  if (job !== undefined) {
    if (job.deleting) return { step: { do: 'Wait', recheckMs: 1_000 }, status: undefined };
    // The result is recorded, or the annotation has changed since.
    if (answered || job.request !== request) return { step: { do: 'DeleteJob', uid: job.uid }, status: undefined };
    if (job.state === 'running') {
      return job.ended === undefined
        ? underway(observed, job)
        : concluded(observed, job, {
            done: false,
            reason: 'Unrestorable',
            message: `etcd ends on the restored data: ${job.ended}`,
          });
    }
    if (job.report.known) {
      const report = job.report.value;
      // Missing data is no failure if the retention has deleted it.
      const missing = !report.done && verdictOn(report.reason).reason === 'SnapshotMissing';
      if (missing && observed.retention === 'removed it') return { step: { do: 'Nothing' }, status: undefined };
      if (missing && observed.retention === 'may run')
        return { step: { do: 'Wait', recheckMs: BUSY_MS }, status: undefined };
      return concluded(observed, job, report);
    }
    return job.state === 'failed'
      ? concluded(observed, job, {
          done: false,
          reason: 'Unknown',
          message: `${job.message ?? 'the Job of the proof failed'}; ${job.report.why}`,
        })
      : // The Job was successful, but its result is lost with its Pod. Another Job repeats the proof.
        { step: { do: 'DeleteJob', uid: job.uid }, status: undefined };
  }
  if (answered) {
    // If a person removes the annotation during a proof, go back to the condition of the last proof. Otherwise it would say
    // "running" for ever.
    return {
      step: { do: 'Nothing' },
      status: withProven(observed, status.proof === undefined ? undefined : saidOf(status.proof)),
    };
  }
  if (observed.agentImage === undefined) return waits(observed, agentImageUnknown.reason, agentImageUnknown.message);
  // Only one proof at a time for each cluster, since each needs as much disk and memory as a member.
  if (observed.busyWith !== undefined)
    return waits(observed, 'ProofWaiting', `the proof of ${observed.busyWith} has to end first`);
  return { step: { do: 'CreateJob', request }, status: undefined };
};

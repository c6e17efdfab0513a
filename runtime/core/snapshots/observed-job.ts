/** What the snapshot and restore test planners have in common: their view of a Job, and the steps on it. */
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObjectName } from '../cluster/steps.ts';

export type ObservedAgentJob = {
  readonly uid: string;
  readonly deleting: boolean;
  readonly createdAt: Instant;
  /** `complete` as soon as the agent has succeeded, because an injected sidecar may keep the Job running. */
  readonly state: 'running' | 'complete' | 'failed';
  /** The failure message from the Job's status. */
  readonly message: string | undefined;
  /** Why its Pod is not created or does not start: admission, scheduling, a volume or an image. */
  readonly waiting: string | undefined;
  /** A Pod whose agent has failed, but which an injected sidecar keeps running. The Job does not notice the failure. */
  readonly lingering?: ObjectName | undefined;
};

export type JobStep =
  | { readonly do: 'Wait'; readonly recheckMs?: number }
  | { readonly do: 'StopPod'; readonly pod: ObjectName }
  | { readonly do: 'DeleteJob'; readonly uid: string }
  | { readonly do: 'Nothing' };

export const markBlocked = (status: EtcdSnapshotStatus, now: Instant): Pick<EtcdSnapshotStatus, 'blockedSince'> => ({
  blockedSince: status.blockedSince ?? new Date(now).toISOString(),
});

/** The cause that keeps the snapshot or its restore test from starting, as last reported. */
export const blockedCause = ({ blockedSince, phase, conditions }: EtcdSnapshotStatus): string | undefined =>
  blockedSince === undefined
    ? undefined
    : conditions?.find(({ type }) => type === (phase === 'Complete' ? 'Proven' : 'Ready'))?.message;

/** Describes a Job that failed without a report. If it never started, the cause matters more than its deadline. */
export const describeJobFailure = (job: ObservedAgentJob, status: EtcdSnapshotStatus, why: string): string =>
  `${job.message ?? 'its Job failed'}; ${blockedCause(status) ?? why}`;

/**
 * Plans the next step for one EtcdSnapshot and computes its status. The work is done by a Job that can be recreated at
 * any time, because the storage key contains the EtcdSnapshot's UID and a second Job finds a snapshot that the first
 * one completed.
 */

import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import type { Failure } from '../agent-report.ts';
import { buildConditions, type ConditionValue } from '../cluster/conditions.ts';
import type { Fact, Instant } from '../cluster/fact.ts';
import { type Original, recreatedFailure } from '../cluster/recreated.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import type { Ancestry } from '../store/archive.ts';
import type { StoreLocation } from '../store/location.ts';
import type { SnapshotManifest } from '../store/manifest.ts';
import type { StoreProxy } from '../store/proxy.ts';
import { readLocation } from '../store/stores.ts';
import { describeJobFailure, type JobStep, markBlocked, type ObservedAgentJob } from './observed-job.ts';
import { readRecordedResult } from './recorded-result.ts';

/** The agent's report, from its container's termination message. */
export type AgentReport =
  | {
      readonly done: true;
      readonly uri: string;
      readonly key: string;
      readonly manifest: SnapshotManifest;
      /** What the schedule's retention has deleted. Undefined without a schedule. */
      readonly retention?: NonNullable<EtcdSnapshotStatus['retention']>;
      readonly otherHistory?: NonNullable<EtcdSnapshotStatus['otherHistory']>;
    }
  | Failure;

export type ObservedJob = ObservedAgentJob & {
  /** The report of the newest terminated Pod. Unknown if that Pod no longer exists. */
  readonly report: Fact<AgentReport>;
  /**
   * An unreachable node with a terminating Pod of this Job. The Job creates no replacement Pod until that node is back.
   */
  readonly lostNode: string | undefined;
  readonly isAgentRunning: boolean;
};

export type SnapshotProgress = {
  readonly bytes: bigint;
  readonly expected: bigint;
  /** Throughput of the current attempt. Only the agent that takes a snapshot reports it. */
  readonly bytesPerSecond?: bigint | undefined;
};

export type ObservedSource = { readonly member: string; readonly url: string };

/** Names of the Secrets that a client of the members needs. */
export type MemberAccess = {
  /** The Secret with ca.crt. Undefined if clients connect without TLS. */
  readonly caSecret?: string;
  /** The Secret with tls.crt and tls.key, which the controller presents to members. */
  readonly clientSecret?: string;
  /** The Secret with the root password. Undefined if authentication is disabled. */
  readonly rootSecret?: string;
};

export type ObservedCluster = {
  readonly clusterUID: string;
  /** etcd's cluster ID. Undefined until the cluster has bootstrapped. */
  readonly clusterID: string | undefined;
  readonly paused: boolean;
  readonly deleting: boolean;
  /** Whether its deletion has asked for writes to be blocked. */
  readonly closeRequested?: boolean;
  /** Set once they are blocked, if the snapshot is the last one of this cluster. */
  readonly final?: true | undefined;
  readonly ancestry?: Ancestry;
  /** The members that are currently open to clients. */
  readonly sources: readonly ObservedSource[];
  readonly access: MemberAccess;
};

export type SnapshotObserved = {
  readonly now: Instant;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  readonly deleting: boolean;
  readonly spec: EtcdSnapshotSpec;
  readonly status: EtcdSnapshotStatus;
  /** Set if a backup tool has recreated this EtcdSnapshot. */
  readonly original?: Original | undefined;
  readonly cluster: ObservedCluster | undefined;
  readonly job: ObservedJob | undefined;
  /** Reported by the agent while it runs. */
  readonly progress: SnapshotProgress | undefined;
  /** The image that contains the agent, if known. */
  readonly agentImage: string | undefined;
  /** Recorded for the plugin, whose user may not be allowed to read the controller's flags. */
  readonly storeProxy?: StoreProxy | undefined;
};

export type SnapshotStep =
  | JobStep
  /** Creates the Job, or replaces a blocked or failing one whose settings are outdated. */
  | {
      readonly do: 'CreateJob';
      readonly destination: StoreLocation;
      readonly sources: readonly ObservedSource[];
      readonly clusterID: string;
      readonly clusterUID: string;
      readonly access: MemberAccess;
    };

export type SnapshotDecision = {
  readonly step: SnapshotStep;
  /** Undefined if nothing has changed. */
  readonly status: EtcdSnapshotStatus | undefined;
};

const RECHECK_MS = 5_000;
/** How often progress is written to the status. It is only informational, and every write is sent to all watchers. */
const PROGRESS_MS = 3_000;

const FINAL_PHASES = new Set(['Complete', 'Failed']);

const FAILURE_REASONS: Record<string, Reason> = {
  AccessDenied: 'StoreAccessDenied',
  BucketMissing: 'StoreMissing',
  NotFound: 'StoreMissing',
  TakenByOther: 'StoreKeyTaken',
  Full: 'StoreFull',
  ClockSkew: 'StoreClockSkew',
  Unreachable: 'StoreUnreachable',
  Unavailable: 'StoreUnreachable',
  Refused: 'StoreRefused',
  DatabaseDamaged: 'SnapshotDamaged',
  NoSource: 'NoSnapshotSource',
  KeyUnusable: 'SnapshotKeyUnusable',
};

/** Every reason with which a snapshot that has run can fail. */
export const SNAPSHOT_FAILURES: readonly Reason[] = ['SnapshotFailed', ...Object.values(FAILURE_REASONS)];

const withCondition = (
  observed: SnapshotObserved,
  ready: ConditionValue,
  change: Partial<EtcdSnapshotStatus>,
): EtcdSnapshotStatus | undefined => {
  const { blockedSince: _, retrying: __, ...before } = observed.status;
  const next: EtcdSnapshotStatus = {
    ...before,
    ...change,
    observedGeneration: observed.generation,
    conditions: buildConditions(observed.status.conditions, observed.now, observed.generation, { Ready: ready }),
  };
  return equalJson(next, observed.status) ? undefined : next;
};

const seconds = (ms: number): string => `${Math.max(0, Math.round(ms / 1_000))}s`;

const pending = (observed: SnapshotObserved, reason: Reason, message: string): SnapshotDecision => ({
  step: { do: 'Wait', recheckMs: RECHECK_MS },
  status: withCondition(observed, { status: 'False', reason, message }, { phase: 'Pending' }),
});

/** Every write triggers another reconcile that would see a higher byte count, so recent progress is left unchanged. */
const newProgress = ({ progress, status, now }: SnapshotObserved): Pick<EtcdSnapshotStatus, 'progress'> => {
  if (progress?.bytesPerSecond === undefined || now - Date.parse(status.progress?.time ?? '') < PROGRESS_MS) return {};
  const [bytes, bytesPerSecond] = [Number(progress.bytes), Number(progress.bytesPerSecond)];
  return {
    progress: { bytes, expectedBytes: Number(progress.expected), bytesPerSecond, time: new Date(now).toISOString() },
  };
};

const failed = (observed: SnapshotObserved, reason: Reason, message: string): SnapshotDecision => {
  const { progress: _, ...rest } = observed.status;
  return {
    step: { do: 'Nothing' },
    status: withCondition(
      { ...observed, status: rest },
      { status: 'False', reason, message },
      { phase: 'Failed', completionTime: new Date(observed.now).toISOString() },
    ),
  };
};

const complete = (
  observed: SnapshotObserved,
  { uri, manifest, retention, otherHistory }: Omit<Extract<AgentReport, { done: true }>, 'done' | 'key'>,
  message = `stored and verified: ${uri}`,
): SnapshotDecision => {
  const { progress: _, ...rest } = observed.status;
  const began = rest.startTime === undefined ? observed.now : Date.parse(rest.startTime);
  const ended = Date.parse(manifest.takenAt);
  return {
    step: { do: 'Nothing' },
    status: withCondition(
      { ...observed, status: rest },
      { status: 'True', reason: 'SnapshotStored', message: plainText(message, 2_000) },
      {
        phase: 'Complete',
        artifact: {
          uri,
          sizeBytes: Number(manifest.sizeBytes),
          // A space would shift the columns of kubectl's output for awk.
          size: formatBytes(Number(manifest.sizeBytes)).replace(' ', ''),
          checksum: `sha256:${manifest.sha256}`,
          ...(manifest.encryption === undefined ? {} : { encryptionKeyID: manifest.encryption.keyID }),
        },
        revision: manifest.revision,
        etcdVersion: manifest.etcdVersion,
        clusterID: manifest.clusterID,
        member: manifest.member,
        memberID: manifest.memberID,
        completionTime: manifest.takenAt,
        duration: seconds(ended - began),
        ...omitUndefined({ final: manifest.final, retention, otherHistory, agentImage: observed.agentImage }),
        ...(observed.spec.destination.pvc === undefined ? omitUndefined({ storeProxy: observed.storeProxy }) : {}),
      },
    ),
  };
};

/** A copy refers to the snapshot that its original stored. Taking it again would put today's data under the old name. */
const recreated = (observed: SnapshotObserved, original: Original): SnapshotDecision => {
  const recorded = readRecordedResult(original, observed, observed.spec);
  if (recorded === undefined) {
    const detail =
      'it has no record of a stored snapshot, but one that is in the store can be restored by its location';
    const { reason, message } = recreatedFailure('EtcdSnapshot', detail);
    return failed(observed, reason, message);
  }
  const { uri, manifest, startTime = manifest.takenAt, proof } = recorded;
  return complete(
    { ...observed, status: { startTime, ...omitUndefined({ proof }) } },
    { uri, manifest },
    `stored and verified before this EtcdSnapshot was recreated: ${uri}`,
  );
};

/** The status of a snapshot whose Job or Pod cannot be created or started, or undefined if it has not changed. */
export const blockedStatus = (
  observed: SnapshotObserved,
  message: string,
  base: Partial<EtcdSnapshotStatus> = { phase: 'Pending' },
): EtcdSnapshotStatus | undefined =>
  withCondition(
    observed,
    { status: 'False', reason: 'SnapshotJobWaiting', message },
    { ...base, ...markBlocked(observed.status, observed.now) },
  );

/** The agent's failures that other members or credentials may cure. */
const SOURCE_FAILURES: readonly string[] = ['NoSource', 'EtcdError'];
/** A new Job starts a new count of attempts, so a cluster that keeps changing would never let the snapshot fail. */
const RENEW_WITHIN_MS = 600_000;

/** A Job's template names the members and their Secrets, so its retries cannot follow a change of the cluster. */
const mayHaveOutdatedSource = ({ now, status }: SnapshotObserved, job: ObservedJob): boolean =>
  !job.isAgentRunning &&
  job.report.known &&
  !job.report.value.done &&
  SOURCE_FAILURES.includes(job.report.value.reason) &&
  now - Date.parse(status.startTime ?? '') < RENEW_WITHIN_MS;

const renewIfOutdated = (observed: SnapshotObserved): SnapshotStep => {
  const { step } = planSnapshot({ ...observed, job: undefined });
  return step.do === 'CreateJob' ? step : { do: 'Wait', recheckMs: RECHECK_MS };
};

const running = (observed: SnapshotObserved, job: ObservedJob): SnapshotDecision => {
  const began = job.createdAt;
  const base: Partial<EtcdSnapshotStatus> = {
    phase: 'Started',
    startTime: observed.status.startTime ?? new Date(began).toISOString(),
  };
  if (job.lingering !== undefined) return { step: { do: 'StopPod', pod: job.lingering }, status: undefined };
  if (job.lostNode !== undefined) {
    // The next Job finds the stored snapshot or aborts the incomplete upload.
    const message = `node ${job.lostNode}, on which the snapshot was being taken, is unreachable: retrying on another node`;
    return {
      step: { do: 'DeleteJob', uid: job.uid },
      status: withCondition(observed, { status: 'False', reason: 'SnapshotRunning', message }, base),
    };
  }
  if (job.waiting !== undefined)
    return { step: renewIfOutdated(observed), status: blockedStatus(observed, job.waiting, base) };
  const retried =
    job.report.known && !job.report.value.done ? `; the previous attempt failed: ${job.report.value.message}` : '';
  return {
    step: mayHaveOutdatedSource(observed, job) ? renewIfOutdated(observed) : { do: 'Wait', recheckMs: PROGRESS_MS },
    status: withCondition(
      observed,
      { status: 'False', reason: 'SnapshotRunning', message: `the snapshot is being taken${retried}` },
      {
        ...base,
        ...(retried === '' ? {} : { retrying: true }),
        ...newProgress(observed),
      },
    ),
  };
};

export const planSnapshot = (observed: SnapshotObserved): SnapshotDecision => {
  const { status, job, cluster } = observed;
  // The result is final, so an EtcdSnapshot is never taken twice. Deleting it leaves the stored snapshot in place.
  if (observed.deleting || FINAL_PHASES.has(status.phase ?? '')) return { step: { do: 'Nothing' }, status: undefined };

  if (job !== undefined && !job.deleting) {
    if (job.state === 'running') return running(observed, job);
    if (!job.report.known) {
      return job.state === 'failed'
        ? failed(observed, 'SnapshotFailed', describeJobFailure(job, status, job.report.why))
        : // The Job succeeded, but its report was lost. A new Job finds and reports the stored snapshot.
          {
            step: { do: 'DeleteJob', uid: job.uid },
            status: withCondition(
              observed,
              {
                status: 'False',
                reason: 'SnapshotRunning',
                message: `starting a new Job to find the stored snapshot: ${job.report.why}`,
              },
              {},
            ),
          };
    }
    const report = job.report.value;
    if (report.done) return complete(observed, report);
    return failed(observed, FAILURE_REASONS[report.reason] ?? 'SnapshotFailed', report.message);
  }

  if (observed.original !== undefined && job === undefined) return recreated(observed, observed.original);
  const { clusterRef } = observed.spec;
  const destination = readLocation(observed.spec.destination);
  if (destination.kind === 'unclear') return failed(observed, 'SnapshotFailed', `spec.destination ${destination.why}`);
  if (cluster === undefined || cluster.deleting) {
    return pending(observed, 'ClusterNotFound', `EtcdCluster ${clusterRef.name} does not exist in this namespace`);
  }
  if (cluster.paused) {
    return pending(
      observed,
      'ClusterPaused',
      `EtcdCluster ${clusterRef.name} is paused (replicas 0), so no member is running`,
    );
  }
  if (cluster.clusterID === undefined) {
    return pending(observed, 'NoSnapshotSource', `EtcdCluster ${clusterRef.name} has not bootstrapped yet`);
  }
  if (cluster.sources.length === 0) {
    return pending(observed, 'NoSnapshotSource', `no member of EtcdCluster ${clusterRef.name} is serving`);
  }
  if (observed.agentImage === undefined) return pending(observed, agentImageUnknown.reason, agentImageUnknown.message);
  if (job !== undefined) return { step: { do: 'Wait', recheckMs: 1_000 }, status: undefined };
  return {
    step: {
      do: 'CreateJob',
      destination,
      sources: cluster.sources,
      clusterID: cluster.clusterID,
      clusterUID: cluster.clusterUID,
      access: cluster.access,
    },
    status: undefined,
  };
};

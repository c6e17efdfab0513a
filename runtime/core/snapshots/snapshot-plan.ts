/**
 * Decides the next step for one EtcdSnapshot, and its status. A Job does the work, and can be made again at any time. It stores
 * the snapshot under a key with the UID of the EtcdSnapshot. So a second Job finds a snapshot that the first one has finished.
 */

import { equalJson } from '../../../api/equal-json.ts';
import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import { type ConditionValue, conditions } from '../cluster/conditions.ts';
import type { Fact, Instant } from '../cluster/fact.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import type { StoreLocation } from '../store/location.ts';
import type { SnapshotManifest } from '../store/manifest.ts';
import { readLocation } from '../store/stores.ts';

/** The report of the agent, from the termination message of its container. */
export type AgentReport =
  | {
      readonly done: true;
      readonly uri: string;
      readonly key: string;
      readonly manifest: SnapshotManifest;
      /** What the retention of the schedule has deleted. Undefined without a schedule. */
      readonly retention?: NonNullable<EtcdSnapshotStatus['retention']>;
    }
  | { readonly done: false; readonly reason: string; readonly message: string };

export type ObservedJob = {
  readonly uid: string;
  readonly deleting: boolean;
  readonly createdAt: Instant;
  readonly state: 'running' | 'complete' | 'failed';
  /** Why the Job failed, in the words of Kubernetes. */
  readonly message: string | undefined;
  /** The report of the newest Pod that has ended. Unknown if that Pod no longer exists. */
  readonly report: Fact<AgentReport>;
  /** Why its Pod does not start: image, volume or scheduling. */
  readonly waiting: string | undefined;
  /**
   * A node that does not answer, with a Pod of this Job that should end. The Job makes no other Pod until that node answers.
   */
  readonly lost: string | undefined;
};

export type SnapshotProgress = {
  readonly bytes: bigint;
  readonly expected: bigint;
  /** Speed of the present try. Undefined with an older agent. */
  readonly bytesPerSecond?: bigint | undefined;
};

export type ObservedSource = { readonly member: string; readonly url: string };

/** Names of the Secrets that a client of the members needs. The content of the Secrets is not here. */
export type MemberAccess = {
  /** The Secret with ca.crt. Undefined if clients connect without TLS. */
  readonly caSecret?: string;
  /** The Secret with tls.crt and tls.key, which the runtime shows to members. */
  readonly clientSecret?: string;
  /** The Secret with root's password. Undefined if etcd asks for none. */
  readonly rootSecret?: string;
};

export type ObservedCluster = {
  readonly clusterUID: string;
  /** etcd's cluster ID. Undefined before the cluster has formed. */
  readonly clusterID: string | undefined;
  readonly paused: boolean;
  readonly deleting: boolean;
  /** Members that are open to clients now. */
  readonly sources: readonly ObservedSource[];
  readonly access: MemberAccess;
};

export type SnapshotObserved = {
  readonly now: Instant;
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  readonly deleting: boolean;
  readonly spec: EtcdSnapshotSpec;
  readonly status: EtcdSnapshotStatus;
  readonly cluster: ObservedCluster | undefined;
  readonly job: ObservedJob | undefined;
  /** The agent reports this while it runs. */
  readonly progress: SnapshotProgress | undefined;
  /** The image with the agent. Undefined if the runtime does not know it. */
  readonly agentImage: string | undefined;
};

export type SnapshotStep =
  | { readonly do: 'Wait'; readonly recheckMs?: number }
  | {
      readonly do: 'CreateJob';
      readonly destination: StoreLocation;
      readonly sources: readonly ObservedSource[];
      readonly clusterID: string;
      readonly clusterUID: string;
      readonly access: MemberAccess;
    }
  /**
   * Deletes a Job whose Pod cannot end, or whose result is lost with its Pod. Another Job then finds the snapshot that this one
   * has stored, or aborts its upload.
   */
  | { readonly do: 'DeleteJob'; readonly uid: string }
  | { readonly do: 'Nothing' };

export type SnapshotDecision = {
  readonly step: SnapshotStep;
  /** Undefined if nothing has changed. */
  readonly status: EtcdSnapshotStatus | undefined;
};

const RECHECK_MS = 5_000;
/** How often the status shows new progress. Only people read it, and each write goes to every watcher. */
const PROGRESS_MS = 3_000;

const FINAL = new Set(['Complete', 'Failed']);

const failures: Record<string, Reason> = {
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

const withCondition = (
  observed: SnapshotObserved,
  said: ConditionValue,
  change: Partial<EtcdSnapshotStatus>,
): EtcdSnapshotStatus | undefined => {
  const next: EtcdSnapshotStatus = {
    ...observed.status,
    ...change,
    observedGeneration: observed.generation,
    conditions: conditions(observed.status.conditions, observed.now, observed.generation, { Ready: said }),
  };
  return equalJson(next, observed.status) ? undefined : next;
};

const seconds = (ms: number): string => `${Math.max(0, Math.round(ms / 1_000))}s`;

const pending = (observed: SnapshotObserved, reason: Reason, message: string): SnapshotDecision => ({
  step: { do: 'Wait', recheckMs: RECHECK_MS },
  status: withCondition(observed, { status: 'False', reason, message }, { phase: 'Pending' }),
});

/** Each write starts another pass, in which the agent tells a higher number. So recent progress stays as it is. */
const newProgress = (
  { progress, status, now }: SnapshotObserved,
  began: Instant,
): Pick<EtcdSnapshotStatus, 'progress'> => {
  if (progress === undefined || now - Date.parse(status.progress?.time ?? '') < PROGRESS_MS) return {};
  const bytes = Number(progress.bytes);
  const bytesPerSecond = Number(progress.bytesPerSecond ?? Math.round(bytes / Math.max(1, (now - began) / 1_000)));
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
  { uri, manifest, retention }: Extract<AgentReport, { done: true }>,
): SnapshotDecision => {
  const { progress: _, ...rest } = observed.status;
  const began = rest.startTime === undefined ? observed.now : Date.parse(rest.startTime);
  const ended = Date.parse(manifest.takenAt);
  return {
    step: { do: 'Nothing' },
    status: withCondition(
      { ...observed, status: rest },
      { status: 'True', reason: 'SnapshotStored', message: `stored and verified: ${uri}` },
      {
        phase: 'Complete',
        artifact: {
          uri,
          sizeBytes: Number(manifest.sizeBytes),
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
        ...present({ retention, agentImage: observed.agentImage }),
      },
    ),
  };
};

const running = (observed: SnapshotObserved, job: ObservedJob): SnapshotDecision => {
  const began = job.createdAt;
  const base: Partial<EtcdSnapshotStatus> = {
    phase: 'Started',
    startTime: observed.status.startTime ?? new Date(began).toISOString(),
  };
  if (job.lost !== undefined) {
    const message = `node ${job.lost}, on which the snapshot was being taken, does not answer: the runtime begins again on another node`;
    return {
      step: { do: 'DeleteJob', uid: job.uid },
      status: withCondition(observed, { status: 'False', reason: 'SnapshotRunning', message }, base),
    };
  }
  if (job.waiting !== undefined) {
    return {
      step: { do: 'Wait', recheckMs: RECHECK_MS },
      status: withCondition(observed, { status: 'False', reason: 'SnapshotJobWaiting', message: job.waiting }, base),
    };
  }
  const retried =
    job.report.known && !job.report.value.done ? `; the previous try failed: ${job.report.value.message}` : '';
  return {
    step: { do: 'Wait', recheckMs: PROGRESS_MS },
    status: withCondition(
      observed,
      { status: 'False', reason: 'SnapshotRunning', message: `the snapshot is being taken${retried}` },
      {
        ...base,
        ...newProgress(observed, began),
      },
    ),
  };
};

export const planSnapshot = (observed: SnapshotObserved): SnapshotDecision => {
  const { status, job, cluster } = observed;
  // A result is final: an EtcdSnapshot is never taken twice. The stored snapshot also stays when the EtcdSnapshot is deleted.
  if (observed.deleting || FINAL.has(status.phase ?? '')) return { step: { do: 'Nothing' }, status: undefined };

  if (job !== undefined && !job.deleting) {
    if (job.state === 'running') return running(observed, job);
    if (!job.report.known) {
      return job.state === 'failed'
        ? failed(observed, 'SnapshotFailed', `${job.message ?? 'its Job failed'}; ${job.report.why}`)
        : // The Job was successful, but its report is lost. Another Job finds the stored snapshot and reports it, without taking it again.
          {
            step: { do: 'DeleteJob', uid: job.uid },
            status: withCondition(
              observed,
              {
                status: 'False',
                reason: 'SnapshotRunning',
                message: `another Job looks for the stored snapshot: ${job.report.why}`,
              },
              {},
            ),
          };
    }
    const report = job.report.value;
    if (report.done) return complete(observed, report);
    return failed(observed, failures[report.reason] ?? 'SnapshotFailed', report.message);
  }

  const { clusterRef } = observed.spec;
  const destination = readLocation(observed.spec.destination);
  if (destination.kind === 'unclear') return failed(observed, 'SnapshotFailed', `spec.destination ${destination.why}`);
  if (cluster === undefined || cluster.deleting) {
    return pending(observed, 'ClusterNotFound', `there is no EtcdCluster ${clusterRef.name} in this namespace`);
  }
  if (cluster.paused) {
    return pending(observed, 'ClusterPaused', `EtcdCluster ${clusterRef.name} is paused (replicas 0): no member runs`);
  }
  if (cluster.clusterID === undefined) {
    return pending(observed, 'NoSnapshotSource', `EtcdCluster ${clusterRef.name} has not formed yet`);
  }
  if (cluster.sources.length === 0) {
    return pending(observed, 'NoSnapshotSource', `no member of EtcdCluster ${clusterRef.name} serves`);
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

/** Job and status helpers shared by the reconcilers of snapshots, restore tests and restores of keys. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { named } from '../../core/cluster/rule.ts';
import type { ObjectName } from '../../core/cluster/steps.ts';
import { JOB_OWNERS } from '../../core/snapshots/agent-job.ts';
import type { JobStep, ObservedAgentJob } from '../../core/snapshots/observed-job.ts';
import type { SnapshotProgress } from '../../core/snapshots/snapshot-plan.ts';
import { isKubeError, isRejection, type KubeObject, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type Cache, type ControllerContext, FIELD_MANAGER } from '../context.ts';
import {
  fetchSetupProblem,
  hasSidecar,
  hasTerminated,
  type OwnContainers,
  ownPhase,
  relevantContainers,
} from '../observe/helper-pods.ts';
import { milliseconds } from '../observe/metadata.ts';
import { fetchLatestWarning } from '../observe/warnings.ts';
import { patchStatus } from '../status-patch.ts';
import { contentHash } from '../template-hash.ts';

export type SnapshotContext = Pick<
  ControllerContext,
  'kube' | 'secrets' | 'clock' | 'log' | 'recordEvent' | 'installation'
> & {
  readonly caches: Pick<ControllerContext['caches'], 'quorums' | 'pods' | 'members'> & {
    readonly snapshots: Cache<EtcdSnapshot>;
    readonly jobs: Cache<Job>;
    /** Indexed by namespace, because several clusters can share a store's volume. */
    readonly archivers: Cache<Pod>;
    readonly schedules: Cache<EtcdSnapshotSchedule>;
  };
  readonly agentImage: string | undefined;
  /** Fetches the progress of the agent at this URL. Returns undefined if it does not respond. */
  readonly askProgress: (url: string, signal: AbortSignal) => Promise<SnapshotProgress | undefined>;
};

export const snapshotKind = resources.etcdsnapshots as Resource<EtcdSnapshot>;

/** Compares UIDs, because labels and names can be copied. */
export const isControlledBy = ({ metadata }: Stored<KubeObject>, kind: string, uid: string | undefined): boolean =>
  uid !== undefined &&
  metadata.ownerReferences?.some((owner) => owner.controller === true && owner.kind === kind && owner.uid === uid) ===
    true;

/** An EtcdSnapshot or an EtcdRestore. */
export type JobOwner = Stored<KubeObject> & {
  readonly spec: { readonly clusterRef: { readonly name: string } };
  readonly status?: { readonly phase?: string; readonly blockedSince?: string };
};

/** Returns the named Job if it belongs to this object rather than to an earlier one with the same name. */
export const getOwnedJob = (
  { caches }: SnapshotContext,
  { metadata: { namespace = '', uid } }: JobOwner,
  name: string,
): Stored<Job> | undefined => {
  const job = caches.jobs.get(namespace, name);
  return job !== undefined && JOB_OWNERS.some((kind) => isControlledBy(job, kind, uid)) ? job : undefined;
};

export const jobState = ({ status }: Stored<Job>): Pick<ObservedAgentJob, 'state' | 'message'> => {
  const condition = (type: string) =>
    status?.conditions?.find((entry) => entry.type === type && entry.status === 'True');
  const failure = condition('Failed');
  const state = condition('Complete') !== undefined ? 'complete' : failure !== undefined ? 'failed' : 'running';
  return { state, message: failure?.message };
};

export const listJobPods = async (
  ctx: SnapshotContext,
  { metadata: { namespace, uid } }: Stored<Job>,
  signal: AbortSignal,
): Promise<readonly Stored<Pod>[]> => {
  // Select by UID, because an earlier Job with the same name may have left a Pod on an unreachable node.
  const labelSelector = `batch.kubernetes.io/controller-uid=${uid}`;
  const { items } = await ctx.kube.list(resources.pods, { namespace, labelSelector, signal });
  // A tenant could put this label on another Pod, and the controller would connect to it and trust its report.
  return items.filter((pod) => isControlledBy(pod, 'Job', uid));
};

const newestPod = (pods: readonly Stored<Pod>[]): Stored<Pod> | undefined =>
  pods.toSorted(
    (a, b) => Date.parse(b.metadata.creationTimestamp ?? '') - Date.parse(a.metadata.creationTimestamp ?? ''),
  )[0];

/** Waiting reasons that are part of a normal Pod startup. */
const STARTING = ['ContainerCreating', 'PodInitializing'];

export const describeWaiting = async (
  ctx: SnapshotContext,
  pod: Stored<Pod>,
  own: OwnContainers,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const waiting = relevantContainers(pod, own)
    .map(({ state }) => state?.waiting)
    .find((waiting) => waiting?.reason !== undefined && !STARTING.includes(waiting.reason));
  if (waiting !== undefined) {
    return `${waiting.reason}${waiting.message === undefined ? '' : `: ${waiting.message}`}`;
  }
  return await fetchSetupProblem(ctx, pod, own, signal);
};

/** How long the Job controller gets to create a Pod before the Job's Events are read. */
const CREATE_GRACE_MS = 4_000;
/** A Job that has neither a Pod nor a warning is reported after this time. A queueing system may have suspended it. */
const SILENT_CREATE_MS = 25_000;

/**
 * Explains why a running Job has no active Pod. Its Events have the API server's response to the Job controller, for
 * which admission may decide differently than for a dry run by the operator.
 */
const describeMissingPod = async (
  { kube, clock }: SnapshotContext,
  { metadata, status }: Stored<Job>,
  pods: readonly Stored<Pod>[],
  signal: AbortSignal,
): Promise<string | undefined> => {
  const since = milliseconds((newestPod(pods)?.metadata ?? metadata).creationTimestamp) ?? clock.now();
  if (clock.now() - since < CREATE_GRACE_MS) return undefined;
  const isCurrent = (reason: string | undefined, at: number): boolean => reason === 'FailedCreate' && at >= since;
  const rejection = await fetchLatestWarning(kube, metadata, signal, isCurrent);
  // Omit the Pod's random name, which would change the status on every attempt.
  if (rejection !== undefined)
    return `Job ${metadata.name} cannot create its Pod: ${rejection.replace(/^Error creating: (pods? "[^"]*" is )?/i, '')}`;
  const isFirstAttempt = pods.length === 0 && (status?.failed ?? 0) === 0;
  return isFirstAttempt && clock.now() - since >= SILENT_CREATE_MS
    ? `Job ${metadata.name} has not created a Pod: see its Events`
    : undefined;
};

/** The `activeDeadlineSeconds` that makes the kubelet stop a Pod now. */
const EXPIRED = 1;

export type JobObservation = {
  readonly job: ObservedAgentJob;
  /** The Pod with the Job's result: one that succeeded, or else the newest that failed. */
  readonly ended: Stored<Pod> | undefined;
  readonly current: Stored<Pod> | undefined;
};

export const observeJob = async (
  ctx: SnapshotContext,
  job: Stored<Job>,
  own: OwnContainers,
  signal: AbortSignal,
): Promise<JobObservation> => {
  const pods = await listJobPods(ctx, job, signal);
  const inPhase = (...phases: readonly string[]) => pods.filter((pod) => phases.includes(ownPhase(pod, own)));
  const succeeded = newestPod(inPhase('Succeeded'));
  const current = newestPod(inPhase('Pending', 'Running'));
  const lingering = inPhase('Failed').find(
    (pod) =>
      hasSidecar(pod, own) &&
      !hasTerminated(pod) &&
      pod.metadata.deletionTimestamp === undefined &&
      pod.spec?.activeDeadlineSeconds !== EXPIRED,
  );
  const { state, message } = jobState(job);
  const isRunning = succeeded === undefined && state === 'running' && lingering === undefined;
  const waiting = !isRunning
    ? undefined
    : current === undefined
      ? await describeMissingPod(ctx, job, pods, signal)
      : await describeWaiting(ctx, current, own, signal);
  return {
    job: {
      uid: job.metadata.uid,
      deleting: job.metadata.deletionTimestamp !== undefined,
      createdAt: milliseconds(job.metadata.creationTimestamp) ?? ctx.clock.now(),
      state: succeeded === undefined ? state : 'complete',
      message,
      waiting,
      lingering: lingering === undefined ? undefined : named(lingering.metadata),
    },
    ended: succeeded ?? newestPod(inPhase('Failed')),
    current,
  };
};

export const writeStatus = (
  { kube, caches }: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  status: EtcdSnapshotStatus,
  signal: AbortSignal,
): Promise<void> => patchStatus(kube, snapshotKind, caches.snapshots, snapshot, status, signal);

/** How often the controller checks whether the cause of a blocked Job is gone. */
export const BLOCKED_RECHECK_MS = 10_000;

/** Each check lists Pods and Events, and one cause can block the snapshots of a whole fleet for hours. */
const blockedRecheckMs = ({ clock }: SnapshotContext, { status }: JobOwner): number => {
  const blockedMs = clock.now() - (milliseconds(status?.blockedSince) ?? clock.now());
  return Math.min(6 * BLOCKED_RECHECK_MS, Math.max(BLOCKED_RECHECK_MS, Math.round(blockedMs / 10)));
};

/**
 * Creates the Job. If it exists but is stuck, it is replaced once its template is outdated, because the user may
 * have fixed the cause in the EtcdCluster or a policy and a Job's template is immutable.
 */
export const startJob = async (
  ctx: SnapshotContext,
  owner: JobOwner,
  job: Job,
  signal: AbortSignal,
): Promise<{ readonly requeueAfterMs: number; readonly rejection?: string }> => {
  const { namespace = '', name = '', annotations } = job.metadata ?? {};
  const hash = contentHash(job.spec?.template);
  const blocked = getOwnedJob(ctx, owner, name)?.metadata;
  if (blocked?.annotations?.[ANNOTATIONS.jobTemplate] === hash) return { requeueAfterMs: blockedRecheckMs(ctx, owner) };
  if (blocked !== undefined) {
    await executeJobStep(ctx, { namespace, name }, { do: 'DeleteJob', uid: blocked.uid }, signal);
    return { requeueAfterMs: 1_000 };
  }
  const hashed = {
    ...job,
    metadata: { ...job.metadata, annotations: { ...annotations, [ANNOTATIONS.jobTemplate]: hash } },
  };
  try {
    ctx.caches.jobs.observe(await ctx.kube.create(resources.jobs, hashed, { signal, fieldManager: FIELD_MANAGER }));
    return { requeueAfterMs: 0 };
  } catch (error) {
    if (isRejection(error)) return { requeueAfterMs: blockedRecheckMs(ctx, owner), rejection: error.message };
    if (!isKubeError(error, 'AlreadyExists')) throw error;
    const existing = await ctx.kube.get({ resource: resources.jobs, namespace, name }, { signal });
    const ownKind = job.metadata?.ownerReferences?.[0]?.kind;
    // The Job of a deleted owner is about to be garbage collected.
    if (existing === undefined || existing.metadata.ownerReferences?.some(({ kind }) => kind === ownKind))
      return { requeueAfterMs: 1_000 };
    const rejection = `Job ${name} already exists but does not belong to this ${ownKind === 'EtcdRestore' ? 'restore' : 'snapshot'}: delete it if nothing uses it`;
    return { requeueAfterMs: blockedRecheckMs(ctx, owner), rejection };
  }
};

/** The requeue delay after a write conflict. */
export const CONFLICT_RETRY_MS = 200;

/**
 * Returns false if the write failed because the object was changed or deleted in the meantime, in which case the caller
 * requeues.
 */
export const tryWrite = async (write: Promise<unknown>): Promise<boolean> => {
  try {
    await write;
    return true;
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return false;
    throw error;
  }
};

/**
 * Stops a Pod by giving it a deadline that has passed. Unlike a deletion, this keeps the agent's report and logs. The
 * Job then applies its failure policy and backoff limit to the agent's exit code.
 */
const stopPod = async (
  { kube }: SnapshotContext,
  namespace: string,
  { name, uid }: ObjectName,
  signal: AbortSignal,
): Promise<void> => {
  const ref = { resource: resources.pods, namespace, name };
  try {
    const patch = { metadata: { uid }, spec: { activeDeadlineSeconds: EXPIRED } };
    await kube.mergePatch(ref, patch, { signal, fieldManager: FIELD_MANAGER });
  } catch (error) {
    // The deadline moves the Pod into the quota scope Terminating, which may be full.
    if (isRejection(error)) await kube.delete(ref, { uid, signal });
    else if (!isKubeError(error, 'NotFound', 'Conflict')) throw error;
  }
};

/**
 * Executes any step other than creating a Job. Returns the requeue delay in milliseconds, or undefined if no requeue is
 * needed.
 */
export const executeJobStep = async (
  ctx: SnapshotContext,
  job: { readonly namespace: string; readonly name: string },
  step: JobStep,
  signal: AbortSignal,
): Promise<number | undefined> => {
  if (step.do === 'Wait') return step.recheckMs;
  if (step.do === 'Nothing') return undefined;
  if (step.do === 'StopPod') {
    await stopPod(ctx, job.namespace, step.pod, signal);
    return 1_000;
  }
  // `Background` also deletes the Job's Pods, which would otherwise keep their volumes in use.
  const options = { uid: step.uid, propagationPolicy: 'Background', signal } as const;
  await ctx.kube.delete({ resource: resources.jobs, ...job }, options);
  return 1_000;
};

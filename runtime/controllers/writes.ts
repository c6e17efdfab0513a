/**
 * The Kubernetes writes shared by the step handlers (see `execute.ts`). Each is idempotent and has a UID or resource
 * version precondition.
 */

import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember, EtcdMemberResourceRef, EtcdMemberStatus } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS, MEMBER_FINALIZER } from '../../api/names.ts';
import { formatRetainedMember, formatRetainedUntil } from '../../api/retained-volume.ts';
import type { Observed, ObservedMember } from '../core/cluster/observed.ts';
import { type ClusterState, classify } from '../core/cluster/state.ts';
import type { ObjectName, Retention } from '../core/cluster/steps.ts';
import type { Refused } from '../core/evaluate.ts';
import type { Decision } from '../core/plan.ts';
import { withPastChange } from '../core/report/past-changes.ts';
import { quorumStatus } from '../core/report/report.ts';
import { isKubeError, KubeError, type KubeObject, type Resource, resources, type Stored } from '../ports/kube.ts';
import { type Cache, type ControllerContext, FIELD_MANAGER, kinds } from './context.ts';
import { incarnationKey, rememberDeletion } from './process-state.ts';
import { buildMergePatch } from './status-patch.ts';

export const DONE: Outcome = { was: 'done' };
/**
 * The outcome of a step that deletes objects. The watch event triggers the next reconcile, whereas an immediate requeue
 * would only repeat the step.
 */
export const DELETION_REQUESTED: Outcome = { was: 'done', recheckMs: 200 };

export type Outcome =
  /** The step succeeded. Requeue immediately, or after `recheckMs`. */
  | { readonly was: 'done'; readonly recheckMs?: number }
  /** The step cannot run yet. Retry after `recheckMs`. A brief wait is not worth a status write. */
  | { readonly was: 'requeue'; readonly recheckMs: number; readonly why: string; readonly isBrief?: true }
  /** The API server or etcd rejected the step. The reconcile reports the error and requeues with a longer delay. */
  | { readonly was: 'refused'; readonly cause: Refused; readonly isTransient?: boolean };

export type StepContext = {
  readonly ctx: ControllerContext;
  readonly decision: Decision;
  readonly observed: Observed;
  readonly signal: AbortSignal;
};

/** The member with the settings for its next Pod, which may not be those of its EtcdMember. */
export const memberToStart = (
  { decision }: StepContext,
  { name }: Pick<ObjectName, 'name'>,
): ObservedMember | undefined => decision.clusterState.slots.find(({ member }) => member.name === name)?.member;

/** Stores the object returned by a write in the cache, so that the next reconcile sees this one's changes. */
export const updateCache = <T extends KubeObject>(cache: Cache<T>, object: Stored<T>): void => cache.observe(object);

export const patchPod = async (
  { ctx, observed, signal }: StepContext,
  pod: ObjectName,
  metadata: Record<string, unknown>,
): Promise<void> => {
  try {
    updateCache(
      ctx.caches.pods,
      await ctx.kube.mergePatch<Pod>(
        { resource: resources.pods, namespace: observed.namespace, name: pod.name },
        { metadata: { uid: pod.uid, ...metadata } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    // The next reconcile will observe that the Pod was deleted.
    if (!isKubeError(error, 'NotFound')) throw error;
  }
};

/** Returns false if the volume does not exist, and throws on any other error. */
export const patchVolume = async (
  { ctx, observed, signal }: StepContext,
  { name, uid }: ObjectName,
  metadata: Record<string, unknown>,
): Promise<boolean> => {
  try {
    updateCache(
      ctx.caches.volumes,
      await ctx.kube.mergePatch<PersistentVolumeClaim>(
        { resource: resources.persistentvolumeclaims, namespace: observed.namespace, name },
        { metadata: { uid, ...metadata } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
    return true;
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error;
    return false;
  }
};

/**
 * Raises the volume's revision floor, below which its member must never start, to the highest observed revision. It
 * never lowers it.
 */
export const raiseRevisionFloor = async (stepCtx: StepContext, volume: string): Promise<void> => {
  const { revisions } = stepCtx.ctx.state;
  const { members, quorum, namespace } = stepCtx.observed;
  const key = incarnationKey(namespace, volume);
  const present = members.flatMap(({ volumes }) => volumes).find(({ name }) => name === volume);
  if (present?.unserved === 'recreated') {
    if (quorum === undefined) return;
    // The revision was seen on the original. A floor would stop the member, whereas `ifExists` lets the user decide.
    if (quorum.spec.backup !== undefined) revisions.delete(key);
  }
  const highest = revisions.get(key);
  if (highest === undefined || present === undefined || highest <= (present.revisionFloor ?? -1n)) return;
  if (present.memberID === undefined) return;
  await patchVolume(stepCtx, present, { annotations: { [ANNOTATIONS.revisionFloor]: String(highest) } });
};

export const deleteObject = async (
  { ctx, observed, signal }: StepContext,
  resource: Resource,
  { name, uid }: ObjectName,
  gracePeriodSeconds?: number,
): Promise<void> => {
  const done = await ctx.kube.delete(
    { resource, namespace: observed.namespace, name },
    { uid, gracePeriodSeconds, signal },
  );
  if (done !== 'conflict') rememberDeletion(ctx.state, uid);
};

export const deleteAll = async (
  stepCtx: StepContext,
  resource: Resource,
  objects: readonly ObjectName[],
): Promise<void> => {
  await Promise.all(objects.map((object) => deleteObject(stepCtx, resource, object)));
};

/**
 * Replaces the EtcdQuorum's status. The write conflicts if the object has changed since this reconcile read it, so two
 * processes can never both record a bootstrap attempt or an operation.
 */
export const writeQuorumStatus = async (
  { ctx, observed, signal }: Pick<StepContext, 'ctx' | 'observed' | 'signal'>,
  status: EtcdQuorumStatus,
): Promise<void> => {
  const stored = ctx.caches.quorums.get(observed.namespace, observed.cluster);
  if (stored === undefined)
    throw new KubeError('NotFound', `EtcdQuorum ${observed.namespace}/${observed.cluster} not found`);
  updateCache(
    ctx.caches.quorums,
    await ctx.kube.mergePatch<EtcdQuorum>(
      { resource: kinds.quorums, namespace: observed.namespace, name: observed.cluster },
      {
        // Use the version that the planner saw, because the cache may hold a newer one by now.
        metadata: {
          uid: stored.metadata.uid,
          resourceVersion: observed.quorum?.resourceVersion ?? stored.metadata.resourceVersion,
        },
        status: buildMergePatch(stored.status ?? {}, status),
      },
      { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

export const writeMemberStatus = async (
  { ctx, observed, signal }: Pick<StepContext, 'ctx' | 'observed' | 'signal'>,
  member: ObjectName,
  status: EtcdMemberStatus,
): Promise<void> => {
  const stored = ctx.caches.members.get(observed.namespace, member.name);
  if (stored === undefined || stored.metadata.uid !== member.uid) return;
  try {
    updateCache(
      ctx.caches.members,
      await ctx.kube.mergePatch<EtcdMember>(
        { resource: kinds.members, namespace: observed.namespace, name: member.name },
        {
          // The API server ignores the UID in a write to a custom resource's status. Without the resource version, a
          // member that Crossplane has recreated under the same name would get the deleted member's status.
          metadata: { uid: member.uid, resourceVersion: stored.metadata.resourceVersion },
          status: buildMergePatch(stored.status ?? {}, status),
        },
        { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error;
  }
};

/** The fields to write; undefined removes a field. */
export type QuorumChange = { readonly [Field in keyof EtcdQuorumStatus]?: EtcdQuorumStatus[Field] | undefined };

/**
 * Merges the reconcile's status report into a status change, because a separate write would use more of the
 * EtcdCluster's circuit-breaker budget.
 */
const reportedStatus = (decision: Decision, clusterState: ClusterState, change: QuorumChange): EtcdQuorumStatus => {
  const { quorum } = clusterState;
  const withoutUndefined = (status: QuorumChange): EtcdQuorumStatus =>
    Object.fromEntries(Object.entries(status).filter(([, value]) => value !== undefined));
  if (quorum === undefined) return withoutUndefined(change);
  const changed = { ...quorum, status: withoutUndefined({ ...quorum.status, ...change }) };
  // After a recovery or restore, the slots hold different members. Classify them again, because against the old status
  // they would be reported as foreign or lost.
  const isSwitched =
    clusterState.clusterID !== undefined &&
    (changed.status.clusterID !== clusterState.clusterID ||
      (quorum.status.operation?.kind === 'RestoreInPlace' && changed.status.operation === undefined));
  const after = isSwitched
    ? classify({ ...clusterState.observed, quorum: changed })
    : { ...clusterState, quorum: changed };
  const report = quorumStatus({ ...decision, clusterState: after });
  return withoutUndefined({ ...(report?.status ?? changed.status), ...change });
};

/**
 * Writes a status change to the EtcdQuorum. Pass `clusterState` if the step itself has changed the state that the
 * planner saw.
 */
export const patchQuorumStatus = (
  stepCtx: StepContext,
  change: QuorumChange,
  clusterState: ClusterState = stepCtx.decision.clusterState,
): Promise<void> => {
  const { ctx, decision } = stepCtx;
  return writeQuorumStatus(
    stepCtx,
    withPastChange(decision, reportedStatus(decision, clusterState, change), ctx.traceID),
  );
};

/**
 * Applies the EtcdMember's finalizer, the references to its Pod and volume, and the EtcdCluster's UID in one request.
 * This must happen before the Pod and volume are created, because the finalizer ensures that they are cleaned up.
 */
export const reserveSlot = async (
  stepCtx: StepContext,
  member: ObjectName,
  refs: readonly EtcdMemberResourceRef[],
): Promise<void> => {
  const { ctx, observed, signal, decision } = stepCtx;
  const clusterUID =
    decision.clusterState.quorum?.controllerUID ??
    observed.members.find(({ name }) => name === member.name)?.firstClusterUID;
  updateCache(
    ctx.caches.members,
    await ctx.kube.apply<EtcdMember>(
      kinds.members,
      {
        apiVersion: API_VERSION,
        kind: 'EtcdMember',
        metadata: {
          name: member.name,
          namespace: observed.namespace,
          uid: member.uid,
          finalizers: [MEMBER_FINALIZER],
          ...(clusterUID === undefined ? {} : { annotations: { [ANNOTATIONS.clusterUID]: clusterUID } }),
        },
        spec: { resourceRefs: [...refs] },
      } as unknown as EtcdMember,
      { fieldManager: FIELD_MANAGER, force: true, signal },
    ),
  );
};

export const createIfAbsent = async <T extends KubeObject>(
  { ctx, signal }: StepContext,
  resource: Resource<T>,
  cache: Cache<T>,
  object: T,
): Promise<void> => {
  try {
    updateCache(cache, await ctx.kube.create(resource, object, { signal, fieldManager: FIELD_MANAGER }));
  } catch (error) {
    // Names are never reused, so an earlier attempt of this step created the object.
    if (!isKubeError(error, 'AlreadyExists')) throw error;
  }
};

/**
 * Retains a volume by removing its cluster label, which detaches it from its member. If `of` is set, a later cluster
 * with the same name can resume from it.
 */
export const retainVolume = (
  stepCtx: StepContext,
  volume: ObjectName,
  { until, finalSnapshot = '', of }: Partial<Retention> = {},
): Promise<boolean> =>
  patchVolume(stepCtx, volume, {
    labels: {
      [LABELS.cluster]: null,
      [LABELS.retained]: stepCtx.observed.cluster,
      [LABELS.retainedUntil]: until === undefined ? null : formatRetainedUntil(until),
    },
    annotations: {
      [ANNOTATIONS.finalSnapshot]: finalSnapshot,
      ...(of === undefined ? {} : { [ANNOTATIONS.retainedMember]: formatRetainedMember(of) }),
    },
  });

export const deletePods = async (
  stepCtx: StepContext,
  pods: readonly ObjectName[],
  gracePeriodSeconds?: number,
): Promise<void> => {
  await Promise.all(
    pods.map(async (pod) => {
      await raiseRevisionFloor(stepCtx, pod.name);
      await deleteObject(stepCtx, resources.pods, pod, gracePeriodSeconds);
    }),
  );
};

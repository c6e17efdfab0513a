/** Reconciles EtcdDefragPolicies. */
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdDefragPolicy, EtcdDefragPolicyStatus } from '../../../api/generated/etcddefragpolicy.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type PolicyObserved, planPolicy } from '../../core/defragmentation/policy.ts';
import { isKubeError, isRejection, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type Cache, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';
import { milliseconds } from '../observe/metadata.ts';
import { patchStatus } from '../status-patch.ts';
import { defragKind } from './status.ts';

export const defragPolicyKind = resources.etcddefragpolicies as Resource<EtcdDefragPolicy>;

export type DefragPolicyContext = Pick<ControllerContext, 'kube' | 'clock' | 'recordEvent'> & {
  readonly caches: Pick<ControllerContext['caches'], 'defrags'> & { readonly defragPolicies: Cache<EtcdDefragPolicy> };
  readonly timesOf: (schedule: string, timeZone: string | undefined, now: number) => PolicyObserved['times'];
};

/** Returns the owner reference to the EtcdDefragPolicy that created this EtcdDefrag. */
export const policyOf = ({ metadata }: Stored<EtcdDefrag>) =>
  metadata.ownerReferences?.find(({ kind, controller }) => kind === 'EtcdDefragPolicy' && controller === true);

const NAME_CONFLICT_RETRY_MS = 60_000;

const observe = (ctx: DefragPolicyContext, policy: Stored<EtcdDefragPolicy>): PolicyObserved => {
  const { metadata, spec, status = {} } = policy;
  const now = ctx.clock.now();
  return {
    now,
    name: metadata.name,
    generation: metadata.generation ?? 0,
    createdAt: milliseconds(metadata.creationTimestamp) ?? now,
    spec,
    status,
    times: ctx.timesOf(spec.schedule, undefined, now),
    runs: ctx.caches.defrags
      .byIndex(clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterRef.name }))
      .filter((defrag) => policyOf(defrag)?.uid === metadata.uid && defrag.metadata.deletionTimestamp === undefined)
      .map((defrag) => ({
        name: defrag.metadata.name,
        uid: defrag.metadata.uid,
        createdAt: milliseconds(defrag.metadata.creationTimestamp) ?? now,
        status: defrag.status ?? {},
      })),
  };
};

const buildDefrag = ({ metadata, spec }: Stored<EtcdDefragPolicy>, name: string): EtcdDefrag => ({
  apiVersion: API_VERSION,
  kind: 'EtcdDefrag',
  metadata: {
    name,
    namespace: metadata.namespace ?? '',
    ownerReferences: [
      { apiVersion: API_VERSION, kind: 'EtcdDefragPolicy', name: metadata.name, uid: metadata.uid, controller: true },
    ],
  },
  spec: {
    clusterRef: spec.clusterRef,
    ...omitUndefined({ rule: spec.rule, ttlSecondsAfterFinished: spec.ttlSecondsAfterFinished }),
  },
});

const updatePolicyStatus = async (
  ctx: DefragPolicyContext,
  policy: Stored<EtcdDefragPolicy>,
  status: EtcdDefragPolicyStatus,
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, namespace = '' } = policy.metadata;
  await patchStatus(ctx.kube, defragPolicyKind, ctx.caches.defragPolicies, policy, status, signal);
  const isActive = ({ type }: { readonly type: string }): boolean => type === 'Active';
  const active = status.conditions?.find(isActive);
  if (active === undefined || active.reason === policy.status?.conditions?.find(isActive)?.reason) return;
  ctx.recordEvent(
    { kind: 'EtcdDefragPolicy', name, namespace, uid },
    {
      type: active.reason === 'ScheduleInvalid' || active.reason === 'WriteRefused' ? 'Warning' : 'Normal',
      reason: active.reason as Reason,
      message: active.message ?? '',
      action: 'Schedule',
    },
  );
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileDefragPolicy = async (
  ctx: DefragPolicyContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { kube, caches } = ctx;
  const policy = caches.defragPolicies.get(namespace, name);
  if (policy === undefined || policy.metadata.deletionTimestamp !== undefined) return undefined;
  const observed = observe(ctx, policy);
  let { step, status } = planPolicy(observed);
  try {
    if (step.do === 'Begin') {
      try {
        caches.defrags.observe(
          await kube.create(defragKind, buildDefrag(policy, step.name), { signal, fieldManager: FIELD_MANAGER }),
        );
        return 0;
      } catch (error) {
        // Either the cache is stale and the watch event will trigger a reconcile, or a user created an EtcdDefrag with
        // this name.
        if (isKubeError(error, 'AlreadyExists')) return NAME_CONFLICT_RETRY_MS;
        if (!isRejection(error)) throw error;
        ({ step, status } = planPolicy({ ...observed, rejection: error.message }));
      }
    }
    if (step.do === 'Forget') {
      for (const run of step.runs) {
        await kube.delete({ resource: defragKind, namespace, name: run.name }, { uid: run.uid, signal });
      }
      return 1_000;
    }
    if (status !== undefined) await updatePolicyStatus(ctx, policy, status, signal);
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return 200;
    throw error;
  }
  return step.do === 'Wait' ? step.recheckMs : 0;
};

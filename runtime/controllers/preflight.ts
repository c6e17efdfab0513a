/**
 * Plans until a step passes the checks before its execution: the limit on rollouts, the invariants, and a dry run of the
 * Pods and volumes that replace those it stops. The dry runs change nothing, so `kubectl etcd plan` uses them too.
 */

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { wait } from '../core/cluster/hold.ts';
import type { Observed } from '../core/cluster/observed.ts';
import { RETRY_MS } from '../core/cluster/rule.ts';
import type { Step } from '../core/cluster/steps.ts';
import { isAction, isHold } from '../core/cluster/steps.ts';
import type { Attempts } from '../core/evaluate.ts';
import { findViolation } from '../core/invariants.ts';
import { type Decision, plan } from '../core/plan.ts';
import { fitsAfterRelease, isQuotaExceeded } from '../core/pods/resource-quota.ts';
import { placementConflict } from '../core/pods/scheduling.ts';
import { listSuccessors } from '../core/step-traits.ts';
import { type Refusal, type Successors, stepAfterRefusal, withRejection } from '../core/successors.ts';
import {
  isKubeError,
  isRejection,
  isWebhookDown,
  type Kube,
  type KubeObject,
  type Resource,
  resources,
} from '../ports/kube.ts';
import type { ControllerContext } from './context.ts';
import { clusterKey } from './context.ts';
import { nodesOfVolume } from './observe/nodes.ts';

const VETOED_RECHECK_MS = 5_000;

/** The Pods returned by the dry run, and the reason if an object was rejected. */
export type Admission = { readonly admitted: readonly Pod[]; readonly refusal?: Refusal };

/**
 * Creates each object in a dry run, which applies validation, LimitRanges, Pod Security, admission policies, webhooks
 * and quotas.
 */
export const checkAdmission = async (
  kube: Kube,
  { namespace, pods, volumes, replaced }: Successors,
  signal: AbortSignal,
): Promise<Admission> => {
  const getAll = async <T extends KubeObject>(resource: Resource<T>, names: readonly string[]): Promise<T[]> => {
    const found = await Promise.all(names.map((name) => kube.get({ resource, namespace, name }, { signal })));
    return found.filter((object) => object !== undefined);
  };
  /** Returns no object if it fits the ResourceQuota only after the replaced objects are deleted. */
  const submit = async <T extends KubeObject>(resource: Resource<T>, object: T): Promise<T[]> => {
    try {
      return [await kube.dryRunCreate(resource, object, { signal })];
    } catch (error) {
      if (!isKubeError(error) || !isQuotaExceeded(error.message)) throw error;
      const released = {
        pods: await getAll(resources.pods, replaced.pods),
        volumes: await getAll(resources.persistentvolumeclaims, replaced.volumes),
      };
      if (!fitsAfterRelease(error.message, released)) throw error;
      return [];
    }
  };
  const admitted: Pod[] = [];
  try {
    for (const volume of volumes) await submit(resources.persistentvolumeclaims, volume);
    for (const pod of pods) admitted.push(...(await submit(resources.pods, pod)));
    return { admitted };
  } catch (error) {
    // An RBAC error is not a rejection of the object: the plugin's user may lack a permission that the operator has.
    if (!isRejection(error) || /cannot (create|get) resource/.test(error.message)) throw error;
    return {
      admitted,
      refusal: { reason: 'PodRefused', message: error.message, ...(isWebhookDown(error) ? { isTransient: true } : {}) },
    };
  }
};

/** Admission may add tolerations, so a Pod whose admitted spec is unknown is assumed to tolerate every taint. */
const specForScheduling = ({ metadata, spec }: Pod, admitted: readonly Pod[]): PodSpec =>
  admitted.find((pod) => pod.metadata?.name === metadata?.name)?.spec ?? {
    containers: [],
    ...spec,
    tolerations: [{ operator: 'Exists' }],
  };

/** Checks each Pod's scheduling constraints against the nodes to which its bound volumes are restricted. */
export const checkPlacement = async (
  kube: Kube,
  { namespace, pods }: Successors,
  admitted: readonly Pod[],
  signal: AbortSignal,
): Promise<Refusal | undefined> => {
  for (const spec of pods.map((pod) => specForScheduling(pod, admitted))) {
    for (const name of spec.volumes?.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []) ?? []) {
      const volume = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
      const bound = volume?.spec?.volumeName ?? '';
      const found = bound === '' ? undefined : await nodesOfVolume(kube, bound, signal);
      const conflict = found?.known && found.value !== undefined ? placementConflict(spec, found.value) : undefined;
      if (conflict !== undefined) return { reason: 'Unschedulable', message: `volume ${name} ${conflict}` };
    }
  }
  return undefined;
};

/** The step to execute, or the observation with which to plan again. */
type Verdict = { readonly step: Step; readonly observed?: Observed | undefined };

const checkSuccessors = async (
  { kube, installation }: ControllerContext,
  { clusterState, step }: Decision,
  signal: AbortSignal,
): Promise<Verdict> => {
  const successors = listSuccessors(clusterState, step, installation);
  if (successors === undefined) return { step };
  try {
    const admission = await checkAdmission(kube, successors, signal);
    const refusal = admission.refusal ?? (await checkPlacement(kube, successors, admission.admitted, signal));
    if (refusal === undefined) return { step };
    const instead = stepAfterRefusal(clusterState, step, successors, refusal);
    const hasWayOn = isAction(instead) && instead !== step;
    return { step: instead, observed: hasWayOn ? undefined : withRejection(clusterState, step, successors, refusal) };
  } catch (error) {
    if (!isKubeError(error) || signal.aborted) throw error;
    // Throwing would skip the status update, and the cluster would stall without a visible cause.
    const message = `no member will be stopped until the new Pod for ${successors.member} can be checked: ${error.message}`;
    return { step: step.do === 'BringUp' ? step : wait('WriteRefused', message, RETRY_MS) };
  }
};

const checkStep = async (ctx: ControllerContext, decision: Decision, signal: AbortSignal): Promise<Verdict> => {
  let observed: Observed | undefined;
  const check = async (): Promise<Decision> => {
    const verdict = await checkSuccessors(ctx, decision, signal);
    observed = verdict.observed;
    return { ...decision, step: verdict.step };
  };
  const { step } = await (ctx.limitRollouts?.(decision, check, signal) ?? check());
  const violation = observed === undefined ? findViolation(decision.clusterState, step) : undefined;
  if (violation === undefined) return { step, observed };
  const { namespace, cluster: name } = decision.clusterState.observed;
  const fields = {
    cluster: clusterKey({ namespace, name }),
    rule: decision.rule,
    step: step.do,
    seen: decision.sketch,
  };
  ctx.log.error({ ...fields, veto: violation, detail: step }, 'step vetoed');
  const message = `${step.do}: ${violation}`;
  return { step: { do: 'AskHuman', reason: 'InvariantBroken', message, recheckMs: VETOED_RECHECK_MS } };
};

/**
 * Plans until a step passes its checks: the members that it stops can start again, not too many clusters are rolling out,
 * and it violates no invariant. A step that fails them becomes a hold of its rule, so the other rules go on. This ends,
 * because each round withholds one more rule or rejects one more revision.
 */
export const planChecked = async (
  ctx: ControllerContext,
  observed: Observed,
  attempts: Attempts,
  signal: AbortSignal,
): Promise<Decision> => {
  const decision = plan(observed, attempts);
  const verdict = await checkStep(ctx, decision, signal);
  if (verdict.observed !== undefined) return planChecked(ctx, verdict.observed, attempts, signal);
  const { step } = verdict;
  if (!isAction(decision.step) || !isHold(step)) return { ...decision, step };
  return planChecked(ctx, observed, { ...attempts, withheld: { ...attempts.withheld, [decision.rule]: step } }, signal);
};

/**
 * Checks with the API server that the Pods and volumes replacing those a step stops could start. It changes nothing, so
 * `kubectl etcd plan` uses it too.
 */

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { RETRY_MS, wait } from '../core/cluster/rule.ts';
import { hasSettingsOf } from '../core/cluster/settings.ts';
import { isAction } from '../core/cluster/steps.ts';
import { type Decision, plan } from '../core/plan.ts';
import { fitsAfterRelease, isQuotaExceeded } from '../core/pods/resource-quota.ts';
import { placementConflict } from '../core/pods/scheduling.ts';
import { listSuccessors } from '../core/step-traits.ts';
import { type Refusal, type Successors, stepAfterRefusal } from '../core/successors.ts';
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
import { nodesOfVolume } from './observe/nodes.ts';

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
    for (const name of spec.volumes?.flatMap((one) => one.persistentVolumeClaim?.claimName ?? []) ?? []) {
      const volume = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
      const bound = volume?.spec?.volumeName ?? '';
      const found = bound === '' ? undefined : await nodesOfVolume(kube, bound, signal);
      const conflict = found?.known && found.value !== undefined ? placementConflict(spec, found.value) : undefined;
      if (conflict !== undefined) return { reason: 'Unschedulable', message: `volume ${name} ${conflict}` };
    }
  }
  return undefined;
};

const checkSuccessors = async (
  { kube, installation }: ControllerContext,
  decision: Decision,
  signal: AbortSignal,
): Promise<Decision> => {
  const { clusterState, step } = decision;
  const successors = listSuccessors(clusterState, step, installation);
  if (successors === undefined) return decision;
  try {
    const admission = await checkAdmission(kube, successors, signal);
    const refusal = admission.refusal ?? (await checkPlacement(kube, successors, admission.admitted, signal));
    return refusal === undefined
      ? decision
      : { ...decision, step: stepAfterRefusal(clusterState, step, successors, refusal) };
  } catch (error) {
    if (!isKubeError(error) || signal.aborted) throw error;
    // Throwing would skip the status update, and the cluster would stall without a visible cause.
    const message = `no member will be stopped until the new Pod for ${successors.member} can be checked: ${error.message}`;
    return { ...decision, step: wait('WriteRefused', message, RETRY_MS) };
  }
};

/** A rejected change that no member has got yet must not hold up a restart for other reasons, such as a new CA. */
const restartWithoutChange = ({ clusterState }: Decision, failedRules: readonly string[]): Decision | undefined => {
  const { change, occupied, observed } = clusterState;
  if (change?.canReturn !== true || occupied.some((slot) => hasSettingsOf(slot, change.wanted))) return undefined;
  const without = plan({ ...observed, isChangeRefused: true }, failedRules);
  return without.rule === 'rollOut' && isAction(without.step) ? without : undefined;
};

/**
 * Returns the decision unchanged, or a different one if the members that it stops could not be started again, or if
 * too many clusters are rolling out. A rollout or replacement can be held for days while every member is serving, so
 * lower-priority rules run first and the hold is reported only when they have nothing to do.
 */
export const preflight = async (
  ctx: ControllerContext,
  decision: Decision,
  failedRules: readonly string[],
  signal: AbortSignal,
): Promise<Decision> => {
  const check = (): Promise<Decision> => checkSuccessors(ctx, decision, signal);
  const result = await (ctx.limitRollouts?.(decision, check, signal) ?? check());
  const isHeld = result.step.do === 'AskHuman' || (result.step.do === 'Wait' && result.step.reason === 'RolloutQueued');
  if (result === decision || !isHeld || decision.about !== undefined) return result;
  const restart = result.step.do === 'AskHuman' ? restartWithoutChange(decision, failedRules) : undefined;
  if (restart !== undefined && (await checkSuccessors(ctx, restart, signal)) === restart) return restart;
  const other = plan(decision.clusterState.observed, failedRules, decision.rule);
  return isAction(other.step) && listSuccessors(other.clusterState, other.step, ctx.installation) === undefined
    ? other
    : result;
};

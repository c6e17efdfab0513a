/**
 * Plans until a step passes the checks before its execution: the limit on rollouts, the pace of the network, a dry
 * run of the Pods and volumes that replace those it stops, and the invariants. The dry runs change nothing, so
 * `kubectl etcd plan` uses them too. See docs/design/stopping-members.md.
 */

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { wait } from '../core/cluster/hold.ts';
import type { Observed } from '../core/cluster/observed.ts';
import { RETRY_MS } from '../core/cluster/rule.ts';
import { isAction, isHold } from '../core/cluster/steps.ts';
import { waitForTargets } from '../core/departures.ts';
import type { Attempts } from '../core/evaluate.ts';
import { findViolation } from '../core/invariants.ts';
import { type Decision, plan } from '../core/plan.ts';
import { closedNodes, type Placement } from '../core/pods/closed-nodes.ts';
import { fitsAfterRelease, isQuotaExceeded } from '../core/pods/resource-quota.ts';
import { placementConflict, type VolumeNodes } from '../core/pods/scheduling.ts';
import { listDeparture, listSuccessors } from '../core/step-traits.ts';
import {
  neighboursOf,
  type Refusal,
  type Successors,
  stepAfterRefusal,
  withoutChange,
  withoutNext,
  withRejection,
} from '../core/successors.ts';
import {
  isKubeError,
  isRejection,
  isWebhookDown,
  type Kube,
  type KubeObject,
  type Resource,
  resources,
} from '../ports/kube.ts';
import type { ControllerContext, Verdict } from './context.ts';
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

/** The Pod's bound volumes that not every node can mount. */
const restrictedVolumes = async (
  kube: Kube,
  namespace: string,
  { volumes = [] }: PodSpec,
  signal: AbortSignal,
): Promise<readonly (VolumeNodes & { readonly name: string })[]> => {
  const restricted = [];
  for (const name of volumes.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])) {
    const volume = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
    const bound = volume?.spec?.volumeName ?? '';
    const found = bound === '' ? undefined : await nodesOfVolume(kube, bound, signal);
    if (found?.known && found.value !== undefined) restricted.push({ ...found.value, name });
  }
  return restricted;
};

/**
 * Checks each Pod's scheduling constraints against the nodes to which its bound volumes are restricted. With `present`,
 * one of those nodes must also take new Pods now.
 */
export const checkPlacement = async (
  kube: Kube,
  { namespace, pods }: Successors,
  admitted: readonly Pod[],
  signal: AbortSignal,
  present?: Pick<Placement, 'nodes' | 'neighbours'>,
): Promise<Refusal | undefined> => {
  for (const pod of pods) {
    const spec = specForScheduling(pod, admitted);
    const volumes = await restrictedVolumes(kube, namespace, spec, signal);
    for (const volume of volumes) {
      const conflict = placementConflict(spec, volume);
      if (conflict !== undefined) return { reason: 'Unschedulable', message: `volume ${volume.name} ${conflict}` };
    }
    const labels = { ...pod.metadata?.labels, [LABELS.role]: ROLE_VOTER };
    const closed = present && closedNodes({ ...present, pod: spec, labels, volumes });
    if (closed !== undefined) return { reason: 'Unschedulable', message: closed, isTransient: true };
  }
  return undefined;
};

/** Why the successors could not start, and whether a change is to blame for that. */
const findRefusal = async (
  { kube, caches }: ControllerContext,
  { clusterState: s, step }: Decision,
  successors: Successors,
  signal: AbortSignal,
): Promise<Refusal | undefined> => {
  const needsNodeNow = listDeparture(s, step) !== undefined && successors.isCovered !== true;
  const present = needsNodeNow ? { nodes: caches.nodes.list(), neighbours: neighboursOf(s, successors) } : undefined;
  const check = async (objects: Successors): Promise<Refusal | undefined> => {
    const { admitted, refusal } = await checkAdmission(kube, objects, signal);
    return refusal ?? (await checkPlacement(kube, objects, admitted, signal, present));
  };
  const refusal = await check(successors);
  if (refusal === undefined || refusal.isTransient === true || step.do === 'BringUp') return refusal;
  const unchanged = withoutChange(s, successors, refusal);
  return { ...refusal, isUnrelated: unchanged !== undefined && (await check(unchanged))?.message === refusal.message };
};

const checkSuccessors = async (ctx: ControllerContext, decision: Decision, signal: AbortSignal): Promise<Verdict> => {
  const { clusterState, step } = decision;
  const successors = listSuccessors(clusterState, step, ctx.installation);
  if (successors === undefined) return { step };
  try {
    const refusal = await findRefusal(ctx, decision, successors, signal);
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

/** The one check for every step that takes a member away by choice: its clients have a target, and it can come back. */
const checkDeparture = async (ctx: ControllerContext, decision: Decision, signal: AbortSignal): Promise<Verdict> => {
  const { clusterState, step } = decision;
  const leaving = listDeparture(clusterState, step);
  const hold = leaving && waitForTargets(clusterState, leaving);
  if (hold === undefined) return checkSuccessors(ctx, decision, signal);
  return { step: step.do === 'EndOperation' ? withoutNext(step) : hold };
};

const checkStep = async (ctx: ControllerContext, decision: Decision, signal: AbortSignal): Promise<Verdict> => {
  const check = (): Promise<Verdict> => checkDeparture(ctx, decision, signal);
  const { step, observed } = await (ctx.limitRollouts?.(decision, check, signal) ?? check());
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

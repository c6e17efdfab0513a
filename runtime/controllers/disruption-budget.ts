/** Manages a cluster's PodDisruptionBudget. The planner decides how many voters it protects. */
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, GROUP } from '../../api/names.ts';
import type { StepOf } from '../core/cluster/steps.ts';
import { budgetSpec } from '../core/members/disruption-budget.ts';
import { controlledBy } from '../core/pods/member-pod.ts';
import { metadataRecord } from '../core/rollout/state/template-metadata.ts';
import { resources } from '../ports/kube.ts';
import { FIELD_MANAGER, kinds } from './context.ts';
import { DONE, deleteObject, type Outcome, type StepContext, updateCache } from './writes.ts';

/** Keeps the budget listed in the EtcdQuorum's `resourceRefs`, so that `crossplane resource trace` shows it. */
const updateBudgetReference = async (stepCtx: StepContext, present: boolean): Promise<void> => {
  const { ctx, observed, signal, decision } = stepCtx;
  const { quorum } = decision.clusterState;
  if (quorum === undefined || (quorum.spec.resourceRefs ?? []).length > 0 === present) return;
  updateCache(
    ctx.caches.quorums,
    await ctx.kube.apply<EtcdQuorum>(
      kinds.quorums,
      {
        apiVersion: API_VERSION,
        kind: 'EtcdQuorum',
        metadata: { name: observed.cluster, namespace: observed.namespace, uid: quorum.uid },
        spec: {
          resourceRefs: present
            ? [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: observed.cluster }]
            : [],
        },
      } as unknown as EtcdQuorum,
      { fieldManager: FIELD_MANAGER, force: true, signal },
    ),
  );
};

/**
 * Writes the reference before the budget. The planner checks only the budget, so it repeats the step after a crash
 * between the two writes.
 */
export const setBudget = async (stepCtx: StepContext, step: StepOf<'SetBudget'>): Promise<Outcome> => {
  const { ctx, observed, signal, decision } = stepCtx;
  const { quorum } = decision.clusterState;
  const name = observed.cluster;
  await updateBudgetReference(stepCtx, step.minAvailable !== undefined);
  if (step.minAvailable === undefined) {
    if (observed.budget !== undefined)
      await deleteObject(stepCtx, resources.poddisruptionbudgets, { name, uid: observed.budget.uid });
    return DONE;
  }
  const spec = budgetSpec(name, quorum?.status, step.minAvailable);
  // An apply would keep the fields that others have added, and fail on a maxUnavailable.
  if (observed.budget?.outdated === true) {
    await ctx.kube.jsonPatch(
      { resource: resources.poddisruptionbudgets, namespace: observed.namespace, name },
      [
        { op: 'test', path: '/metadata/uid', value: observed.budget.uid },
        { op: 'add', path: '/spec', value: spec },
      ],
      { fieldManager: FIELD_MANAGER, signal },
    );
  }
  const extra = quorum?.spec.additionalMetadata;
  const applied = extra === undefined ? {} : { [ANNOTATIONS.metadata]: metadataRecord(extra) };
  const isUserKey = ([key]: [string, string]): boolean => !key.startsWith(`${GROUP}/`);
  updateCache(
    ctx.caches.budgets,
    await ctx.kube.apply<PodDisruptionBudget>(
      resources.poddisruptionbudgets,
      {
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: {
          name,
          namespace: observed.namespace,
          labels: {
            ...Object.fromEntries(Object.entries(extra?.labels ?? {}).filter(isUserKey)),
            ...clusterLabels(name),
          },
          annotations: {
            ...Object.fromEntries(Object.entries(extra?.annotations ?? {}).filter(isUserKey)),
            ...applied,
          },
          ...(quorum?.controllerUID === undefined
            ? {}
            : { ownerReferences: [controlledBy(name, quorum.controllerUID)] }),
        },
        spec,
      },
      { fieldManager: FIELD_MANAGER, force: true, signal },
    ),
  );
  return DONE;
};

/** Manages a cluster's PodDisruptionBudget. The planner decides how many voters it protects. */
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import {
  ANNOTATIONS,
  API_VERSION,
  adoptedVoterSelector,
  clusterLabels,
  GROUP,
  LABELS,
  ROLE_DIVERTED,
  ROLE_UNVERIFIED,
  ROLE_VOTER,
  voterSelector,
} from '../../api/names.ts';
import type { StepOf } from '../core/cluster/steps.ts';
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
  const selector = quorum?.status.takingOver?.statefulSet === undefined ? voterSelector : adoptedVoterSelector;
  const { [LABELS.role]: _role, ...matchLabels } = selector(name);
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
        spec: {
          // Must be an integer. With a percentage or maxUnavailable, Kubernetes reads the expected number of Pods from
          // their controller's /scale subresource, which would have to count only voters.
          minAvailable: step.minAvailable,
          // A voter that restarts during a quorum loss cannot be verified until quorum returns, which may depend on it.
          selector: {
            matchLabels,
            matchExpressions: [
              { key: LABELS.role, operator: 'In', values: [ROLE_VOTER, ROLE_UNVERIFIED, ROLE_DIVERTED] },
            ],
          },
          // Without quorum no member is ready, so AlwaysAllow would let a drain evict all of them.
          unhealthyPodEvictionPolicy: 'IfHealthyBudget',
        },
      },
      { fieldManager: FIELD_MANAGER, force: true, signal },
    ),
  );
  return DONE;
};

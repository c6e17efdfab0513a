/** Marks a cluster's Pods for the restart that ends the watches of revoked users. The rule rollOut restarts them. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import { nextRoundAt } from '../../core/rollout/enforcement.ts';
import { isKubeError, resources } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';

/** @param dueAt defaults to the next round of restarts for revocations */
export const markPods = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  signal: AbortSignal,
  dueAt?: Instant,
): Promise<void> => {
  const { kube, caches, state, clock } = ctx;
  const key = clusterKey(cluster);
  const unmarked = caches.pods
    .byIndex(key)
    .filter(({ metadata: { annotations = {} } }) => ANNOTATIONS.config in annotations)
    .filter(({ metadata: { annotations = {} } }) => !(ANNOTATIONS.restartAt in annotations));
  if (unmarked.length === 0) return;
  const at = dueAt ?? nextRoundAt(state.revocationRounds.get(key), clock.now());
  if (dueAt === undefined) state.revocationRounds.set(key, at);
  const annotations = { [ANNOTATIONS.restartAt]: new Date(at).toISOString() };
  for (const { metadata } of unmarked) {
    const ref = { resource: resources.pods, namespace: cluster.namespace, name: metadata.name };
    const patch = { metadata: { uid: metadata.uid, annotations } };
    try {
      caches.pods.observe(await kube.mergePatch<Pod>(ref, patch, { signal, fieldManager: FIELD_MANAGER }));
    } catch (error) {
      // The watches have ended with the Pod.
      if (!isKubeError(error, 'NotFound')) throw error;
    }
  }
};

/**
 * Marks the Pods before the revocation, because nothing would show after a crash that it has happened. It looks again
 * afterwards for a Pod that has started in between.
 */
export const revokeAndEndWatches = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  revoke: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> => {
  await markPods(ctx, cluster, signal);
  await revoke().finally(() => markPods(ctx, cluster, signal));
};

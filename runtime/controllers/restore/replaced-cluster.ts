/** Shared by recoveries and restores in place, in which a new cluster replaces one whose Pods may still be running. */
import { LABELS } from '../../../api/names.ts';
import { isTerminatingOnUnavailableNode } from '../../core/repair/lost-nodes.ts';
import { isSeedPod } from '../../core/restore/seeding.ts';
import { resources } from '../../ports/kube.ts';
import type { StepContext } from '../writes.ts';

/** The retry delay for a step that cannot run yet, for example because old Pods still exist. */
export const POSTPONED_RETRY_MS = 1_000;
/** How many past recoveries, and how many past restores in place, the EtcdQuorum's status keeps. */
export const MAX_HISTORY = 8;

/**
 * Lists the cluster's other Pods from the API server, because the cache may be missing a new one and a member that is
 * still running could accept writes that are then lost. Seed Pods accept no writes, so those on an unavailable node,
 * which may take a long time to terminate, are ignored.
 */
export const listOtherPods = async (
  { ctx, observed, signal }: StepContext,
  own: readonly string[],
): Promise<readonly string[]> => {
  const idle = observed.members
    .flatMap(({ pods }) => pods)
    .filter((pod) => isSeedPod(pod) && isTerminatingOnUnavailableNode(pod))
    .map(({ uid }) => uid);
  const labelSelector = `${LABELS.cluster}=${observed.cluster},${LABELS.member}`;
  const { items } = await ctx.kube.list(resources.pods, { namespace: observed.namespace, labelSelector, signal });
  return items
    .filter(({ metadata }) => !own.includes(metadata.name) && !idle.includes(metadata.uid))
    .map(({ metadata }) => metadata.name);
};

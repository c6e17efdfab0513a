/** What a recovery and a restore in place share: a new cluster takes the place of one whose Pods may still run. */
import { LABELS } from '../../../api/names.ts';
import { isLeftBehind } from '../../core/repair/lost-nodes.ts';
import { isSeedPod } from '../../core/restore/seeding.ts';
import { resources } from '../../ports/kube.ts';
import type { StepContext } from '../writes.ts';

/** Time until the next try of a step that came too early, for example because old Pods still exist. */
export const EARLY_MS = 1_000;
/** Past recoveries, and past restores in place, for which the EtcdQuorum has room. */
export const REMEMBERED = 8;

/**
 * Asks the API server for other Pods of the cluster, since the caches may lack a new one. A member that still runs could take
 * writes that are then lost. Pods that only fill a volume take no writes. One on an unavailable node is left out, because the
 * wait for its end could be long.
 */
export const otherPods = async (
  { ctx, observed, signal }: StepContext,
  own: readonly string[],
): Promise<readonly string[]> => {
  const idle = observed.members
    .flatMap(({ pods }) => pods)
    .filter((pod) => isSeedPod(pod) && isLeftBehind(pod))
    .map(({ uid }) => uid);
  const labelSelector = `${LABELS.cluster}=${observed.cluster},${LABELS.member}`;
  const { items } = await ctx.kube.list(resources.pods, { namespace: observed.namespace, labelSelector, signal });
  return items
    .filter(({ metadata }) => !own.includes(metadata.name) && !idle.includes(metadata.uid))
    .map(({ metadata }) => metadata.name);
};

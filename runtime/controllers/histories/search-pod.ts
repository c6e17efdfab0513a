/** Observes the Pod that reads the backup destination before bootstrap. It is too short-lived to be worth a cache. */

import { known, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { searchPodName } from '../../core/histories/search.ts';
import { isNodeUnavailable } from '../../core/repair/lost-nodes.ts';
import { resources } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { containerStatus } from '../observe/helper-pods.ts';
import { milliseconds } from '../observe/metadata.ts';
import { observeNodeByName } from '../observe/nodes.ts';
import { observeSeed } from '../observe/seed-pods.ts';

export const observeSearchPod = async (
  ctx: ControllerContext,
  { namespace, name: cluster }: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Observed['searchPod']> => {
  if (quorum?.spec.backup === undefined || quorum.status.clusterID !== undefined) return undefined;
  const name = searchPodName(cluster);
  try {
    const pod = await ctx.kube.get({ resource: resources.pods, namespace, name }, { signal });
    // Another Pod with this name is not the operator's to delete, and makes the creation fail instead.
    const seed = pod && (await observeSeed(ctx, pod, signal));
    if (pod === undefined || seed === undefined) return known(undefined);
    const node = pod.spec?.nodeName;
    return known({
      ...seed,
      name,
      uid: pod.metadata.uid,
      isNodeLost: node !== undefined && isNodeUnavailable(await observeNodeByName(ctx, node, signal)),
      finishedAt: milliseconds(containerStatus(pod, 'report')?.state?.terminated?.finishedAt),
    });
  } catch (error) {
    return unknownFromError(error);
  }
};

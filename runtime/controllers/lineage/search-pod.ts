/** Observes the Pods that search the backup destinations. They are too short-lived to be worth a cache. */

import { searchPodName } from '../../../api/names.ts';
import { known, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedQuorum, ObservedSearchPod } from '../../core/cluster/observed.ts';
import { isOutOfService } from '../../core/members/older-data.ts';
import { isNodeUnavailable } from '../../core/repair/lost-nodes.ts';
import { resources } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { containerStatus } from '../observe/helper-pods.ts';
import { milliseconds } from '../observe/metadata.ts';
import { observeNodeByName } from '../observe/nodes.ts';
import { observeSeed } from '../observe/seed-pods.ts';

const observeSearchPod = async (
  ctx: ControllerContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<ObservedSearchPod | undefined> => {
  const pod = await ctx.kube.get({ resource: resources.pods, namespace, name }, { signal });
  // Another Pod with this name is not the operator's to delete, and makes the creation fail instead.
  const seed = pod && (await observeSeed(ctx, pod, signal));
  if (pod === undefined || seed === undefined) return undefined;
  const node = pod.spec?.nodeName;
  return {
    ...seed,
    name,
    uid: pod.metadata.uid,
    isNodeLost: node !== undefined && isNodeUnavailable(await observeNodeByName(ctx, node, signal)),
    finishedAt: milliseconds(containerStatus(pod, 'report')?.state?.terminated?.finishedAt),
  };
};

/** Also true just after `spec.backup` was removed, when a Pod may be left. */
const maySearch = ({ spec, status }: ObservedQuorum, members: Observed['members']): boolean =>
  status.clusterID === undefined
    ? spec.backup !== undefined || (status.bootstrap ?? status.operation) === undefined
    : spec.replicas > 0 &&
      members.some(({ volumes }) =>
        volumes.some((volume) => isOutOfService(volume) && volume.clusterID === status.clusterID),
      );

export const observeSearchPods = async (
  ctx: ControllerContext,
  { namespace, name: cluster }: ClusterName,
  quorum: ObservedQuorum | undefined,
  members: Observed['members'],
  signal: AbortSignal,
): Promise<Observed['searchPods']> => {
  if (quorum === undefined || !maySearch(quorum, members)) return undefined;
  // The second Pod may be left from a store that has since been removed from the spec.
  const names = [false, true].map((isSecond) => searchPodName(cluster, isSecond));
  try {
    const pods = await Promise.all(names.map((name) => observeSearchPod(ctx, namespace, name, signal)));
    return known(pods.filter((pod) => pod !== undefined));
  } catch (error) {
    return unknownFromError(error);
  }
};

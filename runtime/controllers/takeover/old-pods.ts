/** Observes the Pods of the StatefulSet in `spec.takeover.statefulSet`. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { LABELS, memberName, parseOrdinal } from '../../../api/names.ts';
import type { ObservedOldPod, ObservedQuorum } from '../../core/cluster/observed.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { isDeleting } from '../observe/metadata.ts';
import { isReady, observedContainer } from '../observe/pods.ts';

const observedOldPod = (ctx: ControllerContext, pod: Stored<Pod>, ordinal: number): ObservedOldPod => {
  const { metadata, spec, status } = pod;
  return {
    name: metadata.name,
    uid: metadata.uid,
    ordinal,
    ips: (status?.podIPs ?? []).flatMap(({ ip }) => ip ?? []),
    subdomain: spec?.subdomain,
    deleting: isDeleting(ctx, pod),
    ready: isReady(pod),
    cluster: metadata.labels?.[LABELS.cluster],
    role: metadata.labels?.[LABELS.role],
    hasVolume: spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined) === true,
    containers: (status?.containerStatuses ?? []).map(observedContainer),
  };
};

/**
 * A Pod is in the cache only once it has the cluster's label. A failed read fails the reconcile, because a Pod that
 * appeared to be missing would count as down.
 */
export const observeOldPods = async (
  ctx: ControllerContext,
  { namespace }: ClusterName,
  quorum: ObservedQuorum | undefined,
  endpoints: readonly { readonly name: string }[],
  signal: AbortSignal,
): Promise<readonly ObservedOldPod[] | undefined> => {
  const record = quorum?.status.takingOver;
  const statefulSet = record === undefined ? quorum?.spec.takeover?.statefulSet : record.statefulSet?.name;
  if (statefulSet === undefined) return undefined;
  const ordinals =
    record?.statefulSet === undefined
      ? new Set(endpoints.flatMap(({ name }) => parseOrdinal(statefulSet, name) ?? []))
      : Array(record.statefulSet.replicas).keys();
  const pods = await Promise.all(
    [...ordinals].map(async (ordinal) => {
      const name = memberName(statefulSet, ordinal);
      const pod =
        ctx.caches.foreignPods.get(namespace, name) ??
        (await ctx.kube.get({ resource: resources.pods, namespace, name }, { signal }));
      // A StatefulSet that is recreated with `--cascade=orphan` leaves its Pods without an owner for a while.
      const isOwned =
        record !== undefined ||
        pod?.metadata.ownerReferences?.some((owner) => owner.kind === 'StatefulSet' && owner.name === statefulSet);
      return pod !== undefined && isOwned === true ? [observedOldPod(ctx, pod, ordinal)] : [];
    }),
  );
  return pods.flat();
};

/** Searches for the leftovers of members that etcd lists but that belong to no EtcdMember. */
import { ANNOTATIONS, LABELS, PORTS, peerHost } from '../../../api/names.ts';
import { type Fact, known, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedUnknownMember } from '../../core/cluster/observed.ts';
import { classify } from '../../core/cluster/state.ts';
import { findUnknownMembers, type ListedIncarnation, listedIncarnation } from '../../core/cluster/unknown-members.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { type ControllerContext, kinds } from '../context.ts';

const PROBE_DEADLINE_MS = 1_000;

/**
 * Any response means that the member is still running. No response is inconclusive, although a deleted Pod's name does
 * not resolve.
 */
const isReachable = async (ctx: ControllerContext, host: string, signal: AbortSignal): Promise<boolean> => {
  try {
    await ctx.probe.metrics(`http://${host}:${PORTS.metrics}`, { signal, deadlineMs: PROBE_DEADLINE_MS });
    return true;
  } catch (error) {
    return !(error instanceof EtcdError && (error.reason === 'Unreachable' || error.reason === 'Timeout'));
  }
};

const listAll = async ({ kube }: ControllerContext, namespace: string, signal: AbortSignal) => {
  const [pods, volumes, members] = await Promise.all([
    kube.list(resources.pods, { namespace, signal }),
    kube.list(resources.persistentvolumeclaims, { namespace, signal }),
    kube.list(kinds.members, { namespace, signal }),
  ]);
  return { pods: pods.items, volumes: volumes.items, members: members.items };
};
type Objects = Awaited<ReturnType<typeof listAll>>;

/**
 * Lists the objects that belong to the member. Labels can be edited, so names, hostnames and annotations are matched
 * too.
 */
const findLeftovers = (
  { pods, volumes, members }: Objects,
  id: string,
  { member, token, name }: ListedIncarnation,
): readonly string[] => {
  const isOwn = ({ metadata: { name: is, labels } }: Stored<KubeObject>): boolean =>
    is === name || (labels?.[LABELS.member] === member && labels[LABELS.incarnation] === token);
  return [
    ...pods.filter((pod) => isOwn(pod) || pod.spec?.hostname === name).map(({ metadata }) => `Pod ${metadata.name}`),
    ...volumes
      .filter((volume) => isOwn(volume) || volume.metadata.annotations?.[ANNOTATIONS.memberID] === id)
      .map(({ metadata }) => `PersistentVolumeClaim ${metadata.name}`),
    ...members
      .filter(
        ({ metadata, spec, status }) =>
          status?.memberID === id ||
          // The EtcdMember may belong to this member if its status has no incarnation yet.
          (metadata.name === member && (status?.incarnation ?? token) === token) ||
          spec.resourceRefs?.some((ref) => ref.name === name) === true,
      )
      .map(({ metadata }) => `EtcdMember ${metadata.name}`),
  ].toSorted();
};

/**
 * Searches for the objects of unknown members. A member without any is removed from etcd, so this queries the API
 * server rather than a cache that may be missing a new object. The whole namespace is listed once for all of them,
 * because a member can report any number of peers that never existed.
 */
export const observeUnknownMembers = async (
  ctx: ControllerContext,
  observed: Observed,
  signal: AbortSignal,
): Promise<readonly ObservedUnknownMember[]> => {
  const { membership, quorum, members, namespace, cluster } = observed;
  const inFlight = quorum?.status.operation;
  if (!membership.known || (inFlight !== undefined && inFlight.kind !== 'RemoveOrphan')) return [];
  // Skip the expensive `classify` call in the usual case where every listed member is recorded.
  const recorded = new Set(members.map(({ status }) => status.memberID));
  if (membership.value.members.every(({ id }) => recorded.has(id))) return [];
  const found = findUnknownMembers(classify(observed)).flatMap((unknownMember) => {
    const incarnation = listedIncarnation(observed, unknownMember);
    return incarnation === undefined ? [] : [{ id: unknownMember.id, incarnation }];
  });
  if (found.length === 0) return [];
  const objects: Fact<Objects> = await listAll(ctx, namespace, signal).then(known, unknownFromError);
  return Promise.all(
    found.map(async ({ id, incarnation }) => ({
      id,
      traces: objects.known ? known(findLeftovers(objects.value, id, incarnation)) : objects,
      answers: await isReachable(ctx, peerHost(cluster, namespace, incarnation.name), signal),
    })),
  );
};

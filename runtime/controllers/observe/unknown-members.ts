/** Looks for what is left of members that etcd lists but that belong to no EtcdMember. */
import { ANNOTATIONS, LABELS, PORTS, peerHost } from '../../../api/names.ts';
import { type Fact, known, unknownBy } from '../../core/cluster/fact.ts';
import type { Observed, ObservedUnknownMember } from '../../core/cluster/observed.ts';
import { classify } from '../../core/cluster/state.ts';
import { type ListedIncarnation, listedIncarnation, unknownMembersIn } from '../../core/cluster/unknown-members.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { type ControllerContext, kinds } from '../context.ts';

const PROBE_DEADLINE_MS = 1_000;

/** If the Pod is gone, its name does not resolve. So no answer proves nothing, while any answer means that it still runs. */
const answers = async (ctx: ControllerContext, host: string, signal: AbortSignal): Promise<boolean> => {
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

/** The objects of the member. People can edit labels, so names, host names and notes count too. */
const tracesOf = (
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
          // This EtcdMember may be the member's own, if its status does not name an incarnation yet.
          (metadata.name === member && (status?.incarnation ?? token) === token) ||
          spec.resourceRefs?.some((ref) => ref.name === name) === true,
      )
      .map(({ metadata }) => `EtcdMember ${metadata.name}`),
  ].toSorted();
};

/**
 * Looks for objects of these members at the API server and in no cache, since a watch may not have reported a new object yet. If
 * a member has none, the runtime removes it from etcd's list. The search covers the whole namespace, once for all of them, because
 * a member can list many that never were.
 */
export const observeUnknownMembers = async (
  ctx: ControllerContext,
  observed: Observed,
  signal: AbortSignal,
): Promise<readonly ObservedUnknownMember[]> => {
  const { membership, quorum, members, namespace, cluster } = observed;
  const inFlight = quorum?.status.operation;
  if (!membership.known || (inFlight !== undefined && inFlight.kind !== 'RemoveOrphan')) return [];
  // Returns early in the usual case that every listed member is recorded, because `classify` below costs time.
  const recorded = new Set(members.map(({ status }) => status.memberID));
  if (membership.value.members.every(({ id }) => recorded.has(id))) return [];
  const found = unknownMembersIn(classify(observed)).flatMap((unknownMember) => {
    const incarnation = listedIncarnation(observed, unknownMember);
    return incarnation === undefined ? [] : [{ id: unknownMember.id, incarnation }];
  });
  if (found.length === 0) return [];
  const objects: Fact<Objects> = await listAll(ctx, namespace, signal).then(known, unknownBy);
  return Promise.all(
    found.map(async ({ id, incarnation }) => ({
      id,
      traces: objects.known ? known(tracesOf(objects.value, id, incarnation)) : objects,
      answers: await answers(ctx, peerHost(cluster, namespace, incarnation.name), signal),
    })),
  );
};

/** Observes a member's volume: its annotations, any provisioning error, and the nodes that can mount it. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, incarnationName, LABELS, seedOf } from '../../../api/names.ts';
import type { ObservedPod, ObservedQuorum, ObservedVolume } from '../../core/cluster/observed.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { isDeleting, milliseconds } from './metadata.ts';
import { homeOf } from './nodes.ts';

/** How long a volume may be pending before the controller checks for a cause, because provisioning takes a moment. */
const VOLUME_PATIENCE_MS = 4_000;

/** Fetches the provisioner's latest warning. It is available only in Events, which the controller does not watch. */
const troubleOf = async (
  ctx: ControllerContext,
  { metadata, status }: Stored<PersistentVolumeClaim>,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const age = ctx.clock.now() - (milliseconds(metadata.creationTimestamp) ?? 0);
  if (status?.phase === 'Bound' || age < VOLUME_PATIENCE_MS) return undefined;
  const { namespace, uid } = metadata;
  const { items } = await ctx.kube
    .list(resources.events, { namespace, fieldSelector: `involvedObject.uid=${uid}`, signal })
    .catch(() => ({ items: [] }));
  const complaints = items
    .filter(({ type }) => type === 'Warning')
    .toSorted((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''));
  return complaints.at(-1)?.message;
};

/** Whether the volume's node must be looked up, because the Pod is not scheduled or its node will not come back. */
const needsHome = ({ node, host, unschedulable, createdAt }: ObservedPod, now: number): boolean =>
  node === undefined
    ? // The scheduler reports nothing while the Pod is waiting for its volume to be provisioned.
      unschedulable !== undefined || now - createdAt >= VOLUME_PATIENCE_MS
    : host?.is === 'gone' || host?.is === 'outOfService';

/** Errors come first, because `Resizing` stays true alongside them. */
const RESIZE_CONDITIONS = ['NodeResizeError', 'ControllerResizeError', 'FileSystemResizePending', 'Resizing'];

const resizeCondition = ({ status }: PersistentVolumeClaim): ObservedVolume['resize'] => {
  const [found] = RESIZE_CONDITIONS.flatMap(
    (wanted) => status?.conditions?.find(({ type, status: value }) => type === wanted && value === 'True') ?? [],
  );
  return found === undefined ? undefined : { type: found.type, message: found.message };
};

/** Parses the revision floor annotation, which holds the lowest revision at which the volume's member may start. */
export const readFloor = (note: string | undefined): bigint | undefined =>
  note !== undefined && /^\d{1,19}$/.test(note) ? BigInt(note) : undefined;

export const observedVolume = async (
  ctx: ControllerContext,
  volume: Stored<PersistentVolumeClaim>,
  pods: readonly ObservedPod[],
  restoring: ObservedQuorum['status']['restoring'],
  signal: AbortSignal,
): Promise<ObservedVolume> => {
  const { metadata, status, spec } = volume;
  const { name, uid } = metadata;
  const note = (key: string): string | undefined => metadata.annotations?.[key];
  const users = pods.filter((pod) => pod.name === name || pod.name === seedOf(name));
  // A volume seeded by a restore in place has no Pod until the member starts on it.
  const asksHome =
    users.length === 0
      ? name === incarnationName(restoring?.target ?? '', restoring?.incarnation ?? '')
      : users.some((pod) => needsHome(pod, ctx.clock.now()));
  return {
    name,
    uid,
    incarnation: metadata.labels?.[LABELS.incarnation] ?? '',
    deleting: isDeleting(ctx, volume),
    phase: (status?.phase ?? 'Pending') as ObservedVolume['phase'],
    createdAt: milliseconds(metadata.creationTimestamp) ?? ctx.clock.now(),
    clusterUID: note(ANNOTATIONS.clusterUID),
    clusterID: note(ANNOTATIONS.clusterID),
    memberID: note(ANNOTATIONS.memberID),
    revisionFloor: readFloor(note(ANNOTATIONS.revisionFloor)),
    namespace: note(ANNOTATIONS.namespace),
    requested: spec?.resources?.requests?.storage,
    capacity: status?.capacity?.storage,
    resizeRequestedAt: milliseconds(note(ANNOTATIONS.resizeRequestedAt)),
    resize: resizeCondition(volume),
    madeWith: note(ANNOTATIONS.volume),
    madeEarly: note(ANNOTATIONS.madeEarly) !== undefined,
    metadata: note(ANNOTATIONS.metadata),
    trouble: await troubleOf(ctx, volume, signal),
    home: asksHome ? await homeOf(ctx, volume, signal) : undefined,
  };
};

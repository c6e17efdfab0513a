/** Observes a member's volume: its annotations, any provisioning error, and the nodes that can mount it. */

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, incarnationName, LABELS, seedPodNameFor } from '../../../api/names.ts';
import { parseRevisionFloor } from '../../../api/retained-volume.ts';
import type { ObservedPod, ObservedQuorum, ObservedVolume } from '../../core/cluster/observed.ts';
import { parseGrowth } from '../../core/updates/growth-note.ts';
import type { Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { isDeleting, milliseconds } from './metadata.ts';
import { observeVolumeNode } from './nodes.ts';
import { migrateVolumeAnnotations } from './stored-objects.ts';
import { fetchLatestWarning } from './warnings.ts';

/** How long a volume may be pending before the controller checks for a cause, because provisioning takes a moment. */
const PROVISIONING_GRACE_MS = 4_000;

const MAX_WARNING_AGE_MS = 120_000;

/** Keyed by the cached object, so that any change to the volume starts over. */
const warnings = new WeakMap<
  PersistentVolumeClaim,
  { readonly message: string | undefined; readonly since: number; readonly until: number }
>();

const PROVISIONER_TIMEOUT_MS = 120_000;

/** A provisioner that is not installed causes no warning. Kubernetes names it on the volume once it is its turn. */
const describeSilence = ({ metadata }: Stored<PersistentVolumeClaim>, silentMs: number): string | undefined => {
  const provisioner = metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];
  return provisioner === undefined || silentMs < PROVISIONER_TIMEOUT_MS
    ? undefined
    : `provisioner ${provisioner} has neither created it nor reported an error: check that it is installed and running`;
};

/**
 * Fetches the provisioner's latest warning, less often the longer it stays the same. For each request, the API server
 * reads all Events of the namespace from its etcd.
 */
export const fetchProvisioningWarning = async (
  { kube, clock }: Pick<ControllerContext, 'kube' | 'clock'>,
  volume: Stored<PersistentVolumeClaim>,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const { metadata, status } = volume;
  const age = clock.now() - (milliseconds(metadata.creationTimestamp) ?? 0);
  if (status?.phase === 'Bound' || age < PROVISIONING_GRACE_MS) return undefined;
  const [last, now] = [warnings.get(volume), clock.elapsed()];
  if (last !== undefined && now < last.until) return last.message ?? describeSilence(volume, now - last.since);
  const message = await fetchLatestWarning(kube, metadata, signal);
  const since = last !== undefined && last.message === message ? last.since : now;
  warnings.set(volume, { message, since, until: now + Math.min(MAX_WARNING_AGE_MS, (now - since) / 2) });
  return message ?? describeSilence(volume, now - since);
};

/** Whether the volume's node must be looked up, because the Pod is not scheduled or its node will not come back. */
const needsVolumeNode = ({ node, host, unschedulable, createdAt }: ObservedPod, now: number): boolean =>
  node === undefined
    ? // The scheduler reports nothing while the Pod is waiting for its volume to be provisioned.
      unschedulable !== undefined || now - createdAt >= PROVISIONING_GRACE_MS
    : host?.is === 'gone' || host?.is === 'outOfService';

/** Errors come first, because `Resizing` stays true alongside them. */
const RESIZE_CONDITIONS = ['NodeResizeError', 'ControllerResizeError', 'FileSystemResizePending', 'Resizing'];

const resizeCondition = ({ status }: PersistentVolumeClaim): ObservedVolume['resize'] => {
  const [found] = RESIZE_CONDITIONS.flatMap(
    (wanted) => status?.conditions?.find(({ type, status: value }) => type === wanted && value === 'True') ?? [],
  );
  return found === undefined ? undefined : { type: found.type, message: found.message };
};

const observeUnserved = (uid: string, servedUID: string | undefined): ObservedVolume['unserved'] => {
  if (servedUID === uid) return undefined;
  return servedUID === undefined ? 'unrecorded' : 'recreated';
};

export const observedVolume = async (
  ctx: ControllerContext,
  volume: Stored<PersistentVolumeClaim>,
  pods: readonly ObservedPod[],
  restoring: ObservedQuorum['status']['restoring'],
  signal: AbortSignal,
): Promise<ObservedVolume> => {
  const { metadata, status, spec } = volume;
  const { name, uid } = metadata;
  const member = ctx.caches.members.get(metadata.namespace ?? '', metadata.labels?.[LABELS.member] ?? '');
  const annotations = migrateVolumeAnnotations(metadata, member?.spec);
  const annotation = (key: string): string | undefined => annotations[key];
  const peerTls = annotation(ANNOTATIONS.peerTls);
  const users = pods.filter((pod) => pod.name === name || pod.name === seedPodNameFor(name));
  // A volume seeded by a restore in place has no Pod until the member starts on it.
  const shouldFindNode =
    users.length === 0
      ? name === incarnationName(restoring?.target ?? '', restoring?.incarnation ?? '')
      : users.some((pod) => needsVolumeNode(pod, ctx.clock.now()));
  return {
    name,
    uid,
    incarnation: metadata.labels?.[LABELS.incarnation] ?? '',
    deleting: isDeleting(ctx, volume),
    phase: (status?.phase ?? 'Pending') as ObservedVolume['phase'],
    createdAt: milliseconds(metadata.creationTimestamp) ?? ctx.clock.now(),
    clusterUID: annotation(ANNOTATIONS.clusterUID),
    clusterID: annotation(ANNOTATIONS.clusterID),
    memberID: annotation(ANNOTATIONS.memberID),
    revisionFloor: parseRevisionFloor(annotation(ANNOTATIONS.revisionFloor)),
    namespace: annotation(ANNOTATIONS.namespace),
    unserved: observeUnserved(uid, annotation(ANNOTATIONS.servedUID)),
    peerTls: peerTls === undefined ? undefined : peerTls === 'true',
    stoppedAt: annotation(ANNOTATIONS.stoppedAt),
    requested: spec?.resources?.requests?.storage,
    capacity: status?.capacity?.storage,
    resizeRequestedAt: milliseconds(annotation(ANNOTATIONS.resizeRequestedAt)),
    resize: resizeCondition(volume),
    createdWith: annotation(ANNOTATIONS.volume),
    growth: parseGrowth(annotation(ANNOTATIONS.growth)),
    madeEarly: annotation(ANNOTATIONS.madeEarly) !== undefined,
    metadata: annotation(ANNOTATIONS.metadata),
    problem: await fetchProvisioningWarning(ctx, volume, signal),
    home: shouldFindNode ? await observeVolumeNode(ctx, volume, signal) : undefined,
  };
};

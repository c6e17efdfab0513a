/**
 * Observes a Pod that runs to completion by the operator's own containers. A webhook may inject a sidecar that never
 * exits, fails or cannot start, and the Pod's phase then says nothing about the result.
 */
import type { ContainerStatus, Pod } from 'kubernetes-types/core/v1.js';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { milliseconds } from './metadata.ts';
import { fetchLatestWarning } from './warnings.ts';

/** The names of the operator's containers in a Pod. */
export type OwnContainers = { readonly init: readonly string[]; readonly main: string };

export const containerStatus = ({ status }: Pod, name: string): ContainerStatus | undefined =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].find(
    (container) => container.name === name,
  );

export const hasTerminated = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed';

/** The phase that the Pod would have without injected containers. */
export const ownPhase = (pod: Pod, { main }: OwnContainers): ObservedPod['phase'] => {
  const { terminated, running } = containerStatus(pod, main)?.state ?? {};
  if (terminated !== undefined) return terminated.exitCode === 0 ? 'Succeeded' : 'Failed';
  if (running !== undefined && !hasTerminated(pod)) return 'Running';
  return (pod.status?.phase ?? 'Unknown') as ObservedPod['phase'];
};

/** Whether the Pod has an ordinary sidecar. Native sidecars do not count, because the kubelet stops them. */
export const hasSidecar = ({ status }: Pod, { main }: OwnContainers): boolean =>
  status?.containerStatuses?.some(({ name }) => name !== main) === true;

const hasStarted = ({ state, lastState }: ContainerStatus): boolean =>
  (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined;

/**
 * The containers that can explain a failure or a delay: the operator's own, followed by the injected init containers
 * that come before its next one.
 */
export const relevantContainers = ({ status }: Pod, { init, main }: OwnContainers): readonly ContainerStatus[] => {
  const isOwn = ({ name }: ContainerStatus): boolean => name === main || init.includes(name);
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? []).filter(isOwn)];
  const upcoming = all.slice(all.findLastIndex((container) => isOwn(container) && hasStarted(container)) + 1);
  return [...all.filter(isOwn), ...upcoming.filter((container) => !isOwn(container))];
};

/** Returns the scheduler's message if the Pod is unschedulable. */
export const unschedulable = ({ status }: Pod): string | undefined => {
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  return scheduled?.status === 'False' ? (scheduled.message ?? scheduled.reason) : undefined;
};

/** Most Pods start within this time, and their Events are never read. */
const SETUP_GRACE_MS = 15_000;
/** A Pod without a warning may be pulling a large image, so it is reported only after this time. */
const SILENT_SETUP_MS = 180_000;

export type SetupContext = Pick<ControllerContext, 'kube' | 'clock'>;

/** The scheduler waits for a Pod's volumes without saying why they are not provisioned. */
const fetchVolumeWarning = async (
  { kube }: SetupContext,
  { metadata: { namespace = '', name: pod }, spec }: Stored<Pod>,
  signal: AbortSignal,
): Promise<string | undefined> => {
  for (const volume of spec?.volumes ?? []) {
    const name = volume.ephemeral === undefined ? volume.persistentVolumeClaim?.claimName : `${pod}-${volume.name}`;
    if (name === undefined) continue;
    const claim = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
    if (claim === undefined || claim.status?.phase === 'Bound') continue;
    const warning = await fetchLatestWarning(kube, claim.metadata, signal);
    if (warning !== undefined) return `volume ${name}: ${warning}`;
  }
  return undefined;
};

/**
 * Explains why none of the operator's containers has started if their statuses do not: the Pod is unschedulable, or a
 * volume, the network or an injected container is not ready.
 */
export const fetchSetupProblem = async (
  ctx: SetupContext,
  pod: Stored<Pod>,
  own: OwnContainers,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const { metadata, spec, status } = pod;
  const isStarted = [...own.init, own.main].flatMap((name) => containerStatus(pod, name) ?? []).some(hasStarted);
  const age = ctx.clock.now() - (milliseconds(metadata.creationTimestamp) ?? ctx.clock.now());
  if (status?.phase !== 'Pending' || isStarted || age < SETUP_GRACE_MS) return undefined;
  // The scheduler's current message is in the Pod's condition, while its Events outlast their cause.
  const warning =
    (await fetchLatestWarning(ctx.kube, metadata, signal, (reason) => reason !== 'FailedScheduling')) ??
    (spec?.nodeName === undefined ? await fetchVolumeWarning(ctx, pod, signal) : undefined);
  const causes = [unschedulable(pod), warning].filter((cause) => cause !== undefined);
  if (causes.length > 0) return causes.join('; ');
  const scheduledAt = milliseconds(status.conditions?.find(({ type }) => type === 'PodScheduled')?.lastTransitionTime);
  return (scheduledAt === undefined ? age : ctx.clock.now() - scheduledAt) < SILENT_SETUP_MS
    ? undefined
    : `Pod ${metadata.name} has not started after ${SILENT_SETUP_MS / 60_000} minutes and has no warning: see its Events`;
};

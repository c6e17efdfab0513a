/**
 * Observes a Pod that runs to completion by the operator's own containers. A webhook may inject a sidecar that never
 * exits, fails or cannot start, and the Pod's phase then says nothing about the result.
 */
import type { ContainerStatus, Pod } from 'kubernetes-types/core/v1.js';
import type { ObservedPod } from '../../core/cluster/observed.ts';

/** The names of the operator's containers in a Pod. */
export type OwnContainers = { readonly init: readonly string[]; readonly main: string };

export const containerStatus = ({ status }: Pod, name: string): ContainerStatus | undefined =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].find((one) => one.name === name);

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
  const upcoming = all.slice(all.findLastIndex((one) => isOwn(one) && hasStarted(one)) + 1);
  return [...all.filter(isOwn), ...upcoming.filter((one) => !isOwn(one))];
};

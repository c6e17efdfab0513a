/** Recognizes members that are down because of their settings, as opposed to their node or their data. */
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { containerProblem, isLastingCreationProblem, type PodProblem } from './container-problems.ts';
import { isFailing } from './crash-loop.ts';
import { isTerminal } from './member-predicates.ts';

/** `isLasting` is set once waiting is unlikely to help. */
export type SettingsFailure = PodProblem & { readonly isLasting: boolean };

/** How long an autoscaler may take to add a node. */
export const NEW_NODE_TIMEOUT_MS = 300_000;
/** No new node helps a member whose volume is on one node, but the scheduler may still be preempting other Pods. */
const OWN_NODE_TIMEOUT_MS = 60_000;

const EXIT_REASONS: readonly Reason[] = ['OutOfMemory', 'OptionsRefused', 'VersionUnsupported', 'CrashLooping'];
const SETUP_REASONS: readonly Reason[] = ['ImagePullFailed', 'ContainerNotCreated', 'OtherContainerFails'];

const schedulingFailure = (
  s: ClusterState,
  { member, volume }: Slot,
  pod: ObservedPod,
): SettingsFailure | undefined => {
  const { home } = volume ?? {};
  const isNodeAway = home !== undefined && (!home.known || home.value.node.is !== 'ready' || home.value.node.cordoned);
  if (pod.unschedulable === undefined || isNodeAway || volume?.deleting || volume?.problem !== undefined)
    return undefined;
  const { kind, target, since } = s.quorum?.status.operation ?? {};
  const isJoining = kind === 'AddMember' && target === member.name;
  const isPinned =
    !isJoining &&
    volume?.phase === 'Bound' &&
    home?.known === true &&
    home.value.nodeName !== undefined &&
    !home.value.isZonal;
  // A surge is abandoned after the same time, which it counts from the start of the operation.
  const waitedMs = s.observed.now - (isJoining && since !== undefined ? Date.parse(since) : pod.createdAt);
  return {
    reason: 'Unschedulable',
    message: `Pod ${pod.name}: ${pod.unschedulable}`,
    isLasting: waitedMs >= (isPinned ? OWN_NODE_TIMEOUT_MS : NEW_NODE_TIMEOUT_MS),
  };
};

export const settingsFailure = (s: ClusterState, slot: Slot): SettingsFailure | undefined => {
  const { pod, member, volume } = slot;
  if (pod === undefined || pod.deleting || isTerminal(pod) || slot.serving || (pod.host?.is ?? 'ready') !== 'ready')
    return undefined;
  // etcd exits once its member has been removed.
  if (slot.entry.known && slot.entry.value === undefined) return undefined;
  if (pod.node === undefined && pod.unschedulable !== undefined) return schedulingFailure(s, slot, pod);
  const problem = containerProblem(s, slot, pod, (volume?.memberID ?? member.status.memberID) === undefined);
  if (problem === undefined) return undefined;
  if (SETUP_REASONS.includes(problem.reason)) {
    // The kubelet pulls only after the volumes are mounted, so the age of the Pod says little.
    const failingForMs = s.observed.now - (pod.failingSince ?? pod.scheduledAt ?? pod.createdAt);
    const containers = [pod.container, pod.unreadyOther ?? pod.container];
    return {
      ...problem,
      isLasting: containers.every((container) => isLastingCreationProblem(container, failingForMs)),
    };
  }
  // The kubelet restarts a container at once after a single exit.
  const isRepeated = pod.container.waitingReason === 'CrashLoopBackOff' || pod.container.restarts > 0;
  return EXIT_REASONS.includes(problem.reason) && isRepeated
    ? { ...problem, isLasting: isFailing(pod.container) }
    : undefined;
};

/** Describes why the containers of a member's Pod do not start or keep running. */

import type { MemberDetails } from '../../../api/conditions.ts';
import { CREATION_ERRORS } from '../../../api/creation-errors.ts';
import type { Reason } from '../../../api/reasons.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import type { ObservedContainer, ObservedPod } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { etcdContainer } from '../rollout/state/revision.ts';
import { isFailing } from './crash-loop.ts';
import { classifyLastExit, exitReasons } from './exit-reasons.ts';
import { isVerifiedStart } from './member-predicates.ts';

export type PodProblem = { readonly reason: Reason; readonly message: string; readonly details?: MemberDetails };

/**
 * Time allowed for the kubelet to set up a Pod's volume, network and image. Kubernetes waits six minutes before it
 * detaches a volume from its previous node by force.
 */
export const POD_SETUP_TIMEOUT_MS = 480_000;

/** Time allowed for a container other than etcd to become ready. */
const SIDECAR_READY_TIMEOUT_MS = 120_000;

export const withoutReplacement = (message: string, shorter: string): MemberDetails =>
  shorter === message ? {} : { messageWithoutReplacement: truncateMessage(shorter) };

/** Why the kubelet cannot pull the container's image or create it. */
export const creationProblem = ({ waitingReason, waitingMessage }: ObservedContainer): PodProblem | undefined => {
  const reason = CREATION_ERRORS.get(waitingReason)?.reason;
  return reason && { reason, message: waitingMessage ?? waitingReason ?? '' };
};

/** Whether waiting is unlikely to help a container that has failed for this long. True if it has no such problem. */
export const isLastingCreationProblem = ({ waitingReason }: ObservedContainer, failingForMs: number): boolean =>
  failingForMs >= (CREATION_ERRORS.get(waitingReason)?.lastsAfterMs ?? 0);

const describeMemoryLimit = ({ member }: Slot): string => {
  const limit = etcdContainer(member.spec)?.resources?.limits?.memory;
  return limit === undefined
    ? '; the container has no memory limit, so its node ran out of memory'
    : `; the current limit is ${limit}`;
};

/** A tmpfs is sized when the Pod is created, and the controller does not delete a Pod that holds in-memory data. */
const FULL_TMPFS_HINT =
  '; the data is in memory, so the new size applies only after you delete the Pod, which discards its data. If the other members have no quorum, the cluster must then be recovered from a snapshot';

const hintFor = (slot: Slot, cause: string): string =>
  cause === 'OutOfMemory'
    ? describeMemoryLimit(slot)
    : cause === 'DiskFull' && slot.hasMemoryStorage
      ? FULL_TMPFS_HINT
      : '';

export const exitProblem = (slot: Slot, pod: ObservedPod, isJoining: boolean, how: string): PodProblem | undefined => {
  const cause = classifyLastExit(pod, isJoining);
  if (cause === undefined) return undefined;
  const describe = (text: string): string => `etcd in Pod ${pod.name} ${how}: ${text}${hintFor(slot, cause.reason)}`;
  const message = describe(cause.message);
  const details = withoutReplacement(message, describe(cause.withoutReplacement));
  return { reason: exitReasons[cause.reason] ?? 'CrashLooping', message, details };
};

/**
 * With its default back-off, the kubelet restarts a container after about 0, 10, 30 and 70 s, so the fourth restart is
 * the first that is certain to outlast a DNS cache of 30 s. The time covers kubelets with a shorter back-off, and the
 * count covers a slow image pull.
 */
const DNS_RESTARTS = 4;
const DNS_GRACE_MS = 60_000;

/**
 * With peer TLS, members look up the address of each new peer, but a Pod's DNS record appears only shortly after its
 * etcd starts, and a cache keeps the first answer. New members are rejected until it expires, which is not a failure.
 */
export const isWaitingForDns = (s: ClusterState, pod: ObservedPod): boolean =>
  !hasJoinedSinceExit(s, pod) &&
  classifyLastExit(pod, true)?.reason === 'PeersNotReached' &&
  (pod.container.restarts < DNS_RESTARTS || s.observed.now - (pod.scheduledAt ?? pod.createdAt) < DNS_GRACE_MS);

/** Without its write-ahead log, etcd exits well within this time. */
const OPENS_LOG_WITHIN_MS = 5_000;

/**
 * Whether the running etcd has got past the error of its last exit. A failed join and an empty volume give the same
 * error, and Kubernetes reports it for as long as the next container runs, so it would later look like lost data.
 */
const hasJoinedSinceExit = (s: ClusterState, pod: ObservedPod): boolean =>
  pod.container.state === 'running' &&
  classifyLastExit(pod, false)?.reason === 'WipedOrWalGone' &&
  (pod.etcd.known || s.observed.now - (pod.container.startedAt ?? s.observed.now) > OPENS_LOG_WITHIN_MS);

/** Why a container other than etcd keeps the Pod unready, or undefined while it may still be starting. */
const otherContainerFailure = (
  s: ClusterState,
  { unreadyOther: other, container }: ObservedPod,
): string | undefined => {
  if (other === undefined) return undefined;
  const { name, lastExit } = other;
  const notCreated = creationProblem(other);
  if (notCreated !== undefined) return `container ${name} cannot start: ${notCreated.message}`;
  if (isFailing(other)) return `container ${name} is crash-looping, last exit code ${lastExit?.code}`;
  const runsForMs = s.observed.now - (other.startedAt ?? s.observed.now);
  return container.ready && runsForMs > SIDECAR_READY_TIMEOUT_MS
    ? `container ${name} is running but does not become ready`
    : undefined;
};

/** Pod setup failures appear only in Events, not in the Pod status, so they are detected with a timeout. */
export const isStuckInSetup = (s: ClusterState, { container, scheduledAt = s.observed.now }: ObservedPod): boolean =>
  container.state === 'waiting' &&
  container.id === undefined &&
  container.lastExit === undefined &&
  s.observed.now - scheduledAt > POD_SETUP_TIMEOUT_MS;

/** Reports a Pod that is blocked by something other than etcd. */
const blockedPodProblem = (s: ClusterState, pod: ObservedPod): PodProblem | undefined => {
  // A restore runs in the operator's own init containers, which may take long and are reported by the restore.
  if (pod.seed !== undefined && pod.container.id === undefined) return undefined;
  const failure = otherContainerFailure(s, pod);
  if (failure !== undefined) return { reason: 'OtherContainerFails', message: `Pod ${pod.name}: ${failure}` };
  if (!isStuckInSetup(s, pod)) return undefined;
  const why = "see the Pod's Events for what the kubelet cannot set up";
  return { reason: 'ContainerNotCreated', message: `Pod ${pod.name} is scheduled but etcd has not started; ${why}` };
};

/** `isJoining` is set for a member that has never served. */
export const containerProblem = (
  s: ClusterState,
  slot: Slot,
  pod: ObservedPod,
  isJoining: boolean,
): PodProblem | undefined => {
  const { container } = pod;
  const notCreated = creationProblem(container);
  if (notCreated !== undefined) return { ...notCreated, message: `Pod ${pod.name}: ${notCreated.message}` };
  // This container has already been verified, so etcd is past startup and its process or disk is hung.
  if (isVerifiedStart(pod) && !pod.etcd.known && !pod.ready)
    return { reason: 'NotAnswering', message: `etcd is running in Pod ${pod.name} but does not respond` };
  if (isJoining && isWaitingForDns(s, pod)) return undefined;
  const exited =
    container.state !== 'running'
      ? exitProblem(slot, pod, isJoining, `exited with code ${container.lastExit?.code}`)
      : container.restarts > 2 && !pod.ready && !hasJoinedSinceExit(s, pod)
        ? exitProblem(slot, pod, isJoining, `has restarted ${container.restarts} times`)
        : undefined;
  return exited ?? blockedPodProblem(s, pod);
};

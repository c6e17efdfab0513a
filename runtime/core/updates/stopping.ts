/**
 * A member leaves the client Service before it is stopped. Its clients reconnect at once, and gRPC waits a second if the
 * Service still sends them to that member. See docs/design/stopping-members.md#leaving-the-client-service.
 */
import { isBeingDefragmented, mayLeaveService } from '../cluster/maintenance.ts';
import { isAvoided } from '../cluster/slow-members.ts';
import { type ClusterState, isSuspended, type Slot } from '../cluster/state.ts';
import { awaitsRestart, mayNeedRollout } from '../rollout/restarts.ts';

/** The time for the EndpointSlice controller and kube-proxy, which by default syncs at most once a second. */
export const PROPAGATION_MS = 1_500;
/** Enough for a Service inside Kubernetes. GKE's kube-proxy, for example, syncs every ten seconds. */
export const SERVICE_PROPAGATION_MS = 15_000;
/** A member that has not been stopped this long after it could have been gets clients again: something holds it up. */
const STOP_TIMEOUT_MS = 8_500;

export const minReadyMs = ({ quorum }: ClusterState): number => (quorum?.spec.minReadySeconds ?? 0) * 1_000;

/**
 * How long new clients may still reach a member that has left the client Service. A load balancer can take as long to
 * drop a target as to add one, but a change that may end an outage does not wait for that.
 */
export const propagationMs = (s: ClusterState): number =>
  Math.max(PROPAGATION_MS, mayNeedRollout(s) ? Math.min(minReadyMs(s), SERVICE_PROPAGATION_MS) : minReadyMs(s));

/** Whether the member has to stop, and the others can take its clients until then. */
export const leavesBeforeStopping = (s: ClusterState, slot: Slot): boolean => {
  const hasToStop =
    s.quorum?.status.operation?.target === slot.member.name ||
    awaitsRestart(s, slot) ||
    isBeingDefragmented(s, slot) ||
    isAvoided(s, slot);
  return hasToStop && slot.serving && !isSuspended(s) && mayLeaveService(s, [slot], { forLong: false });
};

export const isAboutToStop = (s: ClusterState, slot: Slot): boolean =>
  slot.pod?.divertedAt !== undefined &&
  s.observed.now < slot.pod.divertedAt + propagationMs(s) + STOP_TIMEOUT_MS &&
  leavesBeforeStopping(s, slot);

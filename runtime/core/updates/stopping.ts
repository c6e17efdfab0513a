/**
 * A member leaves the client Service before it is stopped. Its clients reconnect at once, and gRPC waits a second if the
 * Service still sends them to that member. See docs/design/rollouts.md#leaving-the-client-service.
 */
import { isBeingDefragmented, mayLeaveService } from '../cluster/maintenance.ts';
import { type ClusterState, isSuspended, type Slot } from '../cluster/state.ts';
import { hasOutdatedTrust } from '../rollout/restarts.ts';
import { isOutdated } from '../rollout/state/revision.ts';

/** A member that has not been stopped by then gets clients again, because something else holds it up. */
const STOP_TIMEOUT_MS = 10_000;

/** Whether the member has to stop, and the others can take its clients until then. */
export const leavesBeforeStopping = (s: ClusterState, slot: Slot): boolean => {
  const hasToStop =
    s.quorum?.status.operation?.target === slot.member.name ||
    isOutdated(slot) ||
    hasOutdatedTrust(s, slot) ||
    isBeingDefragmented(s, slot);
  return hasToStop && slot.serving && !isSuspended(s) && mayLeaveService(s, [slot], { forLong: false });
};

export const isAboutToStop = (s: ClusterState, slot: Slot): boolean =>
  slot.pod?.divertedAt !== undefined &&
  s.observed.now < slot.pod.divertedAt + STOP_TIMEOUT_MS &&
  leavesBeforeStopping(s, slot);

/**
 * A member leaves the client Service before it is stopped. Its clients reconnect at once, and gRPC waits a second if the
 * Service still sends them to that member. See docs/design/rollouts.md#leaving-the-client-service.
 */
import { isBeingDefragmented } from '../cluster/maintenance.ts';
import { type ClusterState, isSuspended, type Slot } from '../cluster/state.ts';
import { isOutdated } from '../pods/outdated.ts';
import { hasOutdatedTrust } from './rollout.ts';

/** A member that has not been stopped by then gets clients again, because something else holds it up. */
const STOP_TIMEOUT_MS = 10_000;

/** Whether the member has to stop, and the others can take its clients until then. */
export const canLeaveService = (s: ClusterState, slot: Slot): boolean => {
  const others = s.occupied.filter((other) => other !== slot);
  const hasToStop =
    s.quorum?.status.operation?.target === slot.member.name ||
    isOutdated(slot) ||
    hasOutdatedTrust(s, slot) ||
    isBeingDefragmented(s, slot);
  return (
    hasToStop &&
    !isSuspended(s) &&
    s.occupied.every(({ serving }) => serving) &&
    others.some(({ pod }) => pod?.diverted !== true)
  );
};

export const isAboutToStop = (s: ClusterState, slot: Slot): boolean =>
  slot.pod?.divertedAt !== undefined &&
  s.observed.now < slot.pod.divertedAt + STOP_TIMEOUT_MS &&
  canLeaveService(s, slot);

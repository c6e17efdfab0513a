/**
 * Moves the open connections of a member to the others. etcd closes connections only when it stops, so the member
 * restarts and then stays out of the client Service. See docs/design/stopping-members.md#closing-open-connections.
 */

import { activeAlarms } from '../cluster/alarms.ts';
import { mayLeaveService, waitForFollowers } from '../cluster/maintenance.ts';
import { named } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, type Slot } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { isVolumeHeldByPod } from '../pods/member-predicates.ts';
import { isOutdated } from '../rollout/state/revision.ts';

const REASONS = ['Defragmenting', 'MemberSlow'] as const;

/** Whether the restart serves only to move clients, so that the operator can do without it. */
export const closesConnections = ({ reason }: StepOf<'DeletePods'>): boolean => REASONS.some((own) => own === reason);

/** Whether a new Pod would find the same data, settings and node. */
const canRestart = (slot: Slot): boolean =>
  !slot.hasMemoryStorage &&
  !slot.wantsMemoryStorage &&
  !isVolumeHeldByPod(slot) &&
  !isOutdated(slot) &&
  !isCordoned(slot);

/** Undefined if the member must not restart, or if it is out of the client Service and no restart is pending. */
export const closeConnections = (
  s: ClusterState,
  slot: Slot,
  reason: (typeof REASONS)[number],
  why: string,
): Step | undefined => {
  const { pod } = slot;
  const hasHadClients = pod?.diverted !== true || pod.divertedAt !== undefined;
  if (pod === undefined || !hasHadClients || !mayLeaveService(s, [slot], { forLong: true })) return undefined;
  if (!canRestart(slot) || activeAlarms(s).length > 0) return undefined;
  return (
    waitForFollowers(s, reason === 'MemberSlow' ? 'Starting' : reason) ?? {
      do: 'DeletePods',
      reason,
      why,
      pods: [named(pod)],
    }
  );
};

/**
 * Moves the clients of a member elsewhere before it is defragmented. etcd closes connections only when it stops, so the
 * member restarts and stays out of the client Service until it is done. See docs/design/rollouts.md#defragmentation.
 */

import { activeAlarms } from '../cluster/alarms.ts';
import { staysDiverted, waitForFollowers } from '../cluster/maintenance.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { named } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { isVolumeHeldByPod } from '../pods/member-predicates.ts';
import { isOutdated } from '../rollout/state/revision.ts';

/** Up to this size, a defragmentation blocks a member so briefly that moving its clients would cost them more. */
export const MAX_QUICK_DEFRAG_BYTES = 32n * 2n ** 20n;

const blocksForLong = ({ etcd }: ObservedPod): boolean => etcd.known && etcd.value.dbSizeInUse > MAX_QUICK_DEFRAG_BYTES;

/** Whether a new Pod would find the same data, settings and node. */
const canRestart = (slot: Slot): boolean =>
  !slot.hasMemoryStorage &&
  !slot.wantsMemoryStorage &&
  !isVolumeHeldByPod(slot) &&
  !isOutdated(slot) &&
  !isCordoned(slot);

/** Undefined if the member has had no clients since it was selected, is done in a moment, or must not restart. */
export const closeConnections = (s: ClusterState, slot: Slot): Step | undefined => {
  const { pod, member } = slot;
  const hasHadClients = pod?.diverted !== true || pod.divertedAt !== undefined;
  if (pod === undefined || !hasHadClients || !blocksForLong(pod) || !staysDiverted(s, slot)) return undefined;
  if (!canRestart(slot) || activeAlarms(s).length > 0) return undefined;
  const why = `${member.name} restarts so that its clients move to other members before it is defragmented`;
  return waitForFollowers(s, 'Defragmenting') ?? { do: 'DeletePods', reason: 'Defragmenting', why, pods: [named(pod)] };
};

/** Transfers leadership away from a node that is being drained, before the leader's Pod is evicted. */

import { mustNotLead } from '../cluster/maintenance.ts';
import type { Rule } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import { isOutdated } from '../pods/outdated.ts';

/** Whether the member is serving, not slow and not about to be stopped. */
export const canLead = (s: ClusterState, slot: Slot): boolean =>
  slot.serving &&
  isHealthyVoter(slot) &&
  slot.pod?.host?.is === 'ready' &&
  !mustNotLead(s, slot) &&
  !slot.member.deleting &&
  slot.volume?.deleting !== true;

/**
 * The member that is likely to stay up longest: its node is not being drained and no rollout is about to restart it.
 */
export const successor = (s: ClusterState): Slot | undefined => {
  const able = s.occupied.filter((slot) => !isLeader(s, slot) && canLead(s, slot));
  return able.find((slot) => !isOutdated(slot)) ?? able[0];
};

/**
 * Does nothing if the leader's Pod is already terminating, because its etcd accepts no more calls and transfers
 * leadership itself once its client streams are closed. If no other member is eligible, the leader stays.
 */
export const moveLeaderOffNode: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const leader = s.occupied.find((slot) => isLeader(s, slot));
    if (leader?.memberID === undefined || leader.pod === undefined || leader.pod.deleting) return undefined;
    if (!isCordoned(leader)) return undefined;
    const next = successor(s);
    return next?.memberID === undefined
      ? undefined
      : {
          do: 'MoveLeader',
          from: leader.memberID,
          to: next.memberID,
          why: `node ${leader.pod.node} is cordoned, so leadership moves from ${leader.member.name} to ${next.member.name}`,
        };
  },
};

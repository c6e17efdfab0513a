/** Moves leadership off a node that is being drained, before the leader's Pod is evicted. */

import type { Rule } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import { isOutdated } from '../pods/outdated.ts';

/** Whether the member serves, and nothing is about to end it. */
export const canLead = (slot: Slot): boolean =>
  slot.serving &&
  isHealthyVoter(slot) &&
  slot.pod?.host?.is === 'ready' &&
  !isCordoned(slot) &&
  !slot.member.deleting &&
  slot.volume?.deleting !== true;

/** The member that can lead longest: its node is not being drained, and a rollout will not restart it soon. */
const successor = (s: ClusterState): Slot | undefined => {
  const able = s.occupied.filter((slot) => !isLeader(s, slot) && canLead(slot));
  return able.find((slot) => !isOutdated(slot)) ?? able[0];
};

/**
 * Does nothing if the leader's Pod is terminating already: its etcd accepts no more calls, and transfers leadership itself once
 * its client streams are closed. If no other member can lead, the leader stays.
 */
export const moveLeaderOffNode: Rule<Listed> = {
  answer: (s) => {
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
          why: `node ${leader.pod.node} is cordoned, so ${next.member.name} leads instead of ${leader.member.name}`,
        };
  },
};

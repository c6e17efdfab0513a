/** Transfers leadership away from a node that is being drained, before the leader's Pod is evicted. */

import { chooseLeader } from '../cluster/maintenance.ts';
import type { Rule } from '../cluster/rule.ts';
import { isCordoned, isLeader, type Listed } from '../cluster/state.ts';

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
    const next = chooseLeader(s);
    // A node whose state is unknown may be drained too.
    return next?.memberID === undefined || next.pod?.host === undefined
      ? undefined
      : {
          do: 'MoveLeader',
          from: leader.memberID,
          to: next.memberID,
          why: `node ${leader.pod.node} is cordoned, so leadership moves from ${leader.member.name} to ${next.member.name}`,
        };
  },
};

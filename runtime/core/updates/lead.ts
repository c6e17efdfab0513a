/** Transfers leadership to the member that the user chose with `kubectl etcd lead`. */

import { canLead } from '../cluster/maintenance.ts';
import type { Rule } from '../cluster/rule.ts';
import { isHealthyVoter, isLeader, type Listed } from '../cluster/state.ts';

/** A leadership transfer is an election, so the request waits until every member can vote. */
export const moveLeaderOnRequest: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const chosen = s.occupied.find((slot) => slot.member.requests.includes('lead') && canLead(s, slot));
    if (chosen?.memberID === undefined || s.leaderID === undefined || !s.occupied.every(isHealthyVoter))
      return undefined;
    const { name, uid } = chosen.member;
    const step = { do: 'MoveLeader', from: s.leaderID, to: chosen.memberID, askedBy: { name, uid } } as const;
    return isLeader(s, chosen) ? step : { ...step, why: `a leadership transfer to ${name} was requested` };
  },
};

/** Moves leadership to the member that a person has chosen with `kubectl etcd lead`. */

import type { Rule } from '../cluster/rule.ts';
import { isHealthyVoter, isLeader, type Listed } from '../cluster/state.ts';
import { canLead } from './drain.ts';

/** A change of the leader is an election. So the request waits until every member can vote. */
export const moveLeaderOnRequest: Rule<Listed> = {
  answer: (s) => {
    const chosen = s.occupied.find((slot) => slot.member.askedToLead === true && canLead(slot));
    if (chosen?.memberID === undefined || s.leaderID === undefined || !s.occupied.every(isHealthyVoter))
      return undefined;
    const { name, uid } = chosen.member;
    const step = { do: 'MoveLeader', from: s.leaderID, to: chosen.memberID, askedBy: { name, uid } } as const;
    return isLeader(s, chosen) ? step : { ...step, why: `a person has asked that ${name} leads` };
  },
};

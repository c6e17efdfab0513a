/** Keeps leadership and new clients away from slow members. */

import { chooseLeader, mayLeaveService, staysDiverted } from '../cluster/maintenance.ts';
import { named, type Rule } from '../cluster/rule.ts';
import { isReplacingData } from '../cluster/seeding-view.ts';
import { isAvoided } from '../cluster/slow-members.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import { isAboutToStop } from './stopping.ts';

/** The slow members, as long as all others serve and have a quorum without them. */
const dispensable = (s: ClusterState): readonly Slot[] => {
  const slow = s.occupied.filter((slot) => isAvoided(s, slot));
  return mayLeaveService(s, slow, { forLong: true }) ? slow : [];
};

/** Returns a member to the client Service once it is neither slow nor about to be defragmented or stopped. */
export const returnToClients: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    // A restore or recovery closes and opens the members itself.
    if (isReplacingData(s.quorum?.status)) return undefined;
    const diverted = s.occupied.filter(({ pod }) => pod?.diverted === true && !pod.deleting);
    if (diverted.length === 0) return undefined;
    const staying = [...dispensable(s), ...diverted.filter((slot) => staysDiverted(s, slot) || isAboutToStop(s, slot))];
    const pods = diverted.flatMap((slot) => (slot.pod === undefined || staying.includes(slot) ? [] : named(slot.pod)));
    return pods.length === 0 ? undefined : { do: 'DivertClients', pods, away: false };
  },
};

export const avoidSlowMembers: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    // A member with a hung disk may be one of these, and etcd elects another leader by itself.
    const leader = s.occupied.find((slot) => isLeader(s, slot) && isHealthyVoter(slot) && isAvoided(s, slot));
    const next = leader === undefined ? undefined : chooseLeader(s);
    if (leader?.memberID !== undefined && next?.memberID !== undefined) {
      const why = `${leader.member.name} is slow, so leadership moves to ${next.member.name}`;
      return { do: 'MoveLeader', from: leader.memberID, to: next.memberID, why };
    }
    const slow = dispensable(s);
    if (!s.occupied.every((slot) => slow.includes(slot) || isHealthyVoter(slot))) return undefined;
    const pods = slow.flatMap(({ pod }) =>
      pod?.voterRole === true && !pod.diverted && !pod.deleting ? named(pod) : [],
    );
    return pods.length === 0 ? undefined : { do: 'DivertClients', pods, away: true };
  },
};

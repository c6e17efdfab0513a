/** Keeps leadership and clients away from slow members. */

import { chooseLeader, dispensableSlowMembers, isChanging, staysDiverted } from '../cluster/maintenance.ts';
import { named, type Rule } from '../cluster/rule.ts';
import { isReplacingData } from '../cluster/seeding-view.ts';
import { isAvoided } from '../cluster/slow-members.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { closeConnections } from '../members/close-connections.ts';
import { awaitsRestart } from '../rollout/restarts.ts';
import { isUnderWay } from '../rollout/state/rollout.ts';
import { isAboutToStop } from './stopping.ts';

/** Returns a member to the client Service once it is neither slow nor about to be defragmented or stopped. */
export const returnToClients: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    // A restore or recovery closes and opens the members itself.
    if (isReplacingData(s.quorum?.status)) return undefined;
    const pods = s.occupied.flatMap((slot) => {
      const { pod } = slot;
      return pod?.diverted !== true || pod.deleting || staysDiverted(s, slot) || isAboutToStop(s, slot)
        ? []
        : named(pod);
    });
    return pods.length === 0 ? undefined : { do: 'DivertClients', pods, away: false };
  },
};

/**
 * A slow member takes clients again whenever another one is down. It therefore restarts only if no other restart is
 * coming, not even that of a second slow member: the two would otherwise take turns for ever.
 */
const moveClients = (s: ClusterState, [slot, second]: readonly Slot[]): Step | undefined => {
  if (slot?.serving !== true || second !== undefined || isLeader(s, slot)) return undefined;
  if (isChanging(s.observed) || isUnderWay(s.rollout) || s.occupied.some((other) => awaitsRestart(s, other)))
    return undefined;
  const why = `${slot.member.name} is slow, and restarts so that its clients move to other members`;
  return closeConnections(s, slot, 'MemberSlow', why);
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
    const slow = dispensableSlowMembers(s);
    if (!s.occupied.every((slot) => slow.includes(slot) || isHealthyVoter(slot))) return undefined;
    const pods = slow.flatMap(({ pod }) =>
      pod?.voterRole === true && !pod.diverted && !pod.deleting ? named(pod) : [],
    );
    return moveClients(s, slow) ?? (pods.length === 0 ? undefined : { do: 'DivertClients', pods, away: true });
  },
};

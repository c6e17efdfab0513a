/** Lets the members of a cluster that was taken over leave, once the new members serve. */

import type { EtcdMember } from '../../ports/etcd.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import {
  hasConsent,
  hasOldMembers,
  healthyOldMember,
  isGivenBack,
  oldMemberPod,
  oldMembersIn,
  wantedSize,
} from '../cluster/old-members.ts';
import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { safeWithout } from '../pods/member-predicates.ts';
import { endOf } from './ending.ts';

const isAsked = (s: ClusterState): boolean =>
  hasConsent(s) && s.quorum?.spec.takeover?.keepOldMembers !== true && s.quorum?.spec.replicas !== 0;

/** Clients need the new members once the old ones leave. */
const allServe = (s: ClusterState): boolean =>
  s.occupied.length === wantedSize(s) && s.occupied.every(({ serving }) => serving);

const leavingRank = (s: ClusterState, id: string): number =>
  id === s.leaderID ? 2 : healthyOldMember(s, id) === undefined ? 0 : 1;

/** Removes one old member after the other: first those that do not answer, and the leader last. */
export const removeOldMembers: Rule<Listed> = {
  answer: (s) => {
    if (s.quorum.spec.replicas === 0 && hasOldMembers(s) && !isGivenBack(s)) {
      return {
        do: 'AskHuman',
        reason: 'OptionsRefused',
        message:
          'replicas is 0, but the new members vote together with the old ones, so they cannot pause. Raise replicas, and the takeover goes on',
      };
    }
    const [next] = oldMembersIn(s).toSorted((a, b) => leavingRank(s, a.id) - leavingRank(s, b.id));
    if (next === undefined || !isAsked(s) || !allServe(s)) return undefined;
    if (!safeWithout(s, next.id)) {
      return wait(
        'TakingOver',
        `old member ${next.name} cannot leave yet, because the others could not hold quorum`,
        RETRY_MS,
      );
    }
    return {
      do: 'BeginOperation',
      kind: 'RemoveOldMember',
      // Not its name: an EtcdMember may have the same one.
      target: next.id,
      why: `old member ${next.name} leaves, because all new members serve`,
      memberID: next.id,
    };
  },
};

/**
 * For so long the runtime tries to take the Pod out of the Service. An admission policy may refuse that, or another operator may put it
 * back each time. The takeover must not wait for ever because of it: clients connect again.
 */
const LABEL_WITHIN_MS = 60_000;
/** How long clients may take to learn that a Service no longer leads to a Pod. */
const CLIENTS_LEAVE_MS = 3_000;

/**
 * The Pod of an old member, if the client Service of this cluster can lead to it. Those of the Go operator have its labels, and the
 * names of their members. Without that name, a member that does not answer now would stay without clients if it does not leave.
 */
const podBehindService = (s: ClusterState, entry: EtcdMember): ObservedForeign | undefined => {
  const name = oldMemberPod(s, entry.id) ?? entry.name;
  return s.observed.foreign.find((one) => one.kind === 'Pod' && one.name === name);
};

export const removingOldMember = (s: ClusterState, { target, since }: { target: string; since: string }): Step => {
  const entry = oldMembersIn(s).find(({ id }) => id === target);
  if (entry === undefined) return endOf('RemoveOldMember', target, 'removed');
  const pod = podBehindService(s, entry);
  if (!isAsked(s) || !allServe(s) || !safeWithout(s, entry.id)) {
    return pod?.leaving === true
      ? { do: 'LabelOldMember', pod: pod.name, leaves: false }
      : endOf('RemoveOldMember', target, 'abandoned');
  }
  const begun = Date.parse(since);
  if (pod?.serving === true && s.observed.now < begun + LABEL_WITHIN_MS) {
    return { do: 'LabelOldMember', pod: pod.name, leaves: true };
  }
  const clientsHave = begun + CLIENTS_LEAVE_MS - s.observed.now;
  if (pod?.leaving === true && clientsHave > 0) {
    return wait('TakingOver', `clients are leaving old member ${entry.name}`, clientsHave);
  }
  const successor = s.occupied.find(isHealthyVoter)?.memberID;
  return entry.id === s.leaderID && successor !== undefined
    ? { do: 'MoveLeader', from: entry.id, to: successor, why: `old member ${entry.name} leaves` }
    : { do: 'RemoveMember', target, memberID: entry.id };
};

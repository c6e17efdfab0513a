/** Removes the old members of a takeover once the new members are serving. */

import type { EtcdMember } from '../../ports/etcd.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import {
  desiredSize,
  hasOldMembers,
  healthyOldMember,
  isTakeoverConfirmed,
  isTakeoverRolledBack,
  listedOldMembers,
  oldMemberPod,
} from '../cluster/old-members.ts';
import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import { endOperation } from './end-operation.ts';

const isRemovalRequested = (s: ClusterState): boolean =>
  isTakeoverConfirmed(s) && s.quorum?.spec.takeover?.keepOldMembers !== true && s.quorum?.spec.replicas !== 0;

/** Clients depend on the new members once the old ones leave. */
const areAllServing = (s: ClusterState): boolean =>
  s.occupied.length === desiredSize(s) && s.occupied.every(({ serving }) => serving);

const removalRank = (s: ClusterState, id: string): number =>
  id === s.leaderID ? 2 : healthyOldMember(s, id) === undefined ? 0 : 1;

/** Removes the old members one at a time, unresponsive ones first and the leader last. */
export const removeOldMembers: Rule<Listed> = {
  evaluate: (s) => {
    if (s.quorum.spec.replicas === 0 && hasOldMembers(s) && !isTakeoverRolledBack(s)) {
      return {
        do: 'AskHuman',
        reason: 'OptionsRefused',
        message:
          'replicas is 0, but the new members cannot be paused while they share a quorum with the old ones. Raise replicas to continue the takeover',
      };
    }
    const [next] = listedOldMembers(s).toSorted((a, b) => removalRank(s, a.id) - removalRank(s, b.id));
    if (next === undefined || !isRemovalRequested(s) || !areAllServing(s)) return undefined;
    if (!hasQuorumWithout(s, next.id)) {
      return wait(
        'TakingOver',
        `old member ${next.name} cannot be removed yet, because the others would lose quorum`,
        RETRY_MS,
      );
    }
    return {
      do: 'BeginOperation',
      kind: 'RemoveOldMember',
      // Not its name, which an EtcdMember may have too.
      target: next.id,
      why: `removing old member ${next.name}, because all new members are serving`,
      memberID: next.id,
    };
  },
};

/**
 * How long the controller tries to remove the Pod from the Service. An admission policy may reject that or another
 * operator may keep reverting it, which must not block the takeover, since clients can reconnect.
 */
const LABEL_TIMEOUT_MS = 60_000;
/** How long clients are given to notice that the Service no longer routes to a Pod. */
const CLIENT_DRAIN_MS = 3_000;

/**
 * The Pod of an old member, if this cluster's client Service can select it. Pods of cozystack/etcd-operator have this
 * cluster's labels and are named after their members. Without the fallback to that name, an unresponsive member would
 * never be added back to the Service if its removal is abandoned.
 */
const podBehindService = (s: ClusterState, entry: EtcdMember): ObservedForeign | undefined => {
  const name = oldMemberPod(s, entry.id) ?? entry.name;
  return s.observed.foreign.find((one) => one.kind === 'Pod' && one.name === name);
};

export const continueOldMemberRemoval = (
  s: ClusterState,
  { target, since }: { target: string; since: string },
): Step => {
  const entry = listedOldMembers(s).find(({ id }) => id === target);
  if (entry === undefined) return endOperation('RemoveOldMember', target, 'removed');
  const pod = podBehindService(s, entry);
  if (!isRemovalRequested(s) || !areAllServing(s) || !hasQuorumWithout(s, entry.id)) {
    return pod?.leaving === true
      ? { do: 'LabelOldMember', pod: pod.name, leaves: false }
      : endOperation('RemoveOldMember', target, 'abandoned');
  }
  const begun = Date.parse(since);
  if (pod?.serving === true && s.observed.now < begun + LABEL_TIMEOUT_MS) {
    return { do: 'LabelOldMember', pod: pod.name, leaves: true };
  }
  const drainRemainingMs = begun + CLIENT_DRAIN_MS - s.observed.now;
  if (pod?.leaving === true && drainRemainingMs > 0) {
    return wait('TakingOver', `waiting for clients to move off old member ${entry.name}`, drainRemainingMs);
  }
  const successor = s.occupied.find(isHealthyVoter)?.memberID;
  return entry.id === s.leaderID && successor !== undefined
    ? { do: 'MoveLeader', from: entry.id, to: successor, why: `old member ${entry.name} is being removed` }
    : { do: 'RemoveMember', target, memberID: entry.id };
};

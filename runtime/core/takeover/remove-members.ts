/** Removes the old members of a takeover once the new members are serving. */

import type { EtcdMember } from '../../ports/etcd.ts';
import { wait } from '../cluster/hold.ts';
import { chooseLeader } from '../cluster/maintenance.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { endOperation } from '../members/end-operation.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import {
  desiredSize,
  hasOldMembers,
  healthyOldMember,
  isAdopted,
  isTakeoverConfirmed,
  isTakeoverRolledBack,
  listedOldMembers,
  oldMemberPod,
} from './state/old-members.ts';
import { isDown, oldStatefulSet, statefulSetMembers } from './state/old-pods.ts';

export const isRemovalRequested = (s: ClusterState): boolean =>
  isTakeoverConfirmed(s) && s.quorum?.spec.takeover?.keepOldMembers !== true && s.quorum?.spec.replicas !== 0;

/** Clients depend on the new members once the old ones leave. */
const areAllServing = (s: ClusterState): boolean =>
  !isAdopted(s) && s.occupied.length === desiredSize(s) && s.occupied.every(({ serving }) => serving);

/** Unresponsive members leave first and the leader last, except that a StatefulSet can only lose its last Pod. */
const removalRank = (s: ClusterState, id: string): number => {
  const members = statefulSetMembers(s);
  if (members.length === 0 && id === s.leaderID) return 2;
  if (healthyOldMember(s, id) === undefined) return 0;
  return members.length === 0 ? 1 : members.length - members.findIndex((member) => member.id === id);
};

/** Crossplane may take 30 s to redirect the DNS name of a removed Pod, and DNS caches another 30 s to notice. */
const NAME_REDIRECT_MS = 60_000;

/** Keeps the last old member until clients that know only the Pod names can reach the new members by one of them. */
const waitForOldNames = (s: ClusterState, { name }: EtcdMember): Step | undefined => {
  const scaledAt = oldStatefulSet(s)?.scaledAt;
  const remainingMs = scaledAt === undefined ? 0 : Date.parse(scaledAt) + NAME_REDIRECT_MS - s.observed.now;
  return remainingMs > 0 && listedOldMembers(s).length === 1
    ? wait('TakingOver', `old member ${name} stays until the other old DNS names lead to the new members`, remainingMs)
    : undefined;
};

export const beginOldMemberRemoval = ({ id, name }: Pick<EtcdMember, 'id' | 'name'>, why: string): Step => ({
  do: 'BeginOperation',
  kind: 'RemoveOldMember',
  // Not its name, which an EtcdMember may have too.
  target: id,
  why: `removing old member ${name}, because ${why}`,
  memberID: id,
});

/** Removes the old members one at a time. */
export const removeOldMembers: Rule<Listed> = {
  whileSuspended: 'skip',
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
    return waitForOldNames(s, next) ?? beginOldMemberRemoval(next, 'all new members are serving');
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
  return s.observed.foreign.find((object) => object.kind === 'Pod' && object.name === name);
};

export const continueOldMemberRemoval = (
  s: ClusterState,
  { target, since }: { target: string; since: string },
): Step => {
  const entry = listedOldMembers(s).find(({ id }) => id === target);
  if (entry === undefined) return endOperation('RemoveOldMember', target, 'removed');
  const pod = podBehindService(s, entry);
  const hasFailed = statefulSetMembers(s).some((member) => member.id === target && isDown(member));
  if (!isRemovalRequested(s) || !(hasFailed || areAllServing(s)) || !hasQuorumWithout(s, entry.id)) {
    // labelOldPods verifies the Pod of a StatefulSet before it gets clients again.
    return pod?.leaving === true && oldStatefulSet(s) === undefined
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
  const successor = chooseLeader(s, { isForced: true })?.memberID;
  return entry.id === s.leaderID && successor !== undefined
    ? { do: 'MoveLeader', from: entry.id, to: successor, why: `old member ${entry.name} is being removed` }
    : { do: 'RemoveMember', target, memberID: entry.id };
};

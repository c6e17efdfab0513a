/**
 * Manages the StatefulSet of a takeover, which keeps the old Pods running. The controller routes clients to those Pods,
 * removes a member that has failed, and scales the StatefulSet down as its members leave.
 */

import { ROLE_VOTER } from '../../../api/names.ts';
import { wait } from '../cluster/hold.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Listed, Recorded } from '../cluster/state.ts';
import { isFailing } from '../pods/crash-loop.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import { hasCorruptAlarm } from '../repair/corrupt.ts';
import { DEFAULT_TIMEOUTS } from '../repair/lost-nodes.ts';
import { waitForFirstSnapshot } from './first-snapshot.ts';
import { beginOldMemberRemoval, isRemovalRequested } from './remove-members.ts';
import { healthyOldMember, isAdopted } from './state/old-members.ts';
import { isDown, isOutOfMemory, oldStatefulSet, type StatefulSetMember, statefulSetMembers } from './state/old-pods.ts';

/** The StatefulSet creates its Pods without this cluster's labels, so each new Pod is verified before it gets clients. */
export const labelOldPods: Rule<Recorded> = {
  whileSuspended: 'act',
  evaluate: (s) => {
    if (oldStatefulSet(s) === undefined) return undefined;
    const members = statefulSetMembers(s);
    for (const { name, uid, ips, role, deleting, cluster = s.observed.cluster } of s.observed.oldPods ?? []) {
      if (deleting || cluster !== s.observed.cluster) continue;
      const member = members.find((member) => member.name === name);
      const leaves = member === undefined || member.hasWrongData;
      // The endpoint may still have the address of the previous Pod with this name.
      const joins =
        !leaves &&
        member.id !== s.quorum.status.operation?.target &&
        ips.some((ip) => ip === healthyOldMember(s, member.id)?.ip);
      if (role === ROLE_VOTER ? leaves : joins) return { do: 'LabelOldMember', pod: name, uid, leaves };
      // A chart may select the members by the cluster's label, without which this one has no DNS name to rejoin with.
      if (role === undefined && member !== undefined) return { do: 'LabelOldMember', pod: name, uid, leaves: true };
    }
    return undefined;
  },
};

/** Removing a member ends the adoption for good, so even a crash loop gets time to end by itself. */
const MIN_DOWN_MS = 60_000;

const describeFailure = (s: ClusterState, member: StatefulSetMember): string | undefined => {
  if (!isDown(member) || member.downSince === undefined) return undefined;
  const downMs = s.observed.now - Date.parse(member.downSince);
  // A replacement would run out of memory too, unless the spec has been changed.
  const needsMemory = isAdopted(s) && isOutOfMemory(member);
  if (downMs < MIN_DOWN_MS || needsMemory) return undefined;
  if (member.hasWrongData) return "it runs without the cluster's data";
  if (member.pod?.containers.some(isFailing) === true) return 'its Pod is crash-looping';
  const { nodeMs } = s.observed.timeouts ?? DEFAULT_TIMEOUTS;
  return downMs < nodeMs ? undefined : `it has been down since ${member.downSince}`;
};

export const removeFailedOldMember: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!isRemovalRequested(s)) return undefined;
    for (const member of statefulSetMembers(s)) {
      const why = describeFailure(s, member);
      if (why !== undefined && hasQuorumWithout(s, member.id)) return beginOldMemberRemoval(member, why);
    }
    return undefined;
  },
};

/** The Pods of removed members crash-loop, and on emptied volumes they could bootstrap a second cluster. */
export const scaleDownStatefulSet: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const statefulSet = oldStatefulSet(s);
    if (statefulSet === undefined || !isRemovalRequested(s)) return undefined;
    const { name } = statefulSet;
    if (s.quorum.spec.takeover?.statefulSet !== name) return undefined;
    const replicas = Math.max(0, ...statefulSetMembers(s).map(({ ordinal = Number.POSITIVE_INFINITY }) => ordinal + 1));
    if (replicas >= statefulSet.replicas) return undefined;
    const pods = (s.observed.oldPods ?? []).filter(({ ordinal }) => ordinal >= replicas);
    return { do: 'ScaleDownStatefulSet', name, replicas, pods: pods.map(named) };
  },
};

/** Polls, because no watch reports a Pod that the StatefulSet has recreated without this cluster's labels. */
export const waitForAdoptedMembers: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!isAdopted(s)) return undefined;
    if (hasCorruptAlarm(s)) {
      return {
        do: 'AskHuman',
        reason: 'CorruptAlarm',
        message:
          'etcd reports that the data of the adopted members differs. Compare them with "etcdctl endpoint hashkv --cluster", remove the one that differs with "etcdctl member remove", and run "etcdctl alarm disarm"',
      };
    }
    const late = statefulSetMembers(s).filter(({ serving, healthy }) => !serving || !healthy);
    return late.length === 0
      ? waitForFirstSnapshot(s)
      : wait('OldMemberDown', `waiting for ${late.map(({ name }) => name).join(', ')} to serve clients`, RETRY_MS);
  },
};

/** Chooses the next membership change. */

import { omitUndefined } from '../../../api/omit-undefined.ts';
import { pluralize } from '../../../api/pluralize.ts';
import { desiredSize } from '../cluster/old-members.ts';
import type { Replacement } from '../cluster/rule.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import {
  checkMemberSpecs,
  checkOldMemberVersions,
  freeSlot,
  hasLostData,
  hasQuorumWithout,
  isUnwanted,
  isVolumeHeldByPod,
  leftovers,
  spareInMs,
  waitForOldMembers,
  waitForVoters,
} from '../pods/member-predicates.ts';
import { divergedVoters } from '../repair/corrupt.ts';
import { damagedVoters } from '../repair/damaged-data.ts';
import { votersOnLostNodes } from '../repair/lost-nodes.ts';
import { nextVolume } from './early-volume.ts';
import { waitForFirstSnapshot } from './first-snapshot.ts';

/** Deletes the Pods and volumes of abandoned operations, which neither the EtcdMember's record nor etcd lists. */
export const deleteLeftovers: Rule<Listed> = {
  evaluate: (s) => {
    for (const { member, strayPods, strayVolumes } of s.slots) {
      const pods = leftovers(s, member, strayPods);
      const volumes = leftovers(s, member, strayVolumes);
      if (pods.length + volumes.length === 0) continue;
      return { do: 'Retire', target: member.name, pods: pods.map(named), volumes: volumes.map(named) };
    }
    return undefined;
  },
};

/** The members to replace: first those that cannot recover, then those that the user deleted. */
const replacements = (s: ClusterState): readonly Replacement[] => {
  const lost: Replacement[] = [];
  const deleted: Replacement[] = [];
  const complete = s.occupied.length >= (s.quorum?.spec.replicas ?? 0);
  for (const slot of s.occupied) {
    const { entry, member, memory } = slot;
    if (!entry.known) continue;
    const safe = hasQuorumWithout(s, entry.value?.id);
    // The user may have deleted several members. Do not replace a healthy one while another is missing, because each
    // replacement would leave fewer copies of the data. An unresponsive member counts as unhealthy only if its Pod is
    // also unready.
    const inTurn = complete || (!isHealthyVoter(slot) && slot.pod?.ready !== true);
    if (entry.value === undefined) {
      lost.push({ slot, why: 'etcd no longer lists it', reason: 'ReplacementHeld', safe });
    } else if (entry.value.isLearner) {
      lost.push({ slot, why: 'it is a learner, but no operation is adding it', reason: 'ReplacementHeld', safe });
    } else if (hasLostData(slot)) {
      lost.push(
        memory
          ? { slot, why: 'its Pod is gone and its data was in memory', reason: 'MemoryLost', safe }
          : { slot, why: 'its volume is gone', reason: 'VolumeLost', safe },
      );
    } else if (member.deleting) {
      deleted.push({ slot, why: 'its EtcdMember was deleted', reason: 'ReplacementHeld', safe: safe && inTurn });
    } else if (isVolumeHeldByPod(slot)) {
      deleted.push({ slot, why: 'its volume is being deleted', reason: 'VolumeLost', safe: safe && inTurn });
    }
  }
  return [...lost, ...votersOnLostNodes(s), ...damagedVoters(s), ...divergedVoters(s), ...deleted];
};

export const replaceMember: Rule<Listed> = {
  evaluate: (s) => {
    const next = replacements(s).find(({ safe }) => safe);
    if (next === undefined) return undefined;
    // When a namespace or EtcdCluster is deleted, Pods may terminate before the EtcdMembers get a deletion timestamp,
    // so rule that out before acting on a missing Pod or volume.
    const { namespaceTerminating, etcdCluster } = s.observed;
    const missing = hasLostData(next.slot) || next.slot.pod?.deleting === true || next.slot.volume?.deleting === true;
    if (missing && !namespaceTerminating.known) {
      return wait('Replacing', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
    }
    if (missing && !etcdCluster.known) {
      return wait('Replacing', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
    }
    const { slot, why, cause } = next;
    return {
      do: 'BeginOperation',
      kind: 'ReplaceMember',
      target: slot.member.name,
      why,
      ...omitUndefined({ memberID: slot.memberID, cause }),
    };
  },
};

/**
 * Reports why a member is not replaced. Follows `scale`, because a sole member can be replaced once there is a second.
 */
export const replacementBlocked: Rule<Listed> = {
  about: 'BlockedReplacement',
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    const [first] = replacements(s);
    if (first === undefined) return undefined;
    if (first.holdStep !== undefined) return first.holdStep;
    const { slot, why, reason } = first;
    return wait(
      reason,
      s.occupied.length === 1
        ? `${slot.member.name} is the only member: raise replicas so that it can be replaced`
        : `${slot.member.name} must be replaced (${why}), but the others cannot keep quorum without it yet`,
      RETRY_MS,
    );
  },
};

/** The removal order when scaling down, lowest first. */
const removalRank = (s: ClusterState, slot: Slot): number => {
  if (isLeader(s, slot)) return 4;
  if (!isHealthyVoter(slot)) return slot.entry.known && slot.entry.value?.isLearner === true ? 1 : 0;
  // A drain is about to evict this member anyway, so removing it avoids a second disruption.
  return isCordoned(slot) ? 2 : 3;
};

export const scale: Rule<Listed> = {
  evaluate: (s) => {
    const { occupied } = s;
    const want = desiredSize(s);
    if (occupied.length > want) {
      const [leaving] = occupied.toSorted(
        (a, b) => removalRank(s, a) - removalRank(s, b) || b.member.ordinal - a.member.ordinal,
      );
      if (leaving === undefined) return undefined;
      if (!hasQuorumWithout(s, leaving.memberID)) {
        return wait(
          'Removing',
          `${leaving.member.name} cannot be removed yet, because the others would lose quorum`,
          RETRY_MS,
        );
      }
      return {
        do: 'BeginOperation',
        kind: 'RemoveMember',
        target: leaving.member.name,
        why: `scaling down from ${occupied.length} to ${pluralize(want, 'member')}`,
        ...omitUndefined({ memberID: leaving.memberID }),
      };
    }
    if (occupied.length < want) {
      const unhealthy = occupied.filter((slot) => !isHealthyVoter(slot));
      if (unhealthy.length > 0) return waitForVoters('a member will be added', unhealthy);
      const free = freeSlot(s);
      if (free === undefined) return wait('Creating', 'waiting for Crossplane to create the next EtcdMember', RETRY_MS);
      return (
        checkMemberSpecs([free]) ??
        checkOldMemberVersions(s, free) ??
        waitForOldMembers(s) ??
        waitForFirstSnapshot(s) ?? {
          do: 'BeginOperation',
          kind: 'AddMember',
          target: free.member.name,
          why: `the cluster has ${occupied.length} of ${want} desired members`,
          ...omitUndefined({ incarnation: nextVolume(s)?.incarnation }),
        }
      );
    }
    return undefined;
  },
};

/**
 * Waits a few seconds before an empty slot counts as spare, since it may be for a new size that has not reached the
 * EtcdQuorum yet.
 */
export const returnUnusedSlot: Rule<Listed> = {
  evaluate: (s) => {
    const soon = s.slots.filter((slot) => slot.incarnation === undefined && isUnwanted(s, slot));
    const [first] = soon.map((slot) => spareInMs(s, slot)).toSorted((a, b) => b - a);
    return first === undefined || first === 0
      ? undefined
      : wait('Settled', 'an unneeded EtcdMember will be removed in a few seconds', first);
  },
};

/** Decides which membership change begins next. */

import { present } from '../../../api/present.ts';
import { wantedSize } from '../cluster/old-members.ts';
import type { Replacement } from '../cluster/rule.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import {
  freeSlot,
  isDataless,
  isUnwanted,
  leftovers,
  livesOnlyIn,
  refusedBesideOld,
  refusedSpec,
  safeWithout,
  spareInMs,
  untilOldMembersAnswer,
  untilTheyVote,
} from '../pods/member-predicates.ts';
import { differing } from '../repair/corrupt.ts';
import { damagedData } from '../repair/damaged-data.ts';
import { lostWithNodes } from '../repair/lost-nodes.ts';
import { nextVolume } from './early-volume.ts';
import { untilSnapshotIsStored } from './first-snapshot.ts';

/** Deletes Pods and volumes of abandoned operations. Neither the EtcdMember's record nor etcd's list has them. */
export const deleteLeftovers: Rule<Listed> = {
  answer: (s) => {
    for (const { member, strayPods, strayVolumes } of s.slots) {
      const pods = leftovers(s, member, strayPods);
      const volumes = leftovers(s, member, strayVolumes);
      if (pods.length + volumes.length === 0) continue;
      return { do: 'Retire', target: member.name, pods: pods.map(named), volumes: volumes.map(named) };
    }
    return undefined;
  },
};

/** The members to replace: first those that cannot come back, then those that a person deleted. */
const replacements = (s: ClusterState): readonly Replacement[] => {
  const lost: Replacement[] = [];
  const deleted: Replacement[] = [];
  const complete = s.occupied.length >= (s.quorum?.spec.replicas ?? 0);
  for (const slot of s.occupied) {
    const { entry, member, memory } = slot;
    if (!entry.known) continue;
    const safe = safeWithout(s, entry.value?.id);
    // A person may have deleted several members. While one is missing, do not replace a healthy one: each time fewer copies of
    // the data would be left. A member that does not answer counts as unhealthy only if its Pod is unready, too.
    const inTurn = complete || (!isHealthyVoter(slot) && slot.pod?.ready !== true);
    if (entry.value === undefined) {
      lost.push({ slot, why: 'etcd does not list it any more', reason: 'ReplacementHeld', safe });
    } else if (entry.value.isLearner) {
      lost.push({ slot, why: 'it is a learner without an operation that adds it', reason: 'ReplacementHeld', safe });
    } else if (isDataless(slot)) {
      lost.push(
        memory
          ? { slot, why: 'its Pod is gone, and its data was in memory', reason: 'MemoryLost', safe }
          : { slot, why: 'its volume is gone', reason: 'VolumeLost', safe },
      );
    } else if (member.deleting) {
      deleted.push({ slot, why: 'its EtcdMember was deleted', reason: 'ReplacementHeld', safe: safe && inTurn });
    } else if (livesOnlyIn(slot)) {
      deleted.push({ slot, why: 'its volume is being deleted', reason: 'VolumeLost', safe: safe && inTurn });
    }
  }
  return [...lost, ...lostWithNodes(s), ...damagedData(s), ...differing(s), ...deleted];
};

export const replaceMember: Rule<Listed> = {
  answer: (s) => {
    const next = replacements(s).find(({ safe }) => safe);
    if (next === undefined) return undefined;
    // When a namespace or claim is deleted, Pods may end before the EtcdMembers are marked as deleted. So if a Pod or volume is
    // missing, first make sure that this is not the reason.
    const { namespaceTerminating, etcdCluster } = s.observed;
    const missing = isDataless(next.slot) || next.slot.pod?.deleting === true || next.slot.volume?.deleting === true;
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
      ...present({ memberID: slot.memberID, cause }),
    };
  },
};

/** Explains why a member is not replaced. Comes after `scale`, because an only member can be replaced once there is a second. */
export const replacementBlocked: Rule<Listed> = {
  about: 'BlockedReplacement',
  answer: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    const [first] = replacements(s);
    if (first === undefined) return undefined;
    if (first.instead !== undefined) return first.instead;
    const { slot, why, reason } = first;
    return wait(
      reason,
      s.occupied.length === 1
        ? `${slot.member.name} is the only member: raise replicas, then it is replaced`
        : `${slot.member.name} has to be replaced (${why}), but the others could not hold quorum without it yet`,
      RETRY_MS,
    );
  },
};

/** Who leaves when the cluster shrinks: the lower the number, the sooner. */
const leavingRank = (s: ClusterState, slot: Slot): number => {
  if (isLeader(s, slot)) return 4;
  if (!isHealthyVoter(slot)) return slot.entry.known && slot.entry.value?.isLearner === true ? 1 : 0;
  // A drain is about to end this member anyway, so one interruption serves both.
  return isCordoned(slot) ? 2 : 3;
};

export const scale: Rule<Listed> = {
  answer: (s) => {
    const { occupied } = s;
    const want = wantedSize(s);
    if (occupied.length > want) {
      const [leaving] = occupied.toSorted(
        (a, b) => leavingRank(s, a) - leavingRank(s, b) || b.member.ordinal - a.member.ordinal,
      );
      if (leaving === undefined) return undefined;
      if (!safeWithout(s, leaving.memberID)) {
        return wait(
          'Removing',
          `${leaving.member.name} cannot be removed yet, because the others could not hold quorum`,
          RETRY_MS,
        );
      }
      return {
        do: 'BeginOperation',
        kind: 'RemoveMember',
        target: leaving.member.name,
        why: `${want} of ${occupied.length} members are wanted`,
        ...present({ memberID: leaving.memberID }),
      };
    }
    if (occupied.length < want) {
      const unhealthy = occupied.filter((slot) => !isHealthyVoter(slot));
      if (unhealthy.length > 0) return untilTheyVote('a member is added', unhealthy);
      const free = freeSlot(s);
      if (free === undefined) return wait('Creating', 'waiting for Crossplane to make the next EtcdMember', RETRY_MS);
      return (
        refusedSpec([free]) ??
        refusedBesideOld(s, free) ??
        untilOldMembersAnswer(s) ??
        untilSnapshotIsStored(s) ?? {
          do: 'BeginOperation',
          kind: 'AddMember',
          target: free.member.name,
          why: `${want} members are wanted, ${occupied.length} are there`,
          ...present({ incarnation: nextVolume(s)?.incarnation }),
        }
      );
    }
    return undefined;
  },
};

/** Waits some seconds until an empty slot counts as unneeded. It may belong to a new size that is not yet in the EtcdQuorum. */
export const returnUnusedSlot: Rule<Listed> = {
  answer: (s) => {
    const soon = s.slots.filter((slot) => slot.incarnation === undefined && isUnwanted(s, slot));
    const [first] = soon.map((slot) => spareInMs(s, slot)).toSorted((a, b) => b - a);
    return first === undefined || first === 0
      ? undefined
      : wait('Settled', 'an EtcdMember is not needed and will be removed in a few seconds', first);
  },
};

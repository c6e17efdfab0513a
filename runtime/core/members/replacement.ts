/** Chooses the next membership change. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { wait } from '../cluster/hold.ts';
import type { Replacement } from '../cluster/rule.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import {
  type ClusterState,
  isCordoned,
  isHealthyVoter,
  isLeader,
  isReplacedVolume,
  type Listed,
  type Slot,
} from '../cluster/state.ts';
import { activeSurge, findStandIn, type SurgeRecords } from '../cluster/surge.ts';
import { placementRank } from '../placement/rank.ts';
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
import { needsReplacementToServe, wasCreatedWithOtherMetadata } from '../pods/outdated.ts';
import { divergedVoters } from '../repair/corrupt.ts';
import { damagedVoters } from '../repair/damaged-data.ts';
import { votersOnLostNodes } from '../repair/lost-nodes.ts';
import { waitForFirstSnapshot } from '../takeover/first-snapshot.ts';
import { desiredSize } from '../takeover/state/old-members.ts';
import { nextVolume } from './early-volume.ts';
import { awaitsPeerSwitch } from './peer-protocol.ts';
import { isDown, leaderLast, moveMember, reportNoRoom } from './stand-in.ts';

/** Deletes the Pods and volumes of abandoned operations, which neither the EtcdMember's record nor etcd lists. */
export const deleteLeftovers: Rule<Listed> = {
  whileSuspended: 'skip',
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
  for (const slot of leaderLast(s, s.occupied)) {
    const { entry, member, wantsMemoryStorage } = slot;
    if (!entry.known) continue;
    const safe = hasQuorumWithout(s, entry.value?.id);
    const isMove = !isDown(slot);
    if (entry.value === undefined) {
      const isReplaced = slot.volume !== undefined && isReplacedVolume(s, slot.volume);
      const why = isReplaced ? 'it has the data from before the restore or recovery' : 'etcd no longer lists it';
      lost.push({ slot, why, reason: 'ReplacementHeld', safe });
    } else if (entry.value.isLearner) {
      lost.push({ slot, why: 'it is a learner, but no operation is adding it', reason: 'ReplacementHeld', safe });
    } else if (hasLostData(slot)) {
      lost.push(
        wantsMemoryStorage
          ? { slot, why: 'its Pod is gone and its data was in memory', reason: 'MemoryLost', safe }
          : { slot, why: 'its volume is gone', reason: 'VolumeLost', safe },
      );
    } else if (needsReplacementToServe(slot) || (slot.hasMemoryStorage && wasCreatedWithOtherMetadata(s, slot))) {
      lost.push({ slot, why: 'it keeps crashing with outdated settings', reason: 'ReplacementHeld', safe });
    } else if (member.deleting) {
      deleted.push({ slot, why: 'its EtcdMember was deleted', reason: 'ReplacementHeld', safe, isMove });
    } else if (isVolumeHeldByPod(slot)) {
      deleted.push({ slot, why: 'its volume is being deleted', reason: 'VolumeLost', safe, isMove });
    }
  }
  return [...lost, ...votersOnLostNodes(s), ...damagedVoters(s), ...divergedVoters(s), ...deleted];
};

export const replaceMember: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const all = replacements(s);
    const next = all.find(({ safe, isMove }) => safe && isMove !== true) ?? all.find(({ isMove }) => isMove);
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
    if (next.isMove === true) return moveMember(s, { slot, purpose: 'Deletion', why });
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
 * Reports why a member is not replaced. Follows `scale`, which adds the stand-in that a serving member waits for.
 */
export const replacementBlocked: Rule<Listed> = {
  // A single member cannot be replaced until replicas is raised.
  traits: (_, s) => ({ needsUser: s.occupied.length === 1 }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined) return undefined;
    const [first] = replacements(s);
    if (first === undefined) return undefined;
    if (first.holdStep !== undefined) return first.holdStep;
    const { slot, why, reason, safe, isMove } = first;
    const noRoom = isMove === true ? reportNoRoom(s) : undefined;
    if (noRoom !== undefined) return noRoom;
    if (safe)
      return wait(reason, `${slot.member.name} will be replaced (${why}) once all members are healthy`, RETRY_MS);
    return wait(
      reason,
      s.occupied.length === 1
        ? `${slot.member.name} is the only member: raise replicas so that it can be replaced`
        : `${slot.member.name} must be replaced (${why}), but the others cannot keep quorum without it yet`,
      RETRY_MS,
    );
  },
};

/** Members that do not vote leave first, wherever they run. */
const healthRank = (s: ClusterState, slot: Slot): number => {
  if (isHealthyVoter(slot) || isLeader(s, slot)) return 2;
  return slot.entry.known && slot.entry.value?.isLearner === true ? 1 : 0;
};

/** A drain is about to evict a member on a cordoned node anyway, so removing it avoids a second disruption. */
const disruptionRank = (s: ClusterState, slot: Slot): number => (isLeader(s, slot) ? 2 : isCordoned(slot) ? 0 : 1);

/** The first member that joins beyond `replicas` is the stand-in. */
const standInRecord = (s: Listed, { member }: Slot): SurgeRecords | undefined => {
  const surge = activeSurge(s);
  return surge !== undefined && findStandIn(s) === undefined && s.occupied.length === s.quorum.spec.replicas
    ? { surge: { ...surge, standIn: member.name } }
    : undefined;
};

export const scale: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { occupied } = s;
    const want = desiredSize(s);
    if (occupied.length > want) {
      const [leaving] = occupied.toSorted(
        (a, b) =>
          healthRank(s, a) - healthRank(s, b) ||
          placementRank(s, a, want) - placementRank(s, b, want) ||
          disruptionRank(s, a) - disruptionRank(s, b) ||
          b.member.ordinal - a.member.ordinal,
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
      if (free === undefined) {
        const message = 'waiting for Crossplane to create the next EtcdMember';
        return { do: 'Wait', reason: 'Creating', message, recheckMs: RETRY_MS, isBrief: true };
      }
      if (awaitsPeerSwitch(s, free)) return undefined;
      const records = standInRecord(s, free);
      return (
        checkMemberSpecs([free]) ??
        checkOldMemberVersions(s, free) ??
        waitForOldMembers(s) ??
        waitForFirstSnapshot(s) ?? {
          do: 'BeginOperation',
          kind: 'AddMember',
          target: free.member.name,
          why:
            records?.surge === undefined
              ? `the cluster has ${occupied.length} of ${want} desired members`
              : `it stands in while ${records.surge.member} is replaced`,
          ...omitUndefined({ incarnation: nextVolume(s)?.incarnation, records }),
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
  whileSuspended: 'skip',
  evaluate: (s) => {
    const soon = s.slots.filter((slot) => slot.incarnation === undefined && isUnwanted(s, slot));
    const [first] = soon.map((slot) => spareInMs(s, slot)).toSorted((a, b) => b - a);
    return first === undefined || first === 0
      ? undefined
      : wait('Settled', 'an unneeded EtcdMember will be removed in a few seconds', first);
  },
};

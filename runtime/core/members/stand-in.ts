/** Replaces a member that still serves only after a stand-in has joined, so that the cluster never has fewer voters. */

import { fingerprint } from '../../../api/util/fingerprint.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { BeginOperation, Step } from '../cluster/steps.ts';
import { activeSurge, mayRemoveFirst, type Surge, withoutStandIn } from '../cluster/surge.ts';
import { volumeRecord } from '../cluster/volume-record.ts';
import { betterPlaces } from '../placement/rebalance.ts';
import { freeSlot, hasQuorumWithout } from '../pods/member-predicates.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';

export type Move = { readonly slot: Slot; readonly purpose: Surge['purpose']; readonly why: string };

/** How long Crossplane may take to create or delete the stand-in's EtcdMember. */
export const SLOT_TIMEOUT_MS = 30_000;

/** An unresponsive member counts as down only if its Pod is also unready. */
export const isDown = (slot: Slot): boolean => !isHealthyVoter(slot) && slot.pod?.ready !== true;

export const leaderLast = (s: ClusterState, slots: readonly Slot[]): readonly Slot[] =>
  slots.toSorted((a, b) => Number(isLeader(s, a)) - Number(isLeader(s, b)));

/** Whether `replicas` members would be healthy without this one. */
export const isRedundant = (s: ClusterState, slot: Slot): boolean =>
  s.occupied.filter((other) => other !== slot && isHealthyVoter(other)).length >= (s.quorum?.spec.replicas ?? 0);

/** Identifies the settings that decide whether a new member finds room. */
export const roomFingerprint = (s: Listed): string => {
  // The slot's revision can change without an edit, for example while a dry run rejects the other one.
  const spec = s.observed.members[0]?.spec;
  return fingerprint([s.quorum.spec.replicas, spec?.template.spec, spec && volumeRecord(spec)]);
};

/** The old members of a takeover are extra voters already. During an alarm, a stand-in could copy the faulty data. */
export const canUseStandIn = (s: ClusterState): boolean => !hasOldMembers(s) && activeAlarms(s).length === 0;

const buildSurge = (s: Listed, { slot, purpose, why }: Move): Surge => {
  const { avoidNodes = [], avoidZones = [] } = betterPlaces(withoutStandIn(s), slot) ?? {};
  return {
    purpose,
    why,
    member: slot.member.name,
    clusterID: s.clusterID,
    since: new Date(s.observed.now).toISOString(),
    settings: roomFingerprint(s),
    avoidNodes: [...avoidNodes],
    avoidZones: [...avoidZones],
    ...omitUndefined({ incarnation: slot.incarnation, standIn: activeSurge(s)?.standIn }),
  };
};

const beginReplacement = (slot: Slot, why: string): BeginOperation => ({
  do: 'BeginOperation',
  kind: 'ReplaceMember',
  target: slot.member.name,
  why,
  ...omitUndefined({ memberID: slot.memberID }),
});

/** The next step of a move. Undefined while the stand-in joins, or while the member has to stay. */
export const moveMember = (s: Listed, move: Move): Step | undefined => {
  const { slot, purpose, why } = move;
  const { surge } = s.quorum.status;
  const isSafe = hasQuorumWithout(s, slot.memberID);
  const isSurging = activeSurge(s) !== undefined;
  if (isSafe && isRedundant(s, slot)) {
    return { ...beginReplacement(slot, why), ...(isSurging ? { records: { surge: buildSurge(s, move) } } : {}) };
  }
  if (s.occupied.length < s.quorum.spec.replicas) return undefined;
  if (!canUseStandIn(s)) return isSafe ? beginReplacement(slot, why) : undefined;
  if (isSurging) return undefined;
  if (surge?.noRoom === undefined || (surge.purpose !== purpose && outranks(purpose, surge.purpose))) {
    // etcd rejects an addition while a voter is unreachable.
    if (!s.occupied.every(isHealthyVoter)) return undefined;
    return {
      do: 'RecordSurge',
      why: `a stand-in joins before ${slot.member.name} is replaced: ${why}`,
      records: { surge: buildSurge(s, move) },
    };
  }
  if (!isSafe || !mayRemoveFirst(s, move)) return undefined;
  // The successor would otherwise take the stand-in's slot, and with it another name.
  if (freeSlot(s) !== undefined && s.observed.now - Date.parse(surge.since) < SLOT_TIMEOUT_MS) {
    return wait('Replacing', "waiting for Crossplane to delete the stand-in's EtcdMember", RETRY_MS);
  }
  return beginReplacement(slot, `${why}; it leaves first, because there is no room for a stand-in`);
};

const BY_URGENCY: readonly Move['purpose'][] = ['Deletion', 'Rollout', 'Volume', 'Rebalance'];

/** Only a more urgent move looks for room again, or two blocked moves would take turns forever. */
const outranks = (a: Move['purpose'], b: Move['purpose']): boolean => BY_URGENCY.indexOf(a) < BY_URGENCY.indexOf(b);

/** Reports a move that cannot be made without a stand-in, if there was no room for one. */
export const reportNoRoom = (s: Listed): Step | undefined => {
  const { surge } = s.quorum.status;
  if (surge?.noRoom === undefined || mayRemoveFirst(s, surge)) return undefined;
  return {
    do: 'AskHuman',
    reason: 'ReplacementHeld',
    message: `${surge.member} keeps running although ${surge.why}, because there is no room for one more member: ${surge.noRoom}`,
  };
};

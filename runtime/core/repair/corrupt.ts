/**
 * Finds members whose data differs at the same revision. etcd's CORRUPT alarm makes every member unready and may name
 * the wrong one, so the controller compares the hashes of all voters itself. A member is replaced only if a majority
 * has identical data and its own differs. The periodic comparison leads to the same repair without an alarm.
 */

import { activeAlarms, compareHashes } from '../cluster/alarms.ts';
import { CHANGES, wait } from '../cluster/hold.ts';
import { chooseLeader } from '../cluster/maintenance.ts';
import { named, RETRY_MS, type Replacement, type Rule, withTraits } from '../cluster/rule.ts';
import { type ClusterState, isHealthyVoter, isLeader, type Listed, majority, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import {
  currentDifference,
  disputedMembers,
  hasWrongData,
  isRejectedByUser,
  recordedDifference,
} from '../hash-check/hash-verdicts.ts';
import { isCrashLooping } from '../pods/crash-loop.ts';
import { classifyLastExit } from '../pods/exit-reasons.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import { desiredSize, hasOldMembers } from '../takeover/state/old-members.ts';
import { holdRepair } from './repair-budget.ts';

/** Whether etcd fails to start because its initial corruption check found that its data differs from its peers'. */
const failsCorruptionCheck = ({ pod }: Slot): boolean =>
  pod !== undefined && isCrashLooping(pod) && classifyLastExit(pod)?.reason === 'DataDiffers';

export const hasCorruptAlarm = (s: ClusterState): boolean => activeAlarms(s).some(({ alarm }) => alarm === 'CORRUPT');

const DIFFERS = "its data differs from the other members'";

const replacement = (s: ClusterState, slot: Slot, why: string): readonly Replacement[] => {
  const { entry, member } = slot;
  if (!entry.known || entry.value === undefined || entry.value.isLearner) return [];
  // Holding the repair during a scale-down would let a member with correct data leave instead.
  const isLeaving = member.deleting || s.occupied.length > desiredSize(s);
  const holdStep = isLeaving ? undefined : holdRepair(s, slot, 'DataDiffers', why);
  const safe = hasQuorumWithout(s, entry.value.id) && holdStep === undefined;
  return [{ slot, why, reason: 'ReplacementHeld', cause: 'DataDiffers', safe, holdStep }];
};

/** Voters whose data differs from the majority's, after an alarm or their initial corruption check. */
const reportedByEtcd = (s: ClusterState): readonly Replacement[] => {
  const alarmed = hasCorruptAlarm(s);
  const failingCheck = s.occupied.filter(failsCorruptionCheck);
  if (!alarmed && failingCheck.length === 0) return [];
  const hashes = compareHashes(s);
  if (hashes === undefined) return [];
  if (hashes.majority.length < majority(hashes.voters)) {
    const rejected = alarmed ? s.occupied.filter((slot) => isRejectedByUser(slot, s.occupied)) : [];
    return rejected.flatMap((slot) => replacement(s, slot, 'its EtcdMember was deleted'));
  }
  const others = hashes.majority.map((slot) => slot.member.name).join(', ');
  return [...(alarmed ? hashes.differing : []), ...failingCheck.filter(({ member }) => !member.deleting)].flatMap(
    (slot) => replacement(s, slot, `its data differs from that of ${others}, which agree`),
  );
};

const NO_MAJORITY_ADVICE =
  'Restore a snapshot. Only if you know whose data is wrong, delete those EtcdMembers one at a time instead';

export const divergedVoters = (s: ClusterState): readonly Replacement[] => [
  ...reportedByEtcd(s),
  ...s.occupied.flatMap((slot) => (hasWrongData(s, slot) ? replacement(s, slot, DIFFERS) : [])),
];

/** Keeps wrong data from clients and new members, even while the replacement has to wait. */
const isolate = (s: ClusterState, wrong: readonly Slot[]): Step | undefined => {
  const open = wrong.flatMap(({ pod }) => (pod?.voterRole === true ? [named(pod)] : []));
  if (open.length > 0) return { do: 'CloseToClients', why: DIFFERS, pods: open };
  const leader = wrong.find((slot) => isLeader(s, slot));
  if (leader?.memberID === undefined) return undefined;
  const why = `the data of ${leader.member.name} differs from the other members'`;
  const to = chooseLeader(s, { excluding: wrong, isForced: true })?.memberID;
  return to === undefined
    ? wait('DataDiffers', `${why}, but no healthy member can take over as leader`, RETRY_MS)
    : { do: 'MoveLeader', from: leader.memberID, to, why };
};

/** Handles a difference that the periodic comparison has confirmed, until replaceMember can take over. */
const containDifference = (s: Listed): Step | undefined => {
  // Waiting makes this reconcile write the status.
  if (s.occupied.some((slot) => ![undefined, recordedDifference(slot)].includes(currentDifference(s, slot))))
    return wait('DataDiffers', "the members' data differs", RETRY_MS);
  const wrong = s.occupied.filter((slot) => hasWrongData(s, slot));
  if (wrong.length > 0) return isolate(s, wrong);
  const disputed = disputedMembers(s).map(({ member }) => member.name);
  if (disputed.length === 0) return undefined;
  return {
    do: 'AskHuman',
    reason: 'DataDiffers',
    message: `the data of ${disputed.join(', ')} differs, and there is no majority that can be trusted. ${NO_MAJORITY_ADVICE}`,
    details: { noMajority: true },
  };
};

/** Keeps scale from adding a copy of the leader, which would decide the majority. */
const holdAddition = (s: ClusterState, missing: readonly string[]): Step | undefined =>
  !hasOldMembers(s) && s.occupied.length < desiredSize(s) && s.occupied.every(isHealthyVoter)
    ? wait('CorruptAlarm', `no member is added until the hashes of ${missing.join(', ')} can be compared`, RETRY_MS)
    : undefined;

export const clearCorruptAlarm: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const alarms = activeAlarms(s).filter(({ alarm }) => alarm === 'CORRUPT');
    if (alarms.length === 0) return containDifference(s);
    const agreement = compareHashes(s);
    // replaceMember first replaces the voters whose data differs. A voter without a hash may also differ, or decide the
    // majority, so the alarm stays until every voter has reported one.
    if (agreement === undefined || agreement.differing.length > 0 || reportedByEtcd(s).some(({ safe }) => safe))
      return undefined;
    if (agreement.incomparable.length > 0)
      return agreement.majority.length === 0 ? holdAddition(s, agreement.incomparable) : undefined;
    const hashes = agreement.reported.map((entry) => entry.reported).join('; ');
    const [first] = agreement.majority;
    if (first === undefined) {
      return {
        do: 'AskHuman',
        reason: 'CorruptAlarm',
        message: `the members' data differs and no majority of the ${agreement.voters} voters agrees: ${hashes}. ${NO_MAJORITY_ADVICE}`,
        details: { noMajority: true },
      };
    }
    const alarmedSlot =
      s.occupied.find(({ memberID }) => alarms.some(({ memberId }) => memberId === memberID)) ?? first;
    const holdStep = holdRepair(
      s,
      alarmedSlot,
      'CorruptAlarm',
      `all voters agree (${hashes}) and the alarm was raised again`,
    );
    if (holdStep !== undefined) return withTraits(holdStep, { holdsBack: CHANGES });
    return {
      do: 'Disarm',
      alarms,
      reason: 'CorruptAlarm',
      why: `all ${agreement.voters} voters agree: ${hashes}`,
      repair: { member: alarmedSlot.member.name, cause: 'CorruptAlarm' },
    };
  },
};

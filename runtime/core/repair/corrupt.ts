/**
 * Finds members whose data differs at the same revision. etcd's CORRUPT alarm makes every member unready and may name
 * the wrong one, so the controller compares the hashes of all voters itself. A member is replaced only if a majority
 * has identical data and its own differs.
 */
import { activeAlarms, compareHashes } from '../cluster/alarms.ts';
import type { Replacement, Rule } from '../cluster/rule.ts';
import { type ClusterState, type Listed, majority, type Slot } from '../cluster/state.ts';
import { isCrashLooping } from '../pods/crash-loop.ts';
import { classifyLastExit } from '../pods/exit-reasons.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import { holdRepair } from './repair-budget.ts';

/** Whether etcd fails to start because its initial corruption check found that its data differs from its peers'. */
const failsCorruptionCheck = ({ pod }: Slot): boolean =>
  pod !== undefined && isCrashLooping(pod) && classifyLastExit(pod)?.reason === 'DataDiffers';

export const hasCorruptAlarm = (s: ClusterState): boolean => activeAlarms(s).some(({ alarm }) => alarm === 'CORRUPT');

/** Voters whose data differs from the majority's, according to their hash or their initial corruption check. */
export const divergedVoters = (s: ClusterState): readonly Replacement[] => {
  const alarmed = hasCorruptAlarm(s);
  const failingCheck = s.occupied.filter(failsCorruptionCheck);
  if (!alarmed && failingCheck.length === 0) return [];
  const hashes = compareHashes(s);
  if (hashes === undefined || hashes.majority.length < majority(hashes.voters)) return [];
  return [...(alarmed ? hashes.differing : []), ...failingCheck].flatMap((slot) => {
    const { entry, member } = slot;
    if (!entry.known || entry.value === undefined || entry.value.isLearner || member.deleting) return [];
    const others = hashes.majority.map((one) => one.member.name).join(', ');
    const why = `its data differs from that of ${others}, which agree`;
    const holdStep = holdRepair(s, slot, 'DataDiffers', why);
    return [
      {
        slot,
        why,
        reason: 'ReplacementHeld',
        cause: 'DataDiffers',
        safe: hasQuorumWithout(s, entry.value.id) && holdStep === undefined,
        holdStep,
      },
    ];
  });
};

export const clearCorruptAlarm: Rule<Listed> = {
  evaluate: (s) => {
    const alarms = activeAlarms(s).filter(({ alarm }) => alarm === 'CORRUPT');
    if (alarms.length === 0) return undefined;
    const agreement = compareHashes(s);
    // replaceMember first replaces the voters whose data differs. A voter without a hash may also differ, or decide the
    // majority, so the alarm stays until every voter has reported one.
    if (agreement === undefined || agreement.differing.length > 0 || agreement.incomparable.length > 0)
      return undefined;
    const hashes = agreement.reported.map((one) => one.reported).join('; ');
    const [first] = agreement.majority;
    if (first === undefined) {
      return {
        do: 'AskHuman',
        reason: 'CorruptAlarm',
        message: `the members' data differs and no majority of the ${agreement.voters} voters agrees: ${hashes}. Restore a snapshot. Only if you know whose data is wrong, delete those EtcdMembers one at a time instead`,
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
    if (holdStep !== undefined) return holdStep;
    return {
      do: 'Disarm',
      alarms,
      reason: 'CorruptAlarm',
      why: `all ${agreement.voters} voters agree: ${hashes}`,
      repair: { member: alarmedSlot.member.name, cause: 'CorruptAlarm' },
    };
  },
};

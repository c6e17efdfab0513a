/**
 * Limits how often a member is repaired for the same cause. Otherwise an ineffective repair, which removes a member and
 * creates a volume each time, would be repeated forever. The counts are stored in the EtcdQuorum's status, so they
 * survive a restart of the controller.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from '../cluster/fact.ts';
import { wait } from '../cluster/hold.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';

export type RepairRecord = NonNullable<EtcdQuorumStatus['repairs']>[number];

/** A repair counts as successful if the member stays healthy for this long, which resets the count. */
const RESET_AFTER_HEALTHY_MS = 3_600_000;
/** After this many unsuccessful repairs of one member for one cause, manual action is required. */
export const MAX_REPAIRS = 3;
const BACK_OFF_MS = 60_000;
const BACK_OFF_FACTOR = 4;
/** The limit in the status schema. Nine members cannot accumulate that many causes. */
const MAX_RECORDS = 64;

/** When the member became unready, or the current time if it is ready or has no such condition. */
const unreadySince = ({ observed }: ClusterState, slot: Slot): Instant => {
  const ready = slot.member.status.conditions?.find(({ type }) => type === 'Ready');
  const since = ready?.status === 'False' ? Date.parse(ready.lastTransitionTime) : Number.NaN;
  return Number.isNaN(since) ? observed.now : Math.min(since, observed.now);
};

/**
 * Whether a repair no longer counts because the member was healthy for long enough afterwards. Its age alone is not
 * enough, or an hour of waiting for the user would allow three more repairs.
 */
const isExpired = (s: ClusterState, { member, lastTime }: RepairRecord): boolean => {
  const slot = s.slots.find((slot) => slot.member.name === member);
  if (slot === undefined) return true;
  const healthyFor = unreadySince(s, slot) - Date.parse(lastTime);
  return Number.isNaN(healthyFor) || healthyFor > RESET_AFTER_HEALTHY_MS;
};

const findRepairRecord = (s: ClusterState, member: string, cause: Reason): RepairRecord | undefined =>
  s.quorum?.status.repairs?.find(
    (repair) => repair.member === member && repair.cause === cause && !isExpired(s, repair),
  );

export type RepairVerdict =
  | { readonly may: 'begin' }
  | { readonly may: 'later'; readonly at: Instant; readonly count: number }
  /** Not until the user sets the `retry` annotation on the EtcdMember. */
  | { readonly may: 'not'; readonly count: number };

/** Whether a repair of this slot for this cause may begin now. */
export const mayRepair = (s: ClusterState, slot: Slot, cause: Reason): RepairVerdict => {
  const past = findRepairRecord(s, slot.member.name, cause);
  if (past === undefined || slot.member.requests.includes('retry')) return { may: 'begin' };
  const { count } = past;
  if (count >= MAX_REPAIRS) return { may: 'not', count };
  const at = Date.parse(past.lastTime) + BACK_OFF_MS * BACK_OFF_FACTOR ** (count - 1);
  return s.observed.now >= at ? { may: 'begin' } : { may: 'later', at, count };
};

/** The step to execute instead of a repair that may not begin now, or undefined if it may. */
export const holdRepair = (s: ClusterState, slot: Slot, cause: Reason, why: string): Step | undefined => {
  const verdict = mayRepair(s, slot, cause);
  const { name } = slot.member;
  switch (verdict.may) {
    case 'begin':
      return undefined;
    case 'later':
      return wait(
        'RepairDelayed',
        `${name} was repaired ${verdict.count === 1 ? 'once' : `${verdict.count} times`} for ${cause} and is still not healthy (${why}); the next repair begins at ${new Date(verdict.at).toISOString()}`,
        Math.max(verdict.at - s.observed.now, 1),
        { members: [name], repairCause: cause },
      );
    case 'not':
      return {
        do: 'AskHuman',
        reason: 'RepairExhausted',
        message: `${name} was repaired ${verdict.count} times for ${cause} and is still not healthy (${why}). Fix the cause, then annotate EtcdMember ${name} with ${ANNOTATIONS.retry}=`,
        details: { members: [name], repairCause: cause },
      };
    default:
      return verdict satisfies never;
  }
};

/**
 * Adds one repair to the records and drops those that no longer count. The result is written before the repair begins.
 */
export const withRepair = (s: ClusterState, member: string, cause: Reason): RepairRecord[] => {
  const retried = s.slots.some((slot) => slot.member.name === member && slot.member.requests.includes('retry'));
  const count = retried ? 1 : (findRepairRecord(s, member, cause)?.count ?? 0) + 1;
  const others = (s.quorum?.status.repairs ?? []).filter(
    (repair) => !(repair.member === member && repair.cause === cause) && !isExpired(s, repair),
  );
  return [...others.slice(1 - MAX_RECORDS), { member, cause, count, lastTime: new Date(s.observed.now).toISOString() }];
};

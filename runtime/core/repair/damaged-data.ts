/**
 * Finds members whose etcd cannot start on its volume, from the errors with which it ends again and again. The runtime replaces
 * such a member only while the others hold quorum without it. Then no acknowledged write exists on its volume alone: a majority
 * acknowledges each write, and any two majorities share a voter. An empty volume is no exception. If a volume has lost its log
 * and still has a good database, etcd reports the same error. Without a quorum of the others, that database may be the last copy.
 */
import type { Reason } from '../../../api/reasons.ts';
import type { Replacement } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isCrashLooping } from '../pods/crash-loop.ts';
import type { ExitCause } from '../pods/exit-causes.ts';
import { exitReasons, lastExitOf } from '../pods/exit-reasons.ts';
import { isDataless, livesOnlyIn, safeWithout } from '../pods/member-predicates.ts';
import { repairHeld } from './repair-budget.ts';

/**
 * The causes that a new volume repairs. Other causes are missing on purpose. Lack of memory, a full volume, a wrong option, an
 * old version or a missing certificate would stop the next incarnation as well.
 */
const DAMAGE = new Map<ExitCause, string>([
  ['WipedOrWalGone', 'its volume was emptied or has lost its log'],
  ['WalCorrupt', 'its write-ahead log is damaged'],
  ['SnapshotMissing', 'files of its log or snapshots are missing'],
  ['BackendMissing', 'its database is missing'],
  ['BackendCorrupt', 'its database is damaged'],
  ['RaftLogLost', 'its volume lacks writes that it had confirmed'],
  ['SigBus', 'its database was cut short'],
]);

export type Damage = { readonly reason: Reason; readonly what: string };

/** The damage that several starts in a row have reported. One failed start is not enough. */
const damageSeen = ({ pod }: Slot): Damage | undefined => {
  if (pod === undefined || !isCrashLooping(pod)) return undefined;
  const cause = lastExitOf(pod)?.reason;
  const what = cause === undefined ? undefined : DAMAGE.get(cause);
  const reason = cause === undefined ? undefined : exitReasons[cause];
  return what === undefined || reason === undefined ? undefined : { reason, what };
};

/** The damage for which a voter has to be replaced. Undefined also if the member has to be replaced for another reason. */
export const damageOf = (slot: Slot): Damage | undefined => {
  const { entry, member } = slot;
  if (member.deleting || !entry.known || entry.value === undefined || entry.value.isLearner) return undefined;
  return isDataless(slot) || livesOnlyIn(slot) ? undefined : damageSeen(slot);
};

/**
 * A learner that has joined and cannot start again. No quorum depends on its data, so the runtime removes it and adds a new one.
 * A learner that has never joined does not count: while it cannot reach its peers, it ends with the same error.
 */
export const isRuinedLearner = (slot: Slot): boolean =>
  slot.entry.known &&
  slot.entry.value?.isLearner === true &&
  slot.entry.value.name !== '' &&
  damageSeen(slot) !== undefined;

/** Whether a person may want to examine the volume, or save data from it. */
export const isWorthKeeping = (cause: string | undefined): boolean =>
  cause === 'VolumeEmpty' || cause === 'DataCorrupt' || cause === 'DataDiffers';

export const damagedData = (s: ClusterState): readonly Replacement[] =>
  s.occupied.flatMap((slot) => {
    const damage = damageOf(slot);
    if (damage === undefined) return [];
    const { reason, what: why } = damage;
    const instead = repairHeld(s, slot, reason, why);
    const safe = safeWithout(s, slot.entry.known ? slot.entry.value?.id : undefined);
    return [{ slot, why, reason: 'ReplacementHeld', cause: reason, safe: safe && instead === undefined, instead }];
  });

/**
 * Finds members whose etcd cannot start on its volume, based on the error with which it crash-loops. Such a member is
 * replaced only while the others have quorum without it. No acknowledged write can then exist on its volume alone,
 * because a majority acknowledges each write and any two majorities overlap.
 *
 * This also applies to a volume that appears empty. etcd reports the same error if only the write-ahead log is lost,
 * and without a quorum of the others, the intact database may be the last copy.
 */
import type { EtcdMemberStorage } from '../../../api/generated/etcdmember.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Replacement } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { keepsUnsavedData } from '../cluster/volume-retention.ts';
import { isCrashLooping } from '../pods/crash-loop.ts';
import type { ExitCause } from '../pods/exit-causes.ts';
import { classifyLastExit, exitReasons } from '../pods/exit-reasons.ts';
import { hasLostData, hasQuorumWithout, isVolumeHeldByPod } from '../pods/member-predicates.ts';
import { holdRepair } from './repair-budget.ts';

/**
 * The causes that a new volume fixes. The others are omitted on purpose: lack of memory, a full volume, an invalid
 * option, an old version or a missing certificate would stop the next incarnation too.
 */
const DAMAGE = new Map<ExitCause, string>([
  ['WipedOrWalGone', 'its volume is empty or has lost its write-ahead log'],
  ['WalCorrupt', 'its write-ahead log is damaged'],
  ['SnapshotMissing', 'some of its write-ahead log or snapshot files are missing'],
  ['BackendMissing', 'its database is missing'],
  ['BackendCorrupt', 'its database is damaged'],
  ['RaftLogLost', 'its volume lacks writes that it had acknowledged'],
  ['SigBus', 'its database is truncated'],
]);

export type Damage = { readonly reason: Reason; readonly what: string };

/** The damage that several consecutive starts have reported. One failed start is not enough. */
const reportedDamage = ({ pod }: Slot): Damage | undefined => {
  if (pod === undefined || !isCrashLooping(pod)) return undefined;
  const cause = classifyLastExit(pod)?.reason;
  const what = cause === undefined ? undefined : DAMAGE.get(cause);
  const reason = cause === undefined ? undefined : exitReasons[cause];
  return what === undefined || reason === undefined ? undefined : { reason, what };
};

/** The damage that requires replacing a voter. Undefined if the member is being replaced for another reason. */
export const damageOf = (slot: Slot): Damage | undefined => {
  const { entry, member } = slot;
  if (member.deleting || !entry.known || entry.value === undefined || entry.value.isLearner) return undefined;
  return hasLostData(slot) || isVolumeHeldByPod(slot) ? undefined : reportedDamage(slot);
};

/**
 * Whether a learner has joined and can no longer start. No quorum depends on its data, so it is removed and a new one
 * is added. A learner that never joined does not count, because it exits with the same error while it cannot reach its
 * peers.
 */
export const isDamagedLearner = (slot: Slot): boolean =>
  slot.entry.known &&
  slot.entry.value?.isLearner === true &&
  slot.entry.value.name !== '' &&
  reportedDamage(slot) !== undefined;

/**
 * Whether the volume of a replaced member is kept. Data that differs from the majority's may be the only correct copy,
 * because new members copy a damaged leader. A volume on which etcd cannot start is kept only on request.
 */
export const isWorthKeeping = (cause: string | undefined, storage: EtcdMemberStorage): boolean =>
  cause === 'DataDiffers'
    ? keepsUnsavedData(storage)
    : (cause === 'VolumeEmpty' || cause === 'DataCorrupt') && storage.retention === 'Retain';

export const damagedVoters = (s: ClusterState): readonly Replacement[] =>
  s.occupied.flatMap((slot) => {
    const damage = damageOf(slot);
    if (damage === undefined) return [];
    const { reason, what: why } = damage;
    const holdStep = holdRepair(s, slot, reason, why);
    const safe = hasQuorumWithout(s, slot.entry.known ? slot.entry.value?.id : undefined);
    return [{ slot, why, reason: 'ReplacementHeld', cause: reason, safe: safe && holdStep === undefined, holdStep }];
  });

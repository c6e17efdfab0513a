/** Computes the status of an EtcdDefrag from the outcome for each member. */

import type { EtcdDefragMember, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { buildConditions, type ConditionValue } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedDefrag } from '../cluster/observed.ts';

export type Phase = NonNullable<EtcdDefragStatus['phase']>;

const time = (now: Instant): string => new Date(now).toISOString();

/** Clamps a size reported by a member, because the API server rejects numbers that are out of range. */
export const clampSize = (reported: bigint): number => Math.min(Number(reported), Number.MAX_SAFE_INTEGER);

export const isInProgress = ({ outcome, reason }: EtcdDefragMember): boolean =>
  outcome === 'Pending' && reason === 'InProgress';

/** The current status with the given phase and Ready condition. */
export const statusWith = (
  { status, generation }: ObservedDefrag,
  now: Instant,
  phase: Phase,
  ready: ConditionValue,
): EtcdDefragStatus => ({
  ...status,
  phase,
  observedGeneration: generation,
  conditions: buildConditions(status.conditions, now, generation, { Ready: ready }),
});

const summary = (members: readonly EtcdDefragMember[]): string => {
  const done = members.filter(({ outcome }) => outcome === 'Defragmented');
  if (done.length === 0) return 'no member was defragmented: see status.members for the reasons';
  const freed = done.reduce((sum, { reclaimedBytes = 0 }) => sum + reclaimedBytes, 0);
  const others = done.length === members.length ? '' : '; see status.members for the others';
  return `${done.length} of ${members.length} members were defragmented, which freed ${formatBytes(BigInt(freed))}${others}`;
};

const ready = (members: readonly EtcdDefragMember[]): ConditionValue => {
  const done = members.filter(({ outcome }) => outcome !== 'Pending').length;
  const at = members.find(isInProgress)?.name;
  return done === members.length
    ? { status: 'True', reason: 'DefragComplete', message: summary(members) }
    : {
        status: 'False',
        reason: 'Defragmenting',
        message: `${at === undefined ? 'selecting the next member' : `defragmenting ${at}`}; ${done} of ${members.length} members are done`,
      };
};

/** The status of a run in progress, or its final status if no member is pending. */
export const progress = (
  defrag: ObservedDefrag,
  now: Instant,
  members: readonly EtcdDefragMember[],
): EtcdDefragStatus => {
  const condition = ready(members);
  const isFinished = condition.status === 'True';
  return {
    ...statusWith(defrag, now, isFinished ? 'Complete' : 'Running', condition),
    startedAt: defrag.status.startedAt ?? time(now),
    ...(isFinished ? { completedAt: time(now) } : {}),
    defragmented: members.filter(({ outcome }) => outcome === 'Defragmented').length,
    members: [...members],
  };
};

export const skipped = (member: EtcdDefragMember, now: Instant, reason: string, before?: bigint): EtcdDefragMember => ({
  ...member,
  outcome: 'Skipped',
  reason,
  ...omitUndefined({ dbSizeBefore: before === undefined ? undefined : clampSize(before) }),
  finishedAt: time(now),
});

/** `after` is undefined if the member did not report its new size. */
export const defragmented = (
  { reason: _, ...member }: EtcdDefragMember,
  now: Instant,
  after: bigint | undefined,
): EtcdDefragMember => ({
  ...member,
  outcome: 'Defragmented',
  ...(after === undefined
    ? {}
    : { dbSizeAfter: clampSize(after), reclaimedBytes: Math.max(0, (member.dbSizeBefore ?? 0) - clampSize(after)) }),
  finishedAt: time(now),
});

/**
 * The status of a run that ends early. The current member gets `reason` and the remaining ones are skipped, because
 * they might fail in the same way.
 */
export const failed = (defrag: ObservedDefrag, now: Instant, reason: string, message: string): EtcdDefragStatus => ({
  ...statusWith(defrag, now, 'Failed', { status: 'False', reason: 'DefragFailed', message }),
  completedAt: time(now),
  members: (defrag.status.members ?? []).map((member) =>
    member.outcome !== 'Pending'
      ? member
      : isInProgress(member)
        ? { ...member, outcome: 'Failed', reason, finishedAt: time(now) }
        : skipped(member, now, 'RunFailed'),
  ),
});

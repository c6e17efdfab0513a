/** Makes the conditions of a status from their new values and from the conditions that the status had before. */
import type { ConditionDetails, ConditionType } from '../../../api/conditions.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from './fact.ts';

export type Truth = 'True' | 'False' | 'Unknown';

export type Condition = {
  type: string;
  status: Truth;
  reason: string;
  message?: string;
  /** RFC 3339. */
  lastTransitionTime: string;
  observedGeneration?: number;
};

/** The new value of a condition. */
export type ConditionValue = {
  readonly status: Truth;
  readonly reason: Reason;
  readonly message: string;
  readonly details?: ConditionDetails;
};

const CONDITION_MESSAGE_MAX = 1_000;

export const truth = (value: boolean): Truth => (value ? 'True' : 'False');

/**
 * A message may quote what a member, a container or a store has said. The API server replaces half a character, such as a cut emoji.
 * If the runtime did not do the same, it would find another message in each pass, and write the status without an end.
 */
export const shortMessage = (text: string, longest = CONDITION_MESSAGE_MAX): string =>
  (text.length <= longest ? text : `${text.slice(0, longest - 1)}…`).toWellFormed();

/**
 * Makes one condition for each type in `said`, in that order. Old conditions of other types are dropped. `lastTransitionTime`
 * changes only with `status`, not with reason or message.
 */
export const conditions = (
  before: readonly Condition[] | undefined,
  now: Instant,
  generation: number,
  said: Readonly<Partial<Record<ConditionType, ConditionValue>>>,
): Condition[] =>
  Object.entries(said).map(([type, { status, reason, message }]) => {
    const old = before?.find((condition) => condition.type === type);
    return {
      type,
      status,
      reason,
      message: shortMessage(message),
      lastTransitionTime:
        old !== undefined && old.status === status ? old.lastTransitionTime : new Date(now).toISOString(),
      observedGeneration: generation,
    };
  });

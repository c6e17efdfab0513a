/** Builds status conditions from their new values and the previous conditions. */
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
 * Truncates a message, which may quote output from a member, container or store. The API server replaces lone
 * surrogates, such as half of a truncated emoji. Without doing the same here, every reconcile would see a different
 * message and rewrite the status.
 */
export const shortMessage = (text: string, longest = CONDITION_MESSAGE_MAX): string =>
  (text.length <= longest ? text : `${text.slice(0, longest - 1)}…`).toWellFormed();

/**
 * Builds one condition for each given type, in the given order, and drops previous conditions of other types.
 * `lastTransitionTime` changes only with `status`, not with the reason or message.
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

/** Builds status conditions from their new values and the previous conditions. */

import type { ConditionDetails, ConditionType } from '../../../api/conditions.ts';
import type { Reason } from '../../../api/reasons.ts';
import { withoutControls } from '../../../api/util/plain-text.ts';
import type { Instant } from './fact.ts';
import type { Observed } from './observed.ts';

export type ConditionStatus = 'True' | 'False' | 'Unknown';

export type Condition = {
  type: string;
  status: ConditionStatus;
  reason: string;
  message?: string;
  /** RFC 3339. */
  lastTransitionTime: string;
  observedGeneration?: number;
};

/** The new value of a condition. */
export type ConditionValue = {
  readonly status: ConditionStatus;
  readonly reason: Reason;
  readonly message: string;
  readonly details?: ConditionDetails;
};

const MAX_CONDITION_MESSAGE_LENGTH = 1_000;

export const toConditionStatus = (value: boolean): ConditionStatus => (value ? 'True' : 'False');

/**
 * Truncates a message, which may quote output from a member, container or store. Control characters and lone
 * surrogates, such as half of a truncated emoji, are never stored. Without replacing them here, every reconcile would
 * see a different message and rewrite the status.
 */
export const truncateMessage = (text: string, maxLength = MAX_CONDITION_MESSAGE_LENGTH): string =>
  withoutControls((text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`).toWellFormed());

/**
 * Builds one condition for each given type, in the given order, and drops previous conditions of other types.
 * `lastTransitionTime` changes only with `status`, not with the reason or message.
 */
export const buildConditions = (
  before: readonly Condition[] | undefined,
  now: Instant,
  generation: number,
  values: Readonly<Partial<Record<ConditionType, ConditionValue>>>,
): Condition[] =>
  Object.entries(values).map(([type, { status, reason, message }]) => {
    const old = before?.find((condition) => condition.type === type);
    return {
      type,
      status,
      reason,
      message: truncateMessage(message),
      lastTransitionTime:
        old !== undefined && old.status === status ? old.lastTransitionTime : new Date(now).toISOString(),
      observedGeneration: generation,
    };
  });

/** Whether the condition has been False for this long. Unlike a timer, this outlasts a restart of the controller. */
export const hasBeenFalseFor = (
  { quorum, now }: Pick<Observed, 'quorum' | 'now'>,
  type: ConditionType,
  ms: number,
): boolean => {
  const condition = quorum?.status.conditions?.find((candidate) => candidate.type === type);
  return condition?.status === 'False' && now - Date.parse(condition.lastTransitionTime) >= ms;
};

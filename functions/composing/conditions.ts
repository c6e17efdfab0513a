import type { ConditionType } from '../../api/conditions.ts';
import { asRecord } from './cluster.ts';
import type { ConditionStatus } from './protocol.ts';

/** The operator's condition types, plus those read from Crossplane, CRDs and cert-manager. */
type KnownType = ConditionType | 'Responsive' | 'Established' | 'Issuing';

/** A condition in an object's status. */
export type StatusCondition<T extends KnownType = KnownType> = {
  readonly type: T;
  readonly status: ConditionStatus;
  readonly reason: string;
  readonly message: string;
};

/** The condition of this type in `object.status.conditions`. Undefined if it is absent or malformed. */
export const findCondition = <T extends KnownType>(
  object: object | undefined,
  type: T,
): StatusCondition<T> | undefined => {
  const conditions = asRecord(asRecord(object).status).conditions;
  if (!Array.isArray(conditions)) return undefined;
  for (const each of conditions) {
    const condition = asRecord(each);
    if (condition.type !== type) continue;
    const { status, reason, message } = condition;
    if (status !== 'True' && status !== 'False' && status !== 'Unknown') return undefined;
    return {
      type,
      status,
      reason: typeof reason === 'string' ? reason : '',
      message: typeof message === 'string' ? message : '',
    };
  }
  return undefined;
};

export const isConditionTrue = (object: object | undefined, type: KnownType): boolean =>
  findCondition(object, type)?.status === 'True';

/** The `lastTransitionTime` of each condition, in milliseconds since the epoch. NaN for a malformed time. */
export const transitionTimes = (object: object | undefined): readonly number[] => {
  const { conditions } = asRecord(asRecord(object).status);
  if (!Array.isArray(conditions)) return [];
  return conditions.map((condition) => Date.parse(String(asRecord(condition).lastTransitionTime)));
};

const storedCondition = (
  object: object | undefined,
  type: KnownType,
): Readonly<Record<string, unknown>> | undefined => {
  const { conditions } = asRecord(asRecord(object).status);
  return Array.isArray(conditions) ? conditions.map(asRecord).find((condition) => condition.type === type) : undefined;
};

/** The Ready condition as it is stored, with its transition time. */
export const storedReady = (object: object | undefined): Readonly<Record<string, unknown>> | undefined =>
  storedCondition(object, 'Ready');

/** When a condition last changed, in milliseconds since the epoch. NaN if that is unknown. */
export const transitionTime = (object: object | undefined, type: KnownType): number =>
  Date.parse(String(storedCondition(object, type)?.lastTransitionTime));

/**
 * Whether a composite resource's conditions were written for an earlier spec. Crossplane writes the conditions of all
 * steps at once, and records the generation in its own.
 */
export const hasOutdatedConditions = (composite: object | undefined): boolean => {
  const written =
    storedCondition(composite, 'Synced')?.observedGeneration ?? storedReady(composite)?.observedGeneration;
  return written !== undefined && written !== asRecord(asRecord(composite).metadata).generation;
};

/**
 * Tells whether the EtcdMembers are as the claim asks by now, and whether the runtime has seen that. Crossplane applies the EtcdQuorum and
 * the EtcdMembers one after the other, and the runtime reports later still.
 */
import { ANNOTATIONS } from '../../api/names.ts';
import { record } from './cluster.ts';
import { isTrue } from './conditions.ts';
import type { RunFunctionRequest } from './exchange.ts';

const askedOf = (object: unknown): unknown => record(record(record(object).metadata).annotations)[ANNOTATIONS.asked];

/**
 * Whether the EtcdMember still says that it is ready as it was before its last change. One that is not ready keeps an old status while
 * it starts, and the EtcdQuorum is not ready then.
 */
const isOutOfDate = (member: object): boolean => {
  const { generation } = record(record(member).metadata);
  const { observedGeneration } = record(record(member).status);
  return (
    isTrue(member, 'Ready') &&
    typeof generation === 'number' &&
    typeof observedGeneration === 'number' &&
    observedGeneration < generation
  );
};

/** Compares what the step `Members` has just rendered with what exists. New members count by the number of replicas. */
export const areMembersAsked = ({ desired, observed }: RunFunctionRequest): boolean =>
  Object.entries(desired?.resources ?? {}).every(([key, { resource }]) => {
    const present = observed?.resources?.[key]?.resource;
    // An older version of the function made it without the mark. An upgrade alone should not make each cluster unready.
    if (present === undefined || askedOf(present) === undefined) return true;
    return askedOf(present) === askedOf(resource) && !isOutOfDate(present);
  });

/**
 * Checks whether every EtcdMember matches the desired spec and the controller has observed it. Crossplane applies the
 * EtcdQuorum and the EtcdMembers one after another, and the controller updates their status later still.
 */
import { ANNOTATIONS } from '../../api/names.ts';
import { record } from './cluster.ts';
import { isTrue } from './conditions.ts';
import type { RunFunctionRequest } from './exchange.ts';

const askedOf = (object: unknown): unknown => record(record(record(object).metadata).annotations)[ANNOTATIONS.asked];

/**
 * Whether the EtcdMember's Ready=True predates its latest spec change. Unready members are ignored: their status is
 * stale while they start, and the EtcdQuorum is not ready in that case anyway.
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

/**
 * Compares the output of the `Members` step with the observed objects. Missing members are covered by the replica
 * count.
 */
export const areMembersAsked = ({ desired, observed }: RunFunctionRequest): boolean =>
  Object.entries(desired?.resources ?? {}).every(([key, { resource }]) => {
    const present = observed?.resources?.[key]?.resource;
    // Older releases did not set the annotation, and an operator upgrade alone must not make every cluster unready.
    if (present === undefined || askedOf(present) === undefined) return true;
    return askedOf(present) === askedOf(resource) && !isOutOfDate(present);
  });

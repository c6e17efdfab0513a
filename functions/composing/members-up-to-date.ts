/**
 * Checks whether every EtcdMember matches the desired spec and the controller has observed it. Crossplane applies the
 * EtcdQuorum and the EtcdMembers one after another, and the controller updates their status later still.
 */
import { ANNOTATIONS } from '../../api/names.ts';
import { annotationsOf, asRecord } from './cluster.ts';
import { isConditionTrue } from './conditions.ts';
import type { RunFunctionRequest } from './protocol.ts';

const specFingerprint = (object: unknown): unknown => annotationsOf(object)[ANNOTATIONS.specHash];

/**
 * Whether the EtcdMember's Ready=True predates its latest spec change. Unready members are ignored: their status is
 * stale while they start, and the EtcdQuorum is not ready in that case anyway.
 */
const hasStaleReady = (member: object): boolean => {
  const { generation } = asRecord(asRecord(member).metadata);
  const { observedGeneration } = asRecord(asRecord(member).status);
  return (
    isConditionTrue(member, 'Ready') &&
    typeof generation === 'number' &&
    typeof observedGeneration === 'number' &&
    observedGeneration < generation
  );
};

/**
 * Compares the output of the `Members` step with the observed objects. Missing members are covered by the replica
 * count.
 */
export const areMembersUpToDate = ({ desired, observed }: RunFunctionRequest): boolean =>
  Object.entries(desired?.resources ?? {}).every(([key, { resource }]) => {
    const existing = observed?.resources?.[key]?.resource;
    // Older releases did not set the annotation, and an operator upgrade alone must not make every cluster unready.
    if (existing === undefined || specFingerprint(existing) === undefined) return true;
    return specFingerprint(existing) === specFingerprint(resource) && !hasStaleReady(existing);
  });

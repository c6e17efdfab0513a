/**
 * Checks whether every EtcdMember matches the desired spec and the controller has observed it. Crossplane applies the
 * EtcdQuorum and the EtcdMembers one after another, and the controller updates their status later still.
 */
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS } from '../../api/names.ts';
import { annotationsOf, asRecord } from './cluster.ts';
import { observedQuorum } from './cluster-state.ts';
import { isConditionTrue } from './conditions.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { appliedHash } from './stored-objects.ts';

/**
 * Whether the controller has yet to observe the latest spec of a ready EtcdMember. Unready members are ignored: their
 * status is stale while they start, and the EtcdQuorum is not ready in that case anyway.
 */
const hasStaleReady = (member: object, quorum: EtcdQuorum | undefined): boolean => {
  const { name, generation } = asRecord(asRecord(member).metadata);
  const { observedGeneration } = asRecord(asRecord(member).status);
  return (
    isConditionTrue(member, 'Ready') &&
    typeof generation === 'number' &&
    typeof observedGeneration === 'number' &&
    observedGeneration < generation &&
    quorum?.status?.memberGenerations?.[String(name)] !== generation
  );
};

/**
 * Compares the output of the `Members` step with the observed objects. Missing members are covered by the replica
 * count.
 */
export const areMembersUpToDate = (request: RunFunctionRequest): boolean =>
  Object.entries(request.desired?.resources ?? {}).every(([key, { resource }]) => {
    const existing = request.observed?.resources?.[key]?.resource;
    const desired = annotationsOf(resource)[ANNOTATIONS.specHash];
    const applied = appliedHash(existing, ANNOTATIONS.specHash, desired);
    if (existing === undefined || applied === undefined) return true;
    return applied === desired && !hasStaleReady(existing, observedQuorum(request));
  });

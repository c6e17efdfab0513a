/**
 * Detects whether the operator that created the old members is still running, in which case it would remove new members
 * or recreate old ones.
 */
import type { ObservedOldMember } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';

/** The leader election Leases of cozystack/etcd-operator and of its predecessor. */
const COZYSTACK_OPERATOR = 'aa20b3a9.etcd-operator.cozystack.io';
const PREDECESSOR = '1b04a718.etcd.aenix.io';
export const OLD_OPERATOR_LEASES = [COZYSTACK_OPERATOR, PREDECESSOR];

/** Both renew their Lease every two seconds, and the rest allows for clock skew. */
const LEASE_FRESH_MS = 60_000;

/** The predecessor manages only the clusters that it created, whose Services have this label. */
const isOfPredecessor = ({ managedBy }: ObservedOldMember): boolean => managedBy === 'etcd-operator';

export const operatorProblem = (
  { quorum, observed: { oldOperators: operators, now } }: Recorded,
  oldMembers: readonly ObservedOldMember[],
): string | undefined => {
  if (operators?.known !== true) {
    return `cannot determine whether the operator of the old members is still running: ${operators?.why}`;
  }
  // Any tenant can create a Lease with this name in their own namespace, so the spec can restrict the check to one
  // namespace.
  const only = quorum.spec.takeover?.operatorNamespace;
  const counted = operators.value.filter(({ namespace }) => only === undefined || namespace === only);
  const running = counted.find(
    ({ lease, renewedAt }) =>
      // A time far in the future cannot come from a running operator, and would block every takeover forever.
      Math.abs(now - renewedAt) < LEASE_FRESH_MS && (lease === COZYSTACK_OPERATOR || oldMembers.some(isOfPredecessor)),
  );
  return running === undefined
    ? undefined
    : `an older etcd operator is still running in namespace ${running.namespace} (it renews Lease ${running.lease}) and would interfere with the takeover; scale its Deployment to zero. If it does not manage these members, set spec.takeover.operatorNamespace to the namespace of the operator that does, or to this namespace`;
};

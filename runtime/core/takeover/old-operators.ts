/** Finds out whether the operator that made the old members still runs. It would remove new members, or bring old ones back. */
import type { ObservedOldMember } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';

/** The Leases with which the Go operator of this API and its predecessor choose their leader. */
const GO_OPERATOR = 'aa20b3a9.etcd-operator.cozystack.io';
const PREDECESSOR = '1b04a718.etcd.aenix.io';
export const OLD_OPERATOR_LEASES = [GO_OPERATOR, PREDECESSOR];

/** Both renew their Lease every two seconds. The rest is for clocks that differ. */
const RUNS_WITHIN_MS = 60_000;

/** The predecessor acts only on clusters that it made. Their Services have this label. */
const isOfPredecessor = ({ managedBy }: ObservedOldMember): boolean => managedBy === 'etcd-operator';

export const operatorProblem = (
  { quorum, observed: { oldOperators: operators, now } }: Recorded,
  oldMembers: readonly ObservedOldMember[],
): string | undefined => {
  if (operators?.known !== true) {
    return `the runtime cannot see whether the operator of the old members still runs: ${operators?.why}`;
  }
  // Any tenant can make a Lease of such a name in a namespace of their own. So the claim can say which namespace counts.
  const only = quorum.spec.takeover?.operatorNamespace;
  const counted = operators.value.filter(({ namespace }) => only === undefined || namespace === only);
  const running = counted.find(
    ({ lease, renewedAt }) =>
      // A time far in the future is from no operator that runs now. It would block every takeover for ever.
      Math.abs(now - renewedAt) < RUNS_WITHIN_MS && (lease === GO_OPERATOR || oldMembers.some(isOfPredecessor)),
  );
  return running === undefined
    ? undefined
    : `an older etcd operator still runs in namespace ${running.namespace} (it renews Lease ${running.lease}) and would work against the takeover; scale its Deployment to zero. If it is not the operator of these members, set spec.takeover.operatorNamespace to the namespace of theirs, or to this one`;
};

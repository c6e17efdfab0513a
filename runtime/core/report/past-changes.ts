/** Keeps a history of recent operations in the EtcdQuorum, because Kubernetes deletes Events after an hour. */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import type { Decision } from '../plan.ts';
import { recordedChange, recordedOutcome } from './changes.ts';

/** The EtcdQuorum schema has the same limit. */
export const MAX_PAST_CHANGES = 20;
/** A reason may quote a name from etcd's member list, and twenty long ones would bloat every status write. */
const MAX_REASON_LENGTH = 300;

/**
 * Appends the operation that is no longer in `after` to the history. Removing and appending it in the same write costs
 * no extra write, and means that a crash can neither lose nor duplicate it.
 */
export const withPastChange = (
  decision: Decision,
  after: EtcdQuorumStatus,
  traceID: string | undefined,
): EtcdQuorumStatus => {
  const { step, clusterState } = decision;
  const { observed, quorum } = clusterState;
  const { operation, pastChanges = [] } = quorum?.status ?? {};
  const change = recordedChange(quorum?.status);
  if (operation === undefined || change === undefined || operation.id === after.operation?.id) return after;
  const { id, kind, target, since, why = 'why' in step ? step.why : undefined } = operation;
  const ended = {
    ...{ id, kind, since, at: new Date(observed.now).toISOString() },
    outcome: recordedOutcome(change, decision, after),
    ...omitUndefined({ target, why: why === undefined ? undefined : truncateMessage(why, MAX_REASON_LENGTH), traceID }),
  };
  return { ...after, pastChanges: [...pastChanges, ended].slice(-MAX_PAST_CHANGES) };
};

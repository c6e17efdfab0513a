/** Keeps the last operations in the EtcdQuorum. Kubernetes deletes events after an hour, but people ask in the morning. */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { present } from '../../../api/present.ts';
import { shortMessage } from '../cluster/conditions.ts';
import type { Decision } from '../plan.ts';
import { outcomeRecorded, recordedChange } from './changes.ts';

/** The definition of the EtcdQuorum has the same limit. */
export const MAX_PAST_CHANGES = 20;
/** A reason may quote a name from etcd's member list. Twenty long ones would make each write of the status large. */
const MAX_REASON_LENGTH = 300;

/**
 * Adds the operation that the status `after` no longer has. The same write removes the operation and adds it here. So a crash can
 * neither lose it nor add it twice, and it costs no write of its own.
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
    outcome: outcomeRecorded(change, decision, after),
    ...present({ target, why: why === undefined ? undefined : shortMessage(why, MAX_REASON_LENGTH), traceID }),
  };
  return { ...after, pastChanges: [...pastChanges, ended].slice(-MAX_PAST_CHANGES) };
};

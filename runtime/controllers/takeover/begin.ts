/** Records the start of a takeover that the user has confirmed, and the cluster's members at that time. */

import { knownOr } from '../../core/cluster/fact.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { initialRecord } from '../../core/takeover/record.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const beginTakeover = async (stepCtx: StepContext, step: StepOf<'BeginTakeover'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, {
    clusterID: step.clusterID,
    // A snapshot of the old members then needs the root password.
    ...(knownOr(stepCtx.observed.auth?.enabled, false) ? { authEnabled: true } : {}),
    takingOver: initialRecord(stepCtx.decision.clusterState, step),
  });
  return DONE;
};

/** Records the start of a takeover that the user has confirmed, and the cluster's members at that time. */
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const beginTakeover = async (
  stepCtx: StepContext,
  { clusterID, oldMembers }: StepOf<'BeginTakeover'>,
): Promise<Outcome> => {
  const since = new Date(stepCtx.observed.now).toISOString();
  const { peerAutoTLS } = stepCtx.observed.quorum?.spec.takeover ?? {};
  await patchQuorumStatus(stepCtx, {
    clusterID,
    // A snapshot of the old members then needs the root password.
    ...(knownOr(stepCtx.observed.auth?.enabled, false) ? { authEnabled: true } : {}),
    takingOver: {
      clusterID,
      since,
      size: oldMembers.length,
      oldMembers: [...oldMembers],
      ...omitUndefined({ peerAutoTLS }),
    },
  });
  return DONE;
};

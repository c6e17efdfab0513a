/** Counts repairs, and consumes the `retry` annotation with which a user allows one more. */
import type { Reason } from '../../../api/reasons.ts';
import { withRepair } from '../../core/repair/repair-budget.ts';
import { patchQuorumStatus, type StepContext } from '../writes.ts';
import { clearRequestAnnotation } from './requests.ts';

export const countRepair = async (
  stepCtx: StepContext,
  repair: { readonly member: string; readonly cause: Reason } | undefined,
): Promise<void> => {
  if (repair === undefined) return;
  const member = stepCtx.observed.members.find(({ name }) => name === repair.member);
  await patchQuorumStatus(stepCtx, { repairs: withRepair(stepCtx.decision.clusterState, repair.member, repair.cause) });
  // The annotation allows one repair, so leaving it in place would remove the limit.
  if (member?.requests.includes('retry') === true) await clearRequestAnnotation(stepCtx, member, 'retry');
};

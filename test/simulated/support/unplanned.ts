/** Checks each reconcile of a cluster at rest, by planning its last observation at the current time, without effects. */
import type { ControllerContext } from '../../../runtime/controllers/context.ts';
import type { ReconcileResult } from '../../../runtime/controllers/reconcile.ts';
import { type StatusState, updateStatus } from '../../../runtime/controllers/update-status.ts';
import { plan } from '../../../runtime/core/plan.ts';

/** Describes what the full reconcile would have done, which is nothing unless the controller has a bug. */
export const findMissedWork = async (
  ctx: ControllerContext,
  { decision: earlier, isAtRest }: ReconcileResult,
): Promise<string[]> => {
  if (isAtRest !== true) return [];
  const decision = plan({ ...earlier.clusterState.observed, now: ctx.clock.now() });
  if (decision.step.do !== 'Settled') return [`${decision.rule} → ${decision.step.do}`];
  const missed: string[] = [];
  const dry: ControllerContext = {
    ...ctx,
    kube: new Proxy(ctx.kube, {
      get: () => (ref: { readonly name: string }) => Promise.reject(new Error(`a write to ${ref.name}`)),
    }),
    recordEvent: (_, { reason }) => void missed.push(`the Event ${reason}`),
  };
  const state: StatusState = {
    lastWritten: undefined,
    reportedProblems: new Set(),
    reportedClusterProblems: new Set(),
  };
  const { signal } = new AbortController();
  try {
    // The problems of the earlier decision already have their Events.
    await updateStatus({ ...dry, recordEvent: () => undefined }, earlier, state, signal);
    if ((await updateStatus(dry, decision, state, signal)) !== undefined) missed.push('a later status update');
  } catch (error) {
    missed.push((error as Error).message);
  }
  return missed;
};

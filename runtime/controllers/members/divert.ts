/** Takes members out of the client Service for a while. They keep voting, and their open connections stay. */

import { ANNOTATIONS, LABELS, ROLE_DIVERTED, ROLE_VOTER } from '../../../api/names.ts';
import { mayLeaveService } from '../../core/cluster/maintenance.ts';
import type { Slot } from '../../core/cluster/state.ts';
import type { ObjectName, StepOf } from '../../core/cluster/steps.ts';
import { MAX_QUICK_DEFRAG_BYTES } from '../../core/defragmentation/threshold.ts';
import { leavesBeforeStopping, propagationMs, SERVICE_PROPAGATION_MS } from '../../core/updates/stopping.ts';
import { sleep } from '../../ports/clock.ts';
import { DONE, type Outcome, patchPod, type StepContext } from '../writes.ts';

/** The annotation for a Pod that the client Service selects from now on. */
export const openedNow = ({ ctx }: StepContext): Record<string, string> => ({
  [ANNOTATIONS.openedAt]: new Date(ctx.clock.now()).toISOString(),
});

const setDiverted = (stepCtx: StepContext, pod: ObjectName, away: boolean): Promise<void> =>
  patchPod(stepCtx, pod, {
    labels: { [LABELS.role]: away ? ROLE_DIVERTED : ROLE_VOTER },
    annotations: { [ANNOTATIONS.divertedAt]: null, ...(away ? {} : openedNow(stepCtx)) },
  });

export const divertClients = async (
  stepCtx: StepContext,
  { pods, away }: StepOf<'DivertClients'>,
): Promise<Outcome> => {
  await Promise.all(pods.map((pod) => setDiverted(stepCtx, pod, away)));
  return DONE;
};

/**
 * Prepares a member that is about to block while it reads `inUse` bytes. The rule returnToClients undoes this in the next
 * reconcile, by when the member has finished or is no longer ready.
 */
export const divertBeforeBlocking = async (
  stepCtx: StepContext,
  { pod, inUse }: { readonly pod: ObjectName; readonly inUse: bigint },
): Promise<void> => {
  if (inUse <= MAX_QUICK_DEFRAG_BYTES) return;
  const s = stepCtx.decision.clusterState;
  const open = s.occupied.filter((slot) => slot.serving && slot.pod?.uid === pod.uid && slot.pod.diverted !== true);
  if (open.length === 0 || !mayLeaveService(s, open, { forLong: false })) return;
  await setDiverted(stepCtx, pod, true);
  // This wait occupies a worker, and a late client of a member that only blocks is delayed, not refused.
  await sleep(stepCtx.ctx.clock, Math.min(propagationMs(s), SERVICE_PROPAGATION_MS), stepCtx.signal);
};

/** During a longer wait, the members are still probed, the other rules run and the status is written. */
const leavingFor = (remainingMs: number): Outcome => ({
  was: 'requeue',
  recheckMs: Math.min(remainingMs, SERVICE_PROPAGATION_MS),
  why: 'the Pod is leaving the client Service',
  ...(remainingMs <= SERVICE_PROPAGATION_MS ? { isBrief: true } : {}),
});

/**
 * Prepares a member that is about to stop.
 * @returns undefined if it may stop now. Otherwise the step is planned again, so that its safety checks are current.
 */
export const divertBeforeStopping = async (
  stepCtx: StepContext,
  slot: Slot | undefined,
): Promise<Outcome | undefined> => {
  const { now } = stepCtx.observed;
  const s = stepCtx.decision.clusterState;
  if (slot?.pod === undefined || !leavesBeforeStopping(s, slot)) return undefined;
  const waitMs = propagationMs(s);
  if (slot.pod.diverted === true) {
    const remainingMs = (slot.pod.divertedAt ?? 0) + waitMs - now;
    // A longer time means that the previous controller's clock was ahead.
    return remainingMs > 0 && remainingMs <= waitMs ? leavingFor(remainingMs) : undefined;
  }
  await patchPod(stepCtx, slot.pod, {
    labels: { [LABELS.role]: ROLE_DIVERTED },
    annotations: { [ANNOTATIONS.divertedAt]: new Date(now).toISOString() },
  });
  return leavingFor(waitMs);
};

/** Defragments a member's database and disarms etcd alarms. */

import type { StepOf } from '../../core/cluster/steps.ts';
import { disarmAlarms } from '../disarm.ts';
import { callFirstAccepting, clientForPod } from '../member-calls.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { divertBeforeBlocking } from './divert.ts';
import { countRepair } from './repair-budget.ts';

const MAX_DEFRAGMENTATION_MS = 600_000;

/**
 * The defragmentation timeout. It allows for a slow disk, because etcd continues after a timeout and the controller
 * would never get the result. It is capped because the size is reported by the member, which must not be able to block
 * a worker indefinitely.
 */
export const defragmentationTimeoutMs = (inUse: bigint): number =>
  Math.min(MAX_DEFRAGMENTATION_MS, 60_000 + Number(inUse / 5_000n));

export const defragment = async (stepCtx: StepContext, step: StepOf<'Defragment'>): Promise<Outcome> => {
  const client = clientForPod(stepCtx, step.pod);
  if (client === undefined) return DONE;
  await countRepair(stepCtx, step.repair);
  await divertBeforeBlocking(stepCtx, step);
  return callFirstAccepting([client], () =>
    client.defragment({ signal: stepCtx.signal, deadlineMs: defragmentationTimeoutMs(step.inUse) }),
  );
};

export const disarm = async (stepCtx: StepContext, step: StepOf<'Disarm'>): Promise<Outcome> => {
  await countRepair(stepCtx, step.repair);
  return disarmAlarms(stepCtx, step.alarms);
};

/** Returns free space of a member's database, and clears etcd's alarms. */
import type { StepOf } from '../../core/cluster/steps.ts';
import { callInTurn, clientsOf, provenClients } from '../member-calls.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { countRepair } from './repair-budget.ts';

const MAX_DEFRAGMENTATION_MS = 600_000;

/**
 * Long enough for a slow disk. After a timeout etcd goes on defragmenting, and the runtime would not learn how it ends. The member
 * reports the size itself, so it must not decide alone for how long it holds up the runtime.
 */
export const defragmentationMs = (inUse: bigint): number =>
  Math.min(MAX_DEFRAGMENTATION_MS, 60_000 + Number(inUse / 5_000n));

export const defragment = async (stepCtx: StepContext, step: StepOf<'Defragment'>): Promise<Outcome> => {
  const pod = stepCtx.observed.members.flatMap(({ pods }) => pods).find(({ uid }) => uid === step.pod.uid);
  const [client] = clientsOf(stepCtx, pod);
  if (client === undefined) return DONE;
  await countRepair(stepCtx, step.repair);
  return callInTurn([client], () =>
    client.defragment({ signal: stepCtx.signal, deadlineMs: defragmentationMs(step.inUse) }),
  );
};

export const disarm = async (stepCtx: StepContext, step: StepOf<'Disarm'>): Promise<Outcome> => {
  await countRepair(stepCtx, step.repair);
  for (const alarm of step.alarms) {
    const outcome = await callInTurn(provenClients(stepCtx), (client) =>
      client.disarm(alarm, { signal: stepCtx.signal }),
    );
    if (outcome.was !== 'done') return outcome;
  }
  return DONE;
};

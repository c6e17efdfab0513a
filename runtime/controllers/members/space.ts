/** Compacts and defragments databases, and disarms etcd alarms. */

import type { StepOf } from '../../core/cluster/steps.ts';
import { withoutSpaceRepairs } from '../../core/repair/space.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { clusterKey } from '../context.ts';
import { disarmAlarms } from '../disarm.ts';
import { callFirstAccepting, clientForPod, verifiedClients } from '../member-calls.ts';
import { recordCompaction } from '../observe/history.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';
import { divertBeforeBlocking } from './divert.ts';
import { forceCommit } from './force-commit.ts';
import { countRepair } from './repair-budget.ts';

const MAX_DEFRAGMENTATION_MS = 600_000;

/**
 * The defragmentation timeout. It allows for a slow disk, because etcd continues after a timeout and the controller
 * would never get the result. It is capped because the size is reported by the member, which must not be able to block
 * a worker indefinitely.
 */
export const defragmentationTimeoutMs = (inUse: bigint): number =>
  Math.min(MAX_DEFRAGMENTATION_MS, 60_000 + Number(inUse / 5_000n));

export const compact = async (stepCtx: StepContext, { revision, inUse, why }: StepOf<'Compact'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const { namespace, cluster: name, quorum } = observed;
  const { repairs = [] } = quorum?.status ?? {};
  const remaining = withoutSpaceRepairs(repairs);
  if (remaining.length < repairs.length) await patchQuorumStatus(stepCtx, { repairs: remaining });
  return callFirstAccepting(verifiedClients(stepCtx), async (client) => {
    const isNew = await client.compact(revision, { signal, deadlineMs: defragmentationTimeoutMs(inUse) }).then(
      () => true,
      (error: unknown) => {
        if (error instanceof EtcdError && error.reason === 'Compacted') return false;
        throw error;
      },
    );
    // The next step is planned from the size in use, which must show what this one has freed.
    await forceCommit(client, signal);
    recordCompaction(ctx, clusterKey({ namespace, name }), revision);
    if (!isNew || quorum?.controllerUID === undefined) return;
    const message = `discarded the revisions before ${revision}, because ${why}`;
    ctx.recordEvent(
      { kind: 'EtcdCluster', namespace, name, uid: quorum.controllerUID },
      { type: 'Normal', reason: 'HistoryCompacted', action: 'Compact', message },
    );
  });
};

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

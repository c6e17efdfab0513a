/** Defragments members for an EtcdDefrag and records the results in its status. */

import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { defragmented, failed, isInProgress, progress } from '../../core/defragmentation/progress.ts';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { clientForPod } from '../member-calls.ts';
import { divertBeforeBlocking } from '../members/divert.ts';
import { defragmentationTimeoutMs } from '../members/space.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { writeDefrag } from './status.ts';

export const recordDefrag = async (
  { ctx, observed, signal }: StepContext,
  { defrag, status }: StepOf<'RecordDefrag'>,
): Promise<Outcome> => {
  await writeDefrag(ctx, observed.namespace, defrag, status, signal);
  return DONE;
};

const RETRY_MS = 1_000;
const LIMIT_RETRY_MS = 5_000;

/** Returns undefined if the status request fails, which does not make the defragmentation a failure. */
const fetchDbSize = async (client: EtcdMemberClient, signal: AbortSignal): Promise<bigint | undefined> => {
  try {
    return (await client.status({ signal })).dbSize;
  } catch (error) {
    if (error instanceof EtcdError) return undefined;
    throw error;
  }
};

const describeNextStep = ({ reason }: EtcdError): string =>
  reason === 'Timeout'
    ? 'etcd may still be defragmenting and will serve again when it finishes. Check the disk, then create another EtcdDefrag'
    : "Check the member's log and that its volume has space for a copy of the data, then create another EtcdDefrag";

export const defragmentOnRequest = async (stepCtx: StepContext, step: StepOf<'DefragmentAsked'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const { defrag, target } = step;
  const client = clientForPod(stepCtx, step.pod);
  if (client === undefined) return { was: 'requeue', recheckMs: RETRY_MS, why: `${target} has no IP address` };
  const release = ctx.acquireDefragPermit === undefined ? () => {} : ctx.acquireDefragPermit();
  if (release === undefined) {
    return {
      was: 'requeue',
      recheckMs: LIMIT_RETRY_MS,
      why: 'the limit of concurrent defragmentations has been reached',
    };
  }
  const write = (status: EtcdDefragStatus): Promise<void> =>
    writeDefrag(ctx, observed.namespace, defrag, status, signal);
  try {
    await divertBeforeBlocking(stepCtx, step);
    await client.defragment({ signal, deadlineMs: defragmentationTimeoutMs(step.inUse) });
  } catch (error) {
    // This process is shutting down or has lost the lease. The next leader continues the run.
    if (!(error instanceof EtcdError) || signal.aborted) throw error;
    if (!error.mayHaveHappened && error.retry === 'soon') {
      return { was: 'requeue', recheckMs: RETRY_MS, why: error.message };
    }
    const message = `${target} was not defragmented: ${error.message}. The remaining members were skipped. ${describeNextStep(error)}`;
    await write(failed(defrag, ctx.clock.now(), error.reason, message));
    return DONE;
  } finally {
    release();
  }
  const after = await fetchDbSize(client, signal);
  const now = ctx.clock.now();
  const members = defrag.status.members ?? [];
  await write(
    progress(
      defrag,
      now,
      members.map((entry) => (isInProgress(entry) ? defragmented(entry, now, after) : entry)),
    ),
  );
  return DONE;
};

/** Defragments members for an EtcdDefrag and records the results in its status. */
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { defragmented, failed, isAtWork, progress } from '../../core/defragmentation/progress.ts';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { clientsOf } from '../member-calls.ts';
import { defragmentationMs } from '../members/space.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { writeDefrag } from './status.ts';

export const recordDefrag = async (
  { ctx, observed, signal }: StepContext,
  { defrag, status }: StepOf<'RecordDefrag'>,
): Promise<Outcome> => {
  await writeDefrag(ctx, observed.namespace, defrag, status, signal);
  return DONE;
};

const AGAIN_MS = 1_000;
const TURN_MS = 5_000;

/** Returns undefined if the status request fails, which does not make the defragmentation a failure. */
const sizeOf = async (client: EtcdMemberClient, signal: AbortSignal): Promise<bigint | undefined> => {
  try {
    return (await client.status({ signal })).dbSize;
  } catch (error) {
    if (error instanceof EtcdError) return undefined;
    throw error;
  }
};

const wayOut = ({ reason }: EtcdError): string =>
  reason === 'Timeout'
    ? 'etcd may still be defragmenting and will serve again when it finishes. Check the disk, then create another EtcdDefrag'
    : "Check the member's log and that its volume has space for a copy of the data, then create another EtcdDefrag";

export const defragmentAsked = async (stepCtx: StepContext, step: StepOf<'DefragmentAsked'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const { defrag, target } = step;
  const pod = observed.members.flatMap(({ pods }) => pods).find(({ uid }) => uid === step.pod.uid);
  const [client] = clientsOf(stepCtx, pod);
  if (client === undefined) return { was: 'early', recheckMs: AGAIN_MS, why: `${target} has no IP address` };
  const giveBack = ctx.takeDefragTurn === undefined ? () => {} : ctx.takeDefragTurn();
  if (giveBack === undefined) {
    return { was: 'early', recheckMs: TURN_MS, why: 'the limit of concurrent defragmentations has been reached' };
  }
  const write = (status: EtcdDefragStatus): Promise<void> =>
    writeDefrag(ctx, observed.namespace, defrag, status, signal);
  try {
    await client.defragment({ signal, deadlineMs: defragmentationMs(step.inUse) });
  } catch (error) {
    // This process is shutting down or has lost the lease. The next leader continues the run.
    if (!(error instanceof EtcdError) || signal.aborted) throw error;
    if (!error.mayHaveHappened && error.retry === 'soon') {
      return { was: 'early', recheckMs: AGAIN_MS, why: error.message };
    }
    const message = `${target} was not defragmented: ${error.message}. The remaining members were skipped. ${wayOut(error)}`;
    await write(failed(defrag, ctx.clock.now(), error.reason, message));
    return DONE;
  } finally {
    giveBack();
  }
  const after = await sizeOf(client, signal);
  const now = ctx.clock.now();
  const members = defrag.status.members ?? [];
  await write(
    progress(
      defrag,
      now,
      members.map((one) => (isAtWork(one) ? defragmented(one, now, after) : one)),
    ),
  );
  return DONE;
};

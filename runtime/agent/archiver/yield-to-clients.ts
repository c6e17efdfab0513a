/**
 * Ends a base snapshot when its source stops answering. A defragmentation cannot close the database while a snapshot
 * reads it, so the member would block its clients for as long as the store takes to receive the rest.
 */
import { type Clock, sleep } from '../../ports/clock.ts';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';

const PROBE_INTERVAL_MS = 1_000;
const FIRST_DEADLINE_MS = 2_000;
const MAX_DEADLINE_MS = 120_000;

export class SourceBlocked extends Error {
  override readonly name = 'SourceBlocked';
}

/**
 * Probes the member until `transfer` is aborted, and aborts it if the member blocks. The deadline doubles with each
 * snapshot that has ended this way, so that a member that is merely overloaded still gets its backup.
 */
export const abortIfBlocked = async (
  client: Pick<EtcdMemberClient, 'get' | 'url'>,
  clock: Clock,
  transfer: AbortController,
  earlierAborts: number,
): Promise<void> => {
  const { signal } = transfer;
  const deadlineMs = Math.min(MAX_DEADLINE_MS, FIRST_DEADLINE_MS * 2 ** earlierAborts);
  for (await sleep(clock, PROBE_INTERVAL_MS, signal); !signal.aborted; await sleep(clock, PROBE_INTERVAL_MS, signal)) {
    await client.get('\0', { serializable: true, deadlineMs, signal }).catch((error: unknown) => {
      if (error instanceof EtcdError && error.reason === 'Timeout')
        transfer.abort(new SourceBlocked(`${client.url} stopped answering, so the base snapshot starts again later`));
    });
  }
};

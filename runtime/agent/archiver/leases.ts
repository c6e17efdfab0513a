/** Logs the TTL of each lease that a key is attached to, because events carry only its ID. */
import { sleep } from '../../ports/clock.ts';
import type { ArchiverContext } from './context.ts';
import type { LogWriter } from './log-writer.ts';

const CONCURRENT_LOOKUPS = 8;
const MAX_LEASES = 100_000;
/** A lease is looked up again after this long, because a client may grant the same ID again with another TTL. */
const CACHE_MS = 60_000;
const RETRY_MS = 250;

/** Returns the function that is called for each use of a lease. */
export const createLeaseLogger = (
  { members, batching, clock, signal }: ArchiverContext,
  writer: LogWriter,
): ((id: bigint) => void) => {
  const known = new Set<bigint>();
  const waiting = new Set<bigint>();
  let clearedAt = clock.elapsed();
  let workers = 0;
  let preferred = 0;

  const work = async (): Promise<void> => {
    workers += 1;
    for (const id of waiting) {
      if (signal.aborted) break;
      waiting.delete(id);
      const { clients } = members;
      const index = preferred;
      try {
        const ttl = await clients[index % clients.length]?.leaseTtl(id);
        if (ttl !== undefined) writer.appendLease(id, ttl);
      } catch {
        // The watch reports an unreachable cluster.
        preferred = index + 1;
        waiting.add(id);
        await sleep(clock, RETRY_MS, signal);
      }
    }
    workers -= 1;
  };

  return (id) => {
    if (known.size >= MAX_LEASES || clock.elapsed() - clearedAt > CACHE_MS) {
      known.clear();
      clearedAt = clock.elapsed();
    }
    if (known.has(id) || waiting.size >= MAX_LEASES) return;
    known.add(id);
    waiting.add(id);
    if (workers < CONCURRENT_LOOKUPS) void batching.suspendDuring(work);
  };
};

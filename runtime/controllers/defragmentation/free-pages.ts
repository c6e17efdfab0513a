/**
 * Determines how much of a full database is in use. etcd counts the pages freed by a compaction only after the next
 * backend commit, and it commits nothing while it rejects writes. After a background compaction, such as etcd's
 * automatic ones, the status would therefore show a full database forever. etcd does commit before it sends a snapshot,
 * so the controller forces a commit by requesting one and cancelling it after the first chunk.
 */
import { mayHideFreePages } from '../../core/cluster/alarms.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import type { EtcdMemberClient } from '../../ports/etcd.ts';
import type { AlarmProbe } from '../context.ts';
import { PROBE_RETRY_MS, PROBE_TTL_MS } from '../observe/probe-cache.ts';

/** The timeout for the first chunk, which normally arrives immediately. */
const FIRST_CHUNK_TIMEOUT_MS = 5_000;

/**
 * Commit twice, because an older read transaction may still be open during the first commit and keep the freed pages in
 * use.
 */
const COMMITS = 2;

const forceCommit = async (client: EtcdMemberClient, signal: AbortSignal): Promise<void> => {
  for (let done = 0; done < COMMITS; done += 1) {
    for await (const _ of client.snapshot({ signal, deadlineMs: FIRST_CHUNK_TIMEOUT_MS })) break;
  }
};

/** Creates a probe that forces a commit on the members where it may free pages, and then rereads their status. */
export const createFreePagesProbe = (elapsed: () => number): AlarmProbe => {
  const nextProbeAt = new Map<string, number>();
  return async (cluster, pods, clientOf, signal) => {
    if (!pods.some(mayHideFreePages)) {
      nextProbeAt.delete(cluster);
      return pods;
    }
    if (elapsed() < (nextProbeAt.get(cluster) ?? 0)) return pods;
    let complete = true;
    const observed = await Promise.all(
      pods.map(async (pod): Promise<ObservedPod> => {
        const client = mayHideFreePages(pod) ? clientOf(pod) : undefined;
        if (client === undefined) return pod;
        try {
          await forceCommit(client, signal);
          return { ...pod, etcd: known(await client.status({ signal })) };
        } catch {
          // Keep the status that the member returned a moment ago, and retry soon.
          complete = false;
          return pod;
        }
      }),
    );
    nextProbeAt.set(cluster, elapsed() + (complete ? PROBE_TTL_MS : PROBE_RETRY_MS));
    return observed;
  };
};

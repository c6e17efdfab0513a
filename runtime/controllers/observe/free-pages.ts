/**
 * Finds out how much of a full database is in use. A page becomes free by a compaction, but etcd counts it only after the next
 * commit. While etcd refuses writes, it commits nothing. So after a compaction in the background, as etcd's own are, its status
 * would show a full database for ever. etcd also commits before it sends a snapshot. So the runtime requests a snapshot, and stops
 * reading after its first piece.
 */
import { mayHideFreePages } from '../../core/cluster/alarms.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import type { EtcdMemberClient } from '../../ports/etcd.ts';
import type { DeeperLook } from '../context.ts';
import { AGAIN_MS, REMEMBERED_MS } from './probe-cache.ts';

/** How long etcd may be silent before the first piece, which normally comes at once. */
const FIRST_PIECE_MS = 5_000;

/** Twice, because an older read of the database may still be open at the first commit. It keeps the freed pages in use. */
const COMMITS = 2;

const commit = async (client: EtcdMemberClient, signal: AbortSignal): Promise<void> => {
  for (let done = 0; done < COMMITS; done += 1) {
    for await (const _ of client.snapshot({ signal, deadlineMs: FIRST_PIECE_MS })) break;
  }
};

/** Returns the same Pods. Where a commit may free pages, their status is read again after it. */
export const createFreePages = (elapsed: () => number): DeeperLook => {
  const nextLook = new Map<string, number>();
  return async (cluster, pods, clientOf, signal) => {
    if (!pods.some(mayHideFreePages)) {
      nextLook.delete(cluster);
      return pods;
    }
    if (elapsed() < (nextLook.get(cluster) ?? 0)) return pods;
    let complete = true;
    const observed = await Promise.all(
      pods.map(async (pod): Promise<ObservedPod> => {
        const client = mayHideFreePages(pod) ? clientOf(pod) : undefined;
        if (client === undefined) return pod;
        try {
          await commit(client, signal);
          return { ...pod, etcd: known(await client.status({ signal })) };
        } catch {
          // The member answered a moment ago, so that status is kept. The runtime asks again soon.
          complete = false;
          return pod;
        }
      }),
    );
    nextLook.set(cluster, elapsed() + (complete ? REMEMBERED_MS : AGAIN_MS));
    return observed;
  };
};

/**
 * Determines how much of a full database is in use. etcd counts the pages freed by a compaction only after the next
 * backend commit, and it commits nothing while it rejects writes. After a background compaction, such as etcd's
 * automatic ones, the status would therefore show a full database forever.
 */

import { mayHideFreePages } from '../../core/cluster/alarms.ts';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import type { AlarmProbe } from '../context.ts';
import { forceCommit } from '../members/force-commit.ts';
import { PROBE_RETRY_MS, PROBE_TTL_MS } from '../observe/probe-cache.ts';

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

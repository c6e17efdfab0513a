/**
 * Fetches the members' data hashes. A reconcile waits for them only after an alarm or a failed start has reported a
 * mismatch, because hashing reads the whole database. Otherwise hash-check.ts compares them in the background.
 */
import { reportsCorruption } from '../../core/cluster/alarms.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { classifyLastExit } from '../../core/pods/exit-reasons.ts';
import type { EtcdHashKv } from '../../ports/etcd.ts';
import type { AlarmProbe } from '../context.ts';
import { PROBE_RETRY_MS, PROBE_TTL_MS } from '../observe/probe-cache.ts';

const HASH_DEADLINE_MS = 30_000;

type CachedHashes = { readonly until: number; readonly hashes: ReadonlyMap<string, Fact<EtcdHashKv>> };

/** Identifies one run of a container, because the data may change across a restart. */
export const containerRunKey = ({ uid, container }: ObservedPod): string => `${uid}/${container.id}`;

const isCorruptionSuspected = (pods: readonly ObservedPod[]): boolean =>
  pods.some((pod) => reportsCorruption(pod) || classifyLastExit(pod)?.reason === 'DataDiffers');

export const createDataHashProbe = (elapsed: () => number): AlarmProbe => {
  const cache = new Map<string, CachedHashes>();
  return async (cluster, pods, clientOf, signal) => {
    if (!isCorruptionSuspected(pods)) {
      cache.delete(cluster);
      return pods;
    }
    const voters = pods.flatMap((pod) => {
      const client = clientOf(pod);
      return pod.etcd.known && !pod.etcd.value.isLearner && client !== undefined
        ? [{ pod, client, revision: pod.etcd.value.revision }]
        : [];
    });
    const [lowest] = voters.map(({ revision }) => revision).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
    if (lowest === undefined) return pods;
    let cached = cache.get(cluster);
    if (
      cached === undefined ||
      elapsed() >= cached.until ||
      voters.some(({ pod }) => cached?.hashes.has(containerRunKey(pod)) !== true)
    ) {
      // Hashes are comparable only at the same revision, so use the lowest one, which every member has reached.
      const hashes = await Promise.all(
        voters.map(
          async ({ pod, client }): Promise<[string, Fact<EtcdHashKv>]> => [
            containerRunKey(pod),
            await client.hashKv(lowest, { signal, deadlineMs: HASH_DEADLINE_MS }).then(known, unknownFromError),
          ],
        ),
      );
      const complete = hashes.every(([, fact]) => fact.known);
      cached = { until: elapsed() + (complete ? PROBE_TTL_MS : PROBE_RETRY_MS), hashes: new Map(hashes) };
      cache.set(cluster, cached);
    }
    const { hashes } = cached;
    return pods.map((pod) => ({
      ...pod,
      hash: hashes.get(containerRunKey(pod)) ?? unknown('the member is not responding'),
    }));
  };
};

/**
 * Fetches the members' data hashes, but only after an alarm or a failed start has reported a mismatch, because hashing
 * reads the whole database.
 */
import { tellsOfCorruption } from '../../core/cluster/alarms.ts';
import { type Fact, known, unknown, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedPod } from '../../core/cluster/observed.ts';
import { lastExitOf } from '../../core/pods/exit-reasons.ts';
import type { EtcdHashKv } from '../../ports/etcd.ts';
import type { DeeperLook } from '../context.ts';
import { AGAIN_MS, REMEMBERED_MS } from './probe-cache.ts';

const HASH_DEADLINE_MS = 30_000;

type Remembered = { readonly until: number; readonly hashes: ReadonlyMap<string, Fact<EtcdHashKv>> };

/** Identifies one run of a container, because the data may change across a restart. */
const runOf = ({ uid, container }: ObservedPod): string => `${uid}/${container.id}`;

const isDoubted = (pods: readonly ObservedPod[]): boolean =>
  pods.some((pod) => tellsOfCorruption(pod) || lastExitOf(pod)?.reason === 'DataDiffers');

export const createDataHashes = (elapsed: () => number): DeeperLook => {
  const memory = new Map<string, Remembered>();
  return async (cluster, pods, clientOf, signal) => {
    if (!isDoubted(pods)) {
      memory.delete(cluster);
      return pods;
    }
    const able = pods.flatMap((pod) => {
      const client = clientOf(pod);
      return pod.etcd.known && !pod.etcd.value.isLearner && client !== undefined
        ? [{ pod, client, revision: pod.etcd.value.revision }]
        : [];
    });
    const [lowest] = able.map(({ revision }) => revision).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
    if (lowest === undefined) return pods;
    let remembered = memory.get(cluster);
    if (
      remembered === undefined ||
      elapsed() >= remembered.until ||
      able.some(({ pod }) => remembered?.hashes.has(runOf(pod)) !== true)
    ) {
      // Hashes are comparable only at the same revision, so use the lowest one, which every member has reached.
      const hashes = await Promise.all(
        able.map(
          async ({ pod, client }): Promise<[string, Fact<EtcdHashKv>]> => [
            runOf(pod),
            await client.hashKv(lowest, { signal, deadlineMs: HASH_DEADLINE_MS }).then(known, unknownBy),
          ],
        ),
      );
      const complete = hashes.every(([, fact]) => fact.known);
      remembered = { until: elapsed() + (complete ? REMEMBERED_MS : AGAIN_MS), hashes: new Map(hashes) };
      memory.set(cluster, remembered);
    }
    const { hashes } = remembered;
    return pods.map((pod) => ({ ...pod, hash: hashes.get(runOf(pod)) ?? unknown('the member is not responding') }));
  };
};

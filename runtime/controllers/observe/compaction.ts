/** Samples the leader's metrics for the estimate of uncompacted history in runtime/core/cluster/compaction.ts. */
import { addSample, needsSample, SAMPLE_INTERVAL_MS } from '../../core/cluster/compaction.ts';
import type { CompactionStats, ObservedPod } from '../../core/cluster/observed.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { isLeader, metricsURL, STATUS_DEADLINE_MS } from './etcd-status.ts';

/** Returns the previous estimate if no sample is due or it cannot be taken. */
export const observeCompaction = async (
  { state: { compactions }, probe, clock }: Pick<ControllerContext, 'state' | 'probe' | 'clock'>,
  cluster: ClusterName,
  pods: readonly Pick<ObservedPod, 'etcd' | 'ip'>[],
  signal: AbortSignal,
): Promise<CompactionStats | undefined> => {
  const key = clusterKey(cluster);
  const { history, retryAt = 0 } = compactions.get(key) ?? {};
  const { etcd, ip } = pods.find(isLeader) ?? {};
  const at = clock.now();
  if (etcd?.known !== true || ip === undefined || at < retryAt) return history;
  const { clusterId: clusterID, dbSizeInUse: inUse } = etcd.value;
  if (!needsSample(history, inUse, at)) return history;
  const metrics = await probe
    .metrics(metricsURL(ip), { signal, deadlineMs: STATUS_DEADLINE_MS })
    .catch(() => undefined);
  const { currentRevision: revision, compactRevision, keys } = metrics ?? {};
  if (revision === undefined || compactRevision === undefined || keys === undefined) {
    // A blocked metrics port must not delay every reconcile.
    compactions.set(key, { history, retryAt: at + SAMPLE_INTERVAL_MS });
    return history;
  }
  const next = addSample(history, { clusterID, at, inUse, revision, compactRevision, keys });
  compactions.set(key, { history: next });
  return next;
};

/** Scans a restarted member before it is opened to clients. See runtime/core/hash-check/restart-scans.ts. */
import type { Observed } from '../../core/cluster/observed.ts';
import { classify } from '../../core/cluster/state.ts';
import {
  addRestartScan,
  comparableScans,
  evaluateRestartScans,
  isLarge,
  needsRestartScan,
  type RestartScans,
  scannedRevision,
} from '../../core/hash-check/restart-scans.ts';
import { EtcdError } from '../../ports/etcd.ts';
import type { HashCheckContext } from '../context.ts';
import { containerRunKey } from './data-hashes.ts';

/** etcd has just read the whole database to rebuild its index, so the scan finds it in the page cache. */
const DEADLINE_MS = 20_000;

export type Restarts = {
  scans?: RestartScans | undefined;
  /** The container that was asked last. It is not asked again, because a failed request may have started a scan. */
  asked?: string;
};

/** Returns undefined if no member needs a scan. */
export const scanRestartedMember = async (
  ctx: HashCheckContext,
  observed: Observed,
  restarts: Restarts,
  signal: AbortSignal,
): Promise<ReturnType<typeof evaluateRestartScans> | undefined> => {
  if (!observed.members.some(({ pods }) => pods.some((pod) => !pod.voterRole && isLarge(pod)))) return undefined;
  const s = classify(observed);
  const pod = s.occupied.find((slot) => needsRestartScan(s, slot))?.pod;
  if (pod?.ip === undefined || restarts.asked === containerRunKey(pod)) return undefined;
  restarts.asked = containerRunKey(pod);
  const earlier = comparableScans(restarts.scans, pod, observed.now);
  try {
    const cluster = { namespace: observed.namespace, name: observed.cluster };
    const client = ctx.clientFactory.client(cluster, { name: pod.name, ip: pod.ip, config: pod.config });
    const hash = await client.hashKv(scannedRevision(earlier), { signal, deadlineMs: DEADLINE_MS });
    restarts.scans = addRestartScan(earlier, pod, hash, observed.now);
    return evaluateRestartScans(s, restarts.scans);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    ctx.log.debug({ pod: pod.name, message: error.message }, 'restarted member not scanned');
    restarts.scans = undefined;
    return 'incomplete';
  }
};

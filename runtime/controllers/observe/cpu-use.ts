/** Samples the members' CPU time while a lower limit waits for it. See runtime/core/rollout/state/cpu-limit.ts. */

import { addCpuSample, CPU_WINDOW_MS, type CpuUse } from '../../core/cluster/cpu-use.ts';
import type { Observed, ObservedPod } from '../../core/cluster/observed.ts';
import { untriedCpuLimit } from '../../core/rollout/state/cpu-limit.ts';
import { type ControllerContext, clusterKey } from '../context.ts';
import { metricsURL, STATUS_DEADLINE_MS } from './etcd-status.ts';

type Context = Pick<ControllerContext, 'state' | 'probe'>;

const fetchSeconds = async (
  { probe }: Context,
  { ip, container: { id }, etcd }: ObservedPod,
  signal: AbortSignal,
): Promise<[container: string, seconds: number][]> => {
  if (ip === undefined || id === undefined || !etcd.known) return [];
  const metrics = await probe
    .metrics(metricsURL(ip), { signal, deadlineMs: STATUS_DEADLINE_MS })
    .catch(() => undefined);
  return metrics?.cpuSeconds === undefined ? [] : [[id, metrics.cpuSeconds]];
};

export const observeCpuUse = async (
  ctx: Context,
  observed: Observed,
  signal: AbortSignal,
): Promise<CpuUse | undefined> => {
  const { namespace, cluster: name, members, now } = observed;
  const key = clusterKey({ namespace, name });
  const { cpuUse } = ctx.state;
  const before = cpuUse.get(key);
  const isNeeded = untriedCpuLimit(observed) !== undefined;
  if (isNeeded && before !== undefined && now - before.at < CPU_WINDOW_MS) return before;
  const pods = isNeeded ? members.flatMap((member) => member.pods) : [];
  const seconds = new Map((await Promise.all(pods.map((pod) => fetchSeconds(ctx, pod, signal)))).flat());
  if (seconds.size === 0) cpuUse.delete(key);
  else cpuUse.set(key, addCpuSample(before, seconds, now));
  return cpuUse.get(key);
};

/**
 * The compute resources of containers in helper Pods. Their requests are small, so that they fit on a full node and in
 * a tight quota. Their limits follow the members', because a ResourceQuota or LimitRange may demand or cap them.
 */
import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import { override } from './container-resources.ts';
import type { HelperSource } from './helper-pod.ts';
import { CONTAINER } from './names.ts';
import { omitUndefined } from './util/omit-undefined.ts';
import { quantityToNumber } from './util/quantity.ts';

/** Raising one of these can stop backups or restores that work today. */
const REQUESTS = {
  snapshot: { cpu: '50m', memory: '128Mi' },
  /** The agent in a restore test or a download. */
  fetch: { cpu: '50m', memory: '96Mi' },
  seed: { cpu: '50m', memory: '64Mi' },
  proofEtcd: { cpu: '100m', memory: '128Mi' },
  etcdctl: { cpu: '10m', memory: '32Mi' },
} as const;

const MIB = 2 ** 20;
/** Ten times the agent's request. More might exceed a LimitRange's `maxLimitRequestRatio` or a quota on limits. */
const MAX_MILLICORES = 500;
/** The agent peaks at about 170 MiB for any database size, because of buffers awaiting garbage collection. */
const AGENT_LIMIT_MIB = { min: 256, max: 512 };

const memberLimits = (source: HelperSource | undefined): NonNullable<ResourceRequirements['limits']> =>
  source?.template.spec.containers.find(({ name }) => name === CONTAINER)?.resources?.limits ?? {};

/** The members' limit in cores or bytes, and 0 if they have none. */
const memberLimit = (source: HelperSource | undefined, name: 'cpu' | 'memory'): number =>
  quantityToNumber(memberLimits(source)[name] ?? '') ?? 0;

const cpuLimit = (source: HelperSource | undefined, max = MAX_MILLICORES): { readonly cpu?: string } => {
  const millicores = Math.round(memberLimit(source, 'cpu') * 1_000);
  return millicores === 0 ? {} : { cpu: `${Math.min(max, millicores)}m` };
};

/** For a container that runs the agent or etcdctl. */
export const helperResources = (
  source: HelperSource | undefined,
  purpose: Exclude<keyof typeof REQUESTS, 'proofEtcd'>,
): ResourceRequirements => {
  const { min, max } = AGENT_LIMIT_MIB;
  const member = Math.floor(memberLimit(source, 'memory') / MIB) || max;
  // A cluster may be down until its seed Pod has finished.
  const cpu = purpose === 'seed' ? cpuLimit(source, Number.POSITIVE_INFINITY) : cpuLimit(source);
  const limits = { ...cpu, memory: `${Math.max(min, Math.min(max, member))}Mi` };
  return override(override({ requests: REQUESTS[purpose] }, { limits }), source?.helperPods?.resources);
};

/** For the etcd of a restore test. It needs as much memory for the data as a member, so it keeps the members' limit. */
export const proofEtcdResources = (source: HelperSource | undefined): ResourceRequirements => {
  const defaults = override({ requests: REQUESTS.proofEtcd }, { limits: cpuLimit(source) });
  const { requests = {}, limits: { memory: _, ...limits } = {} } = source?.helperPods?.resources ?? {};
  const { memory } = memberLimits(source);
  return override(defaults, { requests, limits: { ...limits, ...omitUndefined({ memory }) } });
};

/**
 * For an agent that folds an archive into a snapshot. Like etcd, it keeps an index of all keys in memory, so it may use
 * as much as a member, and has no memory limit if the members have none.
 */
export const foldResources = (source: HelperSource | undefined, purpose: 'fetch' | 'seed'): ResourceRequirements => {
  const own = helperResources(source, purpose);
  const { requests = {}, limits: { memory: ownLimit = '', ...limits } = {} } = own;
  // Without a member, nothing shows that the namespace admits another limit.
  if (source === undefined) return own;
  const { memory } = memberLimits(source);
  if (memory !== undefined && memberLimit(source, 'memory') <= (quantityToNumber(ownLimit) ?? 0)) return own;
  return override({ requests }, { limits: { ...limits, ...omitUndefined({ memory }) } });
};

/**
 * The compute resources of containers in helper Pods. The defaults are the members' values scaled down, so that a
 * ResourceQuota on limits or a LimitRange that admits the members also admits these Pods.
 */
import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import type { HelperSource } from './helper-pod.ts';
import { CONTAINER } from './names.ts';
import { omitUndefined } from './omit-undefined.ts';
import { compare, quantityToNumber } from './quantity.ts';

type Amounts = { readonly request: number; readonly limit?: number };

const MIB = 2 ** 20;

/** The members' default requests. Less might be below the minimum of a LimitRange. */
const REQUEST = { millicores: 100, mebibytes: 128 };
/** The largest CPU request. Members with more have their request and limit scaled down by the same factor. */
const MAX_MILLICORES = 500;
/** The agent peaks at about 170 MiB for any database size, because of buffers awaiting garbage collection. */
const AGENT_LIMIT_MIB = { min: 256, max: 512 };
/** The ratio of memory limit to request up to which a temporary etcd requests less than a member. */
const ETCD_MEMORY_RATIO = 4;

const memberResources = (source: HelperSource | undefined): ResourceRequirements =>
  source?.template.spec.containers.find(({ name }) => name === CONTAINER)?.resources ?? {};

/** The members' request and limit in multiples of `unit`. Undefined without a limit. */
const limited = (source: HelperSource | undefined, name: string, unit: number): Required<Amounts> | undefined => {
  const { requests, limits } = memberResources(source);
  const limit = quantityToNumber(limits?.[name] ?? '');
  if (limit === undefined || limit === 0) return undefined;
  // Kubernetes defaults a request to its limit.
  const request = quantityToNumber(requests?.[name] ?? '') ?? limit;
  return { request: request / unit, limit: limit / unit };
};

const millicores = (source: HelperSource | undefined): Amounts => {
  const member = limited(source, 'cpu', 0.001);
  if (member === undefined) return { request: REQUEST.millicores };
  const [request, limit] = [Math.round(member.request), Math.round(member.limit)];
  return request <= MAX_MILLICORES
    ? { request, limit }
    : { request: MAX_MILLICORES, limit: Math.floor((limit * MAX_MILLICORES) / request) };
};

const agentMebibytes = (source: HelperSource | undefined): Amounts => {
  const member = limited(source, 'memory', MIB);
  if (member === undefined) return { request: REQUEST.mebibytes, limit: AGENT_LIMIT_MIB.max };
  const limit = Math.max(AGENT_LIMIT_MIB.min, Math.min(AGENT_LIMIT_MIB.max, Math.floor(member.limit)));
  return { request: Math.max(REQUEST.mebibytes, Math.ceil((limit * member.request) / member.limit)), limit };
};

const toRequirements = (cpu: Amounts, memory: Amounts): ResourceRequirements => ({
  requests: { cpu: `${cpu.request}m`, memory: `${memory.request}Mi` },
  limits: {
    ...(cpu.limit === undefined ? {} : { cpu: `${cpu.limit}m` }),
    ...(memory.limit === undefined ? {} : { memory: `${memory.limit}Mi` }),
  },
});

/** The API server rejects a request above its limit, so the value that is not in `fixed` is adjusted. */
const override = (base: ResourceRequirements, fixed: ResourceRequirements = {}): ResourceRequirements => {
  const requests = { ...base.requests, ...fixed.requests };
  const limits = { ...base.limits, ...fixed.limits };
  for (const [name, request] of Object.entries(requests)) {
    const limit = limits[name];
    if (limit === undefined || quantityToNumber(limit) === undefined || quantityToNumber(request) === undefined)
      continue;
    if (compare(request, limit) <= 0) continue;
    if (fixed.limits?.[name] === undefined) limits[name] = request;
    else requests[name] = limit;
  }
  return { requests, ...(Object.keys(limits).length === 0 ? {} : { limits }) };
};

/** For a container that runs the agent or etcdctl. */
export const helperResources = (source: HelperSource | undefined): ResourceRequirements =>
  override(toRequirements(millicores(source), agentMebibytes(source)), source?.helperPods?.resources);

/**
 * For the etcd of a restore test. It needs as much memory for the data as a member, so it keeps the members' limit. It
 * requests less, because it has to fit next to them.
 */
export const proofEtcdResources = (source: HelperSource | undefined): ResourceRequirements => {
  const member = limited(source, 'memory', MIB);
  const share = member === undefined ? 0 : Math.ceil(Math.min(member.request, member.limit / ETCD_MEMORY_RATIO));
  const defaults = toRequirements(millicores(source), { request: Math.max(REQUEST.mebibytes, share) });
  const { requests = {}, limits: { memory: _, ...limits } = {} } = source?.helperPods?.resources ?? {};
  const memory = memberResources(source).limits?.memory;
  return override(defaults, { requests, limits: { ...limits, ...omitUndefined({ memory }) } });
};

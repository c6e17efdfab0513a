/** Computes a cluster's effective spec: the user's spec with the defaults and patches of policies applied. */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { compare } from '../../api/quantity.ts';
import { record } from '../composing/cluster.ts';
import { type Protected, patched } from './patches.ts';

/** One policy's defaults and patches. The EtcdQuorum stores a copy, so the cluster keeps them if the policy changes. */
export type Gift = {
  readonly name: string;
  readonly order: number;
  readonly defaults?: NonNullable<EtcdPolicy['spec']['defaults']>;
  readonly patches?: NonNullable<EtcdPolicy['spec']['patches']>;
};

export type Effective = {
  readonly spec: EtcdClusterSpec;
  /** Maps each field that a policy set to the name of that policy. */
  readonly origins: { readonly [field: string]: string };
  /** Which patch does not apply, and why. */
  readonly problem?: string;
};

/**
 * Fields that come entirely from either the user or a policy. Merging a user's Secret with a policy's issuer, for
 * example, would give the cluster two certificates for one purpose.
 */
export const WHOLE = ['tls.client', 'tls.peer', 'affinity', 'backup.destination'];

/**
 * Fields that only the user controls. `kubectl scale` and autoscalers read back the `replicas` that they wrote, and the
 * other fields affect the cluster's data.
 */
const DECIDED_BY_USERS: Protected<{ spec: EtcdClusterSpec }> = {
  'spec.replicas': ({ spec }) => record(spec).replicas,
  'spec.bootstrap': ({ spec }) => record(spec).bootstrap,
  'spec.recovery': ({ spec }) => record(spec).recovery,
  'spec.takeover': ({ spec }) => record(spec).takeover,
  'spec.storage.medium': ({ spec }) => record(record(spec).storage).medium,
};

const isMap = (value: unknown): value is { readonly [key: string]: unknown } =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Fills the unset parts of `value` from `fallback`, and collects the paths of the fields that it filled in. */
const filled = (value: unknown, fallback: unknown, path: string, taken: string[]): unknown => {
  if (!isMap(fallback) || WHOLE.includes(path)) {
    if (value !== undefined) return value;
    taken.push(path);
    return fallback;
  }
  if (value !== undefined && !isMap(value)) return value;
  const inner = Object.entries(fallback).map(([key, each]) => [
    key,
    filled(value?.[key], each, path === '' ? key : `${path}.${key}`, taken),
  ]);
  return { ...value, ...Object.fromEntries(inner) };
};

/**
 * The API server rejects a Pod whose request exceeds its limit. If a policy's default conflicts with the user's request
 * or limit in this way, the default is adjusted to the user's value.
 */
const withoutContradictions = (spec: EtcdClusterSpec, taken: readonly string[]): EtcdClusterSpec => {
  const { requests = {}, limits = {} } = spec.resources ?? {};
  const contradictions = Object.entries(requests).flatMap(([name, request]) => {
    const limit = limits[name];
    return limit === undefined || compare(request, limit) <= 0 ? [] : [{ name, request, limit }];
  });
  if (contradictions.length === 0) return spec;
  const isTaken = (part: string, name: string): boolean => taken.includes(`resources.${part}.${name}`);
  const lowered = contradictions.filter(({ name }) => isTaken('requests', name));
  const raised = contradictions.filter(({ name }) => isTaken('limits', name));
  return {
    ...spec,
    resources: {
      requests: { ...requests, ...Object.fromEntries(lowered.map(({ name, limit }) => [name, limit])) },
      limits: { ...limits, ...Object.fromEntries(raised.map(({ name, request }) => [name, request])) },
    },
  };
};

/** Lowest order first, so that a higher-order patch can override a lower one. */
const byOrder = (a: Gift, b: Gift): number => a.order - b.order || (a.name < b.name ? -1 : 1);

export const effectiveSpec = (cluster: EtcdClusterSpec, gifts: readonly Gift[]): Effective => {
  const sorted = gifts.toSorted(byOrder);
  const origins: Record<string, string> = {};
  let spec = cluster;
  // Highest order first, because the first default for a field wins.
  for (const { name, defaults } of sorted.toReversed()) {
    const taken: string[] = [];
    spec = withoutContradictions(filled(spec, defaults ?? {}, '', taken) as EtcdClusterSpec, taken);
    for (const field of taken) origins[field] = name;
  }
  let object = { spec };
  for (const { name, patches = [] } of sorted) {
    for (const patch of patches.filter(({ target }) => target === 'EtcdCluster')) {
      const result = patched(object, patch, DECIDED_BY_USERS);
      if (result.problem !== undefined) {
        return { spec: cluster, origins: {}, problem: `EtcdPolicy ${name}: ${result.problem}; correct the policy` };
      }
      if (result.object === object) continue;
      object = result.object;
      for (const { path, op } of patch.operations) if (op !== 'test') origins[fieldOf(path)] = name;
    }
  }
  return { spec: object.spec, origins };
};

/** Converts a JSON pointer such as `/spec/nodeSelector/disk` to `nodeSelector.disk`. */
const fieldOf = (pointer: string): string =>
  pointer
    .split('/')
    .slice(2)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
    .join('.');

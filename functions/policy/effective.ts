/** Computes a cluster's effective spec: the user's spec with the defaults and patches of policies applied. */

import { withImageRepository } from '../../api/etcd-image.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare } from '../../api/util/quantity.ts';
import { asRecord } from '../composing/cluster.ts';
import { applyPolicyPatch, type ProtectedFields } from './patches.ts';

/** One policy's defaults and patches. The EtcdQuorum stores a copy, so the cluster keeps them if the policy changes. */
export type PolicyContribution = {
  readonly name: string;
  readonly order: number;
  readonly defaults?: NonNullable<EtcdPolicy['spec']['defaults']>;
  readonly patches?: NonNullable<EtcdPolicy['spec']['patches']>;
};

export type EffectiveSpec = {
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
export const ATOMIC_FIELDS = [
  'tls.client',
  'tls.peer',
  'affinity',
  'image.digests',
  'backup.destination',
  'backup.second.destination',
  'helperPods.resources',
  'helperPods.proofVolume',
];

/**
 * Fields that only the user controls. `kubectl scale` and autoscalers read back the `replicas` that they wrote, and the
 * other fields affect the cluster's data or need checks that the API server applies only to the user's edits.
 */
const USER_ONLY_FIELDS: ProtectedFields<{ spec: EtcdClusterSpec }> = {
  'spec.replicas': ({ spec }) => asRecord(spec).replicas,
  'spec.bootstrap': ({ spec }) => asRecord(spec).bootstrap,
  'spec.recovery': ({ spec }) => asRecord(spec).recovery,
  'spec.takeover': ({ spec }) => asRecord(spec).takeover,
  'spec.suspend': ({ spec }) => asRecord(spec).suspend,
  'spec.storage.medium': ({ spec }) => asRecord(asRecord(spec).storage).medium,
  'spec.auth.allowPlaintext': ({ spec }) => asRecord(asRecord(spec).auth).allowPlaintext,
  'spec.auth.jwt': ({ spec }) => asRecord(asRecord(spec).auth).jwt,
};

const isMap = (value: unknown): value is { readonly [key: string]: unknown } =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Fills the unset parts of `value` from `fallback`, and collects the paths of the fields that it filled in. */
const applyDefaults = (value: unknown, fallback: unknown, path: string, defaulted: string[]): unknown => {
  // An empty map, as in `continuous: {}`, enables a feature and has no inner field to record.
  if (!isMap(fallback) || Object.keys(fallback).length === 0 || ATOMIC_FIELDS.includes(path)) {
    if (value !== undefined) return value;
    defaulted.push(path);
    return fallback;
  }
  if (value !== undefined && !isMap(value)) return value;
  const inner = Object.entries(fallback).map(([key, each]) => [
    key,
    applyDefaults(value?.[key], each, path === '' ? key : `${path}.${key}`, defaulted),
  ]);
  return { ...value, ...Object.fromEntries(inner) };
};

/**
 * The API server rejects a Pod whose request exceeds its limit. If a policy's default conflicts with the user's request
 * or limit in this way, the default is adjusted to the user's value.
 */
const resolveResourceConflicts = (spec: EtcdClusterSpec, defaulted: readonly string[]): EtcdClusterSpec => {
  const { requests = {}, limits = {} } = spec.resources ?? {};
  const conflicts = Object.entries(requests).flatMap(([name, request]) => {
    const limit = limits[name];
    return limit === undefined || compare(request, limit) <= 0 ? [] : [{ name, request, limit }];
  });
  if (conflicts.length === 0) return spec;
  const isDefaulted = (part: string, name: string): boolean => defaulted.includes(`resources.${part}.${name}`);
  const lowered = conflicts.filter(({ name }) => isDefaulted('requests', name));
  const raised = conflicts.filter(({ name }) => isDefaulted('limits', name));
  return {
    ...spec,
    resources: {
      requests: { ...requests, ...Object.fromEntries(lowered.map(({ name, limit }) => [name, limit])) },
      limits: { ...limits, ...Object.fromEntries(raised.map(({ name, request }) => [name, request])) },
    },
  };
};

/**
 * The API server adds `enabled: false` to a default that only sets `auth.allowUsers`. That must neither override another
 * policy nor disable authentication in a cluster whose spec has no `auth`.
 */
const withoutImpliedAuth = (defaults: PolicyContribution['defaults'] = {}): object => {
  const { enabled, ...auth } = defaults.auth ?? {};
  return enabled === false && defaults.auth?.allowUsers !== undefined ? { ...defaults, auth } : defaults;
};

/** `tls.managed` counts as setting both parts of `tls`, and backup settings mean nothing without a destination. */
const applicableDefaults = (
  spec: EtcdClusterSpec,
  defaults: PolicyContribution['defaults'],
  hasDestination: boolean,
): object =>
  omitUndefined({
    ...withoutImpliedAuth(defaults),
    ...(spec.tls?.managed === true && { tls: undefined }),
    ...(!hasDestination && { backup: undefined }),
  });

/** Lowest order first, so that a higher-order patch can override a lower one. */
const byOrder = (a: PolicyContribution, b: PolicyContribution): number =>
  a.order - b.order || (a.name < b.name ? -1 : 1);

export const effectiveSpec = (
  cluster: EtcdClusterSpec,
  contributions: readonly PolicyContribution[],
): EffectiveSpec => {
  const sorted = contributions.toSorted(byOrder);
  const origins: Record<string, string> = {};
  let spec = withImageRepository(cluster);
  const hasDestination = [cluster, ...sorted.map(({ defaults }) => defaults)].some(
    (source) => source?.backup?.destination,
  );
  // Highest order first, because the first default for a field wins.
  for (const { name, defaults } of sorted.toReversed()) {
    const defaulted: string[] = [];
    spec = resolveResourceConflicts(
      applyDefaults(spec, applicableDefaults(spec, defaults, hasDestination), '', defaulted) as EtcdClusterSpec,
      defaulted,
    );
    for (const field of defaulted) origins[field] = name;
  }
  let object = { spec };
  for (const { name, patches = [] } of sorted) {
    for (const patch of patches.filter(({ target }) => target === 'EtcdCluster')) {
      const result = applyPolicyPatch(object, patch, USER_ONLY_FIELDS);
      if (result.problem !== undefined) {
        return { spec: cluster, origins: {}, problem: `EtcdPolicy ${name}: ${result.problem}; correct the policy` };
      }
      if (result.object === object) continue;
      object = result.object;
      for (const { path, op } of patch.operations) if (op !== 'test') origins[pointerToField(path)] = name;
    }
  }
  return { spec: object.spec, origins };
};

/** Converts a JSON pointer such as `/spec/nodeSelector/disk` to `nodeSelector.disk`. */
export const pointerToField = (pointer: string): string =>
  pointer
    .split('/')
    .slice(2)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
    .join('.');

/**
 * Finds unrelated objects that have the name of a desired one. Crossplane applies with force, so it would overwrite such
 * an object and later delete it with the EtcdCluster.
 */
import { LABELS } from '../../api/names.ts';
import { belongsToCluster } from '../../api/ownership.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord } from './cluster.ts';
import { isNonEmptyString, SETTLED_SECONDS } from './cluster-state.ts';
import type { ResourceSelector, RunFunctionRequest, RunFunctionResponse, State } from './protocol.ts';

/** Only Crossplane may create these kinds, and the slots already avoid another operator's EtcdMembers. */
const RESERVED_KINDS: readonly unknown[] = ['EtcdQuorum', 'EtcdMember'];

export type NameCheck = {
  /** The objects to look up. Crossplane repeats the call with them before it applies anything. */
  readonly required: { readonly [name: string]: ResourceSelector };
  /** `Kind/name` of each unrelated object, by the key of the desired one. */
  readonly taken: ReadonlyMap<string, string>;
};

/** Checks only objects that are about to be created, so a cluster in steady state requires nothing. */
export const checkNames = (request: RunFunctionRequest, desired: State['resources'] = {}): NameCheck => {
  const required: Record<string, ResourceSelector> = {};
  const taken = new Map<string, string>();
  const cluster = String(asRecord(asRecord(request.observed?.composite?.resource).metadata).name);
  for (const [key, { resource }] of Object.entries(desired)) {
    const { apiVersion, kind, metadata } = asRecord(resource);
    const { name, namespace, labels } = asRecord(metadata);
    if (request.observed?.resources?.[key] !== undefined || RESERVED_KINDS.includes(kind)) continue;
    // A custom step may intend to import an object, or leave its name to Crossplane.
    if (asRecord(labels)[LABELS.cluster] !== cluster || !isNonEmptyString(name)) continue;
    const id = `${kind}/${name}`;
    required[id] = {
      apiVersion: String(apiVersion),
      kind: String(kind),
      matchName: name,
      ...omitUndefined({ namespace: isNonEmptyString(namespace) ? namespace : undefined }),
    };
    const existing = request.requiredResources?.[id]?.[0]?.resource;
    if (existing !== undefined && !belongsToCluster(asRecord(asRecord(existing).metadata), cluster)) taken.set(key, id);
  }
  return { required, taken };
};

/**
 * Adds the lookups to a response and, if a name is taken, withholds that object.
 * @param withholdAll whether to create no other object either in that case
 */
export const withNameCheck = (
  request: RunFunctionRequest,
  response: RunFunctionResponse,
  { required, taken }: NameCheck,
  withholdAll: boolean,
): RunFunctionResponse => {
  if (Object.keys(required).length === 0) return response;
  const requirements = { resources: { ...response.requirements?.resources, ...required } };
  if (taken.size === 0) return { ...response, requirements };
  const kept = Object.entries(response.desired?.resources ?? {}).filter(([key]) =>
    withholdAll ? request.observed?.resources?.[key] !== undefined : !taken.has(key),
  );
  return {
    ...response,
    desired: { ...response.desired, resources: Object.fromEntries(kept) },
    requirements,
    // Crossplane watches the other object, but its circuit breaker may drop the event for the deletion.
    ttlSeconds: Math.min(response.ttlSeconds ?? SETTLED_SECONDS, SETTLED_SECONDS),
  };
};

/**
 * Builds the result of `policy`: which fields come from the spec and which from policies, and which limits are
 * violated.
 */

import type { EtcdClusterPolicy, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyLimits } from '../../../api/generated/etcdpolicy.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Cause, type Condition, causeOf, type ExitCode, mergeConditions } from '../../cluster/health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { isRecord } from '../../util/fields.ts';
import { redactObject } from '../../util/redact.ts';

/** A field of the cluster's spec. */
export type EffectiveField = {
  readonly field: string;
  readonly value: unknown;
  /** The policy that set it. Absent if the spec sets it. */
  readonly policy?: string;
  /** The overridden defaults: those of policies with a lower order, or of any policy if the spec sets the field. */
  readonly insteadOf: readonly { readonly policy: string; readonly value: unknown }[];
};

export type MatchedPolicy = {
  readonly name: string;
  readonly order?: number;
  /** Absent if EtcdPolicies could not be read. */
  readonly mode?: 'Audit' | 'Enforce';
  readonly existing?: 'Keep' | 'Change';
  readonly limits?: EtcdPolicyLimits;
  /** The kinds of objects that it patches for this cluster. */
  readonly patches: readonly string[];
  /** How the cluster violates its limits. */
  readonly violation?: string;
  /** Fields that it will set on the next edit of the EtcdCluster. */
  readonly waiting?: string;
  /** Fields that it would set in Enforce mode. */
  readonly audited?: string;
};

export type ClusterPolicies = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterPolicies';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /**
   * `Missing`: there is no EtcdPolicy at all. `Unmatched`: none applies to this namespace. `Unknown`: the operator has
   * not evaluated the policies yet, or the result could not be read.
   */
  readonly state: 'Kept' | 'Violated' | 'Refused' | 'Unmatched' | 'Missing' | 'Unknown';
  /** Why the last edit was rejected. The cluster keeps the last accepted spec. */
  readonly refusal?: Cause;
  /** In order of precedence, highest first. */
  readonly policies: readonly MatchedPolicy[];
  readonly fields: readonly EffectiveField[];
  readonly notShown: readonly NotShown[];
};

/** The last accepted spec and the policies applied to it, as recorded in the EtcdQuorum. */
export type Accepted = { readonly claim: EtcdClusterSpec; readonly given: readonly AppliedPolicy[] };
type AppliedPolicy = { readonly name: string; readonly order: number } & Pick<
  EtcdPolicy['spec'],
  'defaults' | 'patches'
>;

/** The spec with all defaults and patches applied, and which policy set each field. */
export type Effective = {
  readonly spec: EtcdClusterSpec;
  readonly origins: { readonly [field: string]: string };
};

/** Falls back to the EtcdCluster's spec if the EtcdQuorum has no policy record. */
export const acceptedSpec = ({ etcdCluster, quorum }: ObservedCluster): Accepted | undefined => {
  const policy = ifKnown(quorum)?.spec.policy;
  if (policy !== undefined)
    return { claim: policy.claim as EtcdClusterSpec, given: (policy.given ?? []) as AppliedPolicy[] };
  const { crossplane: _, ...spec } = (ifKnown(etcdCluster)?.spec ?? {}) as EtcdClusterSpec & { crossplane?: unknown };
  return ifKnown(etcdCluster) === undefined ? undefined : { claim: spec, given: [] };
};

/**
 * Flattens a value into paths, treating a list as one value. Values are redacted, because an annotation may contain a
 * password.
 */
const leaves = (value: unknown, path = '', name = ''): [path: string, value: unknown][] =>
  isRecord(value) && Object.keys(value).length > 0
    ? Object.entries(value).flatMap(([key, child]) => leaves(child, path === '' ? key : `${path}.${key}`, key))
    : [[path, redactObject(value, name)]];

const isWithin = (path: string, other: string): boolean => path === other || path.startsWith(`${other}.`);

const byPrecedence = (a: Pick<MatchedPolicy, 'name' | 'order'>, b: Pick<MatchedPolicy, 'name' | 'order'>): number =>
  (b.order ?? 0) - (a.order ?? 0) || (a.name < b.name ? 1 : -1);

const effectiveFields = ({ given }: Accepted, { spec, origins }: Effective): EffectiveField[] => {
  const policyDefaults = given
    .toSorted(byPrecedence)
    .flatMap(({ name, defaults }) => leaves(defaults ?? {}).map(([path, value]) => ({ policy: name, path, value })));
  // The schema defaults some fields to an empty string, which is equivalent to unset.
  const shown = leaves(spec).filter(([, value]) => value !== '');
  return shown
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([field, value]) => {
      // A patch may have changed only part of a list.
      const [, policy] = Object.entries(origins).find(([path]) => isWithin(field, path) || isWithin(path, field)) ?? [];
      const insteadOf = policyDefaults
        .filter((candidate) => candidate.path === field && candidate.policy !== policy)
        .map(({ policy: other, value: offered }) => ({ policy: other, value: offered }));
      return { field, value, ...omitUndefined({ policy }), insteadOf };
    });
};

const complianceState = (
  condition: Condition | undefined,
  refusal: Cause | undefined,
  matched: readonly string[],
): ClusterPolicies['state'] => {
  if (refusal !== undefined) return 'Refused';
  if (condition === undefined) return 'Unknown';
  if (condition.status === 'Unknown') return 'Missing';
  if (condition.status === 'False') return 'Violated';
  return matched.length === 0 ? 'Unmatched' : 'Kept';
};

/** Combines what the policy itself, the EtcdQuorum and the EtcdCluster's status report about one policy. */
const matchedPolicy = (
  name: string,
  policy: EtcdPolicy | undefined,
  applied: AppliedPolicy | undefined,
  { violations, waiting, audited }: EtcdClusterPolicy,
): MatchedPolicy => {
  const { order = 0, mode, existing, limits } = policy?.spec ?? {};
  return {
    name,
    ...omitUndefined({ order: policy === undefined ? applied?.order : order, mode, existing, limits }),
    patches: [...new Set(applied?.patches?.map(({ target }) => target))],
    ...omitUndefined({ violation: violations?.[name], waiting: waiting?.[name], audited: audited?.[name] }),
  };
};

export const buildPolicyReport = (
  observed: ObservedCluster,
  found: Read<readonly EtcdPolicy[]>,
  accepted: Accepted | undefined,
  effective: Effective | undefined,
): ClusterPolicies => {
  const { name, namespace, now } = observed;
  const etcdCluster = ifKnown(observed.etcdCluster);
  const status = etcdCluster?.status?.policy ?? {};
  const appliedPolicies = accepted?.given ?? [];
  const conditions = mergeConditions(etcdCluster, undefined);
  const condition = conditions.get('Accepted');
  const refusal =
    condition?.status === 'False' && hasTrait(condition.reason, 'policyRefusal') ? causeOf(condition) : undefined;
  // Values from a policy may remain after it was deleted or stopped matching.
  const names = [...new Set([...(status.matched ?? []), ...appliedPolicies.map((applied) => applied.name)])];
  const policies = names.map((policyName) => {
    const policy = ifKnown(found)?.find(({ metadata }) => metadata.name === policyName);
    const applied = appliedPolicies.find((given) => given.name === policyName);
    return matchedPolicy(policyName, policy, applied, status);
  });
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterPolicies',
    name,
    namespace,
    at: new Date(now).toISOString(),
    state: complianceState(conditions.get('PolicyCompliant'), refusal, names),
    ...omitUndefined({ refusal }),
    policies: policies.sort(byPrecedence),
    fields: accepted === undefined || effective === undefined ? [] : effectiveFields(accepted, effective),
    notShown: missingIn([observed.etcdCluster, observed.quorum, ...(names.length === 0 ? [] : [found])]),
  };
};

export const POLICY_EXIT_CODES: Readonly<Record<ClusterPolicies['state'], ExitCode>> = {
  Kept: 0,
  Unmatched: 0,
  Missing: 0,
  Unknown: 1,
  Violated: 2,
  Refused: 2,
};

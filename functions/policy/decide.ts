/** Evaluates the EtcdPolicies for a cluster: which defaults and patches it gets, and whether its spec is rejected. */

import type { EtcdClusterPolicy, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { PolicyWaves } from '../../api/policy-wave.ts';
import type { Reason } from '../../api/reasons.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare } from '../../api/util/quantity.ts';
import { asRecord, DEFAULT_VOLUME_SIZE } from '../composing/cluster.ts';
import { withManagedTls } from '../composing/managed-tls.ts';
import { ATOMIC_FIELDS, type EffectiveSpec, effectiveSpec, type PolicyContribution } from './effective.ts';
import { matchesNamespace } from './match.ts';
import { findViolations } from './violations.ts';

/** The last accepted state, which is persisted in the EtcdQuorum. */
export type Accepted = {
  /** The spec as the user wrote it, without `spec.crossplane`, which Crossplane manages. */
  readonly claim: EtcdClusterSpec;
  /** The defaults and patches that the cluster has received from policies. */
  readonly given: readonly PolicyContribution[];
};

export type PolicyInput = {
  /** The EtcdCluster's current spec, named after the field `spec.policy.claim` in which the EtcdQuorum stores it. */
  readonly claim: EtcdClusterSpec;
  readonly namespace: string;
  readonly namespaceLabels: { readonly [key: string]: string };
  /** All EtcdPolicies. Empty if the API server does not serve the kind. */
  readonly policies: readonly EtcdPolicy[];
  /** Undefined for a new cluster, and for one whose EtcdQuorum is lost. */
  readonly accepted: Accepted | undefined;
  /** The policies whose wave the cluster is in, so that it receives their changes without an edit. */
  readonly waves?: PolicyWaves;
  /** Whether the cluster was ever bootstrapped. */
  readonly exists: boolean;
  /** Whether it is known never to have been bootstrapped, so that its volumes are empty and can be recreated. */
  readonly unbootstrapped?: boolean;
};

export type PolicyDecision = {
  /** The effective spec for later steps. Undefined if a new cluster is rejected, in which case nothing is created. */
  readonly spec: EtcdClusterSpec | undefined;
  readonly accepted: Accepted | undefined;
  readonly refusal: { readonly reason: Reason; readonly message: string } | undefined;
  readonly compliance: {
    readonly status: 'True' | 'False' | 'Unknown';
    readonly reason: Reason;
    readonly message?: string;
  };
  readonly status: EtcdClusterPolicy;
  /** The lowest of the enforced policies' limits, if any has one. */
  readonly maxUsersPerNamespace?: number;
};

export const evaluatePolicies = (input: PolicyInput): PolicyDecision => {
  const { policies, accepted } = input;
  // The operator ships with a policy, so if there are none, they may have been deleted by mistake or be unreadable.
  if (policies.length === 0) return withoutPolicies(input);
  const matched = policies.filter((policy) => matchesNamespace(policy, input.namespaceLabels));
  const enforced = matched.filter(({ spec }) => spec.mode === 'Enforce');
  const desired = resolveDesiredSpec(input, enforced);
  const refusal = findRejection(input, enforced, desired);
  if (refusal === undefined) return buildDecision(input, matched, desired, undefined);
  if (accepted !== undefined)
    return buildDecision(input, matched, resolveLastAccepted(input, accepted, enforced), refusal);
  // If an existing cluster has lost its EtcdQuorum, the last accepted spec is unknown. Render the current one, because
  // the cluster would otherwise be left unmanaged.
  return buildDecision(input, matched, input.exists ? desired : undefined, refusal);
};

type ResolvedSpec = { readonly accepted: Accepted; readonly effective: EffectiveSpec };

const resolveSpec = (accepted: Accepted): ResolvedSpec => ({
  accepted,
  effective: effectiveSpec(accepted.claim, accepted.given),
});

/**
 * Fields whose changes do not count as an edit. Autoscalers write `replicas`, `recovery` is set during quorum loss,
 * `takeover` while members join or leave, and `suspend` during maintenance. None of these is a good time to restart
 * members for new defaults.
 */
const NOT_AN_EDIT = { replicas: undefined, recovery: undefined, takeover: undefined, suspend: undefined };

const isEdited = (accepted: Accepted, cluster: EtcdClusterSpec): boolean =>
  !equalJson({ ...accepted.claim, ...NOT_AN_EDIT }, { ...cluster, ...NOT_AN_EDIT });

const toContribution = ({ metadata, spec: { order = 0, defaults, patches } }: EtcdPolicy): PolicyContribution => ({
  name: metadata.name ?? '',
  order,
  ...omitUndefined({ defaults, patches }),
});

const hasDefaultsOrPatches = ({ defaults, patches }: PolicyContribution): boolean =>
  defaults !== undefined || patches !== undefined;

/** Resolves the desired spec against the policy values that the cluster should have now. */
const resolveDesiredSpec = (
  { claim: cluster, accepted, unbootstrapped, waves }: PolicyInput,
  enforced: readonly EtcdPolicy[],
): ResolvedSpec => {
  const contributions = enforced.map(toContribution).filter(hasDefaultsOrPatches);
  // A wrong default may be what prevents bootstrap, so the cluster gets the corrected one immediately.
  if (accepted === undefined || unbootstrapped === true) return resolveSpec({ claim: cluster, given: contributions });
  if (isEdited(accepted, cluster)) return preserveVolumes(accepted, { claim: cluster, given: contributions });
  let resolved = preserveVolumes(accepted, { claim: cluster, given: accepted.given });
  for (const contribution of enforced.filter(({ spec }) => spec.existing === 'Change').map(toContribution)) {
    if (hasContribution(accepted, contribution)) continue;
    // A change that has no effect on this cluster need not wait for a wave.
    if (waves?.has(contribution.name) === true || effectsOf(contribution, resolved).length === 0) {
      resolved = preserveVolumes(accepted, withContribution(resolved.accepted, contribution));
    }
  }
  return resolved;
};

const hasContribution = ({ given }: Accepted, contribution: PolicyContribution): boolean => {
  const before = given.find(({ name }) => name === contribution.name);
  return before === undefined ? !hasDefaultsOrPatches(contribution) : equalJson(before, contribution);
};

const withContribution = ({ claim, given }: Accepted, contribution: PolicyContribution): Accepted => ({
  claim,
  given: [...given.filter(({ name }) => name !== contribution.name), contribution].filter(hasDefaultsOrPatches),
});

/** The fields that would change if the cluster received a policy's current values, or why it cannot. */
const effectsOf = (contribution: PolicyContribution, { accepted, effective }: ResolvedSpec): readonly string[] => {
  // In steady state the cluster has this policy's values, and comparing specs would double the reconcile time.
  if (hasContribution(accepted, contribution)) return [];
  const changed = withContribution(accepted, contribution);
  // With `replaceVolumes`, another class or a smaller size moves every member.
  const mayReplace = effective.spec.storage?.replaceVolumes === true;
  const next = (mayReplace ? resolveSpec(changed) : preserveVolumes(accepted, changed)).effective;
  if (next.problem !== undefined) return [next.problem];
  const before = accepted.given.find(({ name }) => name === contribution.name);
  const patches = (of: PolicyContribution | undefined) =>
    of?.patches?.filter(({ target }) => target !== 'EtcdCluster') ?? [];
  // The order decides which of two patches of the same field wins.
  const isSame =
    equalJson(patches(before), patches(contribution)) &&
    (patches(before).length === 0 || before?.order === contribution.order);
  return [...changedFields(effective.spec, next.spec, ''), ...(isSame ? [] : ['patches'])];
};

/** Kubernetes can neither shrink a volume nor change its class, so policy changes never do either. */
const preserveVolumes = (before: Accepted, after: Accepted): ResolvedSpec => {
  const { accepted, effective } = resolveSpec(after);
  const { storageClassName, size = DEFAULT_VOLUME_SIZE } = resolveSpec(before).effective.spec.storage ?? {};
  const storage = effective.spec.storage ?? {};
  const { storageClassName: _, ...rest } = storage;
  // The members step decides whether the user may lower the size, which is how an incomplete expansion is reverted.
  const [written, wasWritten] = [after.claim.storage?.size, before.claim.storage?.size];
  const isLoweredByUser = written !== undefined && wasWritten !== undefined && compare(written, wasWritten) < 0;
  const isSmaller = !isLoweredByUser && compare(storage.size ?? DEFAULT_VOLUME_SIZE, size) < 0;
  const kept = { ...rest, ...omitUndefined({ storageClassName }), ...(isSmaller ? { size } : {}) };
  return equalJson(kept, storage)
    ? { accepted, effective }
    : { accepted, effective: { ...effective, spec: { ...effective.spec, storage: kept } } };
};

/** Resolves the last accepted spec, for a cluster whose current spec is rejected. */
const resolveLastAccepted = (input: PolicyInput, accepted: Accepted, enforced: readonly EtcdPolicy[]): ResolvedSpec => {
  const unedited = { ...input, claim: accepted.claim };
  const changed = resolveDesiredSpec(unedited, enforced);
  // The policy change itself may be what is rejected, for example if it removes the default for a required field.
  return findRejection(unedited, enforced, changed) === undefined ? changed : resolveSpec(accepted);
};

const findRejection = (
  { claim: cluster, accepted, namespace }: PolicyInput,
  enforced: readonly EtcdPolicy[],
  desired: ResolvedSpec,
): PolicyDecision['refusal'] => {
  if (desired.effective.problem !== undefined) return { reason: 'PolicyBroken', message: desired.effective.problem };
  const before = accepted === undefined ? undefined : resolveSpec(accepted).effective.spec;
  // An unchanged spec cannot add violations, and evaluating the limits is the most expensive part of a reconcile.
  const isChanged = !equalJson(accepted?.claim, cluster);
  const problems = enforced.flatMap(({ metadata, spec: { limits = {} } }) => {
    const refused = isChanged
      ? findViolations(limits, 'EtcdCluster', { now: cluster, was: accepted?.claim ?? {}, namespace })
      : [];
    const missing = missingFields(limits.required, desired.effective.spec).filter(
      (field) => before === undefined || !missingFields([field], before).includes(field),
    );
    return describeViolations(metadata.name, [...refused, ...missing.map((field) => `spec.${field} missing`)]);
  });
  if (problems.length === 0) return undefined;
  const kept = accepted === undefined ? '' : ' The cluster keeps its last accepted spec.';
  return { reason: 'PolicyRefused', message: `${problems.join('. ')}.${kept}` };
};

const describeViolations = (policy: string | undefined, problems: readonly string[]): string[] =>
  problems.length === 0 ? [] : [`EtcdPolicy ${policy} does not allow: ${problems.join('; ')}`];

const missingFields = (required: readonly string[] = [], spec: EtcdClusterSpec): string[] => {
  const expanded = withManagedTls('', spec);
  return required.filter(
    (field) => field.split('.').reduce((value: unknown, key) => asRecord(value)[key], expanded) === undefined,
  );
};

/** The result when no policy exists: nothing is rejected, and the cluster keeps its values from earlier policies. */
const withoutPolicies = ({ claim: cluster, accepted, unbootstrapped }: PolicyInput): PolicyDecision => {
  const given = accepted?.given ?? [];
  const canChangeVolumes = accepted === undefined || unbootstrapped === true;
  const desired = canChangeVolumes
    ? resolveSpec({ claim: cluster, given })
    : preserveVolumes(accepted, { claim: cluster, given });
  const resolved = desired.effective.problem === undefined || accepted === undefined ? desired : resolveSpec(accepted);
  const names = given.map(({ name }) => name).join(', ');
  const kept = names === '' ? '' : ` This cluster keeps the values that it received from these policies: ${names}.`;
  return {
    spec: resolved.effective.spec,
    accepted: resolved.accepted,
    refusal: undefined,
    compliance: { status: 'Unknown', reason: 'PolicyMissing', message: `No EtcdPolicy exists.${kept}` },
    status: buildStatus([], resolved, {}),
  };
};

const buildDecision = (
  { namespace }: PolicyInput,
  matched: readonly EtcdPolicy[],
  resolved: ResolvedSpec | undefined,
  refusal: PolicyDecision['refusal'],
): PolicyDecision => {
  const names = matched.map(({ metadata }) => metadata.name ?? '');
  if (resolved === undefined) {
    return {
      spec: undefined,
      accepted: undefined,
      refusal,
      compliance: { status: 'False', reason: 'PolicyViolated', ...omitUndefined({ message: refusal?.message }) },
      status: { matched: names },
    };
  }
  const violations = byPolicy(matched, ({ spec: { limits = {} } }) => [
    ...findViolations(limits, 'EtcdCluster', { now: resolved.accepted.claim, was: {}, namespace }),
    ...missingFields(limits.required, resolved.effective.spec).map((field) => `spec.${field} missing`),
  ]);
  const messages = Object.entries(violations).map(([name, problems]) => {
    const isEnforced = matched.some(({ metadata, spec }) => metadata.name === name && spec.mode === 'Enforce');
    return `EtcdPolicy ${name} ${isEnforced ? 'does not allow' : 'would not allow in mode Enforce'}: ${problems}`;
  });
  const userLimits = matched.flatMap(({ spec }) =>
    spec.mode === 'Enforce' ? (spec.limits?.maxUsersPerNamespace ?? []) : [],
  );
  return {
    spec: resolved.effective.spec,
    accepted: resolved.accepted,
    refusal,
    compliance:
      messages.length === 0
        ? { status: 'True', reason: 'PolicyKept' }
        : { status: 'False', reason: 'PolicyViolated', message: `${messages.join('. ')}.` },
    status: buildStatus(names, resolved, { violations, ...pendingChanges(matched, resolved) }),
    ...(userLimits.length === 0 ? {} : { maxUsersPerNamespace: Math.min(...userLimits) }),
  };
};

/** Omits empty fields to keep the user-facing status short. */
const buildStatus = (
  matched: readonly string[],
  { effective }: ResolvedSpec,
  more: Partial<EtcdClusterPolicy>,
): EtcdClusterPolicy => {
  const maps = Object.entries({ given: effective.origins, ...more }).filter(([, map]) => Object.keys(map).length > 0);
  return { ...(matched.length === 0 ? {} : { matched: [...matched] }), ...Object.fromEntries(maps) };
};

/** Maps each policy's name to its messages, joined into one line. Policies without messages are omitted. */
const byPolicy = (
  policies: readonly EtcdPolicy[],
  messagesFor: (policy: EtcdPolicy) => readonly string[],
): Record<string, string> =>
  Object.fromEntries(
    policies.flatMap((policy) => {
      const message = messagesFor(policy).join('; ');
      return message === '' ? [] : [[policy.metadata.name ?? '', message]];
    }),
  );

/** The fields that the next spec edit or wave would change, and those that Audit policies would change if enforced. */
const pendingChanges = (matched: readonly EtcdPolicy[], resolved: ResolvedSpec): Partial<EtcdClusterPolicy> => {
  const differing = (modes: readonly string[]) =>
    byPolicy(
      matched.filter(({ spec }) => modes.includes(spec.mode)),
      (policy) => effectsOf(toContribution(policy), resolved),
    );
  return { waiting: differing(['Enforce']), audited: differing(['Audit']) };
};

/** The paths of the fields that differ, such as `resources.limits.memory`. */
export const changedFields = (a: unknown, b: unknown, path: string): string[] => {
  if (equalJson(a, b)) return [];
  const [left, right] = [asRecord(a), asRecord(b)];
  const keys = [...new Set([...Object.keys(left), ...Object.keys(right)])].sort();
  if (keys.length === 0 || Array.isArray(a) || Array.isArray(b) || ATOMIC_FIELDS.includes(path)) return [path];
  return keys.flatMap((key) => changedFields(left[key], right[key], path === '' ? key : `${path}.${key}`));
};

/** Evaluates the EtcdPolicies for a cluster: which defaults and patches it gets, and whether its spec is rejected. */
import { equalJson } from '../../api/equal-json.ts';
import type { EtcdClusterPolicy, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { present } from '../../api/present.ts';
import { compare } from '../../api/quantity.ts';
import type { Reason } from '../../api/reasons.ts';
import { DEFAULT_VOLUME_SIZE, record } from '../composing/cluster.ts';
import { type Effective, effectiveSpec, type Gift, WHOLE } from './effective.ts';
import { judge } from './judge.ts';
import { isFor } from './match.ts';

/** The last accepted state, which is persisted in the EtcdQuorum. */
export type Accepted = {
  /** The spec as the user wrote it, without `spec.crossplane`, which Crossplane manages. */
  readonly claim: EtcdClusterSpec;
  /** The defaults and patches that the cluster has received from policies. */
  readonly given: readonly Gift[];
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
  /** Whether the cluster was ever bootstrapped. */
  readonly exists: boolean;
  /** Whether it is known never to have been bootstrapped, so that its volumes are empty and can be recreated. */
  readonly unformed?: boolean;
};

export type Verdict = {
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
};

export const decide = (input: PolicyInput): Verdict => {
  const { policies, accepted } = input;
  // The operator ships with a policy, so if there are none, they may have been deleted by mistake or be unreadable.
  if (policies.length === 0) return withoutPolicies(input);
  const matched = policies.filter((policy) => isFor(policy, input.namespaceLabels));
  const enforced = matched.filter(({ spec }) => spec.mode === 'Enforce');
  const wanted = shape(input, enforced);
  const refusal = refusalOf(input, enforced, wanted);
  if (refusal === undefined) return verdict(input, matched, wanted, undefined);
  if (accepted !== undefined) return verdict(input, matched, lastShape(input, accepted, enforced), refusal);
  // If an existing cluster has lost its EtcdQuorum, the last accepted spec is unknown. Render the current one, because
  // the cluster would otherwise be left unmanaged.
  return verdict(input, matched, input.exists ? wanted : undefined, refusal);
};

type Shape = { readonly accepted: Accepted; readonly effective: Effective };

const shapeOf = (accepted: Accepted): Shape => ({
  accepted,
  effective: effectiveSpec(accepted.claim, accepted.given),
});

/**
 * Fields whose changes do not count as an edit. Autoscalers write `replicas`, `recovery` is set during quorum loss, and
 * `takeover` while members join or leave. None of these is a good time to restart members for new defaults.
 */
const NOT_AN_EDIT = { replicas: undefined, recovery: undefined, takeover: undefined };

const isEdited = (accepted: Accepted, cluster: EtcdClusterSpec): boolean =>
  !equalJson({ ...accepted.claim, ...NOT_AN_EDIT }, { ...cluster, ...NOT_AN_EDIT });

const giftOf = ({ metadata, spec: { order = 0, defaults, patches } }: EtcdPolicy): Gift => ({
  name: metadata.name ?? '',
  order,
  ...present({ defaults, patches }),
});

const givesSomething = ({ defaults, patches }: Gift): boolean => defaults !== undefined || patches !== undefined;

/** Resolves the desired spec against the policy values that the cluster should have now. */
const shape = ({ claim: cluster, accepted, unformed }: PolicyInput, enforced: readonly EtcdPolicy[]): Shape => {
  const gifts = enforced.map(giftOf).filter(givesSomething);
  // A wrong default may be what prevents bootstrap, so the cluster gets the corrected one immediately.
  if (accepted === undefined || unformed === true) return shapeOf({ claim: cluster, given: gifts });
  if (isEdited(accepted, cluster)) return keepingVolumes(accepted, { claim: cluster, given: gifts });
  const changing = enforced.filter(({ spec }) => spec.existing === 'Change').map(({ metadata }) => metadata.name);
  const kept = accepted.given.filter(({ name }) => !changing.includes(name));
  const given = [...kept, ...gifts.filter(({ name }) => changing.includes(name))];
  return keepingVolumes(accepted, { claim: cluster, given });
};

/** Kubernetes can neither shrink a volume nor change its class, so policy changes never do either. */
const keepingVolumes = (before: Accepted, after: Accepted): Shape => {
  const { accepted, effective } = shapeOf(after);
  const { storageClassName, size = DEFAULT_VOLUME_SIZE } = shapeOf(before).effective.spec.storage ?? {};
  const storage = effective.spec.storage ?? {};
  const { storageClassName: _, ...rest } = storage;
  const isSmaller = compare(storage.size ?? DEFAULT_VOLUME_SIZE, size) < 0;
  const kept = { ...rest, ...present({ storageClassName }), ...(isSmaller ? { size } : {}) };
  return equalJson(kept, storage)
    ? { accepted, effective }
    : { accepted, effective: { ...effective, spec: { ...effective.spec, storage: kept } } };
};

/** Resolves the last accepted spec, for a cluster whose current spec is rejected. */
const lastShape = (input: PolicyInput, accepted: Accepted, enforced: readonly EtcdPolicy[]): Shape => {
  const unedited = { ...input, claim: accepted.claim };
  const changed = shape(unedited, enforced);
  // The policy change itself may be what is rejected, for example if it removes the default for a required field.
  return refusalOf(unedited, enforced, changed) === undefined ? changed : shapeOf(accepted);
};

const refusalOf = (
  { claim: cluster, accepted, namespace }: PolicyInput,
  enforced: readonly EtcdPolicy[],
  wanted: Shape,
): Verdict['refusal'] => {
  if (wanted.effective.problem !== undefined) return { reason: 'PolicyBroken', message: wanted.effective.problem };
  const before = accepted === undefined ? undefined : shapeOf(accepted).effective.spec;
  // An unchanged spec cannot add violations, and evaluating the limits is the most expensive part of a reconcile.
  const isChanged = !equalJson(accepted?.claim, cluster);
  const problems = enforced.flatMap(({ metadata, spec: { limits = {} } }) => {
    const refused = isChanged
      ? judge(limits, 'EtcdCluster', { now: cluster, was: accepted?.claim ?? {}, namespace })
      : [];
    const missing = missingFields(limits.required, wanted.effective.spec).filter(
      (field) => before === undefined || !missingFields([field], before).includes(field),
    );
    return sentence(metadata.name, [...refused, ...missing.map((field) => `spec.${field} missing`)]);
  });
  if (problems.length === 0) return undefined;
  const kept = accepted === undefined ? '' : ' The cluster keeps its last accepted spec.';
  return { reason: 'PolicyRefused', message: `${problems.join('. ')}.${kept}` };
};

const sentence = (policy: string | undefined, problems: readonly string[]): string[] =>
  problems.length === 0 ? [] : [`EtcdPolicy ${policy} does not allow: ${problems.join('; ')}`];

const missingFields = (required: readonly string[] = [], spec: EtcdClusterSpec): string[] =>
  required.filter((field) => field.split('.').reduce((value: unknown, key) => record(value)[key], spec) === undefined);

/** The result when no policy exists: nothing is rejected, and the cluster keeps its values from earlier policies. */
const withoutPolicies = ({ claim: cluster, accepted, unformed }: PolicyInput): Verdict => {
  const given = accepted?.given ?? [];
  const isFree = accepted === undefined || unformed === true;
  const wanted = isFree ? shapeOf({ claim: cluster, given }) : keepingVolumes(accepted, { claim: cluster, given });
  const shown = wanted.effective.problem === undefined || accepted === undefined ? wanted : shapeOf(accepted);
  const names = given.map(({ name }) => name).join(', ');
  const kept = names === '' ? '' : ` This cluster keeps the values that it received from these policies: ${names}.`;
  return {
    spec: shown.effective.spec,
    accepted: shown.accepted,
    refusal: undefined,
    compliance: { status: 'Unknown', reason: 'PolicyMissing', message: `No EtcdPolicy exists.${kept}` },
    status: statusOf([], shown, {}),
  };
};

const verdict = (
  { namespace }: PolicyInput,
  matched: readonly EtcdPolicy[],
  shown: Shape | undefined,
  refusal: Verdict['refusal'],
): Verdict => {
  const names = matched.map(({ metadata }) => metadata.name ?? '');
  if (shown === undefined) {
    return {
      spec: undefined,
      accepted: undefined,
      refusal,
      compliance: { status: 'False', reason: 'PolicyViolated', ...present({ message: refusal?.message }) },
      status: { matched: names },
    };
  }
  const violations = byPolicy(matched, ({ spec: { limits = {} } }) => [
    ...judge(limits, 'EtcdCluster', { now: shown.accepted.claim, was: {}, namespace }),
    ...missingFields(limits.required, shown.effective.spec).map((field) => `spec.${field} missing`),
  ]);
  const sentences = Object.entries(violations).map(
    ([name, problems]) => `EtcdPolicy ${name} does not allow: ${problems}`,
  );
  return {
    spec: shown.effective.spec,
    accepted: shown.accepted,
    refusal,
    compliance:
      sentences.length === 0
        ? { status: 'True', reason: 'PolicyKept' }
        : { status: 'False', reason: 'PolicyViolated', message: `${sentences.join('. ')}.` },
    status: statusOf(names, shown, { violations, ...awaited(matched, shown) }),
  };
};

/** Omits empty fields to keep the user-facing status short. */
const statusOf = (
  matched: readonly string[],
  { effective }: Shape,
  more: Partial<EtcdClusterPolicy>,
): EtcdClusterPolicy => {
  const maps = Object.entries({ given: effective.origins, ...more }).filter(([, map]) => Object.keys(map).length > 0);
  return { ...(matched.length === 0 ? {} : { matched: [...matched] }), ...Object.fromEntries(maps) };
};

/** Maps each policy's name to its messages, joined into one line. Policies without messages are omitted. */
const byPolicy = (
  policies: readonly EtcdPolicy[],
  say: (policy: EtcdPolicy) => readonly string[],
): Record<string, string> =>
  Object.fromEntries(
    policies.flatMap((policy) => {
      const said = say(policy).join('; ');
      return said === '' ? [] : [[policy.metadata.name ?? '', said]];
    }),
  );

/** The fields that the next spec edit would change, and those that Audit policies would change if enforced. */
const awaited = (matched: readonly EtcdPolicy[], { accepted, effective }: Shape): Partial<EtcdClusterPolicy> => {
  const differing = (modes: readonly string[]) =>
    byPolicy(
      matched.filter(({ spec }) => modes.includes(spec.mode)),
      (policy) => {
        const gift = giftOf(policy);
        const before = accepted.given.find(({ name }) => name === gift.name);
        // In steady state the cluster has this policy's values, and comparing specs would double the reconcile time.
        if (before === undefined ? !givesSomething(gift) : equalJson(before, gift)) return [];
        const others = accepted.given.filter(({ name }) => name !== gift.name);
        const next = keepingVolumes(accepted, { claim: accepted.claim, given: [...others, gift] }).effective;
        if (next.problem !== undefined) return [next.problem];
        const patches = (of: Gift | undefined) => of?.patches?.filter(({ target }) => target !== 'EtcdCluster') ?? [];
        return [
          ...differences(effective.spec, next.spec, ''),
          ...(equalJson(patches(before), patches(gift)) ? [] : ['patches']),
        ];
      },
    );
  return { waiting: differing(['Enforce']), audited: differing(['Audit']) };
};

/** The paths of the fields that differ, such as `resources.limits.memory`. */
export const differences = (a: unknown, b: unknown, path: string): string[] => {
  if (equalJson(a, b)) return [];
  const [left, right] = [record(a), record(b)];
  const keys = [...new Set([...Object.keys(left), ...Object.keys(right)])].sort();
  if (keys.length === 0 || Array.isArray(a) || Array.isArray(b) || WHOLE.includes(path)) return [path];
  return keys.flatMap((key) => differences(left[key], right[key], path === '' ? key : `${path}.${key}`));
};

/** Previews offline what policies would do to an EtcdCluster before they are applied. */

import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { restartRelevantSpec } from '../../api/restart-part.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { QUORUM_KEY } from '../../functions/composing/cluster-state.ts';
import type { Struct } from '../../functions/composing/protocol.ts';
import { changedFields, evaluatePolicies } from '../../functions/policy/decide.ts';
import type { PolicyContribution } from '../../functions/policy/effective.ts';
import type { LimitedKind } from '../../functions/policy/limits.ts';
import { matchesNamespace } from '../../functions/policy/match.ts';
import { type ClusterInNamespace, joinWaves, type Rendered, render } from '../../functions/policy/pipeline.ts';
import { findViolations } from '../../functions/policy/violations.ts';
import { findConfigProblem } from '../../runtime/core/pods/etcd-config.ts';

/** Messages keyed by policy name. */
type ByPolicy = { readonly [policy: string]: string };

export type Preview = {
  /** Maps each field that a policy sets to the name of that policy. */
  readonly given: ByPolicy;
  /** The limit violations of a new object, each with the field, its value and the allowed values. */
  readonly refused: ByPolicy;
  /** What Audit policies would reject and set if they were enforced. */
  readonly audited: { readonly refused: ByPolicy; readonly given: ByPolicy };
  /** Which patches fail, or why the cluster would not start. */
  readonly broken: readonly string[];
};

export const EMPTY_PREVIEW: Preview = { given: {}, refused: {}, audited: { refused: {}, given: {} }, broken: [] };

const policyNames = (policies: readonly EtcdPolicy[], mode: EtcdPolicy['spec']['mode']): readonly string[] =>
  policies.filter(({ spec }) => spec.mode === mode).map(({ metadata }) => metadata.name ?? '');

const pickPolicies = (messages: ByPolicy, names: readonly string[]): ByPolicy =>
  Object.fromEntries(Object.entries(messages).filter(([name]) => names.includes(name)));

/** What policies would set on a new cluster, and what they would reject in its spec. */
export const previewCluster = (
  steps: readonly Struct[],
  etcdCluster: ClusterInNamespace,
  policies: readonly EtcdPolicy[],
): Preview => {
  const { status } = evaluatePolicies({
    claim: etcdCluster.spec,
    namespace: etcdCluster.namespace,
    namespaceLabels: etcdCluster.namespaceLabels,
    policies,
    accepted: undefined,
    // The result for a rejected new cluster would not include its defaults.
    exists: true,
  });
  const { given = {}, violations = {}, audited = {} } = status;
  const broken = findProblems(steps, etcdCluster, policies);
  return {
    given,
    refused: pickPolicies(violations, policyNames(policies, 'Enforce')),
    audited: {
      refused: pickPolicies(violations, policyNames(policies, 'Audit')),
      // If a patch fails, the result has the error instead of the fields.
      given: Object.fromEntries(Object.entries(audited).filter(([, text]) => !broken.includes(text))),
    },
    broken,
  };
};

/** Drops the limits, because a rejected spec would hide the effect of patches on its objects. */
const withoutLimits = ({ spec: { limits: _, ...spec }, ...policy }: EtcdPolicy): EtcdPolicy => ({ ...policy, spec });

/** What the function or the controller would refuse once the API server has accepted it. */
const problemsOf = ({ problems, refusal, objects }: Rendered): readonly string[] => {
  const member = (Object.values(objects) as EtcdMember[]).find(({ kind }) => kind === 'EtcdMember');
  const refused = refusal ?? (member && findConfigProblem(member.spec));
  return problems.length > 0 || refused === undefined ? problems : [refused.message];
};

const findProblems = (
  steps: readonly Struct[],
  etcdCluster: ClusterInNamespace,
  policies: readonly EtcdPolicy[],
): readonly string[] => {
  const problems = problemsOf(render(steps, etcdCluster, policies.map(withoutLimits)));
  const isAudited = ({ spec }: EtcdPolicy): boolean => spec.mode === 'Audit' && spec.patches !== undefined;
  if (!policies.some(isAudited)) return problems;
  const enforced = policies.map(withoutLimits).map((policy) => ({
    ...policy,
    spec: { ...policy.spec, mode: 'Enforce' as const },
  }));
  return [...new Set([...problems, ...render(steps, etcdCluster, enforced).problems])];
};

/** The violations of a new object of any other kind. Defaults and patches do not apply to these kinds. */
export const previewObject = (
  kind: LimitedKind,
  { namespace, namespaceLabels, spec }: Omit<ClusterInNamespace, 'spec'> & { readonly spec: object },
  policies: readonly EtcdPolicy[],
): Preview => {
  const refused = (mode: EtcdPolicy['spec']['mode']): ByPolicy =>
    Object.fromEntries(
      policies
        .filter((policy) => policy.spec.mode === mode && matchesNamespace(policy, namespaceLabels))
        .map(({ metadata, spec: { limits = {} } }) => [
          metadata.name ?? '',
          findViolations(limits, kind, { now: spec, was: {}, namespace }).join('; '),
        ])
        .filter(([, messages]) => messages !== ''),
    );
  return { ...EMPTY_PREVIEW, refused: refused('Enforce'), audited: { refused: refused('Audit'), given: {} } };
};

export type Change = {
  /** Spec fields such as `resources.limits.memory`, and `patches` for changes to composed objects. */
  readonly fields: readonly string[];
  /** How many members restart. */
  readonly restarts: number;
};

export type Rollout = {
  /** What changes without an edit, because of `existing: Change`. */
  readonly atOnce: Change | undefined;
  /** What else changes with the next spec edit. */
  readonly nextEdit: Change | undefined;
};

/** What the new policies change in a running cluster that has all the defaults and patches of the `was` policies. */
export const previewRollout = (
  steps: readonly Struct[],
  etcdCluster: ClusterInNamespace,
  was: readonly EtcdPolicy[],
  policies: readonly EtcdPolicy[],
): Rollout => {
  const current = render(steps, etcdCluster, was.map(withoutLimits));
  const next = policies.map(withoutLimits);
  const now = render(steps, etcdCluster, next, running(current, etcdCluster, next));
  const edited = render(
    steps,
    etcdCluster,
    next,
    running(now, { ...etcdCluster, spec: { ...etcdCluster.spec, ...EDITED } }),
  );
  return { atOnce: diffRendered(current, now), nextEdit: diffRendered(now, edited) };
};

/** Simulates an edit by making the accepted spec differ from the current one. No step reads this field. */
const EDITED = { edited: true };

/** The objects of a bootstrapped cluster whose last accepted spec is that of `accepted`, in the waves of `policies`. */
const running = (
  { objects }: Rendered,
  accepted: ClusterInNamespace,
  policies: readonly EtcdPolicy[] = [],
): Rendered['objects'] => {
  const quorum = objects[QUORUM_KEY] as EtcdQuorum | undefined;
  if (quorum === undefined) return objects;
  const policy = { given: quorum.spec.policy?.given ?? [], claim: accepted.spec };
  const status = { phase: 'Running', clusterID: 'formed', version: quorum.spec.version, servedSettings: {} };
  return { ...objects, [QUORUM_KEY]: { ...joinWaves(quorum, policies), spec: { ...quorum.spec, policy }, status } };
};

const diffRendered = (before: Rendered, after: Rendered): Change | undefined => {
  // If a patch in the previous policies is broken, the cluster's current state is unknown.
  if (before.spec === undefined || after.spec === undefined) return undefined;
  const fields = [
    ...changedFields(before.spec, after.spec, ''),
    ...(equalJson(patchesOf(before), patchesOf(after)) ? [] : ['patches']),
  ];
  if (fields.length === 0) return undefined;
  const restarts = Object.entries(after.objects).filter(([key, object]) => needsRestart(before.objects[key], object));
  return { fields, restarts: restarts.length };
};

const patchesOf = ({ objects }: Rendered): unknown => {
  const given = ((objects[QUORUM_KEY] as EtcdQuorum | undefined)?.spec.policy?.given ?? []) as PolicyContribution[];
  return given.flatMap(({ patches = [] }) => patches.filter(({ target }) => target !== 'EtcdCluster'));
};

/** The controller uses the same comparison; see docs/design/rollouts.md#detecting-changes. */
const needsRestart = (before: object | undefined, after: object): boolean => {
  const [was, now] = [before, after] as [EtcdMember | undefined, EtcdMember];
  return (
    was !== undefined &&
    now.kind === 'EtcdMember' &&
    !equalJson(restartRelevantSpec(was.spec), restartRelevantSpec(now.spec))
  );
};

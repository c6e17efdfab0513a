/** The `Policy` step computes the effective spec for later steps and rejects specs that violate a policy's limits. */

import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, GROUP } from '../../api/names.ts';
import { readPolicyWaves } from '../../api/policy-wave.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import {
  asRecord,
  type Cluster,
  clusterAsWritten,
  EFFECTIVE_SPEC_KEY,
  formatValue,
  POLICY_RESULT_KEY,
  type PolicyResult,
  RenderError,
} from '../composing/cluster.ts';
import { hasBootstrapped, isNonEmptyString, observedQuorum } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import type { Compose, ResourceSelector, RunFunctionRequest, Struct } from '../composing/protocol.ts';
import { handleRenderErrors, respond, respondFatal } from '../composing/response.ts';
import { hasMembers, isDeleting } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';
import { type Accepted, evaluatePolicies } from './decide.ts';
import type { PolicyContribution } from './effective.ts';

/** Names of the resources that this step requires from Crossplane. */
export const REQUIRED = {
  definition: 'policy-definition',
  policies: 'policies',
  namespace: 'namespace',
  quorum: 'quorum',
} as const;

export const composePolicy: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const cluster = clusterAsWritten(request);
  const resources = requirements(request, cluster);
  // Crossplane calls this step again with the required resources. Until then, a missing list does not mean empty.
  if (Object.keys(resources).some((name) => request.requiredResources?.[name] === undefined)) {
    return { ...respond(request, { requirements: { resources } }), context: contextWith(request, { pending: true }) };
  }
  const bootstrapped = hasBootstrapped(request, cluster);
  const policies = isServed(request) ? (requiredObjects(request, REQUIRED.policies) as EtcdPolicy[]) : [];
  const { spec, ...verdict } = evaluatePolicies({
    claim: withoutCrossplane(cluster.spec),
    namespace: cluster.namespace,
    namespaceLabels: namespaceLabels(request, cluster, policies),
    policies,
    accepted: lastAccepted(request, cluster),
    waves: readPolicyWaves(ownQuorum(request, cluster)),
    exists: bootstrapped === 'yes',
    unbootstrapped: bootstrapped === 'no',
  });
  // Crossplane would delete members that are not rendered, and they may hold data even without a known cluster ID.
  if (spec === undefined && verdict.refusal !== undefined && hasMembers(request, cluster)) {
    const { reason, message } = verdict.refusal;
    return {
      ...respondFatal(request, reason, message),
      conditions: [{ type: 'Accepted', status: 'False', reason, message }],
    };
  }
  // Without policies there is nothing to persist, and adding the field would needlessly update every EtcdQuorum.
  const shouldPersist = policies.length > 0 || ownQuorum(request, cluster)?.spec.policy !== undefined;
  const { type, status, reason, message } = { type: 'PolicyCompliant' as const, ...verdict.compliance };
  const before = asRecord(request.desired?.composite?.resource);
  return {
    ...respond(request, {
      composite: {
        resource: {
          apiVersion: API_VERSION,
          kind: 'EtcdCluster',
          ...before,
          status: { ...asRecord(before.status), ...(isEmpty(verdict.status) ? {} : { policy: verdict.status }) },
        },
      },
      conditions: [{ type, status, reason, ...omitUndefined({ message }) }],
      requirements: { resources },
      // Crossplane watches the EtcdPolicies, but its circuit breaker may drop the event for a corrected policy.
      ...omitUndefined({ ttlSeconds: verdict.refusal === undefined ? undefined : 60 }),
    }),
    context: contextWith(
      request,
      omitUndefined({
        blocked: spec === undefined ? (true as const) : undefined,
        refusal: verdict.refusal,
        maxUsersPerNamespace: verdict.maxUsersPerNamespace,
        accepted: shouldPersist ? (verdict.accepted as PolicyResult['accepted']) : undefined,
      }),
      spec,
    ),
  };
});

/** Replaces both of this step's entries, because Crossplane passes the context from one call of a step to the next. */
const contextWith = (request: RunFunctionRequest, verdict: PolicyResult, spec?: EtcdClusterSpec): Struct => {
  const { [EFFECTIVE_SPEC_KEY]: _, ...others } = request.context ?? {};
  return { ...others, ...(spec === undefined ? {} : { [EFFECTIVE_SPEC_KEY]: { spec } }), [POLICY_RESULT_KEY]: verdict };
};

/** Crossplane writes `spec.crossplane`, so changes to it do not count as user edits. */
const withoutCrossplane = ({ crossplane: _, ...spec }: EtcdCluster['spec']): EtcdClusterSpec => spec;

const isEmpty = (object: object): boolean => Object.keys(object).length === 0;

const requiredObjects = (request: RunFunctionRequest, name: string): object[] =>
  (request.requiredResources?.[name] ?? []).flatMap(({ resource }) => resource ?? []);

/**
 * Throws {@link RenderError} if a policy selects on labels and the Namespace was not found, which happens while a new
 * Namespace is missing from Crossplane's cache. Crossplane then changes nothing and retries.
 */
const namespaceLabels = (
  request: RunFunctionRequest,
  cluster: Cluster,
  policies: readonly EtcdPolicy[],
): Record<string, string> => {
  const [namespace] = requiredObjects(request, REQUIRED.namespace);
  const selecting = policies.find(({ spec }) => !isEmpty(spec.match?.namespaces ?? {}));
  if (namespace === undefined && selecting !== undefined) {
    throw new RenderError(
      `Namespace ${formatValue(cluster.namespace)} was not found, so it is unknown whether EtcdPolicy ${selecting.metadata.name} applies. Crossplane retries; for crossplane composition render, add the Namespace to --required-resources`,
    );
  }
  return asRecord(asRecord(asRecord(namespace).metadata).labels) as Record<string, string>;
};

/**
 * Whether the API server serves the EtcdPolicy kind. Requiring an unknown kind would fail Crossplane's reconcile and
 * leave the EtcdCluster without a condition.
 */
const isServed = (request: RunFunctionRequest): boolean => {
  const [definition] = requiredObjects(request, REQUIRED.definition);
  return !isDeleting(definition) && findCondition(definition, 'Established')?.status === 'True';
};

const requirements = (request: RunFunctionRequest, cluster: Cluster): Record<string, ResourceSelector> => ({
  [REQUIRED.definition]: {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    matchName: `etcdpolicies.${GROUP}`,
  },
  [REQUIRED.namespace]: { apiVersion: 'v1', kind: 'Namespace', matchName: cluster.namespace },
  // After a deletion with --cascade=orphan, the observed state lacks the EtcdQuorum. It is only required when missing,
  // because Crossplane watches required resources and every update would use more circuit-breaker budget.
  ...(observedQuorum(request) === undefined
    ? {
        [REQUIRED.quorum]: {
          apiVersion: API_VERSION,
          kind: 'EtcdQuorum',
          matchName: cluster.name,
          namespace: cluster.namespace,
        },
      }
    : {}),
  ...(isServed(request) ? { [REQUIRED.policies]: { apiVersion: API_VERSION, kind: 'EtcdPolicy' } } : {}),
});

const ownQuorum = (request: RunFunctionRequest, cluster: Cluster): EtcdQuorum | undefined => {
  const quorum = observedQuorum(request) ?? (requiredObjects(request, REQUIRED.quorum)[0] as EtcdQuorum | undefined);
  // Ignore the EtcdQuorum of an earlier cluster with the same name.
  const isForeign = isDeleting(quorum) || isControlledByAnother(quorum, cluster);
  return isForeign || asRecord(quorum?.metadata).name !== cluster.name ? undefined : quorum;
};

/**
 * True for the EtcdQuorum of a deleted EtcdCluster until it is garbage collected. An orphaned one has no controller
 * reference.
 */
const isControlledByAnother = (quorum: EtcdQuorum | undefined, { uid }: Cluster): boolean => {
  const owners = asRecord(quorum?.metadata).ownerReferences;
  return (
    uid !== '' &&
    Array.isArray(owners) &&
    owners.map(asRecord).some((owner) => owner.controller === true && owner.uid !== uid)
  );
};

/** The last accepted state. For a cluster that started before any policy existed, that is its current spec. */
const lastAccepted = (request: RunFunctionRequest, cluster: Cluster): Accepted | undefined => {
  const quorum = ownQuorum(request, cluster);
  if (quorum === undefined) return undefined;
  const { policy } = quorum.spec;
  if (policy !== undefined)
    return { claim: policy.claim as EtcdClusterSpec, given: (policy.given ?? []) as PolicyContribution[] };
  const hasStarted =
    hasMembers(request, cluster) ||
    isNonEmptyString(quorum.status?.clusterID) ||
    isNonEmptyString(cluster.status.clusterID);
  return hasStarted ? { claim: withoutCrossplane(cluster.spec), given: [] } : undefined;
};

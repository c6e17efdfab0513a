/** The step `Policy` gives the later steps the effective claim, and refuses what the limits of the platform team do not allow. */
import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, GROUP } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import {
  type Cluster,
  clusterAsWritten,
  EFFECTIVE_CLUSTER,
  POLICY_VERDICT,
  type PolicyVerdict,
  quoted,
  record,
  Unrenderable,
} from '../composing/cluster.ts';
import { conditionOf } from '../composing/conditions.ts';
import type { Compose, ResourceSelector, RunFunctionRequest, Struct } from '../composing/exchange.ts';
import { refuse, renderable, respond } from '../composing/response.ts';
import { hasBootstrapped, isText, quorumOf } from '../composing/settling.ts';
import { hasMembers, isDeleting } from '../composing/slots.ts';
import { renderVersionOf } from '../composing/step-input.ts';
import { type Accepted, decide } from './decide.ts';
import type { Gift } from './effective.ts';

/** Names of the requirements by which Crossplane gives the step what it needs. */
export const REQUIRED = {
  definition: 'policy-definition',
  policies: 'policies',
  namespace: 'namespace',
  quorum: 'quorum',
} as const;

export const composePolicy: Compose = renderable((request) => {
  renderVersionOf(request);
  const cluster = clusterAsWritten(request);
  const resources = requirements(request, cluster);
  // Crossplane calls this step again with what it requires. Until then, an absent list is not an empty one.
  if (Object.keys(resources).some((name) => request.requiredResources?.[name] === undefined)) {
    return { ...respond(request, { requirements: { resources } }), context: contextWith(request, { pending: true }) };
  }
  const bootstrapped = hasBootstrapped(request, cluster);
  const policies = isServed(request) ? (found(request, REQUIRED.policies) as EtcdPolicy[]) : [];
  const { spec, ...verdict } = decide({
    claim: withoutCrossplane(cluster.spec),
    namespace: cluster.namespace,
    namespaceLabels: namespaceLabels(request, cluster, policies),
    policies,
    accepted: acceptedBefore(request, cluster),
    exists: bootstrapped === 'yes',
    unformed: bootstrapped === 'no',
  });
  // Crossplane would delete members that are not rendered, and they may have data although no cluster ID is known.
  if (spec === undefined && verdict.refusal !== undefined && hasMembers(request, cluster)) {
    const { reason, message } = verdict.refusal;
    return {
      ...refuse(request, reason, message),
      conditions: [{ type: 'Accepted', status: 'False', reason, message }],
    };
  }
  // Without policies there is nothing to remember. A new field would be a needless write of every EtcdQuorum.
  const isRemembered = policies.length > 0 || recordOf(request, cluster)?.spec.policy !== undefined;
  const { type, status, reason, message } = { type: 'PolicyCompliant' as const, ...verdict.compliance };
  const before = record(request.desired?.composite?.resource);
  return {
    ...respond(request, {
      composite: {
        resource: {
          apiVersion: API_VERSION,
          kind: 'EtcdCluster',
          ...before,
          status: { ...record(before.status), ...(isEmpty(verdict.status) ? {} : { policy: verdict.status }) },
        },
      },
      conditions: [{ type, status, reason, ...present({ message }) }],
      requirements: { resources },
      // Crossplane watches the EtcdPolicies, but its circuit breaker may drop the event of a correction.
      ...present({ ttlSeconds: verdict.refusal === undefined ? undefined : 60 }),
    }),
    context: contextWith(
      request,
      present({
        blocked: spec === undefined ? (true as const) : undefined,
        refusal: verdict.refusal,
        accepted: isRemembered ? (verdict.accepted as PolicyVerdict['accepted']) : undefined,
      }),
      spec,
    ),
  };
});

/** Replaces both entries of this step, because Crossplane passes the context of one call on to the next call of the same step. */
const contextWith = (request: RunFunctionRequest, verdict: PolicyVerdict, spec?: EtcdClusterSpec): Struct => {
  const { [EFFECTIVE_CLUSTER]: _, ...others } = request.context ?? {};
  return { ...others, ...(spec === undefined ? {} : { [EFFECTIVE_CLUSTER]: { spec } }), [POLICY_VERDICT]: verdict };
};

/** Crossplane writes into `spec.crossplane`, so a change of it is no edit by a user. */
const withoutCrossplane = ({ crossplane: _, ...spec }: EtcdCluster['spec']): EtcdClusterSpec => spec;

const isEmpty = (object: object): boolean => Object.keys(object).length === 0;

const found = (request: RunFunctionRequest, name: string): object[] =>
  (request.requiredResources?.[name] ?? []).flatMap(({ resource }) => resource ?? []);

/**
 * Throws {@link Unrenderable} if a policy needs the labels and they are unknown: Crossplane's cache may not have a new Namespace
 * yet. Crossplane then changes nothing and retries.
 */
const namespaceLabels = (
  request: RunFunctionRequest,
  cluster: Cluster,
  policies: readonly EtcdPolicy[],
): Record<string, string> => {
  const [namespace] = found(request, REQUIRED.namespace);
  const selecting = policies.find(({ spec }) => !isEmpty(spec.match?.namespaces ?? {}));
  if (namespace === undefined && selecting !== undefined) {
    throw new Unrenderable(
      `Namespace ${quoted(cluster.namespace)} was not found, so it is unknown whether EtcdPolicy ${selecting.metadata.name} applies. Crossplane retries; for crossplane composition render, add the Namespace to --required-resources`,
    );
  }
  return record(record(record(namespace).metadata).labels) as Record<string, string>;
};

/**
 * Whether the API server knows EtcdPolicies. If Crossplane were asked for a kind that does not exist, its pass would end with an
 * error, and the claim would get no condition.
 */
const isServed = (request: RunFunctionRequest): boolean => {
  const [definition] = found(request, REQUIRED.definition);
  return !isDeleting(definition) && conditionOf(definition, 'Established')?.status === 'True';
};

const requirements = (request: RunFunctionRequest, cluster: Cluster): Record<string, ResourceSelector> => ({
  [REQUIRED.definition]: {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    matchName: `etcdpolicies.${GROUP}`,
  },
  [REQUIRED.namespace]: { apiVersion: 'v1', kind: 'Namespace', matchName: cluster.namespace },
  // After a deletion with --cascade=orphan, the observed state lacks the EtcdQuorum. It is asked for only then: Crossplane watches what
  // a step requires, and each change of the EtcdQuorum would cost the claim more tokens of its circuit breaker.
  ...(quorumOf(request) === undefined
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

const recordOf = (request: RunFunctionRequest, cluster: Cluster): EtcdQuorum | undefined => {
  const quorum = quorumOf(request) ?? (found(request, REQUIRED.quorum)[0] as EtcdQuorum | undefined);
  // The record of an earlier cluster of this name says nothing about the new one.
  const isOthers = isDeleting(quorum) || isControlledByAnother(quorum, cluster);
  return isOthers || record(quorum?.metadata).name !== cluster.name ? undefined : quorum;
};

/** True for the EtcdQuorum of a deleted EtcdCluster until the garbage collector gets to it. An orphaned one has no controller. */
const isControlledByAnother = (quorum: EtcdQuorum | undefined, { uid }: Cluster): boolean => {
  const owners = record(quorum?.metadata).ownerReferences;
  return (
    uid !== '' && Array.isArray(owners) && owners.map(record).some((one) => one.controller === true && one.uid !== uid)
  );
};

/** What was last accepted. A cluster that started before there were policies has what its spec says. */
const acceptedBefore = (request: RunFunctionRequest, cluster: Cluster): Accepted | undefined => {
  const quorum = recordOf(request, cluster);
  if (quorum === undefined) return undefined;
  const { policy } = quorum.spec;
  if (policy !== undefined) return { claim: policy.claim as EtcdClusterSpec, given: (policy.given ?? []) as Gift[] };
  const hasStarted =
    hasMembers(request, cluster) || isText(quorum.status?.clusterID) || isText(cluster.status.clusterID);
  return hasStarted ? { claim: withoutCrossplane(cluster.spec), given: [] } : undefined;
};

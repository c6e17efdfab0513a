/** The step `Policy` gives the later steps the effective claim, and refuses what the limits of the platform team do not allow. */
import type { EtcdCluster, EtcdClusterSpec } from '../../api/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/etcdquorum.gen.ts';
import { API_VERSION, GROUP } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { type Claim, claimAsWritten, EFFECTIVE_CLAIM, POLICY_VERDICT, record } from '../composing/claim.ts';
import { conditionOf } from '../composing/conditions.ts';
import type { Compose, ResourceSelector, RunFunctionRequest } from '../composing/exchange.ts';
import { renderable, respond } from '../composing/response.ts';
import { hasExisted, hasFormed, quorumOf } from '../composing/settling.ts';
import { isDeleting } from '../composing/slots.ts';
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
  const claim = claimAsWritten(request);
  const policies = isServed(request) ? (found(request, REQUIRED.policies) as EtcdPolicy[]) : [];
  const { spec, ...verdict } = decide({
    claim: withoutCrossplane(claim.spec),
    namespace: claim.namespace,
    namespaceLabels: labelsOf(found(request, REQUIRED.namespace)[0]),
    policies,
    accepted: acceptedBefore(request, claim),
    exists: hasExisted(quorumOf(request), claim),
    unformed: hasFormed(request, claim) === 'no',
  });
  // Without policies there is nothing to remember. A new field would be a needless write of every EtcdQuorum.
  const isRemembered = policies.length > 0 || recordOf(request, claim)?.spec.policy !== undefined;
  const { type, status, reason, message } = { type: 'PolicyCompliant', ...verdict.compliance };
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
      requirements: { resources: requirements(request, claim) },
      // Crossplane 2.3 does not notice a changed EtcdPolicy. A person who waits for other limits should not wait for an hour.
      ...present({ ttlSeconds: verdict.refusal === undefined ? undefined : 60 }),
    }),
    context: {
      ...request.context,
      ...(spec === undefined ? {} : { [EFFECTIVE_CLAIM]: { spec } }),
      [POLICY_VERDICT]: present({ refusal: verdict.refusal, accepted: isRemembered ? verdict.accepted : undefined }),
    },
  };
});

/** Crossplane writes into `spec.crossplane`, so a change of it is no edit by a user. */
const withoutCrossplane = ({ crossplane: _, ...spec }: EtcdCluster['spec']): EtcdClusterSpec => spec;

const isEmpty = (object: object): boolean => Object.keys(object).length === 0;

const found = (request: RunFunctionRequest, name: string): object[] =>
  (request.requiredResources?.[name] ?? []).flatMap(({ resource }) => resource ?? []);

const labelsOf = (object: object | undefined): Record<string, string> =>
  record(record(record(object).metadata).labels) as Record<string, string>;

/**
 * Whether the API server knows EtcdPolicies. If Crossplane were asked for a kind that does not exist, its pass would end with an
 * error, and the claim would get no condition.
 */
const isServed = (request: RunFunctionRequest): boolean => {
  const [definition] = found(request, REQUIRED.definition);
  return !isDeleting(definition) && conditionOf(definition, 'Established')?.status === 'True';
};

const requirements = (request: RunFunctionRequest, claim: Claim): Record<string, ResourceSelector> => ({
  [REQUIRED.definition]: {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    matchName: `etcdpolicies.${GROUP}`,
  },
  [REQUIRED.namespace]: { apiVersion: 'v1', kind: 'Namespace', matchName: claim.namespace },
  // After a deletion with --cascade=orphan, the observed state lacks the EtcdQuorum. It is asked for only then: Crossplane watches what
  // a step requires, and each change of the EtcdQuorum would cost the claim more tokens of its circuit breaker.
  ...(quorumOf(request) === undefined
    ? {
        [REQUIRED.quorum]: {
          apiVersion: API_VERSION,
          kind: 'EtcdQuorum',
          matchName: claim.name,
          namespace: claim.namespace,
        },
      }
    : {}),
  ...(isServed(request) ? { [REQUIRED.policies]: { apiVersion: API_VERSION, kind: 'EtcdPolicy' } } : {}),
});

const recordOf = (request: RunFunctionRequest, claim: Claim): EtcdQuorum | undefined => {
  const quorum = quorumOf(request) ?? (found(request, REQUIRED.quorum)[0] as EtcdQuorum | undefined);
  // The record of an earlier cluster of this name says nothing about the new one.
  return isDeleting(quorum) || record(quorum?.metadata).name !== claim.name ? undefined : quorum;
};

/** What was last accepted. A cluster that is older than this step has what its claim says. */
const acceptedBefore = (request: RunFunctionRequest, claim: Claim): Accepted | undefined => {
  const quorum = recordOf(request, claim);
  if (quorum === undefined) return undefined;
  const { policy } = quorum.spec;
  if (policy === undefined) return { claim: withoutCrossplane(claim.spec), given: [] };
  return { claim: policy.claim as EtcdClusterSpec, given: (policy.given ?? []) as Gift[] };
};

/** Runs the steps of the Composition for one claim, as Crossplane does. So a preview has the objects that a cluster would get. */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION, GROUP } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { EFFECTIVE_CLUSTER, record } from '../composing/cluster.ts';
import type { Resource, Struct } from '../composing/exchange.ts';
import { type Fetch, runPipeline, select } from '../run-pipeline.ts';
import { compose } from '../steps.ts';

export type ClaimInNamespace = {
  readonly name: string;
  readonly namespace: string;
  readonly namespaceLabels: { readonly [key: string]: string };
  /** With the defaults of the API server. */
  readonly spec: EtcdClusterSpec;
};

export type Rendered = {
  /** What the claim and the policies ask for together. Undefined if nothing is made. */
  readonly spec: EtcdClusterSpec | undefined;
  /** The objects by their keys in the Composition. */
  readonly objects: { readonly [key: string]: object };
  /** Why a patch does not apply, or why nothing can be made. */
  readonly problems: readonly string[];
  /** What of the claim is not carried out, as its condition Accepted says. */
  readonly refusal: { readonly reason: string; readonly message: string } | undefined;
};

/** `steps` are the inputs of the steps in the Composition, in their order. `observed` are the objects of a running cluster. */
export const render = (
  steps: readonly Struct[],
  { name, namespace, namespaceLabels, spec }: ClaimInNamespace,
  policies: readonly EtcdPolicy[],
  observed: Rendered['objects'] = {},
): Rendered => {
  const { fatal, desired, context, conditions } = runPipeline(compose, {
    steps,
    observed: {
      composite: { resource: { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name, namespace }, spec } },
      resources: Object.fromEntries(Object.entries(observed).map(([key, resource]) => [key, { resource }])),
    },
    fetch: fetchFrom(policies, [
      POLICY_CRD,
      { kind: 'Namespace', metadata: { name: namespace, labels: namespaceLabels } },
      ...Object.values(observed),
    ]),
  });
  const refused = conditions.find(({ type, status }) => type === 'Accepted' && status === 'False');
  const refusal = refused && { reason: refused.reason, message: refused.message ?? '' };
  const problem = fatal ?? (refusal?.reason === ('PolicyBroken' satisfies Reason) ? refusal.message : undefined);
  const objects = objectsOf(desired.resources ?? {});
  return {
    spec: Object.keys(objects).length === 0 ? undefined : (record(context[EFFECTIVE_CLUSTER]).spec as EtcdClusterSpec),
    objects,
    problems: problem === undefined ? [] : [problem],
    refusal,
  };
};

/** The part of the EtcdPolicy CRD that tells the step `Policy` that policies can be listed. */
export const POLICY_CRD = {
  kind: 'CustomResourceDefinition',
  metadata: { name: `etcdpolicies.${GROUP}` },
  status: { conditions: [{ type: 'Established', status: 'True' }] },
};

/** Policies are not selected by their `kind` field: the items of a list from the API server need not have one. */
const fetchFrom =
  (policies: readonly EtcdPolicy[], others: readonly object[]): Fetch =>
  (selector) =>
    selector.kind === 'EtcdPolicy' ? policies : select(others, selector);

const objectsOf = (resources: { readonly [key: string]: Resource }): Rendered['objects'] =>
  Object.fromEntries(
    Object.entries(resources).flatMap(([key, { resource }]) => (resource === undefined ? [] : [[key, resource]])),
  );

/** Runs the Composition's steps for one EtcdCluster as Crossplane does, to preview the objects that it would get. */

import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, GROUP } from '../../api/names.ts';
import { formatPolicyWaves } from '../../api/policy-wave.ts';
import type { Reason } from '../../api/reasons.ts';
import { asRecord, EFFECTIVE_SPEC_KEY } from '../composing/cluster.ts';
import type { Resource, Struct } from '../composing/protocol.ts';
import { type Fetch, runPipeline, select } from '../run-pipeline.ts';
import { compose } from '../steps.ts';

export type ClusterInNamespace = {
  readonly name: string;
  readonly namespace: string;
  readonly namespaceLabels: { readonly [key: string]: string };
  /** The EtcdCluster's annotations, one of which requests a restart. */
  readonly annotations?: { readonly [key: string]: string } | undefined;
  /** The spec with the API server's defaults applied. */
  readonly spec: EtcdClusterSpec;
};

export type Rendered = {
  /** The effective spec. Undefined if nothing is composed. */
  readonly spec: EtcdClusterSpec | undefined;
  /** The composed objects, keyed by their composition resource name. */
  readonly objects: { readonly [key: string]: object };
  /** Why a patch fails, or why nothing can be rendered. */
  readonly problems: readonly string[];
  /** The reason and message of the Accepted condition, if it is False. */
  readonly refusal: { readonly reason: string; readonly message: string } | undefined;
};

/** `steps` lists the inputs of the Composition's steps in order, and `observed` the objects of a running cluster. */
export const render = (
  steps: readonly Struct[],
  { name, namespace, namespaceLabels, annotations = {}, spec }: ClusterInNamespace,
  policies: readonly EtcdPolicy[],
  observed: Rendered['objects'] = {},
): Rendered => {
  const { fatal, desired, context, conditions } = runPipeline(compose, {
    steps,
    observed: {
      composite: {
        resource: { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name, namespace, annotations }, spec },
      },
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
    spec:
      Object.keys(objects).length === 0 ? undefined : (asRecord(context[EFFECTIVE_SPEC_KEY]).spec as EtcdClusterSpec),
    objects,
    problems: problem === undefined ? [] : [problem],
    refusal,
  };
};

/** The EtcdQuorum of a cluster whose turn it is to receive the changes of these policies. */
export const joinWaves = (quorum: EtcdQuorum, policies: readonly EtcdPolicy[]): EtcdQuorum => {
  const waves = formatPolicyWaves(new Map(policies.map(({ metadata }) => [metadata.name ?? '', 'Healthy'])));
  const annotations = { ...quorum.metadata.annotations, [ANNOTATIONS.policyWaves]: waves };
  return { ...quorum, metadata: { ...quorum.metadata, annotations } };
};

/** The parts of the EtcdPolicy CRD that the `Policy` step checks before it lists policies. */
export const POLICY_CRD = {
  kind: 'CustomResourceDefinition',
  metadata: { name: `etcdpolicies.${GROUP}` },
  status: { conditions: [{ type: 'Established', status: 'True' }] },
};

/** Policies are not filtered by `kind`, because the items of a list from the API server may not have that field. */
const fetchFrom =
  (policies: readonly EtcdPolicy[], others: readonly object[]): Fetch =>
  (selector) =>
    selector.kind === 'EtcdPolicy' ? policies : select(others, selector);

const objectsOf = (resources: { readonly [key: string]: Resource }): Rendered['objects'] =>
  Object.fromEntries(
    Object.entries(resources).flatMap(([key, { resource }]) => (resource === undefined ? [] : [[key, resource]])),
  );

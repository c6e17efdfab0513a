import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import type { Resource } from '../composing/protocol.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { type PipelineResult, runPipeline, select } from '../run-pipeline.ts';
import { compose, type StepName } from '../steps.ts';
import { joinWaves, POLICY_CRD } from './pipeline.ts';

export const policy = (name: string, spec: Partial<EtcdPolicy['spec']> = {}): EtcdPolicy => ({
  apiVersion: API_VERSION,
  kind: 'EtcdPolicy',
  metadata: { name },
  spec: { mode: 'Enforce', ...spec },
});

/** An EtcdCluster spec as the API server stores it. */
export const clusterSpec = (spec: Partial<EtcdClusterSpec> = {}): EtcdClusterSpec => ({
  version: '3.6.16',
  replicas: 3,
  storage: { medium: '' },
  ...spec,
});

type Run = {
  readonly claim: Partial<EtcdClusterSpec>;
  readonly policies: readonly EtcdPolicy[];
  readonly namespaceLabels?: { readonly [key: string]: string };
  readonly observed?: Record<string, Resource>;
  readonly status?: object;
  readonly annotations?: { readonly [key: string]: string };
  /** Other objects in the API server. Defaults to the EtcdPolicy CRD and the Namespace. */
  readonly others?: readonly object[];
  /** The previous reconcile, if Crossplane has not restarted since. */
  readonly after?: PipelineResult;
};

const STEPS: readonly StepName[] = ['Policy', 'Members', 'Network', 'Tls', 'Backup', 'Status', 'Overrides'];

export const namespaceWith = (labels: object = {}): object => ({
  kind: 'Namespace',
  metadata: { name: 'shop', labels },
});

/** Annotates the EtcdQuorum as the controller does when it is the cluster's turn to receive these policies' changes. */
const inWavesOf = (policies: readonly EtcdPolicy[], observed: Record<string, Resource>): Record<string, Resource> => {
  const quorum = observed.quorum?.resource as EtcdQuorum | undefined;
  const changing = policies.filter(({ spec }) => spec.existing === 'Change');
  return quorum === undefined || changing.length === 0
    ? observed
    : { ...observed, quorum: { resource: joinWaves(quorum, changing) } };
};

/** Runs the Composition's pipeline for the EtcdCluster `shop/demo`. Override `run` to simulate other functions. */
export const reconcile = (
  { claim: cluster, policies, namespaceLabels, observed = {}, status = {}, annotations, others, after }: Run,
  run = compose,
): PipelineResult => {
  const objects = [...policies, ...(others ?? [POLICY_CRD, namespaceWith(namespaceLabels)])];
  return runPipeline(run, {
    steps: STEPS.map((kind) => ({ apiVersion: INPUT_API_VERSION, kind })),
    observed: {
      composite: {
        resource: { metadata: { name: 'demo', namespace: 'shop', uid: 'u', annotations }, spec: cluster, status },
      },
      resources: inWavesOf(policies, observed),
    },
    fetch: (selector) => select(objects, selector),
    previous: after?.requirements ?? [],
  });
};

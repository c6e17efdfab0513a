/** The `Overrides` step applies policy patches to the objects that earlier steps have composed. */
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicyPatch, EtcdPolicyPatchTarget } from '../../api/generated/etcdpolicy.gen.ts';
import { CONTAINER, GROUP, LABELS } from '../../api/names.ts';
import type { Refusal } from '../composing/accepted.ts';
import { clusterAsWritten, isNotBegun, policyVerdict, record } from '../composing/cluster.ts';
import type { Compose, Resource, RunFunctionRequest, RunFunctionResponse } from '../composing/exchange.ts';
import { renderable, respond } from '../composing/response.ts';
import { hasExisted, quorumOf } from '../composing/settling.ts';
import { hasMembers, slotsOf } from '../composing/slots.ts';
import { renderVersionOf } from '../composing/step-input.ts';
import { notBegun } from '../status/compose.ts';
import type { Gift } from './effective.ts';
import { type Patched, type Protected, patched } from './patches.ts';

export const composeOverrides: Compose = renderable((request) => {
  renderVersionOf(request);
  // Custom functions may have added objects.
  if (isNotBegun(request)) return withResources(respond(request, {}), []);
  const gifts = (policyVerdict(request).accepted?.given ?? []) as Gift[];
  const results = Object.entries(request.desired?.resources ?? {}).map(([key, resource]) => {
    const { resource: changed, problem } = overridden(resource, gifts);
    return { key, problem, resource: problem === undefined ? changed : asItRuns(request, key, resource) };
  });
  const problem = results.find((result) => result.problem !== undefined)?.problem;
  if (problem === undefined) return withResources(respond(request, { conditions: [] }), results);
  const cluster = clusterAsWritten(request);
  const refusal: Refusal = { reason: 'PolicyBroken', message: problem };
  const refused = respond(request, { conditions: [{ type: 'Accepted', status: 'False', ...refusal }] });
  if (hasExisted(quorumOf(request), cluster)) return withResources(refused, results);
  // A new cluster gets no objects at all, whichever kind the patch targets, since it may be needed for isolation.
  const existing = results.filter(({ key }) => request.observed?.resources?.[key] !== undefined);
  return withResources(hasMembers(request, cluster) ? refused : notBegun(request, refusal), existing);
});

/** Replaces the desired objects of a response. */
const withResources = (
  response: RunFunctionResponse,
  results: readonly { readonly key: string; readonly resource: Resource | undefined }[],
): RunFunctionResponse => {
  const entries = results.flatMap(({ key, resource }) => (resource === undefined ? [] : [[key, resource] as const]));
  return { ...response, desired: { ...response.desired, resources: Object.fromEntries(entries) } };
};

/** Fields that patches must not change, because the operator needs them to find its objects or etcd its data. */
const PROTECTED: { readonly [Kind in Exclude<EtcdPolicyPatchTarget, 'EtcdCluster'>]: Protected<object> } = {
  EtcdMember: {
    'spec fields other than template': (object) => ({ ...record(record(object).spec), template: undefined }),
    "the operator's Pod labels": (object) =>
      ownLabels(record(record(record(record(object).spec).template).metadata).labels),
    'the Pod volumes': (object) => templateOf(object).volumes,
    'the etcd container, except for its resources': (object) => ({ ...etcdOf(object), resources: undefined }),
  },
  Service: { 'the Service selector': (object) => record(record(object).spec).selector },
  EtcdSnapshotSchedule: { "the schedule's clusterRef": (object) => record(record(object).spec).clusterRef },
};

const COMMON: Protected<object> = {
  "the object's identity": (object) => {
    const { apiVersion, kind, metadata } = record(object);
    const { name, namespace, ownerReferences, labels, annotations } = record(metadata);
    const own = { ownLabels: ownLabels(labels), ownAnnotations: ownLabels(annotations) };
    return { apiVersion, kind, name, namespace, ownerReferences, ...own };
  },
};

/** The operator's own labels or annotations, which identify its objects and their desired state. */
const ownLabels = (labels: unknown): object =>
  Object.fromEntries(Object.entries(record(labels)).filter(([key]) => key.startsWith(`${GROUP}/`)));

const templateOf = (object: object): Partial<NonNullable<EtcdMember['spec']['template']['spec']>> =>
  record(record(record(record(object).spec).template).spec);

const etcdOf = (object: object): object =>
  record((templateOf(object).containers ?? []).find(({ name }) => name === CONTAINER));

type Overridden = { readonly resource: Resource; readonly problem?: string };

const overridden = (resource: Resource, gifts: readonly Gift[]): Overridden => {
  const rendered = resource.resource;
  const kind = record(rendered).kind;
  if (rendered === undefined || typeof kind !== 'string' || !Object.hasOwn(PROTECTED, kind)) return { resource };
  const annotations = record(record(record(rendered).metadata).annotations);
  // The operator's annotations are hidden from patches, so one that replaces all annotations does not remove them.
  const own = ownLabels(annotations);
  let object = withAnnotations(
    rendered,
    Object.fromEntries(Object.entries(annotations).filter(([key]) => !Object.hasOwn(own, key))),
  );
  const kept = { ...COMMON, ...PROTECTED[kind as keyof typeof PROTECTED] };
  for (const { name, patches = [] } of gifts) {
    for (const patch of patches.filter(({ target }: EtcdPolicyPatch) => target === kind)) {
      const result: Patched<object> = patched(object, patch, kept);
      if (result.problem !== undefined) {
        return { resource, problem: `EtcdPolicy ${name}, patch of ${kind}: ${result.problem}; correct the policy.` };
      }
      object = result.object;
    }
  }
  const others = record(record(record(object).metadata).annotations);
  return { resource: { ...resource, resource: withAnnotations(object, { ...others, ...own }) } };
};

const withAnnotations = (object: object, annotations: object): object => {
  const { annotations: _, ...metadata } = record(record(object).metadata);
  return {
    ...object,
    metadata: { ...metadata, ...(Object.keys(annotations).length === 0 ? {} : { annotations }) },
  };
};

/**
 * The fallback for an object whose patch fails. An existing object keeps its spec. A missing one is only created if a
 * running cluster needs it for repairs: a Service without the patch, or a member as a copy of another member.
 */
const asItRuns = (request: RunFunctionRequest, key: string, rendered: Resource): Resource | undefined => {
  const { kind, metadata } = record(rendered.resource);
  const observed = request.observed?.resources?.[key]?.resource;
  if (observed !== undefined) return withSpec(rendered, record(observed).spec);
  if (kind === 'Service') return rendered;
  if (kind !== 'EtcdMember') return undefined;
  const sibling = slotsOf(request, clusterAsWritten(request)).find((slot) => slot.observed !== undefined)?.observed;
  if (sibling === undefined) return undefined;
  // Member specs differ only in the label that holds the member's name.
  const renamed = (field: string, value: unknown): unknown => (field === LABELS.member ? record(metadata).name : value);
  return withSpec(rendered, JSON.parse(JSON.stringify(record(sibling.spec), renamed)));
};

const withSpec = (rendered: Resource, running: unknown): Resource => {
  const spec = record(record(rendered.resource).spec);
  const kept = Object.fromEntries(Object.keys(spec).map((name) => [name, record(running)[name] ?? spec[name]]));
  return { ...rendered, resource: { ...rendered.resource, spec: kept } };
};

/**
 * The `Overrides` step applies policy patches to the objects that earlier steps have composed. As the last step, it also
 * withholds those that the API server has refused, and deals with those that others have touched.
 */
import type { Container, Service } from 'kubernetes-types/core/v1.js';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicyPatch, EtcdPolicyPatchTarget } from '../../api/generated/etcdpolicy.gen.ts';
import { LABELS } from '../../api/names.ts';
import { PEER_KEY } from '../../api/peer-service.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Refusal } from '../composing/accepted.ts';
import { asRecord, clusterAsWritten, getPolicyResult, isBlockedByPolicy } from '../composing/cluster.ts';
import { hasFinishedBootstrap, observedQuorum } from '../composing/cluster-state.ts';
import { EXTERNAL_SERVICE_KEY } from '../composing/external-access.ts';
import type { Compose, Resource, RunFunctionRequest, RunFunctionResponse } from '../composing/protocol.ts';
import { withoutRefusedObjects } from '../composing/refused-objects.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { existingSlots, hasMembers } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';
import { CLIENT_KEY } from '../network/compose.ts';
import { unchangedService } from '../network/external-service.ts';
import { withAddedFields } from '../objects/added-fields.ts';
import { handBackForgotten } from '../objects/forgotten.ts';
import { respondBlocked, respondRefused } from '../status/compose.ts';
import type { PolicyContribution } from './effective.ts';
import { patchHelperPods } from './helper-patches.ts';
import { etcdContainer, operatorKeys, templateOf, withOwnFields, withoutOwnFields } from './own-fields.ts';
import { applyPolicyPatch, type PatchResult, type ProtectedFields } from './patches.ts';
import { clientTargets, serviceDefect } from './service-patches.ts';

export const composeOverrides: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const patched = withAddedFields(request, respondPatched(request));
  return withoutRefusedObjects(request, handBackForgotten(request, patched));
});

const respondPatched: Compose = (request) => {
  // Custom functions may have added objects.
  if (isBlockedByPolicy(request)) return withResources(respond(request, {}), []);
  const contributions = (getPolicyResult(request).accepted?.given ?? []) as PolicyContribution[];
  const desired = Object.entries(request.desired?.resources ?? {});
  const findDefect = (key: string, rendered: Resource): FindDefect =>
    OWN_SERVICES.includes(key)
      ? (patched) =>
          serviceDefect(
            rendered.resource as Service,
            patched,
            clientTargets(memberContainers(request, contributions)),
            key === EXTERNAL_SERVICE_KEY,
          )
      : () => undefined;
  const results = desired.map(([key, resource]) => {
    const { resource: changed, problem } = applyOverrides(resource, contributions, findDefect(key, resource));
    return { key, problem, resource: problem === undefined ? changed : fallbackResource(request, key, resource) };
  });
  const problem = results.find((result) => result.problem !== undefined)?.problem;
  if (problem === undefined) return withResources(respond(request, { conditions: [] }), results);
  const cluster = clusterAsWritten(request);
  const refusal: Refusal = { reason: 'PolicyBroken', message: problem };
  const refused = respondRefused(request, refusal);
  if (hasFinishedBootstrap(observedQuorum(request), cluster)) return withResources(refused, results);
  // A new cluster gets no objects at all, whichever kind the patch targets, since it may be needed for isolation.
  const existing = results.filter(({ key }) => request.observed?.resources?.[key] !== undefined);
  return withResources(hasMembers(request, cluster) ? refused : respondBlocked(request, refusal), existing);
};

/** A Service that a custom step adds may have any purpose. */
const OWN_SERVICES = [PEER_KEY, CLIENT_KEY, EXTERNAL_SERVICE_KEY];

/** The containers of a member's Pod, including those that patches add. */
const memberContainers = (request: RunFunctionRequest, contributions: readonly PolicyContribution[]): Container[] => {
  const member = Object.values(request.desired?.resources ?? {}).find(
    ({ resource }) => asRecord(resource).kind === 'EtcdMember',
  );
  const patched = applyOverrides(member ?? {}, contributions, () => undefined).resource.resource;
  const { initContainers = [], containers = [] } = templateOf(patched ?? {});
  return [initContainers, containers].flat() as Container[];
};

/** Replaces the desired objects of a response. */
const withResources = (
  response: RunFunctionResponse,
  results: readonly { readonly key: string; readonly resource: Resource | undefined }[],
): RunFunctionResponse => {
  const entries = results.flatMap(({ key, resource }) => (resource === undefined ? [] : [[key, resource] as const]));
  return { ...response, desired: { ...response.desired, resources: Object.fromEntries(entries) } };
};

/** They tune Go's runtime. etcd ignores its own variables, because it has a configuration file. */
const GO_VARIABLES = ['GOMEMLIMIT', 'GOGC', 'GOMAXPROCS', 'GODEBUG'];

/** Fields that patches must not change, because the operator needs them to find its objects or etcd its data. */
const PROTECTED: {
  readonly [Kind in Exclude<EtcdPolicyPatchTarget, 'EtcdCluster' | 'HelperPod'>]: ProtectedFields<object>;
} = {
  EtcdMember: {
    'spec fields other than template': (object) => ({ ...asRecord(asRecord(object).spec), template: undefined }),
    "the operator's Pod labels": (object) => {
      const { labels } = asRecord(asRecord(asRecord(asRecord(object).spec).template).metadata);
      // The Services and the NetworkPolicy select on the application's name too.
      return [operatorKeys(labels), asRecord(labels)['app.kubernetes.io/name']];
    },
    "the Pod's subdomain, by which the members find each other": (object) => templateOf(object).subdomain,
    'the Pod volumes': (object) => templateOf(object).volumes,
    [`the etcd container, except for its resources and the variables ${GO_VARIABLES.join(', ')}`]: (object) => {
      const { env, resources: _, ...others } = etcdContainer(object);
      const isAllowed = (variable: unknown): boolean => GO_VARIABLES.some((name) => name === asRecord(variable).name);
      return { ...others, env: [env ?? []].flat().filter((variable) => !isAllowed(variable)) };
    },
  },
  Service: { 'the Service selector': (object) => asRecord(asRecord(object).spec).selector },
  EtcdSnapshotSchedule: { "the schedule's clusterRef": (object) => asRecord(asRecord(object).spec).clusterRef },
};

const ALWAYS_PROTECTED: ProtectedFields<object> = {
  "the object's identity": (object) => {
    const { apiVersion, kind, metadata } = asRecord(object);
    const { name, namespace, ownerReferences, labels, annotations } = asRecord(metadata);
    const own = { ownLabels: operatorKeys(labels), ownAnnotations: operatorKeys(annotations) };
    return { apiVersion, kind, name, namespace, ownerReferences, ...own };
  },
};

type OverrideResult = { readonly resource: Resource; readonly problem?: string };

/** Why a patched object cannot work. */
type FindDefect = (patched: object) => string | undefined;

const applyOverrides = (
  resource: Resource,
  contributions: readonly PolicyContribution[],
  findDefect: FindDefect,
): OverrideResult => {
  const rendered = resource.resource;
  const kind = asRecord(rendered).kind;
  if (rendered === undefined || typeof kind !== 'string' || !Object.hasOwn(PROTECTED, kind)) return { resource };
  let object = withoutOwnFields(rendered);
  const protectedFields = { ...ALWAYS_PROTECTED, ...PROTECTED[kind as keyof typeof PROTECTED] };
  const describe = (policy: string, problem: string): string =>
    `EtcdPolicy ${policy}, patch of ${kind}: ${problem}; correct the policy.`;
  // Only the final result counts, because one patch may remove a port and the next one add another.
  let defect: string | undefined;
  for (const { name, patches = [] } of contributions) {
    for (const patch of patches.filter(({ target }: EtcdPolicyPatch) => target === kind)) {
      const result: PatchResult<object> = applyPolicyPatch(object, patch, protectedFields);
      if (result.problem !== undefined) return { resource, problem: describe(name, result.problem) };
      if (result.object === object) continue;
      object = result.object;
      const found = findDefect(object);
      defect = found && (defect ?? describe(name, found));
    }
  }
  if (defect !== undefined) return { resource, problem: defect };
  object = withOwnFields(object, rendered);
  if (kind === 'EtcdMember') {
    const result = patchHelperPods(object as EtcdMember, contributions);
    if (result.problem !== undefined) return { resource, problem: result.problem };
    object = result.object;
  }
  return { resource: { ...resource, resource: object } };
};

/**
 * The fallback for an object whose patch fails. An existing object keeps its spec. A missing one is only created if a
 * running cluster needs it for repairs: a Service without the patch, or a member as a copy of another member.
 */
const fallbackResource = (request: RunFunctionRequest, key: string, rendered: Resource): Resource | undefined => {
  const { kind, metadata, spec } = asRecord(rendered.resource);
  const observed = request.observed?.resources?.[key]?.resource;
  // Earlier patches may restrict who can connect, so all of the Service is kept. Only the selector follows, to close it.
  if (kind === 'Service' && observed !== undefined)
    return { ...rendered, resource: unchangedService(observed, (spec as Service['spec'])?.selector ?? {}) };
  if (observed !== undefined) return withSpec(rendered, asRecord(observed).spec);
  // The patch may be what makes a load balancer internal, so the external Service is never created without it.
  if (kind === 'Service') return key === EXTERNAL_SERVICE_KEY ? undefined : rendered;
  if (kind !== 'EtcdMember') return undefined;
  const sibling = existingSlots(request, clusterAsWritten(request)).find(
    (slot) => slot.observed !== undefined,
  )?.observed;
  if (sibling === undefined) return undefined;
  // Member specs differ only in the label that holds the member's name.
  const renamed = (field: string, value: unknown): unknown =>
    field === LABELS.member ? asRecord(metadata).name : value;
  return withSpec(rendered, JSON.parse(JSON.stringify(asRecord(sibling.spec), renamed)));
};

const withSpec = (rendered: Resource, running: unknown): Resource => {
  const spec = asRecord(asRecord(rendered.resource).spec);
  const protectedFields = Object.fromEntries(
    Object.keys(spec).map((name) => [name, asRecord(running)[name] ?? spec[name]]),
  );
  // Only patches add this field, so the rendered spec never has it.
  const { helperTemplate } = asRecord(running);
  return {
    ...rendered,
    resource: { ...rendered.resource, spec: { ...protectedFields, ...omitUndefined({ helperTemplate }) } },
  };
};

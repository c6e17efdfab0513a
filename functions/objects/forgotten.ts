/**
 * Finds the objects of a cluster that Crossplane no longer knows. Its only record is `spec.crossplane.resourceRefs`,
 * which `kubectl replace` erases, and from which it removes an object as soon as it has requested its deletion.
 *
 * The first step looks up what is missing from the observed state, and every step then sees it there. The last step
 * returns what is no longer desired once more, so that Crossplane records it and deletes it at the next call.
 */
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { API_VERSION, externalServiceName, GROUP, LABELS } from '../../api/names.ts';
import { belongsToCluster, KEY_ANNOTATION } from '../../api/ownership.ts';
import { annotationsOf, asRecord } from '../composing/cluster.ts';
import { isNonEmptyString, observedQuorum, QUORUM_KEY, UNSETTLED_SECONDS } from '../composing/cluster-state.ts';
import type {
  Compose,
  Resource,
  ResourceSelector,
  RunFunctionRequest,
  RunFunctionResponse,
} from '../composing/protocol.ts';
import { unchanged } from '../composing/refused-objects.ts';
import { isDeleting } from '../composing/slots.ts';
import { composedObjects, idOf } from './composed.ts';

/** Pipeline context key for the forgotten objects, by their keys in the Composition. */
const FORGOTTEN_KEY = `${GROUP}/forgotten`;

type Objects = { readonly [key: string]: Resource };

const metadataOf = (object: object | undefined): ObjectMeta => asRecord(asRecord(object).metadata);

const lookups = (request: RunFunctionRequest): Record<string, ResourceSelector> => {
  const composite = request.observed?.composite?.resource;
  const { name: cluster, namespace } = metadataOf(composite);
  if (!isNonEmptyString(cluster) || !isNonEmptyString(namespace)) return {};
  const observed = new Set(Object.values(request.observed?.resources ?? {}).map(({ resource }) => idOf(resource)));
  const hasLostReferences =
    observedQuorum(request) === undefined && asRecord(asRecord(composite).status).phase !== undefined;
  const byName = composedObjects(cluster)
    // A lookup makes Crossplane cache the whole kind, and EndpointSlices are numerous and change all the time.
    .filter(({ kind, name }) => !observed.has(`${kind}/${name}`) && (kind !== 'EndpointSlice' || hasLostReferences))
    .map(({ name, ...type }) => [`${type.kind}/${name}`, { ...type, namespace, matchName: name }]);
  const members = {
    apiVersion: API_VERSION,
    kind: 'EtcdMember',
    namespace,
    matchLabels: { [LABELS.cluster]: cluster },
  };
  return { ...Object.fromEntries(byName), ...(hasLostReferences && { members }) };
};

/**
 * Orphans are left alone, because they may be all that remains of a cluster's data and keys. The external Service is the
 * exception: it would stay open whatever the reapplied cluster does to its protection.
 */
const isOwn = (request: RunFunctionRequest, object: object): boolean => {
  const { name: cluster = '', uid } = metadataOf(request.observed?.composite?.resource);
  const owner = metadataOf(object).ownerReferences?.find(({ controller }) => controller === true);
  return owner === undefined
    ? idOf(object) === `Service/${externalServiceName(cluster)}` && belongsToCluster(metadataOf(object), cluster)
    : owner.uid === uid;
};

const forgottenObjects = (request: RunFunctionRequest): Objects =>
  asRecord(request.context?.[FORGOTTEN_KEY]) as Objects;

/** The request with the forgotten objects in its observed state. */
export const withForgotten = (request: RunFunctionRequest): RunFunctionRequest => ({
  ...request,
  observed: { ...request.observed, resources: { ...forgottenObjects(request), ...request.observed?.resources } },
});

/** Runs the first step, and adds the lookups and their results to its response. */
export const findForgotten = (request: RunFunctionRequest, step: Compose): RunFunctionResponse => {
  const required = lookups(request);
  const found = Object.keys(required)
    .flatMap((name) => request.requiredResources?.[name] ?? [])
    .flatMap(({ resource }) => {
      const key = annotationsOf(resource)[KEY_ANNOTATION];
      const isForgotten = isNonEmptyString(key) && request.observed?.resources?.[key] === undefined;
      return resource !== undefined && isForgotten && isOwn(request, resource) ? [[key, { resource }]] : [];
    });
  // Crossplane passes the context from one call of a step to the next.
  const { [FORGOTTEN_KEY]: _, ...others } = request.context ?? {};
  const context = found.length === 0 ? others : { ...others, [FORGOTTEN_KEY]: Object.fromEntries(found) };
  const response = step(withForgotten({ ...request, context }));
  if (response.requirements === undefined) return response;
  return { ...response, requirements: { resources: { ...response.requirements.resources, ...required } } };
};

/** Adds the forgotten objects that no step has returned. A new cluster that is rejected adopts nothing. */
export const handBackForgotten = (request: RunFunctionRequest, response: RunFunctionResponse): RunFunctionResponse => {
  const desired = response.desired?.resources ?? {};
  const left = Object.entries(forgottenObjects(request)).flatMap(([key, { resource }]) =>
    resource === undefined || key in desired || isDeleting(resource)
      ? []
      : [[key, unchanged({ resource, ready: 'True' }, resource)]],
  );
  if (left.length === 0 || desired[QUORUM_KEY] === undefined) return response;
  return {
    ...response,
    desired: { ...response.desired, resources: { ...desired, ...Object.fromEntries(left) } },
    ttlSeconds: UNSETTLED_SECONDS,
  };
};

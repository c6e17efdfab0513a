/**
 * Names the fields that somebody else has added to a composed object. Server-side apply takes back changes to the fields
 * that the function sets, but keeps all others. They are not removed, because a cloud's controller may need them, and
 * removing one such as `loadBalancerSourceRanges` would widen access.
 */
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import { asRecord } from '../composing/cluster.ts';
import { hasOutdatedConditions } from '../composing/conditions.ts';
import type { RunFunctionRequest, RunFunctionResponse } from '../composing/protocol.ts';
import { composedObjects, idOf } from './composed.ts';

type AddedFields = NonNullable<EtcdClusterStatus['addedFields']>;

/** The controller and Crossplane add to the specs of these kinds, and an admission policy keeps users from it. */
const GUARDED_KINDS = ['EtcdQuorum', 'EtcdCertificateSet'];

const NOT_CONTENT = ['apiVersion', 'kind', 'metadata', 'status'];

/** What the API server or a cloud's webhook chooses for a Service. */
const ASSIGNED = ['clusterIP', 'clusterIPs', 'ipFamilies', 'healthCheckNodePort', 'loadBalancerClass'].map(
  (field) => `spec.${field}`,
);

const DEFAULTS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['spec.allocateLoadBalancerNodePorts', true],
  ['spec.externalTrafficPolicy', 'Cluster'],
  ['spec.internalTrafficPolicy', 'Cluster'],
  ['spec.ipFamilyPolicy', 'SingleStack'],
  ['spec.sessionAffinity', 'None'],
]);

/** A ConfigMap can have any number of keys. */
const MAX_FIELDS = 16;

const addedPaths = (observed: unknown, desired: unknown, path: string): string[] => {
  if (desired === undefined) return ASSIGNED.includes(path) || DEFAULTS.get(path) === observed ? [] : [path];
  if (Array.isArray(observed)) return Array.isArray(desired) && observed.length > desired.length ? [path] : [];
  return Object.entries(asRecord(observed)).flatMap(([field, value]) =>
    addedPaths(value, asRecord(desired)[field], `${path}.${field}`),
  );
};

const findAddedFields = (request: RunFunctionRequest, { desired }: RunFunctionResponse): AddedFields => {
  const composite = request.observed?.composite?.resource;
  // The objects still have the fields that the user has just removed from the EtcdCluster.
  if (hasOutdatedConditions(composite)) return (asRecord(asRecord(composite).status).addedFields ?? []) as AddedFields;
  const checked = composedObjects(String(asRecord(asRecord(composite).metadata).name))
    .filter(({ kind }) => !GUARDED_KINDS.includes(kind))
    .map(({ kind, name }) => `${kind}/${name}`);
  return Object.entries(desired?.resources ?? {})
    .flatMap(([key, { resource }]) => {
      const object = idOf(resource);
      if (!checked.includes(object)) return [];
      const fields = Object.entries(asRecord(request.observed?.resources?.[key]?.resource))
        .filter(([field]) => !NOT_CONTENT.includes(field))
        .flatMap(([field, value]) => addedPaths(value, asRecord(resource)[field], field));
      return fields.length === 0 ? [] : [{ object, fields: fields.toSorted().slice(0, MAX_FIELDS) }];
    })
    .toSorted((a, b) => (a.object < b.object ? -1 : 1));
};

/** Only the last step knows which fields the policies and custom steps set. */
export const withAddedFields = (request: RunFunctionRequest, response: RunFunctionResponse): RunFunctionResponse => {
  const composite = response.desired?.composite;
  const addedFields = findAddedFields(request, response);
  if (composite?.resource === undefined || addedFields.length === 0) return response;
  const status = { ...asRecord(asRecord(composite.resource).status), addedFields };
  return {
    ...response,
    desired: { ...response.desired, composite: { ...composite, resource: { ...composite.resource, status } } },
  };
};

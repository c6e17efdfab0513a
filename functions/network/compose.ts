/** The `Network` step composes the headless peer Service, the client and external Services and the NetworkPolicy. */

import type { Service } from 'kubernetes-types/core/v1.js';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import {
  adoptedVoterSelector,
  clientServiceName,
  clusterLabels,
  PORTS,
  peerServiceName,
  voterSelector,
} from '../../api/names.ts';
import { PEER_KEY, peerServiceSpec } from '../../api/peer-service.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { acceptSpec } from '../composing/accepted.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import { type Cluster, formatValue, parseCluster, RenderError } from '../composing/cluster.ts';
import { isNonEmptyString, observedQuorum, ttlSeconds } from '../composing/cluster-state.ts';
import { needsDefaultPolicy, POLICY_KEY } from '../composing/network-access.ts';
import type { Compose, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { type Contribution, handleRenderErrors, respond } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { checkRenderVersion, stepInput } from '../composing/step-input.ts';
import { composeExternalService } from './external-service.ts';
import { defaultNetworkPolicy, networkPolicy, POLICIES_REQUIRED, policiesRequirement } from './network-policy.ts';
import { oldNames } from './old-names.ts';

export const CLIENT_KEY = 'client-service';
export const OLD_NAMES_KEY = 'old-names';

export const composeNetwork: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const cluster = parseCluster(request);
  const policy = composePolicy(request, acceptSpec(request, cluster).etcdCluster);
  const external = composeExternalService(request, cluster);
  const client = observedResource(request, CLIENT_KEY);
  const names = oldNames(request, cluster, client, observedResource(request, OLD_NAMES_KEY));
  const required = { ...external.requirements?.resources, ...policy.requirements?.resources };
  return respond(request, {
    ...external,
    resources: {
      ...external.resources,
      [PEER_KEY]: readyIfExists(request, PEER_KEY, peerService(cluster)),
      [CLIENT_KEY]: readyIfExists(
        request,
        CLIENT_KEY,
        clientService(cluster, clientSelector(request, cluster), client !== undefined),
      ),
      ...(names && { [OLD_NAMES_KEY]: readyIfExists(request, OLD_NAMES_KEY, names) }),
      ...policy.resources,
    },
    ...(Object.keys(required).length > 0 && { requirements: { resources: required } }),
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

const composePolicy = (request: RunFunctionRequest, cluster: Cluster): Contribution => {
  const composed = (policy: NetworkPolicy): Contribution => ({
    resources: { [POLICY_KEY]: readyIfExists(request, POLICY_KEY, policy) },
  });
  const sources = cluster.spec.networkPolicy;
  if (sources !== undefined) return composed(networkPolicy(cluster, sources, runtimeNamespace(request)));
  if (!needsDefaultPolicy(request, cluster)) return {};
  return {
    ...composed(defaultNetworkPolicy(request, cluster, runtimeNamespace(request))),
    requirements: { resources: { [POLICIES_REQUIRED]: policiesRequirement(cluster) } },
  };
};

const observedResource = (request: RunFunctionRequest, key: string): object | undefined =>
  request.observed?.resources?.[key]?.resource;

/** These kinds are ready as soon as they exist. */
const readyIfExists = (
  request: RunFunctionRequest,
  key: string,
  resource: Service | NetworkPolicy | EndpointSlice,
): Resource => {
  const observed = observedResource(request, key);
  return { resource, ready: observed !== undefined && !isDeleting(observed) ? 'True' : 'False' };
};

/** The namespace in which deploy/ installs the controller. */
const RUNTIME_NAMESPACE = 'etcd-operator-system';

/** With the wrong namespace, the NetworkPolicy would block the controller from reaching the members. */
const runtimeNamespace = (request: RunFunctionRequest): string => {
  const namespace = stepInput(request).runtimeNamespace ?? RUNTIME_NAMESPACE;
  if (isNonEmptyString(namespace)) return namespace;
  throw new RenderError(
    `the step's input.runtimeNamespace is ${formatValue(namespace)}; set it to the namespace of the etcd-operator-runtime Deployment`,
  );
};

const peerService = (cluster: Cluster): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: peerServiceName(cluster.name),
    namespace: cluster.namespace,
    ...buildMetadata(cluster, clusterLabels(cluster.name)),
  },
  spec: peerServiceSpec(cluster.name),
});

const clientSelector = (request: RunFunctionRequest, { name, spec }: Cluster): Record<string, string> =>
  (spec.takeover?.statefulSet ?? observedQuorum(request)?.status?.takingOver?.statefulSet) === undefined
    ? voterSelector(name)
    : adoptedVoterSelector(name);

/** API servers before 1.34 only accept PreferClose, the older name of PreferSameZone. Later versions accept both. */
const trafficDistribution = ({ spec }: Cluster): string | undefined => {
  const requested = spec.clientService?.trafficDistribution;
  return requested === 'PreferSameZone' ? 'PreferClose' : requested;
};

/**
 * API servers before 1.34 reject a Service with PreferSameNode, and single-stack clusters one with RequireDualStack.
 * These fields are therefore only added once the Service exists, so that clients get a Service either way.
 */
const clientService = (cluster: Cluster, selector: Record<string, string>, exists: boolean): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: clientServiceName(cluster.name),
    namespace: cluster.namespace,
    ...buildMetadata(cluster, clusterLabels(cluster.name)),
  },
  spec: {
    type: 'ClusterIP',
    selector,
    ports: [{ name: 'client', port: PORTS.client, targetPort: PORTS.client, protocol: 'TCP' }],
    ...(exists && omitUndefined({ ...cluster.spec.clientService, trafficDistribution: trafficDistribution(cluster) })),
  },
});

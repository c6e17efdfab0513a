/**
 * Composes the Service for `spec.externalService`. It is created once the members are observed to be protected. If they
 * no longer are, it closes by selecting no Pod, because deleting it would release its address and node port.
 */
import type { Service } from 'kubernetes-types/core/v1.js';
import type { EtcdClusterExternalService } from '../../api/generated/etcdcluster.gen.ts';
import {
  ANNOTATIONS,
  clusterLabels,
  externalServiceName,
  LABELS,
  PORTS,
  ROLE_NONE,
  voterSelector,
} from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { fingerprint } from '../../api/util/fingerprint.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { sortedJson } from '../../api/util/sorted-json.ts';
import { acceptSpec } from '../composing/accepted.ts';
import { buildMetadata, withoutReservedKeys } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster } from '../composing/cluster.ts';
import { hasObservedGeneration, observedQuorum } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import {
  EXTERNAL_SERVICE_KEY,
  externalEndpoint,
  isOpen,
  isProtected,
  loadBalancerAddresses,
  mayRoute,
  observedExternalService,
  UNPROTECTED,
} from '../composing/external-access.ts';
import type { Condition, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { refusalMessages } from '../composing/refused-objects.ts';
import type { Contribution } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { addedUsage, exhaustedQuota, QUOTAS_REQUIRED, quotasRequirement } from './service-quota.ts';

type Selector = Record<string, string>;

const closedSelector = ({ name }: Cluster): Selector => ({ ...voterSelector(name), [LABELS.role]: ROLE_NONE });

export const composeExternalService = (request: RunFunctionRequest, requested: Cluster): Contribution => {
  if (requested.spec.externalService === undefined) return remove(request, requested, undefined);
  const { etcdCluster: cluster } = acceptSpec(request, requested);
  const spec = cluster.spec.externalService;
  if (spec === undefined) return remove(request, cluster, condition('False', UNPROTECTED.reason, UNPROTECTED.message));
  const observed = observedExternalService(request);
  const open = shouldBeOpen(request, cluster);
  if (!open && observed === undefined) return { conditions: [CLOSED] };
  const selector = open ? voterSelector(cluster.name) : closedSelector(cluster);
  const desired = renderService(cluster, spec, selector);
  const added = addedUsage(desired, observed);
  const quota = exhaustedQuota(request, added);
  const applied = quota === undefined ? desired : observed && unchangedService(observed, selector);
  const rejected =
    quota === undefined
      ? undefined
      : condition('False', 'ExternalServiceRejected', `${quota}. Raise the quota, or change spec.externalService.`);
  return {
    ...asResources(applied),
    ...omitUndefined({ composite: observed && withStatus(request, cluster, observed) }),
    // Only while needed, because Crossplane watches required resources, and a quota changes with every Pod.
    ...(added.length === 0 ? {} : { requirements: { resources: { [QUOTAS_REQUIRED]: quotasRequirement(cluster) } } }),
    conditions: [open ? (rejected ?? openCondition(request, cluster, desired)) : CLOSED],
  };
};

/**
 * Opening takes a current report from the controller, but a missing one does not disconnect clients. It does not take
 * ready members, because the load balancer may be what opens their readiness gates.
 */
const shouldBeOpen = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = observedQuorum(request);
  const reported = isProtected(request, cluster);
  return isOpen(observedExternalService(request))
    ? reported !== false
    : reported === true && hasObservedGeneration(quorum) && quorum?.status?.clusterID !== undefined;
};

/** Closes the Service before it is deleted, because it keeps routing for as long as its load balancer's finalizer stays. */
const remove = (request: RunFunctionRequest, cluster: Cluster, refusal: Condition | undefined): Contribution => {
  const observed = observedExternalService(request);
  // Crossplane keeps a condition that no step returns any more, so its last value has to be overwritten.
  const wasReported = findCondition(request.observed?.composite?.resource, 'ExternalServiceReady') !== undefined;
  const stillExists = `spec.externalService was removed, but Service ${externalServiceName(cluster.name)} still exists.`;
  const pending = observed && condition('Unknown', 'RemovalPending', stillExists);
  const reported = refusal ?? pending ?? (wasReported ? NOT_CONFIGURED : undefined);
  return {
    ...asResources(observed && mayRoute(observed) ? unchangedService(observed, closedSelector(cluster)) : undefined),
    ...omitUndefined({ conditions: reported && [reported] }),
  };
};

/** Always ready, because the cluster works without it. ExternalServiceReady reports its state. */
const asResources = (resource: Service | undefined): Contribution =>
  resource === undefined ? {} : { resources: { [EXTERNAL_SERVICE_KEY]: { resource, ready: 'True' } } };

const renderService = (cluster: Cluster, spec: EtcdClusterExternalService, selector: Selector): Service => {
  const { type, nodePort, loadBalancerClass, loadBalancerSourceRanges, externalTrafficPolicy, ipFamilyPolicy } = spec;
  const { labels, annotations } = buildMetadata(cluster, clusterLabels(cluster.name));
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: externalServiceName(cluster.name),
      namespace: cluster.namespace,
      labels,
      annotations: {
        ...annotations,
        ...withoutReservedKeys(spec.annotations),
        // Shows whether the API server has accepted this spec, whatever policies and webhooks have changed in it.
        [ANNOTATIONS.specHash]: fingerprint(sortedJson(spec)),
      },
    },
    spec: {
      type,
      selector,
      ports: [
        {
          name: 'client',
          port: PORTS.client,
          targetPort: PORTS.client,
          protocol: 'TCP',
          ...omitUndefined({ nodePort }),
        },
      ],
      ...omitUndefined({ loadBalancerClass, loadBalancerSourceRanges, externalTrafficPolicy, ipFamilyPolicy }),
    },
  };
};

/** The observed Service with this selector. Server-side apply would remove any field that is left out. */
export const unchangedService = ({ metadata = {}, spec }: Service, selector: Selector): Service => {
  const { name, namespace, labels, annotations } = metadata;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: omitUndefined({ name, namespace, labels, annotations }),
    spec: { ...spec, selector },
  };
};

const withStatus = (request: RunFunctionRequest, cluster: Cluster, service: Service): Resource => {
  const before = asRecord(request.desired?.composite?.resource);
  const addresses = loadBalancerAddresses(service);
  const external = omitUndefined({
    name: externalServiceName(cluster.name),
    endpoint: externalEndpoint(request, cluster),
    addresses: addresses.length === 0 ? undefined : addresses,
  });
  return { resource: { ...before, status: { ...asRecord(before.status), external } } };
};

const condition = (status: Condition['status'], reason: Reason, message: string): Condition => ({
  type: 'ExternalServiceReady',
  status,
  reason,
  message,
});

const NOT_CONFIGURED = condition('Unknown', 'ExternalServiceNotConfigured', 'spec.externalService was removed.');

const CLOSED = condition(
  'False',
  'ExternalServiceClosed',
  'Waiting for the operator to verify that members enforce mutual TLS or authentication.',
);

const specHash = ({ metadata }: Service): string | undefined => metadata?.annotations?.[ANNOTATIONS.specHash];

/** The first thing that keeps external clients from connecting to a Service that should be open. */
const openCondition = (request: RunFunctionRequest, cluster: Cluster, desired: Service): Condition => {
  const service = `Service ${externalServiceName(cluster.name)}`;
  const observed = observedExternalService(request);
  if (observed === undefined || isDeleting(observed) || !isOpen(observed) || specHash(observed) !== specHash(desired)) {
    const refusal = refusalMessages(request).get(EXTERNAL_SERVICE_KEY);
    return refusal !== undefined
      ? condition('False', 'ExternalServiceRejected', `The API server refuses ${service}: ${refusal}.`)
      : condition('False', 'ExternalServicePending', `Waiting for Crossplane to apply ${service}.`);
  }
  const endpoint = externalEndpoint(request, cluster);
  if (endpoint === undefined) {
    const message = `${service} has no address yet; if this persists, check its Events and the load balancer controller.`;
    return condition('False', 'ExternalServicePending', message);
  }
  const quorum = observedQuorum(request);
  const missing = quorum?.status?.externalAccess?.missingNames;
  const isCurrent =
    equalJson(quorum?.spec?.externalNames, cluster.spec.externalService?.names) && hasObservedGeneration(quorum);
  if (missing === undefined || !isCurrent) {
    return condition('Unknown', 'NotReported', 'Waiting for the operator to check the server certificate.');
  }
  if (missing.length > 0) {
    const secret = cluster.spec.tls?.client?.serverSecretRef?.name;
    const fix =
      secret === undefined
        ? 'if this persists, see the Accepted and CertificatesValid conditions'
        : `reissue the one in Secret ${secret} with these names`;
    return condition(
      'False',
      'ExternalNameMissing',
      `The server certificate is not valid for ${missing.join(', ')}; ${fix}.`,
    );
  }
  const { networkPolicy } = cluster.spec;
  // Unknown, because a load balancer may consist of Pods that a selector admits.
  if (networkPolicy !== undefined && !networkPolicy.clients?.some(({ ipBlock }) => ipBlock !== undefined)) {
    const message =
      'spec.networkPolicy.clients has no ipBlock, so it probably blocks external clients; add their addresses.';
    return condition('Unknown', 'ExternalClientsNotAllowed', message);
  }
  return condition('True', 'ExternalServiceReady', `${service} routes ${endpoint} to the members.`);
};

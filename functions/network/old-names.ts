/**
 * Keeps the DNS names of a StatefulSet's Pods working after a takeover has replaced them. An additional EndpointSlice of
 * the StatefulSet's headless Service points them at the client Service.
 */
import type { Service } from 'kubernetes-types/core/v1.js';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import { clusterLabels, memberName, OLD_NAMES_MANAGER, PORTS } from '../../api/names.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import { isNonEmptyString, observedQuorum } from '../composing/cluster-state.ts';
import { isConditionTrue } from '../composing/conditions.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';

export const oldNamesSliceName = (cluster: string): string => `${cluster}-old-names`;

/**
 * The Pods that no longer exist. The remaining old members still need their names to reach each other.
 *
 * A record that was lost with the EtcdQuorum is written again with only the members that remain, or not at all if none
 * does. `spec.replicas` then stands in for the original size.
 */
const departedPods = (request: RunFunctionRequest, { spec: { takeover }, replicas }: Cluster): string[] => {
  const quorum = observedQuorum(request);
  const { takingOver, bootstrap } = quorum?.status ?? {};
  const names = (statefulSet: string, size: number): string[] =>
    Array.from({ length: size }, (_, ordinal) => memberName(statefulSet, ordinal));
  if (takingOver === undefined) {
    const isComplete = takeover?.clusterID !== undefined && bootstrap === undefined && isConditionTrue(quorum, 'Ready');
    return isComplete && takeover.statefulSet !== undefined ? names(takeover.statefulSet, replicas) : [];
  }
  const { statefulSet, size } = takingOver;
  if (statefulSet === undefined) return [];
  return names(statefulSet.name, statefulSet.replicas === 0 ? Math.max(size, replicas) : size).slice(
    statefulSet.replicas,
  );
};

/** Names that are already published stay so, because the EtcdQuorum may have lost its status. */
export const oldNames = (
  request: RunFunctionRequest,
  cluster: Cluster,
  clientService: Service | undefined,
  observed: Partial<EndpointSlice> | undefined,
): EndpointSlice | undefined => {
  const { statefulSet, service } = cluster.spec.takeover ?? {};
  if (statefulSet === undefined || service === undefined) return undefined;
  const published = observed?.endpoints ?? [];
  const address = clientService?.spec?.clusterIP ?? published[0]?.addresses[0];
  const hostnames = new Set([
    ...published.flatMap(({ hostname }) => hostname ?? []),
    ...departedPods(request, cluster),
  ]);
  if (!isNonEmptyString(address) || hostnames.size === 0) return undefined;
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: oldNamesSliceName(cluster.name),
      namespace: cluster.namespace,
      ...buildMetadata(cluster, {
        ...clusterLabels(cluster.name),
        'kubernetes.io/service-name': service,
        'endpointslice.kubernetes.io/managed-by': OLD_NAMES_MANAGER,
        // Makes kube-proxy ignore the slice, which is only for DNS.
        'service.kubernetes.io/headless': '',
      }),
    },
    addressType: address.includes(':') ? 'IPv6' : 'IPv4',
    ports: [{ name: 'client', port: PORTS.client, protocol: 'TCP' }],
    endpoints: [...hostnames]
      .toSorted()
      .map((hostname) => ({ hostname, addresses: [address], conditions: { ready: true } })),
  };
};

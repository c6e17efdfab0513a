/** Composes the NetworkPolicy: the one that `spec.networkPolicy` describes, or the default one. */
import type {
  NetworkPolicy,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicySpec,
} from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterNetworkPolicy } from '../../api/generated/etcdcluster.gen.ts';
import {
  clusterLabels,
  LABELS,
  memberSelector,
  networkPolicyName,
  PORTS,
  snapshotSelector,
  voterSelector,
} from '../../api/names.ts';
import { EVERYONE, includesEveryone, restrictsIngress } from '../../api/network-access.ts';
import { belongsToCluster } from '../../api/ownership.ts';
import { buildMetadata, buildPodMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import type { ResourceSelector, RunFunctionRequest } from '../composing/protocol.ts';
import { activeMembers } from '../composing/slots.ts';

export const POLICIES_REQUIRED = 'network-policies';

export const policiesRequirement = ({ namespace }: Cluster): ResourceSelector => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  ...(namespace === '' ? {} : { namespace }),
});

/** Allows these sources to reach these ports. Returns no rule without sources, because an empty `from` allows all. */
const allow = (from: readonly NetworkPolicyPeer[], ...numbers: number[]): NetworkPolicyIngressRule[] => {
  const ports = numbers.map((port) => ({ port, protocol: 'TCP' }));
  // With Cilium, neither a selector nor an address range matches a client on a node's network.
  if (includesEveryone(from)) return [{ ports }];
  return from.length === 0 ? [] : [{ from: [...from], ports }];
};

/** Kubernetes sets this label on every namespace and does not allow it to be changed. */
const inNamespace = (name: string): NetworkPolicyPeer => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});

/** Applications in the cluster's namespace can read the connection ConfigMap and the client Secret. */
const OWN_NAMESPACE = { podSelector: {} };

/** The Pods of an adopted StatefulSet get the cluster's label, but keep their own application name. */
const peerSelector = ({ name, spec }: Cluster): Record<string, string> =>
  spec.takeover?.statefulSet === undefined ? memberSelector(name) : { [LABELS.cluster]: name };

/**
 * Old members may have any labels and ports, or run outside Kubernetes. Until the last one has left, admitting everyone
 * therefore means all ports.
 */
const duringTakeover = (
  { spec, status }: Cluster,
  clients: readonly NetworkPolicyPeer[],
): NetworkPolicyIngressRule[] =>
  spec.takeover !== undefined && status.oldMembers !== 0 && includesEveryone(clients) ? [{}] : [];

/** Kubelet probes need no rule, because a NetworkPolicy does not block traffic from the Pod's own node. */
const ingressRules = (
  cluster: Cluster,
  { clients = [OWN_NAMESPACE], metrics = [] }: EtcdClusterNetworkPolicy,
  runtimeNamespace: string,
): NetworkPolicyIngressRule[] => [
  ...allow([{ podSelector: { matchLabels: peerSelector(cluster) } }], PORTS.client, PORTS.peer),
  ...duringTakeover(cluster, clients),
  ...allow([inNamespace(runtimeNamespace)], PORTS.client, PORTS.metrics),
  // A CA rotation only completes once the controller has seen the new certificate on every peer port.
  ...allow(cluster.spec.tls?.peer === undefined ? [] : [inNamespace(runtimeNamespace)], PORTS.peer),
  ...allow([{ podSelector: { matchLabels: snapshotSelector(cluster.name) } }], PORTS.client),
  ...allow(clients, PORTS.client),
  ...allow(metrics, PORTS.metrics),
];

const policyObject = (cluster: Cluster, { podSelector, ingress = [] }: NetworkPolicySpec): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: {
    name: networkPolicyName(cluster.name),
    namespace: cluster.namespace,
    ...buildMetadata(cluster, clusterLabels(cluster.name)),
  },
  spec: { podSelector, policyTypes: ['Ingress'], ingress },
});

export const networkPolicy = (
  cluster: Cluster,
  sources: EtcdClusterNetworkPolicy,
  runtimeNamespace: string,
): NetworkPolicy =>
  policyObject(cluster, {
    podSelector: { matchLabels: memberSelector(cluster.name) },
    ingress: ingressRules(cluster, sources, runtimeNamespace),
  });

/** Whether the namespace has another NetworkPolicy that already decides who reaches the members. */
const isRestrictedByOthers = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const labels = {
    // An EtcdPolicy's patch may have added labels.
    ...activeMembers(request, cluster)[0]?.spec?.template?.metadata?.labels,
    ...buildPodMetadata(cluster, clusterLabels(cluster.name)).labels,
    ...voterSelector(cluster.name),
  };
  return (request.requiredResources?.[POLICIES_REQUIRED] ?? [])
    .map(({ resource }) => resource as NetworkPolicy)
    .some((policy) => !belongsToCluster(policy.metadata ?? {}, cluster.name) && restrictsIngress(policy, labels));
};

/**
 * Closes the members to other namespaces. Policies add up, so beside one that restricts the members already, it admits
 * only what the cluster itself needs.
 */
export const defaultNetworkPolicy = (
  request: RunFunctionRequest,
  cluster: Cluster,
  runtimeNamespace: string,
): NetworkPolicy =>
  policyObject(cluster, {
    podSelector: {
      matchLabels: memberSelector(cluster.name),
      // The Pods of cozystack/etcd-operator lack this label, and keep their clients while they wait for a takeover.
      matchExpressions: [{ key: LABELS.member, operator: 'Exists' }],
    },
    ingress: isRestrictedByOthers(request, cluster)
      ? ingressRules(cluster, { clients: [] }, runtimeNamespace)
      : // The first rule names no ports, because a service mesh or a sidecar may use its own.
        [{ from: [OWN_NAMESPACE, inNamespace(runtimeNamespace)] }, ...allow(EVERYONE, PORTS.metrics)],
  });

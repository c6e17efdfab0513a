/** Composes the NetworkPolicy for `spec.networkPolicy`. */
import type { NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer } from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterNetworkPolicy } from '../../api/generated/etcdcluster.gen.ts';
import { clusterLabels, LABELS, memberSelector, networkPolicyName, PORTS, snapshotSelector } from '../../api/names.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';

/** Allows these sources to reach these ports. Returns no rule without sources, because an empty `from` allows all. */
const allow = (from: readonly NetworkPolicyPeer[], ...ports: number[]): NetworkPolicyIngressRule[] =>
  from.length === 0 ? [] : [{ from: [...from], ports: ports.map((port) => ({ port, protocol: 'TCP' })) }];

/** Kubernetes sets this label on every namespace and does not allow it to be changed. */
const inNamespace = (name: string): NetworkPolicyPeer => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});

/** The Pods of an adopted StatefulSet get the cluster's label, but keep their own application name. */
const peerSelector = ({ name, spec }: Cluster): Record<string, string> =>
  spec.takeover?.statefulSet === undefined ? memberSelector(name) : { [LABELS.cluster]: name };

/** Kubelet probes need no rule, because a NetworkPolicy does not block traffic from the Pod's own node. */
export const networkPolicy = (
  cluster: Cluster,
  { clients, metrics = [] }: EtcdClusterNetworkPolicy,
  runtimeNamespace: string,
): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: {
    name: networkPolicyName(cluster.name),
    namespace: cluster.namespace,
    ...buildMetadata(cluster, clusterLabels(cluster.name)),
  },
  spec: {
    podSelector: { matchLabels: memberSelector(cluster.name) },
    policyTypes: ['Ingress'],
    ingress: [
      ...allow([{ podSelector: { matchLabels: peerSelector(cluster) } }], PORTS.client, PORTS.peer),
      ...allow([inNamespace(runtimeNamespace)], PORTS.client, PORTS.metrics),
      // A CA rotation only completes once the controller has seen the new certificate on every peer port.
      ...allow(cluster.spec.tls?.peer === undefined ? [] : [inNamespace(runtimeNamespace)], PORTS.peer),
      ...allow([{ podSelector: { matchLabels: snapshotSelector(cluster.name) } }], PORTS.client),
      // Clients default to this namespace, where applications can read the connection ConfigMap and client Secret.
      ...allow(clients ?? [{ podSelector: {} }], PORTS.client),
      ...allow(metrics, PORTS.metrics),
    ],
  },
});

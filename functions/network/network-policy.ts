/** Makes the NetworkPolicy of a claim with `networkPolicy`. */
import type { NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer } from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterNetworkPolicy } from '../../api/generated/etcdcluster.gen.ts';
import { clusterLabels, memberSelector, networkPolicyName, PORTS, snapshotSelector } from '../../api/names.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';

/** Allows these callers to connect to these ports. No rule without callers: an empty `from` would allow every caller. */
const allow = (from: readonly NetworkPolicyPeer[], ...ports: number[]): NetworkPolicyIngressRule[] =>
  from.length === 0 ? [] : [{ from: [...from], ports: ports.map((port) => ({ port, protocol: 'TCP' })) }];

/** Kubernetes gives every namespace this label, and only this value. */
const inNamespace = (name: string): NetworkPolicyPeer => ({
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
});

/** The kubelet's probes need no rule: a NetworkPolicy does not apply to the node of a Pod. */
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
    ...metadataWith(cluster, clusterLabels(cluster.name)),
  },
  spec: {
    podSelector: { matchLabels: memberSelector(cluster.name) },
    policyTypes: ['Ingress'],
    ingress: [
      ...allow([{ podSelector: { matchLabels: memberSelector(cluster.name) } }], PORTS.client, PORTS.peer),
      ...allow([inNamespace(runtimeNamespace)], PORTS.client, PORTS.metrics),
      // A CA change ends only after the runtime has seen the new certificate on each peer port.
      ...allow(cluster.spec.tls?.peer === undefined ? [] : [inNamespace(runtimeNamespace)], PORTS.peer),
      ...allow([{ podSelector: { matchLabels: snapshotSelector(cluster.name) } }], PORTS.client),
      // Applications read the ConfigMap and the Secret for clients, which are in this namespace. So by default they are here.
      ...allow(clients ?? [{ podSelector: {} }], PORTS.client),
      ...allow(metrics, PORTS.metrics),
    ],
  },
});

import { join } from 'node:path';
import type { Daemon } from './processes.ts';

/**
 * The state directory of the running cluster. It is independent of the cache, because a machine has only one bridge,
 * address range and cgroup for the cluster, whichever cache is in use.
 */
export const stateDirectory = '/var/lib/etcd-operator-cluster';

/** The network bridge. The nodes have the addresses 10.89.0.11 to .13, their Pods 10.244.1.0/24 to 10.244.3.0/24. */
export const bridge = 'etcdop0';
export const hostAddress = '10.89.0.1';
export const apiServerPort = 6443;
export const registryAddress = `${hostAddress}:5000`;

/**
 * Whether Kubernetes has only IPv6: for the API server, Nodes, Pods and Services. The nodes' container runtimes still
 * pull images over the IPv4 addresses above, which Pods cannot reach.
 */
export const isIPv6 = process.env.ETCD_OPERATOR_IPV6 === '1';

export const hostIPv6 = 'fd89::1';
/** The address at which Pods reach this machine. */
export const hostIP = isIPv6 ? hostIPv6 : hostAddress;
/** Crossplane needs a name with a dot, and uses plain HTTP for this domain. */
export const registryForPods = isIPv6 ? 'registry.localhost:5000' : registryAddress;
export const podNetwork = isIPv6 ? 'fd89:244::/32' : '10.244.0.0/16';
export const serviceNetwork = isIPv6 ? 'fd89:96::/112' : '10.96.0.0/16';
export const serviceAddress = (host: number): string => (isIPv6 ? `fd89:96::${host}` : `10.96.0.${host}`);
export const dnsAddress = serviceAddress(10);

/** The control group that contains the groups of all nodes. */
export const controlGroup = 'etcd-operator';

export const nodeNames = ['n1', 'n2', 'n3'] as const;
export type NodeName = (typeof nodeNames)[number];

export function isNodeName(name: string): name is NodeName {
  return (nodeNames as readonly string[]).includes(name);
}

function nodeIndex(node: NodeName): number {
  return nodeNames.indexOf(node) + 1;
}

export function nodeAddress(node: NodeName): string {
  return `10.89.0.${10 + nodeIndex(node)}`;
}

/** The address of the Node object. */
export function nodeIP(node: NodeName): string {
  return isIPv6 ? `fd89::${10 + nodeIndex(node)}` : nodeAddress(node);
}

export function podSubnet(node: NodeName): string {
  return isIPv6 ? `fd89:244:${nodeIndex(node)}::/64` : `10.244.${nodeIndex(node)}.0/24`;
}

/** The name of the host's end of a node's veth pair. */
export function vethName(node: NodeName): string {
  return `etcdop-${node}`;
}

export const pkiDirectory = join(stateDirectory, 'pki');
export const configDirectory = join(stateDirectory, 'config');
export const adminKubeconfig = join(configDirectory, 'admin.kubeconfig');

export const nodeDisks = join(stateDirectory, 'nodes');

/** The directory that acts as a node's disk, with the image store, the volumes and the kubelet's directory. */
export function nodeDisk(node: NodeName): string {
  return join(nodeDisks, node);
}

/**
 * The path at which each node sees its own disk. It is the same on all nodes, so they can share one configuration and a
 * volume path can never refer to another node's data.
 */
export const diskInNode = join(stateDirectory, 'node');

/** The socket is on the node's disk, because the host cannot see the node's /run. */
export const containerdSocketInNode = join(diskInNode, 'containerd.sock');

export function containerdSocket(node: NodeName): string {
  return join(nodeDisk(node), 'containerd.sock');
}

export function daemon(name: string): Daemon {
  return {
    name,
    pidFile: join(stateDirectory, 'processes', `${name}.json`),
    logFile: join(stateDirectory, 'log', `${name}.log`),
  };
}

/** The provisioner name by which the StorageClass refers to `local-volumes.ts`. */
export const provisioner = 'etcd-operator.test/local-volumes';

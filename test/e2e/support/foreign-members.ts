/**
 * Creates a cluster as a stopped cozystack/etcd-operator leaves it. Each member has an EtcdMember, a Pod and a volume
 * with that operator's names, labels, owners and finalizer. The etcd flags are simplified.
 */

import { API_VERSION, GROUP, LABELS, PORTS, ROLE_VOTER } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { retryDuringStartup } from '../../tools/cluster/admission.ts';
import { VERSION } from './etcd-cluster.ts';
import { allKinds, restrictedContainer, restrictedPod, type TestNamespace } from './namespace.ts';

const FINALIZER = `${GROUP}/member-cleanup`;
const TOKENS = ['bq7zk', 'n4dwp', 'x7k2p'];

type Owner = { readonly kind: string; readonly name: string; readonly uid: string };

const ownedBy = (owner: Owner): object[] => [
  { apiVersion: API_VERSION, ...owner, controller: true, blockOwnerDeletion: true },
];

const labelsOf = (cluster: string): Record<string, string> => ({
  'app.kubernetes.io/name': 'etcd',
  'app.kubernetes.io/instance': cluster,
  'app.kubernetes.io/managed-by': 'etcd-operator',
  [LABELS.cluster]: cluster,
});

const service = (cluster: string, owner: Owner, headless: boolean): KubeObject =>
  ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: headless ? cluster : `${cluster}-client`,
      labels: labelsOf(cluster),
      ownerReferences: ownedBy(owner),
    },
    spec: {
      ...(headless ? { clusterIP: 'None', publishNotReadyAddresses: true } : {}),
      selector: { [LABELS.cluster]: cluster },
      ports: [{ name: 'client', port: PORTS.client }, ...(headless ? [{ name: 'peer', port: PORTS.peer }] : [])],
    },
  }) as KubeObject;

const etcdCommand = (cluster: string, namespace: string, member: string): string[] => {
  const at = (name: string, port: number): string => `http://${name}.${cluster}.${namespace}.svc:${port}`;
  return [
    'etcd',
    `--name=${member}`,
    '--data-dir=/var/lib/etcd',
    `--listen-client-urls=http://0.0.0.0:${PORTS.client}`,
    `--listen-peer-urls=http://0.0.0.0:${PORTS.peer}`,
    `--listen-metrics-urls=http://0.0.0.0:${PORTS.metrics}`,
    `--advertise-client-urls=${at(member, PORTS.client)}`,
    `--initial-advertise-peer-urls=${at(member, PORTS.peer)}`,
    `--initial-cluster=${TOKENS.map((token) => `${cluster}-${token}=${at(`${cluster}-${token}`, PORTS.peer)}`).join()}`,
    '--initial-cluster-state=new',
    `--initial-cluster-token=${cluster}`,
  ];
};

/** Creates the members for an existing EtcdCluster, and returns the Pod names. */
export const createForeignMembers = async (
  ns: TestNamespace,
  cluster: string,
  owner: Owner,
): Promise<readonly string[]> => {
  const names = TOKENS.map((token) => `${cluster}-${token}`);
  await ns.apply(service(cluster, owner, true), service(cluster, owner, false));
  for (const name of names) {
    const labels = { ...labelsOf(cluster), 'app.kubernetes.io/component': name };
    const slot = {
      apiVersion: API_VERSION,
      kind: 'EtcdMember',
      metadata: { name, labels, finalizers: [FINALIZER], ownerReferences: ownedBy(owner) },
      // Our EtcdMember CRD has replaced the other operator's, and requires these fields in new objects.
      spec: {
        clusterName: cluster,
        version: VERSION,
        storage: { medium: '', retention: 'Delete' },
        template: { metadata: {}, spec: {} },
      },
    };
    // The other operator would have created it before ours was installed. Our admission policy now lets only Crossplane
    // create one.
    await retryDuringStartup(() =>
      ns.kubectl(['apply', `--as=${OPERATOR_ACCOUNTS[0]}`, '-f', '-'], { input: JSON.stringify(slot) }),
    );
    const member = await ns.get(allKinds.etcdmembers, name);
    const ownerReferences = ownedBy({ kind: 'EtcdMember', name, uid: member?.metadata.uid ?? '' });
    await ns.apply(
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: `data-${name}`, labels, ownerReferences },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      } as KubeObject,
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, labels: { ...labels, [LABELS.role]: ROLE_VOTER }, ownerReferences },
        spec: {
          hostname: name,
          subdomain: cluster,
          automountServiceAccountToken: false,
          securityContext: restrictedPod,
          containers: [
            {
              name: 'etcd',
              image: `quay.io/coreos/etcd:v${VERSION}`,
              command: etcdCommand(cluster, ns.namespace, name),
              resources: { requests: { cpu: '100m' } },
              readinessProbe: { httpGet: { path: '/health', port: PORTS.metrics }, periodSeconds: 1 },
              securityContext: restrictedContainer,
              volumeMounts: [{ name: 'data', mountPath: '/var/lib/etcd' }],
            },
          ],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
        },
      } as KubeObject,
    );
  }
  return names;
};

/** Removes the finalizers, as the other operator would when a member is deleted. */
export const removeFinalizers = async (ns: TestNamespace, names: readonly string[]): Promise<void> => {
  for (const name of names) {
    await ns.kubectl(['patch', 'etcdmember', name, '--type=merge', '-p', '{"metadata":{"finalizers":null}}']);
  }
};

/** The steps of docs/guides/takeover.md. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { condition, getCluster } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { createForeignMembers } from './foreign-members.ts';
import type { TestNamespace } from './namespace.ts';

/** On a busy machine, adding or removing each member takes half a minute. */
export const TAKEOVER_WAIT = { deadlineMs: 600_000 };

export const edit = (ns: TestNamespace, name: string, takeover: object | null): Promise<string> =>
  ns.kubectl(['patch', 'etcdcluster', name, '--type=merge', '-p', JSON.stringify({ spec: { takeover } })]);

export const waitForConsentRequest = (ns: TestNamespace, name: string): ReturnType<typeof condition> =>
  condition(() => getCluster(ns, name), 'Stalled', { status: 'True', reason: 'TakeoverConsent' }, TAKEOVER_WAIT);

/** The cluster ID that the controller discovered, from the message that requests confirmation. */
export const discoveredClusterID = async (ns: TestNamespace, name: string): Promise<string> => {
  const stalled = await waitForConsentRequest(ns, name);
  return /clusterID to "([0-9a-f]+)"/.exec(stalled.message ?? '')?.[1] ?? '';
};

/**
 * Renews the Lease of cozystack/etcd-operator's predecessor as if it were still running. That operator acts only on
 * clusters whose Services have its label.
 */
export const startPredecessor = (ns: TestNamespace): Promise<void> =>
  ns.apply({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: '1b04a718.etcd.aenix.io' },
    spec: { holderIdentity: 'manager-0', renewTime: new Date().toISOString().replace('Z', '000Z') },
  } as KubeObject);

export const waitForOldMembers = async (ns: TestNamespace, name: string, count: number): Promise<void> => {
  await eventually(
    `${count} old members are left`,
    async () => {
      const { status } = await getCluster(ns, name);
      if (status?.oldMembers !== count) notYet(`${status?.oldMembers}`);
    },
    TAKEOVER_WAIT,
  );
};

export const routeToNewMembers = (ns: TestNamespace, service: string): Promise<string> => {
  const selector = { app: null, [LABELS.cluster]: 'prod', [LABELS.role]: ROLE_VOTER };
  return ns.kubectl(['patch', 'service', service, '-p', JSON.stringify({ spec: { selector } })]);
};

/**
 * Applies the EtcdCluster `prod`, paused for Crossplane, with ready members of cozystack/etcd-operator. Returns their
 * names.
 */
export const applyCozystackCluster = async (ns: TestNamespace, prod: EtcdCluster): Promise<readonly string[]> => {
  await ns.apply({ ...prod, metadata: { ...prod.metadata, annotations: { 'crossplane.io/paused': 'true' } } });
  const { metadata } = await getCluster(ns, 'prod');
  const names = await createForeignMembers(ns, 'prod', { kind: 'EtcdCluster', name: 'prod', uid: metadata.uid });
  await ns.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=300s'], { timeoutMs: 310_000 });
  return names;
};

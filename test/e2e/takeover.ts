/** The steps of docs/guides/migration.md. */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import type { KubeObject } from '../../runtime/ports/kube.ts';
import { clusterIn, condition } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { foreignMembers } from './foreign-members.ts';
import type { Place } from './place.ts';

/** On a busy machine, adding or removing each member takes half a minute. */
export const PATIENCE = { deadlineMs: 600_000 };

export const edit = (place: Place, name: string, takeover: object | null): Promise<string> =>
  place.kubectl(['patch', 'etcdcluster', name, '--type=merge', '-p', JSON.stringify({ spec: { takeover } })]);

export const untilAsked = (place: Place, name: string): ReturnType<typeof condition> =>
  condition(() => clusterIn(place, name), 'Stalled', { status: 'True', reason: 'TakeoverConsent' }, PATIENCE);

/** The cluster ID that the controller discovered, from the message that requests confirmation. */
export const foundID = async (place: Place, name: string): Promise<string> => {
  const asked = await untilAsked(place, name);
  return /clusterID to "([0-9a-f]+)"/.exec(asked.message ?? '')?.[1] ?? '';
};

/**
 * Renews the Lease of cozystack/etcd-operator's predecessor as if it were still running. That operator acts only on
 * clusters whose Services have its label.
 */
export const startPredecessor = (place: Place): Promise<void> =>
  place.apply({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: '1b04a718.etcd.aenix.io' },
    spec: { holderIdentity: 'manager-0', renewTime: new Date().toISOString().replace('Z', '000Z') },
  } as KubeObject);

export const oldMembersLeft = async (place: Place, name: string, count: number): Promise<void> => {
  await eventually(
    `${count} old members are left`,
    async () => {
      const { status } = await clusterIn(place, name);
      if (status?.oldMembers !== count) notYet(`${status?.oldMembers}`);
    },
    PATIENCE,
  );
};

export const leadToNewMembers = (place: Place, service: string): Promise<string> => {
  const selector = { app: null, [LABELS.cluster]: 'prod', [LABELS.role]: ROLE_VOTER };
  return place.kubectl(['patch', 'service', service, '-p', JSON.stringify({ spec: { selector } })]);
};

/**
 * Applies the EtcdCluster `prod`, paused for Crossplane, with ready members of cozystack/etcd-operator. Returns their
 * names.
 */
export const claimOfGoOperator = async (place: Place, prod: EtcdCluster): Promise<readonly string[]> => {
  await place.apply({ ...prod, metadata: { ...prod.metadata, annotations: { 'crossplane.io/paused': 'true' } } });
  const { metadata } = await clusterIn(place, 'prod');
  const names = await foreignMembers(place, 'prod', { kind: 'EtcdCluster', name: 'prod', uid: metadata.uid });
  await place.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=300s'], { timeoutMs: 310_000 });
  return names;
};

/** Injects the faults described in docs/runbooks/unexpected-members.md. */
import { LABELS, PORTS } from '../../../../api/names.ts';
import type { KubeObject } from '../../../../runtime/ports/kube.ts';
import { fillLog, put } from '../../../e2e/client.ts';
import { edit, etcdCluster, ready } from '../../../e2e/etcd-cluster.ts';
import { eventually } from '../../../e2e/eventually.ts';
import { askMember, oneCluster } from '../../../e2e/identity.ts';
import type { Place } from '../../../e2e/place.ts';
import { addressOf, type Faults, form, NOTHING, PATIENCE } from './scene.ts';

/** Retries because etcd rejects a new member until all others have been connected for five seconds. */
const addByHand = async (place: Place, host: string): Promise<unknown> => {
  const pod = await addressOf(place, 'demo-0');
  const member = { peerURLs: [`http://${host}:${PORTS.peer}`], isLearner: true };
  return eventually('etcd adds the member', () => askMember(place, pod, '/v3/cluster/member/add', member));
};

export const ofMembers: Faults = {
  'etcd lists an orphaned member': async ({ place, explains }) => {
    await form(place);
    await addByHand(place, `demo-7-abcde.demo.${place.namespace}.svc`);
    await oneCluster(place, 'demo', 3, PATIENCE);
    await explains(NOTHING);
  },
  'etcd lists an unknown member': async ({ place, explains }) => {
    await form(place);
    await addByHand(place, 'elsewhere');
    await explains(/ctl demo --write .*-- member remove [0-9a-f]+/);
  },
  'A new member is unresponsive in an idle cluster': async ({ place, explains }) => {
    await form(place, { replicas: 1 });
    const pod = await addressOf(place, 'demo-0');
    await fillLog((key) => put(place, pod, key, 'x'));
    await edit(place, 'demo', { replicas: 3 });
    await ready(place, 'demo', PATIENCE);
    await explains(NOTHING);
  },
  "Another operator's Pods or volumes have the cluster's label": async ({ place, explains }) => {
    await place.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data-demo-x7k2p', labels: { [LABELS.cluster]: 'demo' } },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    } as KubeObject);
    await place.apply(etcdCluster('demo'));
    await explains(/docs\/guides\/migration\.md/);
  },
};

/** Injects the faults described in docs/runbooks/unexpected-members.md. */
import { LABELS, PORTS } from '../../../../api/names.ts';
import type { KubeObject } from '../../../../runtime/ports/kube.ts';
import { fillLog, put } from '../../../e2e/support/client.ts';
import { edit, etcdCluster, ready } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import { assertSingleCluster, callGateway } from '../../../e2e/support/identity.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import { addressOf, createCluster, type Faults, NO_ACTION_NEEDED, TIMEOUT } from './context.ts';

/** Retries because etcd rejects a new member until all others have been connected for five seconds. */
const addMemberManually = async (ns: TestNamespace, host: string): Promise<unknown> => {
  const pod = await addressOf(ns, 'demo-0');
  const member = { peerURLs: [`http://${host}:${PORTS.peer}`], isLearner: true };
  return eventually('etcd adds the member', () => callGateway(ns, pod, '/v3/cluster/member/add', member));
};

export const memberFaults: Faults = {
  'etcd lists an orphaned member': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    await addMemberManually(ns, `demo-7-abcde.demo.${ns.namespace}.svc`);
    await assertSingleCluster(ns, 'demo', 3, TIMEOUT);
    await explains(NO_ACTION_NEEDED);
  },
  'etcd lists an unknown member': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    await addMemberManually(ns, 'elsewhere');
    await explains(/ctl demo --write .*-- member remove [0-9a-f]+/);
  },
  'A new member is unresponsive in an idle cluster': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns, { replicas: 1 });
    const pod = await addressOf(ns, 'demo-0');
    await fillLog((key) => put(ns, pod, key, 'x'));
    await edit(ns, 'demo', { replicas: 3 });
    await ready(ns, 'demo', TIMEOUT);
    await explains(NO_ACTION_NEEDED);
  },
  "Another operator's Pods or volumes have the cluster's label": async ({ ns, expectExplanation: explains }) => {
    await ns.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data-demo-x7k2p', labels: { [LABELS.cluster]: 'demo' } },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    } as KubeObject);
    await ns.apply(etcdCluster('demo'));
    await explains(/docs\/guides\/migration\.md/);
  },
};

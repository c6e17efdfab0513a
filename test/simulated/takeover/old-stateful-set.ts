/** Simulates an etcd cluster that runs in a StatefulSet. Each Pod's name is also its address and its disk. */
import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type Harness, NAMESPACE } from '../support/harness.ts';

export const TAKEOVER = { service: 'mydb-headless', statefulSet: 'mydb', mode: 'InPlace' };
export const urlOf = (pod: string): string => `http://${pod}:2379`;

export const putOldPod = (harness: Harness, name: string): void => {
  const owner = harness.get(resources.statefulsets, 'mydb')?.metadata;
  harness.store.put(resources.pods, {
    metadata: {
      name,
      namespace: NAMESPACE,
      labels: { app: 'mydb' },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'mydb', uid: owner?.uid ?? '' }],
    },
    spec: {
      // The fake kubelets ignore this node, because the test starts etcd itself.
      nodeName: 'another',
      subdomain: TAKEOVER.service,
      containers: [],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
    },
    status: {
      phase: 'Running',
      podIPs: [{ ip: 'of another family' }, { ip: name }],
      conditions: [{ type: 'Ready', status: 'True' }],
    },
  });
};

export const createStatefulSet = async (harness: Harness, replicas = 3): Promise<void> => {
  const names = harness.etcd.bootstrap(replicas, undefined, 'mydb-').map(({ name }) => name);
  await harness.etcd.clients.dial({ url: urlOf('mydb-0') }).put('canary', Buffer.from('alive'));
  harness.addExternalMembers(names.map(urlOf));
  harness.store.put(resources.statefulsets, { metadata: { name: 'mydb', namespace: NAMESPACE }, spec: { replicas } });
  for (const name of names) putOldPod(harness, name);
  harness.store.put(resources.endpointslices, {
    metadata: { name: 'mydb-x', namespace: NAMESPACE, labels: { 'kubernetes.io/service-name': TAKEOVER.service } },
    addressType: 'IPv4',
    endpoints: names.map((name) => ({ addresses: [name], hostname: name, targetRef: { name } })),
  });
};

/** Applies an EtcdCluster for the StatefulSet and confirms the ID that the controller reports. */
export const confirmAdoption = async (harness: Harness, spec: Record<string, unknown> = {}): Promise<void> => {
  harness.apply({ takeover: TAKEOVER, ...spec });
  const offered = () => harness.quorum?.status?.conditionDetails?.find(({ type }) => type === 'Stalled')?.clusterID;
  await harness.until(() => offered() !== undefined, 'the controller asks for confirmation');
  harness.edit({ takeover: { clusterID: offered() } });
};

export const adopt = async (harness: Harness, replicas = 3): Promise<void> => {
  await createStatefulSet(harness, replicas);
  await confirmAdoption(harness, { replicas });
  await harness.settled();
};

/** Kills etcd and makes its Pod unready. With `exitReason`, the container is also crash-looping. */
export const breakOldPod = (harness: Harness, name: string, exitReason?: string): void => {
  harness.etcd.kill(urlOf(name));
  const crashing = {
    name: 'etcd',
    image: '',
    imageID: '',
    ready: false,
    restartCount: 6,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, reason: exitReason ?? '' } },
  };
  harness.change(resources.pods, name, ({ status = {} }) =>
    Object.assign(status, { conditions: [], containerStatuses: exitReason === undefined ? [] : [crashing] }),
  );
};

/** The Pods that have the labels which the client Service selects. */
export const routedPods = ({ pods }: Harness): string[] =>
  pods.flatMap(({ metadata: { name, labels } }) => (labels?.[LABELS.role] === ROLE_VOTER ? [name] : [])).toSorted();

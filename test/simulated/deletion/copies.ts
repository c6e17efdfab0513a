/** Does what a backup tool does. The harness has one namespace, so a copy is simulated by changing its annotations. */
import { ANNOTATIONS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

/**
 * Leaves only what a backup tool would restore from the namespace `from`: the volumes and Secrets without owners, the
 * EtcdCluster without UID and status, and optionally the Pods.
 */
export const restoreNamespace = async (
  harness: Harness,
  { from = 'production', withPods = false, spec = {} } = {},
): Promise<void> => {
  const { etcdCluster, pods, members, store } = harness;
  harness.crashFor(10_000);
  for (const resource of [resources.persistentvolumeclaims, resources.secrets]) {
    for (const object of store.list(resource, NAMESPACE)) {
      harness.change<object>(resource, object.metadata.name, ({ metadata }) => {
        delete metadata.ownerReferences;
        if (metadata.annotations?.[ANNOTATIONS.namespace] !== undefined)
          metadata.annotations[ANNOTATIONS.namespace] = from;
      });
    }
  }
  const gone = [
    ...pods.map((pod) => [resources.pods, pod] as const),
    ...members.map((member) => [resources.etcdmembers, member] as const),
    ...[resources.etcdquorums, resources.poddisruptionbudgets, resources.etcdclusters].map(
      (resource) => [resource, { metadata: { name: CLUSTER } }] as const,
    ),
  ];
  for (const [resource, { metadata }] of gone)
    store.forceRemove({ resource, namespace: NAMESPACE, name: metadata.name });
  await harness.advance(1_000);
  for (const { metadata, spec } of withPods ? pods : []) {
    const { name, namespace, labels, annotations } = metadata;
    const pod = { metadata: { name, namespace, labels, annotations }, spec: { ...spec, nodeName: undefined } };
    store.create(resources.pods, JSON.parse(JSON.stringify(pod)) as Obj, 'backup');
  }
  harness.apply(JSON.parse(JSON.stringify({ ...etcdCluster?.spec, crossplane: undefined, ...spec })));
};

export const untilRecoveryOffered = (harness: Harness): Promise<void> =>
  harness.until(
    ({ quorum }) =>
      quorum?.status?.conditions?.some(
        ({ type, reason, message = '' }) =>
          type === 'Stalled' && reason === 'VolumeCopied' && message.includes('recovery: {'),
      ) === true,
    'a recovery is offered',
  );

export const recoverCopy = async (harness: Harness, survivor = 'demo-0'): Promise<void> => {
  const clusterID = harness.quorum?.status?.clusterID;
  harness.edit({ recovery: { survivor, clusterID, acceptDataLoss: true } });
  await harness.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the copy has its own cluster ID');
  await harness.settled();
  await assertCanary(harness);
};

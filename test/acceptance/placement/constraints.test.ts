/**
 * Tests recovery, restore and volume handling under quotas, affinity rules and namespace copies. Requires the nodes of
 * the local cluster.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { assertNoOutage, put, read, writer } from '../../e2e/support/client.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  podOf,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet, throughout } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, reachable } from '../../e2e/support/identity.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { etcdctlPod } from '../../e2e/support/secure-client.ts';
import { copyDataIn, volumeOf, volumeUsedBy } from '../../e2e/support/volume.ts';

const TIMEOUT = { deadlineMs: 240_000 };

const anyMember = async (ns: TestNamespace) => reachable(await podsOf(ns, 'demo'))[0] ?? notYet('no member is running');

/** Applies the cluster and writes a key. Returns the cluster ID. */
const createClusterWithKey = async (
  ns: TestNamespace,
  spec: Parameters<typeof etcdCluster>[1] = {},
): Promise<string> => {
  await ns.apply(etcdCluster('demo', spec));
  const { status } = await ready(ns, 'demo', TIMEOUT);
  await put(ns, await anyMember(ns), 'key', 'kept');
  return status?.clusterID ?? '';
};

const assertRecovered = async (ns: TestNamespace, previousID: string): Promise<void> => {
  await eventually(
    'the cluster has a new ID',
    async () => assert.notEqual((await getCluster(ns, 'demo')).status?.clusterID, previousID),
    TIMEOUT,
  );
  await ready(ns, 'demo', TIMEOUT);
  assert.equal(await read(ns, await anyMember(ns), 'key'), 'kept');
};

/** Confirms the recovery by copying the suggested line from the condition into the spec. */
const confirmRecovery = async (ns: TestNamespace): Promise<void> => {
  const offer = { pattern: /recovery: \{/ };
  const { message = '' } = await condition(() => getCluster(ns, 'demo'), 'Available', offer, TIMEOUT);
  await edit(ns, 'demo', parse(/recovery: \{.*\}/.exec(message)?.[0] ?? ''));
};

test(
  'a recovery keeps the survivor running while a quota blocks its new volume, and works under a quota on CPU limits',
  inNamespace('quota', async (ns) => {
    await ns.kubectl(['create', 'quota', 'compute', '--hard=limits.cpu=3,limits.memory=3Gi']);
    const resources = { requests: { cpu: '20m', memory: '64Mi' }, limits: { cpu: '1', memory: '1Gi' } };
    const clusterID = await createClusterWithKey(ns, { resources });
    const lost = await Promise.all(['demo-0', 'demo-1'].map(async (name) => (await podOf(ns, name)).metadata.name));
    const survivor = await podOf(ns, 'demo-2');
    await Promise.all([
      ns.kubectl(['delete', 'pvc', ...lost, '--wait=false']),
      ns.kubectl(['delete', 'pod', ...lost, '--grace-period=0', '--force']),
    ]);
    await ns.kubectl(['create', 'quota', 'storage', '--hard=persistentvolumeclaims=1']);
    await confirmRecovery(ns);
    await condition(() => getCluster(ns, 'demo'), 'Stalled', { reason: 'RecoveryRefused', pattern: /quota: storage/ });
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uidsOf([survivor]));
    await ns.kubectl(['delete', 'quota', 'storage']);
    await assertRecovered(ns, clusterID);
  }),
);

test(
  'an in-place restore creates its volume in the zone that the node affinity requires',
  inNamespace('affinity', async (ns) => {
    const matchExpressions = [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: ['zone-n2'] }];
    const required = { nodeSelectorTerms: [{ matchExpressions }] };
    const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } };
    const clusterID = await createClusterWithKey(ns, { replicas: 1, affinity });
    const bucket = await ensureBucket(ns.cluster, 'affinity');
    const clusterRef = { name: 'demo' };
    const object = (kind: string, spec: object) =>
      ({ apiVersion: API_VERSION, kind, metadata: { name: 'it' }, spec: { clusterRef, ...spec } }) as KubeObject;
    await ns.apply(
      bucket.secret('s3'),
      object('EtcdSnapshot', { destination: { s3: bucket.location } }),
      object('EtcdRestore', { source: { snapshotRef: { name: 'it' } }, clusterID, acceptDataLoss: true }),
    );
    await assertRecovered(ns, clusterID);
    assert.equal((await podOf(ns, 'demo-0')).spec?.nodeName, 'n2');
  }),
);

/** Copies the metadata and files of the volumes, as a file-level backup tool would. */
const copyVolumes = async (from: TestNamespace, to: TestNamespace): Promise<void> => {
  for (const { metadata, spec } of await volumesOf(from, 'demo')) {
    const { name, labels = {} } = metadata;
    const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.includes('kubernetes.io/'));
    const { volumeName: _, ...unbound } = spec ?? {};
    const copy = { metadata: { name, labels, annotations: Object.fromEntries(annotations) }, spec: unbound };
    const user = etcdctlPod(to, 'demo', name, {}, ['version']);
    user.spec?.volumes?.push({ name: 'data', persistentVolumeClaim: { claimName: name } });
    await to.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...copy } as KubeObject, user);
    await to.kubectl(['wait', `pod/${name}`, '--for=jsonpath={.status.phase}=Succeeded', '--timeout=50s']);
    const volume = await volumeUsedBy(to, (await to.get(allKinds.pods, name)) ?? assert.fail());
    await copyDataIn(volume, (await volumeOf(from, name.slice(0, -6))).data);
    await to.kubectl(['delete', 'pod', name]);
  }
};

test(
  'a copy in another namespace starts no member, and is recovered without disturbing the original',
  inNamespace('original', async (original, t) => {
    const clusterID = await createClusterWithKey(original);
    await inNamespace('copy', async (copy) => {
      await copyVolumes(original, copy);
      await using writes = await writer(original, 'demo');
      await copy.apply(etcdCluster('demo'));
      await condition(() => getCluster(copy, 'demo'), 'Stalled', { status: 'True', reason: 'VolumeCopied' });
      await throughout(10_000, async () => assert.deepEqual(await podsOf(copy, 'demo'), []));
      await confirmRecovery(copy);
      await assertRecovered(copy, clusterID);
      await assertNoOutage(writes, t);
    })(t);
    assert.equal((await assertSingleCluster(original, 'demo', 3)).clusterID, clusterID);
  }),
);

test(
  'a volume expansion is complete only when the capacity has increased',
  inNamespace('expansion', async (ns, t) => {
    const { provisioner, volumeBindingMode } = JSON.parse(
      await ns.kubectl(['get', 'storageclass', 'local-path', '-o', 'json']),
    );
    const name = ns.namespace;
    const expandable = { metadata: { name }, provisioner, volumeBindingMode, allowVolumeExpansion: true };
    await ns.apply({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', ...expandable } as KubeObject);
    t.after(() => ns.kubectl(['delete', 'storageclass', name]));
    await createClusterWithKey(ns, { replicas: 1, storage: { size: '1Gi', storageClassName: name } });
    await edit(ns, 'demo', { storage: { size: '2Gi' } });
    const cluster = () => getCluster(ns, 'demo');
    await condition(cluster, 'Progressing', { status: 'True', reason: 'VolumeGrowing' });
    // The test cluster has no resizer, so the test updates the PVC status itself.
    const volume = (await podOf(ns, 'demo-0')).metadata.name;
    const report = (status: object) =>
      ns.kubectl(['patch', 'pvc', volume, '--subresource=status', '--type=merge', '-p', JSON.stringify({ status })]);
    await report({ conditions: [{ type: 'ControllerResizeError', status: 'True', message: 'pool is full' }] });
    await condition(cluster, 'Degraded', { status: 'True', reason: 'VolumeNotGrown', pattern: /pool is full/ });
    await report({ conditions: null, capacity: { storage: '2Gi' } });
    await condition(cluster, 'Progressing', { status: 'False', reason: 'Settled' });
  }),
);

/**
 * The local cluster's volume provisioner, which creates each volume as a directory on the node that the scheduler
 * selected. It runs on the host and accesses the nodes' disks directly. Common provisioners start one Pod to create a
 * directory and another to delete it, which would account for most Pods in a test, and a Go provisioner would dominate
 * the first build.
 */

import { chmod, mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumeSpec } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { kubeconfigAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../runtime/adapters/kube/kube-client.ts';
import { startWatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { systemClock } from '../../../runtime/adapters/system-clock.ts';
import { createWorkQueue } from '../../../runtime/controllers/manager/work-queue.ts';
import { isKubeError, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { run, succeeds } from '../../../scripts/lib/command.ts';
import { adminKubeconfig, diskInNode, type NodeName, nodeDisks, provisioner } from './layout.ts';
import { inNode, requireInit } from './node.ts';
import { ATTACH_SECONDS, slowClass, volumeDriver } from './slow/settings.ts';

const ASKED_OF = 'volume.kubernetes.io/storage-provisioner';
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const MADE_BY = 'pv.kubernetes.io/provisioned-by';

/** Its volumes are mounted as a tmpfs, which enforces its size and can be enlarged while it is in use. */
const SIZED_CLASS = 'local-sized';

const kube = createKube({ access: await kubeconfigAccess({ file: adminKubeconfig }), userAgent: 'local-volumes' });

/** The disk of a stopped or disconnected node is accessible from here, but would not be in a real cluster. */
async function stateOf(name: string): Promise<'ready' | 'not ready' | 'gone'> {
  const node = await kube.get({ resource: resources.nodes, name });
  if (node === undefined) return 'gone';
  return node.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True' ? 'ready' : 'not ready';
}

const onNode = async (node: string, ...argv: string[]): Promise<string[]> =>
  inNode(await requireInit(node as NodeName), argv);

async function mountSized(node: string, path: string, size: string): Promise<void> {
  const remount = (await succeeds(await onNode(node, 'mountpoint', '-q', path))) ? ',remount' : '';
  await run(
    await onNode(node, 'mount', '-t', 'tmpfs', '-o', `size=${quantityToNumber(size)}${remount}`, 'tmpfs', path),
  );
}

const nodeOf = ({ spec }: PersistentVolume): string =>
  spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0] ?? '';

const sourceFor = (storageClass: string | undefined, path: string): PersistentVolumeSpec =>
  storageClass === slowClass
    ? { flexVolume: { driver: volumeDriver, options: { path, seconds: String(ATTACH_SECONDS) } } }
    : { hostPath: { path, type: 'DirectoryOrCreate' } };

const volumeFor = (
  { metadata: { namespace = '', name, uid }, spec = {} }: Stored<PersistentVolumeClaim>,
  node: string,
  directory: string,
): PersistentVolume => ({
  metadata: { name: `pvc-${uid}`, annotations: { [MADE_BY]: provisioner } },
  spec: {
    ...omitUndefined({ accessModes: spec.accessModes, storageClassName: spec.storageClassName }),
    capacity: { storage: spec.resources?.requests?.storage ?? '' },
    claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
    persistentVolumeReclaimPolicy: 'Delete',
    ...sourceFor(spec.storageClassName, join(diskInNode, 'volumes', directory)),
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }],
      },
    },
  },
});

async function provision(etcdCluster: Stored<PersistentVolumeClaim>): Promise<void> {
  const { namespace = '', name, uid, annotations, deletionTimestamp } = etcdCluster.metadata;
  const node = annotations?.[SELECTED_NODE];
  const isWaiting = etcdCluster.spec?.volumeName === undefined && deletionTimestamp === undefined;
  if (annotations?.[ASKED_OF] !== provisioner || node === undefined || !isWaiting) return;
  const state = await stateOf(node);
  if (state === 'not ready') throw new Error(`node ${node} is not ready`);
  if (state === 'gone') {
    // Without the annotation, the scheduler chooses another node.
    const metadata = { uid, annotations: { [SELECTED_NODE]: null } };
    await kube.mergePatch({ resource: resources.persistentvolumeclaims, namespace, name }, { metadata });
    return;
  }
  const directory = `pvc-${uid}_${namespace}_${name}`;
  const path = join(nodeDisks, node, 'volumes', directory);
  await mkdir(path, { recursive: true });
  // Members do not run as root.
  await chmod(path, 0o777);
  const { storageClassName, resources: { requests } = {} } = etcdCluster.spec ?? {};
  if (storageClassName === SIZED_CLASS)
    await mountSized(node, join(diskInNode, 'volumes', directory), requests?.storage ?? '');
  await kube.create(resources.persistentvolumes, volumeFor(etcdCluster, node, directory)).catch((error: unknown) => {
    if (!isKubeError(error, 'AlreadyExists')) throw error;
  });
}

async function expand({ metadata, spec, status }: Stored<PersistentVolumeClaim>): Promise<void> {
  const storage = spec?.resources?.requests?.storage ?? '';
  if (spec?.storageClassName !== SIZED_CLASS || status?.phase !== 'Bound' || status.capacity?.storage === storage)
    return;
  const ref = { resource: resources.persistentvolumes, name: spec.volumeName ?? '' };
  const volume = await kube.mergePatch<PersistentVolume>(ref, { spec: { capacity: { storage } } });
  await mountSized(nodeOf(volume), volume.spec?.hostPath?.path ?? '', storage);
  await kube.mergePatch(
    { resource: resources.persistentvolumeclaims, namespace: metadata.namespace ?? '', name: metadata.name },
    { status: { capacity: { storage } } },
    { subresource: 'status' },
  );
}

async function reclaim(volume: Stored<PersistentVolume>): Promise<void> {
  const { metadata, spec, status } = volume;
  const isReleased = status?.phase === 'Released' && spec?.persistentVolumeReclaimPolicy === 'Delete';
  if (metadata.annotations?.[MADE_BY] !== provisioner || !isReleased) return;
  const node = nodeOf(volume);
  const directory = basename(spec.hostPath?.path ?? spec.flexVolume?.options?.path ?? '');
  if (!directory.startsWith(`${metadata.name}_`)) throw new Error(`${directory} is not the directory of this volume`);
  if ((await stateOf(node)) !== 'ready') throw new Error(`node ${node} is not ready`);
  if (spec.storageClassName === SIZED_CLASS) await succeeds(await onNode(node, 'umount', spec.hostPath?.path ?? ''));
  await rm(join(nodeDisks, node, 'volumes', directory), { recursive: true, force: true });
  await kube.delete({ resource: resources.persistentvolumes, name: metadata.name }, { uid: metadata.uid });
}

/** Calls `work` for each object of this kind whenever it changes, and retries until it succeeds. */
function control<T extends KubeObject>(resource: Resource<T>, work: (object: Stored<T>) => Promise<void>): void {
  const cache = startWatchCache({ kube, resource });
  const queue = createWorkQueue({
    workers: 4,
    clock: systemClock,
    backOffMs: (failures) => Math.min(failures, 10) * 1_000,
    onOutcome: ({ key, error }) => error !== undefined && console.error(`${resource.kind} ${key}: ${error}`),
    work: async (key) => {
      const [namespace = '', name = ''] = key.split('/');
      const object = cache.get(namespace, name);
      if (object === undefined) queue.forget(key);
      else await work(object);
      return undefined;
    },
  });
  cache.onChange((_, __, object) => {
    if (object !== undefined) queue.enqueue(`${object.metadata.namespace ?? ''}/${object.metadata.name}`);
  });
}

control(resources.persistentvolumeclaims, (claim) => provision(claim).then(() => expand(claim)));
control(resources.persistentvolumes, reclaim);

/** The nodes, their zones and their zonal volumes. Zone N has the Pod network 127.N.0.0/16. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { type Kube, resources, type Stored } from '../../../../runtime/ports/kube.ts';
import { run } from '../../../../scripts/lib/command.ts';
import { APPLY, refTo, timestamp, writeStatus } from './controller.ts';

export const ZONES = [1, 2, 3] as const;
/** 1,000 clusters then stay below the kubelet's default of 110 Pods. */
const NODES_PER_ZONE = 10;
const ZONE_LABEL = 'topology.kubernetes.io/zone';
const DRIVER = 'simulated.example.org';

export const nodeName = (zone: number, serial: number): string => `node-${zone}-${serial % NODES_PER_ZONE}`;
export const podAddress = (zone: number, serial: number): string =>
  `127.${zone}.${(serial >> 8) & 255}.${serial & 255}`;

const writeNodes = async (kube: Kube, zone: number, isLost: boolean): Promise<void> => {
  const taints = isLost
    ? ['NoSchedule', 'NoExecute'].map((effect) => ({ key: 'node.kubernetes.io/unreachable', effect }))
    : [];
  for (let n = 0; n < NODES_PER_ZONE; n += 1) {
    const name = nodeName(zone, n);
    const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', [ZONE_LABEL]: `zone-${zone}` };
    const node = await kube.apply(resources.nodes, { metadata: { name, labels }, spec: { taints } }, APPLY);
    await writeStatus(kube, resources.nodes, node, {
      allocatable: { cpu: '64', memory: '256Gi', pods: '110' },
      conditions: [{ type: 'Ready', status: isLost ? 'Unknown' : 'True', lastTransitionTime: timestamp() }],
    });
  }
};

export const createNodes = async (kube: Kube): Promise<void> => {
  for (const zone of ZONES) await writeNodes(kube, zone, false);
  const metadata = { name: 'zonal', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } };
  await kube.apply(
    resources.storageclasses,
    { metadata, provisioner: DRIVER, volumeBindingMode: 'WaitForFirstConsumer' },
    APPLY,
  );
};

/** The packets of a lost zone are dropped rather than refused, so that calls run into their deadlines. */
export const setNodesLost = async (kube: Kube, zone: number, isLost: boolean): Promise<void> => {
  for (const side of ['--source', '--destination'])
    await run(['iptables', isLost ? '-A' : '-D', 'INPUT', side, `${podAddress(zone, 0)}/16`, '-j', 'DROP']);
  await writeNodes(kube, zone, isLost);
};

export const provisionVolume = async (
  kube: Kube,
  claim: Stored<PersistentVolumeClaim>,
  zone: number,
): Promise<void> => {
  const name = `pvc-${claim.metadata.uid}`;
  const size = { accessModes: claim.spec?.accessModes, capacity: claim.spec?.resources?.requests };
  const nodeSelectorTerms = [{ matchExpressions: [{ key: ZONE_LABEL, operator: 'In', values: [`zone-${zone}`] }] }];
  const spec = {
    ...size,
    csi: { driver: DRIVER, volumeHandle: name },
    nodeAffinity: { required: { nodeSelectorTerms } },
  };
  await kube.apply(resources.persistentvolumes, { metadata: { name }, spec }, APPLY);
  await kube.mergePatch(refTo(resources.persistentvolumeclaims, claim), { spec: { volumeName: name } });
  await writeStatus(kube, resources.persistentvolumeclaims, claim, { phase: 'Bound', ...size });
};

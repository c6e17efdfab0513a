/**
 * Schedules member Pods and runs a fake etcd process for each. The Pods of a cluster are synced together, because the
 * start of one member changes the readiness of the others.
 */
import type { Pod } from 'kubernetes-types/core/v1.js';
import {
  ANNOTATIONS,
  CLIENT_TLS_VOLUME,
  DATA_VOLUME,
  LABELS,
  PEER_TLS_VOLUME,
  PLACEHOLDER_ROLE,
  PORTS,
} from '../../../../api/names.ts';
import { clusterKeyFromLabel } from '../../../../runtime/controllers/watches.ts';
import { type Kube, resources, type Stored } from '../../../../runtime/ports/kube.ts';
import { versions } from '../../../../scripts/lib/versions.ts';
import type { ApiServer } from '../../../contract/api/apiserver.ts';
import { createFakeEtcd, type FakeEtcd } from '../../../tools/fakes/fake-etcd.ts';
import { STUCK_PREFIX } from '../layout.ts';
import { refTo, startController, timestamp, writeStatus } from './controller.ts';
import type { Member, TlsFiles } from './members.ts';
import { nodeName, podAddress, provisionVolume, setNodesLost, ZONES } from './nodes.ts';
import { runningStatus, unschedulableStatus } from './pod-status.ts';

const FAILING_ZONE = ZONES[2];
const RESTART_DELAY_MS = 10_000;

type Sandbox = {
  readonly zone: number;
  readonly node: string;
  readonly address: string;
  readonly disk: string;
  starts: number;
  startedAt: string;
};

/** `sandboxes` is keyed by Pod UID. */
type Cluster = { readonly key: string; readonly etcd: FakeEtcd; readonly sandboxes: Map<string, Sandbox> };

export type Kubelets = { setZoneLost(isLost: boolean): Promise<void> };

const mountSecret = async (
  kube: Kube,
  { metadata: { namespace = '' }, spec }: Stored<Pod>,
  volume: string,
): Promise<TlsFiles | undefined> => {
  const name = spec?.volumes?.find((podVolume) => podVolume.name === volume)?.secret?.secretName;
  if (name === undefined) return undefined;
  const secret = await kube.get({ resource: resources.secrets, namespace, name });
  if (secret === undefined) throw new Error(`Secret ${name} does not exist`);
  const read = (file: string): Buffer => Buffer.from(secret.data?.[file] ?? '', 'base64');
  return { cert: read('tls.crt'), key: read('tls.key'), ca: read('ca.crt') };
};

export const simulateKubelets = (api: ApiServer, kube: Kube, members: Map<string, Member>): Kubelets => {
  const clusters = new Map<string, Cluster>();
  const diskZones = new Map<string, number>();
  let lostZone: number | undefined;
  let serial = 0;

  const stop = ({ address }: Sandbox): void => {
    const member = members.get(address);
    if (member?.process.running) member.etcd.kill(member.process.clientURL);
    members.delete(address);
  };

  /** Chooses the zone of the Pod's volume, or else the one with the fewest Pods of the cluster. */
  const place = async (
    { sandboxes }: Cluster,
    { metadata: { namespace = '', uid }, spec }: Stored<Pod>,
  ): Promise<Sandbox | undefined> => {
    if (namespace.startsWith(STUCK_PREFIX)) return undefined;
    const name = spec?.volumes?.find((podVolume) => podVolume.name === DATA_VOLUME)?.persistentVolumeClaim?.claimName;
    const claim =
      name === undefined ? undefined : await kube.get({ resource: resources.persistentvolumeclaims, namespace, name });
    if (name !== undefined && claim === undefined) throw new Error(`PersistentVolumeClaim ${name} does not exist`);
    const disk = claim?.metadata.uid ?? uid;
    const load = (zone: number): number => [...sandboxes.values()].filter((sandbox) => sandbox.zone === zone).length;
    const [zone] = ZONES.filter(
      (candidate) => candidate !== lostZone && candidate === (diskZones.get(disk) ?? candidate),
    ).toSorted((a, b) => load(a) - load(b));
    if (zone === undefined) return undefined;
    diskZones.set(disk, zone);
    if (claim !== undefined && claim.status?.phase !== 'Bound') await provisionVolume(kube, claim, zone);
    serial += 1;
    return { zone, node: nodeName(zone, serial), address: podAddress(zone, serial), disk, starts: 0, startedAt: '' };
  };

  const bind = async ({ metadata: { namespace, name, uid } }: Stored<Pod>, { node }: Sandbox): Promise<void> => {
    const binding = { metadata: { name, uid }, target: { name: node } };
    const { code, body } = await api.request('POST', `/api/v1/namespaces/${namespace}/pods/${name}/binding`, binding);
    if (code !== 201 && code !== 409) throw new Error(`cannot bind Pod ${name}: ${body?.message}`);
  };

  const start = async ({ key, etcd }: Cluster, pod: Stored<Pod>, sandbox: Sandbox): Promise<void> => {
    const { address, disk } = sandbox;
    const clientTls = await mountSecret(kube, pod, CLIENT_TLS_VOLUME);
    const peerTls = await mountSecret(kube, pod, PEER_TLS_VOLUME);
    const process = etcd.start({
      configFile: pod.metadata.annotations?.[ANNOTATIONS.config] ?? '',
      disk,
      version: versions.etcd,
      clientURL: `${clientTls === undefined ? 'http' : 'https'}://${address}:${PORTS.client}`,
      metricsURL: `http://${address}:${PORTS.metrics}`,
    });
    sandbox.starts += 1;
    sandbox.startedAt = timestamp();
    members.set(address, {
      cluster: key,
      etcd,
      process,
      clientTls,
      peerTls,
      onMembershipChange: () => queue.enqueue(key),
    });
  };

  const runPod = async (cluster: Cluster, pod: Stored<Pod>): Promise<void> => {
    const { uid, deletionTimestamp, labels } = pod.metadata;
    const sandbox = cluster.sandboxes.get(uid) ?? (await place(cluster, pod));
    if (sandbox === undefined) {
      if (pod.status?.conditions === undefined)
        cache.observe(await writeStatus(kube, resources.pods, pod, unschedulableStatus()));
      return;
    }
    cluster.sandboxes.set(uid, sandbox);
    if (pod.spec?.nodeName === undefined) await bind(pod, sandbox);
    if (sandbox.zone === lostZone) return;
    const member = members.get(sandbox.address);
    if (deletionTimestamp !== undefined) {
      stop(sandbox);
      await kube.delete(refTo(resources.pods, pod), { uid, gracePeriodSeconds: 0 });
    } else if (labels?.[LABELS.role] === PLACEHOLDER_ROLE) {
      await writeStatus(kube, resources.pods, pod, { phase: 'Succeeded' });
    } else if (member?.process.running !== true) {
      if (member === undefined || Date.now() - Date.parse(sandbox.startedAt) >= RESTART_DELAY_MS)
        await start(cluster, pod, sandbox);
      else queue.enqueue(cluster.key, RESTART_DELAY_MS);
    }
  };

  const reportPod = async ({ etcd, sandboxes }: Cluster, pod: Stored<Pod>): Promise<void> => {
    const sandbox = sandboxes.get(pod.metadata.uid);
    if (sandbox === undefined || sandbox.starts === 0 || pod.metadata.deletionTimestamp !== undefined) return;
    const process = members.get(sandbox.address)?.process;
    const ready = process?.running === true && (await etcd.probe.readyz(process.metricsURL)).ok;
    const reported = pod.status?.containerStatuses?.[0];
    if (reported?.ready === ready && reported.restartCount === sandbox.starts - 1) return;
    cache.observe(await writeStatus(kube, resources.pods, pod, runningStatus(pod, sandbox, ready)));
  };

  const sync = async (pods: readonly Stored<Pod>[], key: string): Promise<undefined> => {
    const cluster: Cluster = clusters.get(key) ?? { key, etcd: createFakeEtcd(), sandboxes: new Map() };
    clusters.set(key, cluster);
    for (const [uid, sandbox] of cluster.sandboxes) {
      const isGone = !pods.some(({ metadata }) => metadata.uid === uid);
      if (isGone || sandbox.zone === lostZone) stop(sandbox);
      if (isGone) cluster.sandboxes.delete(uid);
    }
    for (const pod of pods) await runPod(cluster, pod);
    for (const pod of pods) await reportPod(cluster, pod);
  };

  const { cache, queue } = startController<Pod>(
    {
      kube,
      resource: resources.pods,
      labelSelector: `${LABELS.cluster},!${LABELS.snapshotOf}`,
      index: clusterKeyFromLabel,
    },
    sync,
  );

  return {
    setZoneLost: async (isLost) => {
      if (isLost === (lostZone !== undefined)) return;
      await setNodesLost(kube, FAILING_ZONE, isLost);
      lostZone = isLost ? FAILING_ZONE : undefined;
      for (const key of clusters.keys()) queue.enqueue(key);
    },
  };
};

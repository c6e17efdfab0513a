import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Node } from 'kubernetes-types/core/v1.js';
import { binaryPath, builds } from '../../../scripts/lib/builds.ts';
import { cacheDirectory } from '../../../scripts/lib/cache.ts';
import { run } from '../../../scripts/lib/command.ts';
import { createNodeCgroup } from './control-groups.ts';
import { getFromApiServer, isApiServerReady } from './control-plane.ts';
import { pauseImage } from './images.ts';
import {
  configDirectory,
  containerdSocket,
  containerdSocketInNode,
  controlGroup,
  daemon,
  diskInNode,
  dnsAddress,
  hostAddress,
  isIPv6,
  type NodeName,
  nodeDisk,
  nodeIP,
  podNetwork,
  podSubnet,
  registryAddress,
  stateDirectory,
} from './layout.ts';
import { isPlugged, plugIn } from './network.ts';
import { kubeconfigFile, pkiFile } from './pki.ts';
import {
  COMPONENT_TIMEOUT_MS,
  childPids,
  findDaemon,
  findInPidNamespace,
  isRunning,
  logTail,
  type ProcessIdentity,
  startDaemon,
  stopProcesses,
} from './processes.ts';
import { clusterBinary } from './record.ts';
import { isSlow, SERVICE_SYNC_SECONDS } from './slow/settings.ts';

/** The components of a node, by their kernel process names. */
export type NodeProgram = 'containerd' | 'kubelet' | 'kube-proxy';
export const nodePrograms: readonly NodeProgram[] = ['containerd', 'kubelet', 'kube-proxy'];

export const registryConfigDir = join(configDirectory, 'registries');

/** Returns the host PID of the node's PID 1, or undefined if the node is powered off. */
export async function nodeInit(node: NodeName): Promise<number | undefined> {
  const wrapper = await findDaemon(daemon(node));
  if (wrapper === undefined) return undefined;
  const [init] = await childPids(wrapper.pid);
  return init;
}

/** @throws if the node has no power */
export async function requireInit(node: NodeName): Promise<number> {
  const init = await nodeInit(node);
  if (init === undefined)
    throw new Error(`Node ${node} is off; start it with "npm run cluster -- node start ${node}".`);
  return init;
}

async function runningPrograms(node: NodeName): Promise<NodeProgram[]> {
  const init = await nodeInit(node);
  if (init === undefined) return [];
  const found = await Promise.all(nodePrograms.map((program) => findInPidNamespace(init, program)));
  return nodePrograms.filter((_, index) => (found[index]?.length ?? 0) > 0);
}

/** Powers a node on, connects it to the network and starts its container runtime. Running components are left alone. */
export async function bootNode(node: NodeName): Promise<void> {
  const init = (await nodeInit(node)) ?? (await powerOn(node));
  if ((await findInPidNamespace(init, 'containerd')).length === 0) await startContainerd(node, init);
}

async function powerOn(node: NodeName): Promise<number> {
  const disk = nodeDisk(node);
  await mkdir(disk, { recursive: true });
  await mkdir(diskInNode, { recursive: true });
  await mkdir(configDirectory, { recursive: true });
  await createNodeCgroup(node);
  const resolvConf = join(configDirectory, 'resolv.conf');
  // No name server listens on this address, so external lookups and pulls of images that were not loaded fail
  // immediately.
  await writeFile(resolvConf, `nameserver ${hostAddress}\n`);
  const wrapper = await startDaemon(daemon(node), [
    ...['unshare', '--mount', '--propagation', 'private', '--net', '--pid', '--uts', '--fork', '--kill-child'],
    ...['sh', join(import.meta.dirname, 'node-boot.sh'), node, disk, diskInNode, resolvConf],
    binaryPath(builds.pause, 'pause'),
    ...[stateDirectory, cacheDirectory()],
  ]);
  const init = await initOf(node, wrapper);
  await plugIn(node, init);
  return init;
}

/** Waits until the boot script has finished and exec'd the reaper. */
async function initOf(node: NodeName, wrapper: ProcessIdentity): Promise<number> {
  const deadline = performance.now() + COMPONENT_TIMEOUT_MS;
  while (performance.now() < deadline && (await isRunning(wrapper))) {
    const [init] = await childPids(wrapper.pid);
    if (init !== undefined && (await readComm(init)) === 'pause') return init;
    await pause(10);
  }
  throw new Error(`node ${node} did not boot:\n${await logTail(daemon(node))}`);
}

async function readComm(pid: number): Promise<string> {
  try {
    return (await readFile(`/proc/${pid}/comm`, 'utf8')).trim();
  } catch {
    return '';
  }
}

export function inNode(init: number, argv: readonly string[]): string[] {
  return ['nsenter', '-t', String(init), '-m', '-n', '-p', '-u', '--', ...argv];
}

async function startContainerd(node: NodeName, init: number): Promise<void> {
  const config = join(nodeDisk(node), 'containerd.toml');
  const networks = join(nodeDisk(node), 'cni');
  await mkdir(networks, { recursive: true });
  await writeFile(join(networks, '10-pods.conflist'), JSON.stringify(podNetworkConfig(node), null, 1));
  await writeFile(config, containerdConfig());
  // A missing image is then "not found" on every machine, and no test reaches a public registry.
  await allowPlainHttp(registryAddress, '_default');
  await startDaemon(
    daemon(`${node}-containerd`),
    inNode(init, ['containerd', '-c', join(diskInNode, 'containerd.toml')]),
  );
  await socketAnswers(node);
}

async function socketAnswers(node: NodeName): Promise<void> {
  const deadline = performance.now() + COMPONENT_TIMEOUT_MS;
  while (performance.now() < deadline) {
    const answers = await new Promise<boolean>((resolve) => {
      const socket = connect(containerdSocket(node), () => {
        socket.destroy();
        resolve(true);
      });
      socket.on('error', () => resolve(false));
    });
    if (answers) return;
    await pause(25);
  }
  throw new Error(`containerd of ${node} is not responding:\n${await logTail(daemon(`${node}-containerd`))}`);
}

/**
 * Starts a node's stopped components and, if it can reach the API server, waits until it is Ready.
 * @throws if it does not become Ready in time
 */
export async function startNodePrograms(node: NodeName): Promise<void> {
  await bootNode(node);
  const init = await requireInit(node);
  const running = await runningPrograms(node);
  const started = Math.floor(Date.now() / 1000) * 1000;
  if (!running.includes('kubelet')) {
    await mkdir(join(nodeDisk(node), 'pod-logs'), { recursive: true });
    await mkdir(join(nodeDisk(node), 'volumes'), { recursive: true });
    await writeFile(join(nodeDisk(node), 'kubelet.json'), JSON.stringify(kubeletConfig(node), null, 1));
    await startDaemon(
      daemon(`${node}-kubelet`),
      inNode(init, [
        await clusterBinary('kubelet'),
        `--config=${join(diskInNode, 'kubelet.json')}`,
        `--kubeconfig=${kubeconfigFile(node)}`,
        `--hostname-override=${node}`,
        `--node-ip=${nodeIP(node)}`,
        `--node-labels=topology.kubernetes.io/zone=zone-${node}`,
        `--root-dir=${join(diskInNode, 'kubelet')}`,
        `--cert-dir=${join(diskInNode, 'kubelet', 'pki')}`,
        '--v=1',
      ]),
    );
  }
  if (!running.includes('kube-proxy')) {
    await startDaemon(
      daemon(`${node}-kube-proxy`),
      inNode(init, [
        await clusterBinary('kube-proxy'),
        `--kubeconfig=${kubeconfigFile('proxy')}`,
        `--hostname-override=${node}`,
        '--proxy-mode=iptables',
        `--cluster-cidr=${podNetwork}`,
        // With 0, kube-proxy does not set these limits. They belong to the host's kernel, and a node cannot change them.
        '--conntrack-max-per-core=0',
        '--conntrack-tcp-timeout-established=0',
        '--conntrack-tcp-timeout-close-wait=0',
        ...(isSlow() ? [`--iptables-min-sync-period=${SERVICE_SYNC_SECONDS}s`] : []),
      ]),
    );
  }
  if (!running.includes('kubelet') && (await isPlugged(node)) && (await isApiServerReady()))
    await reportsReady(node, started);
}

/**
 * Waits for a Ready heartbeat from `since` or later, because an earlier one may predate the failure. `since` is in
 * milliseconds, rounded down to a second like heartbeat times.
 */
async function reportsReady(node: NodeName, since: number): Promise<void> {
  const deadline = performance.now() + COMPONENT_TIMEOUT_MS;
  while (performance.now() < deadline) {
    const answer = await getFromApiServer(`/api/v1/nodes/${node}`);
    const conditions = answer.status === 200 ? (JSON.parse(answer.body) as Node).status?.conditions : undefined;
    const ready = conditions?.find(({ type }) => type === 'Ready');
    if (ready?.status === 'True' && Date.parse(String(ready.lastHeartbeatTime)) >= since) return;
    await pause(100);
  }
  throw new Error(
    `node ${node} is not Ready after ${COMPONENT_TIMEOUT_MS / 1000} s:\n${await logTail(daemon(`${node}-kubelet`))}`,
  );
}

/** Loads image archives into the image store of a node, one after the other. */
export async function importImages(node: NodeName, archives: readonly string[]): Promise<void> {
  for (const archive of archives) {
    await run(['ctr', '-a', containerdSocket(node), '-n', 'k8s.io', 'images', 'import', archive], {
      timeoutMs: 300_000,
    });
  }
}

/** Makes a loaded image available by its digest too, as if the node had pulled it, and returns that digest. */
export async function addDigestName(node: NodeName, image: string): Promise<string> {
  const images = ['ctr', '-a', containerdSocket(node), '-n', 'k8s.io', 'images'];
  const [digest] = /sha256:\w+/.exec(await run([...images, 'list', `name==${image}`])) ?? [];
  if (digest === undefined) throw new Error(`Node ${node} does not have the image ${image}.`);
  await run([...images, 'tag', '--force', image, image.replace(/:[^:]+$/, `@${digest}`)]);
  return digest;
}

/** Kills the kubelet and container runtime. The node becomes NotReady, but its Pods keep running. */
export async function haltNodePrograms(node: NodeName): Promise<void> {
  const init = await requireInit(node);
  const programs = await Promise.all(
    (['kubelet', 'containerd'] as const).map((program) => findInPidNamespace(init, program)),
  );
  await stopProcesses(programs.flat(), 0);
}

/** Restarts these programs with the flags of the current profile. The Pods and kube-proxy's rules stay meanwhile. */
export async function restartPrograms(node: NodeName, programs: readonly NodeProgram[]): Promise<void> {
  const init = await requireInit(node);
  await stopProcesses((await Promise.all(programs.map((program) => findInPidNamespace(init, program)))).flat(), 0);
  await startNodePrograms(node);
}

/** Simulates a power loss. All processes of the node are killed at once, and its disk stays. */
export async function powerOff(node: NodeName): Promise<void> {
  const wrapper = await findDaemon(daemon(node));
  if (wrapper === undefined) return;
  const init = await nodeInit(node);
  // When PID 1 of a PID namespace exits, the kernel kills all other processes in it, including nested namespaces.
  await stopProcesses([wrapper], 0);
  const deadline = performance.now() + COMPONENT_TIMEOUT_MS;
  while (init !== undefined && (await readComm(init)) !== '') {
    if (performance.now() > deadline) throw new Error(`processes of node ${node} did not exit`);
    await pause(20);
  }
}

export type NodeState = {
  readonly node: NodeName;
  readonly powered: boolean;
  readonly plugged: boolean;
  readonly programs: readonly NodeProgram[];
};

export async function nodeState(node: NodeName): Promise<NodeState> {
  const powered = (await nodeInit(node)) !== undefined;
  return {
    node,
    powered,
    plugged: powered && (await isPlugged(node)),
    programs: await runningPrograms(node),
  };
}

function podNetworkConfig(node: NodeName): unknown {
  return {
    cniVersion: '0.4.0',
    name: 'pods',
    plugins: [
      {
        type: 'bridge',
        bridge: 'cni0',
        isGateway: true,
        ipMasq: false,
        hairpinMode: true,
        mtu: 1500,
        ipam: {
          type: 'host-local',
          // /run is empty after a power loss, which frees the addresses of the lost Pods.
          dataDir: '/run/cni-addresses',
          ranges: [[{ subnet: podSubnet(node) }]],
          routes: [{ dst: isIPv6 ? '::/0' : '0.0.0.0/0' }],
        },
      },
      { type: 'portmap', capabilities: { portMappings: true } },
    ],
  };
}

function containerdConfig(): string {
  const cri = 'plugins."io.containerd.grpc.v1.cri"';
  return `version = 2
root = "${join(diskInNode, 'containerd')}"
state = "/run/containerd"

[grpc]
  address = "${containerdSocketInNode}"

[${cri}]
  sandbox_image = "${pauseImage}"
  # Lowering a score needs CAP_SYS_RESOURCE, which a container or a small virtual machine may not have.
  restrict_oom_score_adj = true
  [${cri}.cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "${join(diskInNode, 'cni')}"
  [${cri}.containerd]
    snapshotter = "overlayfs"
    [${cri}.containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [${cri}.containerd.runtimes.runc.options]
        SystemdCgroup = false
  [${cri}.registry]
    config_path = "${registryConfigDir}"
`;
}

/**
 * Makes all nodes pull from a registry that uses HTTP without TLS. containerd reads this file for each pull.
 * @param namedAs the registry in the images' names, or `_default` for every registry that has no file of its own
 */
export async function allowPlainHttp(registry: string, namedAs: string = registry): Promise<void> {
  const directory = join(registryConfigDir, namedAs);
  await mkdir(directory, { recursive: true });
  await writeFile(
    join(directory, 'hosts.toml'),
    `server = "http://${registry}"\n\n[host."http://${registry}"]\n  capabilities = ["pull", "resolve"]\n`,
  );
}

function kubeletConfig(node: NodeName): unknown {
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: pkiFile('ca.crt') },
    },
    authorization: { mode: 'Webhook' },
    cgroupDriver: 'cgroupfs',
    cgroupRoot: `/${controlGroup}/${node}`,
    failCgroupV1: false,
    failSwapOn: false,
    enforceNodeAllocatable: [],
    clusterDNS: [dnsAddress],
    clusterDomain: 'cluster.local',
    containerRuntimeEndpoint: `unix://${containerdSocketInNode}`,
    podLogsDir: join(diskInNode, 'pod-logs'),
    // The default is a host directory.
    volumePluginDir: join(diskInNode, 'volume-plugins'),
    // Disable image garbage collection: other processes may fill the disk, and a node cannot pull the preloaded images
    // again.
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'memory.available': '100Mi', 'nodefs.available': '2%', 'imagefs.available': '2%' },
    nodeStatusUpdateFrequency: '4s',
    registryPullQPS: 0,
    serializeImagePulls: false,
  };
}

import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { builds, ensureBuilds, etcdBuild, type GoBuild, kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { succeeds } from '../../../scripts/lib/command.ts';
import { withLock } from '../../../scripts/lib/lock.ts';
import { type Progress, secondsSince, toStderr } from '../../../scripts/lib/progress.ts';
import { memberEtcdVersions, requestedKubernetes, versions } from '../../../scripts/lib/versions.ts';
import {
  addonWorkloads,
  applyAddon,
  applyDns,
  applyStorage,
  baseWorkloads,
  installCrossplane,
  type OptionalAddon,
  startProvisioner,
  startRegistry,
  waitForNodes,
  waitForWorkloads,
} from './addons.ts';
import { argocdPrograms, startArgocd } from './argocd.ts';
import { processesInGroups, removeGroups } from './control-groups.ts';
import { controlPlanePrograms, isApiServerReady, startControlPlane } from './control-plane.ts';
import { ensurePackages } from './debian.ts';
import { localFaults } from './faults.ts';
import { certManager, ensureImages, etcdImage, s3Server, systemImages } from './images.ts';
import { adminKubeconfig, daemon, isIPv6, nodeNames, stateDirectory } from './layout.ts';
import { blockServiceNetwork, createBridge, removeBridge } from './network.ts';
import {
  bootNode,
  importImages,
  type NodeState,
  nodePrograms,
  nodeState,
  powerOff,
  startNodePrograms,
} from './node.ts';
import { createPki } from './pki.ts';
import { findDaemon, identify, type ProcessIdentity, stopDaemon, stopProcesses } from './processes.ts';
import { type ClusterRecord, readRecord, writeRecord } from './record.ts';
import { isRestricted, restrictedDaemons, unrestrict } from './restricted/profile.ts';
import { slowDaemon, speedUp } from './slow/profile.ts';
import { isSlow } from './slow/settings.ts';
import { type ClusterVersion, pinnedTools, readyMadeTools, selectVersion, type Tools } from './tools.ts';

const lockFile = `${stateDirectory}.lock`;

const daemonNames = [
  ...controlPlanePrograms,
  'registry',
  'registry-ipv6',
  'local-volumes',
  ...restrictedDaemons,
  slowDaemon,
  ...argocdPrograms,
  ...nodeNames,
  ...nodeNames.flatMap((node) => nodePrograms.map((program) => `${node}-${program}`)),
];

/**
 * Checks that this machine can run the cluster.
 * @throws if it is not Linux, or if this process is not root
 */
export function requireCapableMachine(
  platform: string = process.platform,
  uid: number | undefined = process.getuid?.(),
): void {
  const instead = 'set KUBECONFIG to use an existing cluster';
  if (platform !== 'linux') throw new Error(`The local cluster needs Linux and this is ${platform}; ${instead}.`);
  if (uid !== 0) {
    throw new Error(
      `The local cluster needs root, for network namespaces and control groups; run this as root, or ${instead}.`,
    );
  }
}

export type UpOptions = {
  readonly addons?: readonly OptionalAddon[];
  /** The etcd versions that members can run. Defaults to all that the tests use. */
  readonly etcdVersions?: readonly string[];
  /** The full Kubernetes version. Defaults to `ETCD_OPERATOR_KUBERNETES`, and without it to that of the existing cluster. */
  readonly kubernetes?: string | undefined;
  /** Accepts any supported version of Kubernetes and Helm that need not be compiled. */
  readonly acceptsAnyVersion?: true;
  readonly progress?: Progress;
};

/** The builds that a cluster needs before it can start. The slowest and most important ones come first. */
export function neededBuilds(
  addons: readonly OptionalAddon[],
  etcdVersions: readonly string[] = memberEtcdVersions,
  kubernetes: string = versions.kubernetes,
  tools: Tools = pinnedTools,
): GoBuild[] {
  return [
    builds.pause,
    // The same kubectl is used with every cluster.
    ...[...new Set([tools.kubernetes.version, kubernetes])].map(kubernetesBuild),
    // The API server needs one, too.
    ...[...new Set([versions.etcd, ...etcdVersions])].map(etcdBuild),
    builds.crossplane,
    tools.helm,
    builds.coredns,
    builds.crossplaneCli,
    ...(addons.includes('cert-manager') ? [builds.certManager] : []),
    ...(addons.includes('s3') ? [builds.versitygw] : []),
    ...(addons.includes('argocd') ? [builds.argocd] : []),
  ];
}

/**
 * Starts or repairs the local cluster. If its etcd is still running, the cluster keeps its objects, and all injected
 * faults and profiles are undone. Otherwise it is recreated, because its etcd does not fsync and the data
 * may be corrupt after a crash. A cluster that runs another Kubernetes version or IP family than requested is also recreated.
 */
export async function up(options: UpOptions = {}): Promise<void> {
  const progress = options.progress ?? toStderr;
  const { addons = [], etcdVersions = memberEtcdVersions, acceptsAnyVersion = false } = options;
  requireCapableMachine();
  const started = performance.now();
  const requested = options.kubernetes ?? requestedKubernetes();
  await ensurePackages(addons, progress);
  const tools = acceptsAnyVersion ? await readyMadeTools(progress) : pinnedTools;
  const version = selectVersion(requested, await readRecord(), tools, acceptsAnyVersion);
  const { kubernetes } = version;
  await ensureBuilds(neededBuilds(addons, etcdVersions, kubernetes, tools), progress);
  const system = await ensureImages(systemImages, progress);
  const members = await ensureImages(etcdVersions.map(etcdImage), progress);
  const extra = await ensureImages(addonImages(addons), progress);
  await withLock(lockFile, progress, async () => {
    const record = await readRecord();
    // An interrupted start can leave any component incomplete, so the cluster is recreated.
    const complete = record?.applied.includes('base') === true && (record.isIPv6 === true) === isIPv6;
    if (complete && record.kubernetes === kubernetes && (await findDaemon(daemon('etcd'))) !== undefined) {
      if (record.isSubstitute !== version.isSubstitute) await writeRecord({ ...record, ...version });
      await repair({ ...record, ...version }, { system, members, extra, addons, etcdVersions, progress });
    } else {
      await clear(progress);
      await startFresh(version, { system, members, extra, addons, etcdVersions, progress });
    }
  });
  progress(
    `cluster is up after ${secondsSince(started)}; it runs Kubernetes ${kubernetes}, and its kubeconfig is ${adminKubeconfig}`,
  );
}

type Parts = {
  readonly system: readonly string[];
  readonly members: readonly string[];
  readonly extra: readonly string[];
  readonly addons: readonly OptionalAddon[];
  readonly etcdVersions: readonly string[];
  readonly progress: Progress;
};

/** The images of the add-ons. Argo CD runs on the host and has none. */
function addonImages(addons: readonly OptionalAddon[]) {
  return [...(addons.includes('cert-manager') ? [certManager] : []), ...(addons.includes('s3') ? [s3Server] : [])];
}

async function startFresh(version: ClusterVersion, parts: Parts): Promise<void> {
  const { progress } = parts;
  const step = stopwatch(progress);
  await mkdir(stateDirectory, { recursive: true, mode: 0o755 });
  for (const module of ['br_netfilter', 'overlay']) await succeeds(['modprobe', module]);
  const [before] = await Promise.all([createBridge(), createPki()]);
  await writeRecord({ before, applied: [], etcdVersions: [], ...version, isIPv6 });
  step('certificates and network');

  const controlPlane = startControlPlane().then(() => step('control plane'));
  const nodes = Promise.all(
    nodeNames.map(async (node) => {
      await bootNode(node);
      // Load the images before the kubelet starts, because it backs off for ten seconds if an image is missing.
      await importImages(node, [...parts.system, ...parts.extra]);
      await controlPlane;
      await startNodePrograms(node);
      await importImages(node, parts.members);
    }),
  ).then(() => step('nodes and their images'));
  const base = controlPlane.then(() => applyBase()).then(() => step('DNS, volumes, registry and Crossplane applied'));
  await allSettledOrFirstError([controlPlane, nodes, base]);
  await settle(parts, { before, applied: [], etcdVersions: parts.etcdVersions, ...version, isIPv6 });
}

async function repair(record: ClusterRecord, parts: Parts): Promise<void> {
  await blockServiceNetwork();
  await startControlPlane();
  await Promise.all([startRegistry(), startProvisioner()]);
  for (const { node, powered, programs } of await Promise.all(nodeNames.map(nodeState))) {
    if (!powered) parts.progress(`node ${node} is off; starting it`);
    else if (programs.length < nodePrograms.length) parts.progress(`starting the stopped components of node ${node}`);
  }
  await localFaults.healAll();
  await unrestrict();
  await speedUp();
  // If a node was off, its Pods must start again.
  await waitForWorkloads(baseWorkloads);
  const missing = parts.addons.filter((addon) => !record.applied.includes(addon));
  const lacksEtcd = parts.etcdVersions.some((version) => !record.etcdVersions.includes(version));
  const images = [...(missing.length > 0 ? parts.extra : []), ...(lacksEtcd ? parts.members : [])];
  if (images.length > 0) await Promise.all(nodeNames.map((node) => importImages(node, images)));
  const etcdVersions = [...new Set([...record.etcdVersions, ...parts.etcdVersions])];
  if (lacksEtcd) await writeRecord({ ...record, etcdVersions });
  await settle(parts, { ...record, etcdVersions });
}

async function applyBase(): Promise<void> {
  await Promise.all([applyDns(), applyStorage(), startProvisioner(), startRegistry(), installCrossplane()]);
}

async function settle(parts: Parts, record: ClusterRecord): Promise<void> {
  const step = stopwatch(parts.progress);
  const missing = parts.addons.filter((addon) => !record.applied.includes(addon));
  await Promise.all(missing.map(applyAddon));
  await waitForNodes();
  if (!record.applied.includes('base')) await waitForWorkloads(baseWorkloads);
  await waitForWorkloads(missing.flatMap((addon) => addonWorkloads[addon]));
  const applied = [...new Set([...record.applied, 'base', ...missing])];
  if (applied.includes('argocd')) await startArgocd();
  if (applied.length !== record.applied.length) {
    await writeRecord({ ...record, applied });
    step('everything ready');
  }
}

/** Waits for all promises to settle before throwing the first error, so that no work outlives the call. */
async function allSettledOrFirstError(work: readonly Promise<unknown>[]): Promise<void> {
  const results = await Promise.allSettled(work);
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

function stopwatch(progress: Progress): (what: string) => void {
  const started = performance.now();
  return (what) => progress(`  ${secondsSince(started).padStart(6)}  ${what}`);
}

/** Stops all processes that `up` started and removes everything that it created, except the cache. */
export async function down(options: { readonly progress?: Progress } = {}): Promise<void> {
  const progress = options.progress ?? toStderr;
  requireCapableMachine();
  const started = performance.now();
  await withLock(lockFile, progress, () => clear(progress));
  progress(`cluster is down after ${secondsSince(started)}`);
}

async function clear(progress: Progress): Promise<void> {
  const record = await readRecord();
  if (existsSync(stateDirectory)) progress('removing the existing cluster');
  // Kill each node's PID 1 first. The kernel then removes the node's other processes, mounts and network namespaces.
  await Promise.all(nodeNames.map(powerOff));
  await Promise.all(daemonNames.map((name) => stopDaemon(daemon(name), 0)));
  // Any process left in the cluster's cgroups also belongs to it.
  const left: ProcessIdentity[] = [];
  for (const pid of await processesInGroups()) {
    try {
      left.push(await identify(pid));
    } catch {
      // The process has already exited.
    }
  }
  await stopProcesses(left, 0);
  await removeGroups();
  await removeBridge(record?.before);
  await rm(stateDirectory, { recursive: true, force: true });
}

export type ClusterStatus = {
  readonly kubernetes: string;
  readonly controlPlane: readonly { readonly program: string; readonly pid: number | undefined }[];
  readonly nodes: readonly NodeState[];
  readonly addons: readonly string[];
  readonly restricted: boolean;
  readonly slow: boolean;
  readonly ready: boolean;
};

/** Returns which components of the local cluster are running, or undefined if there is no cluster. */
export async function status(): Promise<ClusterStatus | undefined> {
  const record = await readRecord();
  if (record === undefined) return undefined;
  const controlPlane = await Promise.all(
    [
      ...controlPlanePrograms,
      'registry',
      'local-volumes',
      ...(record.applied.includes('argocd') ? argocdPrograms : []),
    ].map(async (program) => ({
      program,
      pid: (await findDaemon(daemon(program)))?.pid,
    })),
  );
  const nodes = await Promise.all(nodeNames.map(nodeState));
  const ready =
    record.applied.includes('base') &&
    controlPlane.every(({ pid }) => pid !== undefined) &&
    nodes.every((node) => node.powered && node.plugged && node.programs.length === nodePrograms.length) &&
    (await isApiServerReady());
  const addons = record.applied.filter((name) => name !== 'base');
  return {
    kubernetes: record.kubernetes,
    controlPlane,
    nodes,
    addons,
    restricted: isRestricted(),
    slow: isSlow(),
    ready,
  };
}

import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { Node } from 'kubernetes-types/core/v1.js';
import { urlHost } from '../../../api/hosts.ts';
import { buildDirectory, builds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { installArgocd } from './argocd.ts';
import { getFromApiServer } from './control-plane.ts';
import { certManagerImage, corednsImage, crossplaneImage, s3Image } from './images.ts';
import {
  adminKubeconfig,
  configDirectory,
  daemon,
  dnsAddress,
  hostIPv6,
  isIPv6,
  nodeIP,
  nodeNames,
  provisioner,
  registryAddress,
  stateDirectory,
} from './layout.ts';
import { adminKubectl, apply, parseManifests, readManifests, TIMEOUT_FLAG } from './manifests.ts';
import { COMPONENT_TIMEOUT_MS, findDaemon, startDaemon } from './processes.ts';
import { helmPath } from './tools.ts';

/** Add-ons that the cluster installs only on request. */
export const optionalAddons = ['cert-manager', 's3', 'argocd'] as const;
export type OptionalAddon = (typeof optionalAddons)[number];

export function isOptionalAddon(name: string): name is OptionalAddon {
  return (optionalAddons as readonly string[]).includes(name);
}

const s3NodePort = 30070;

/** The S3 server of the add-on. It needs path-style addresses. */
export const s3 = {
  /** For clients inside the cluster. */
  endpoint: 'http://s3.s3.svc:7070',
  /** For clients on this machine. It works only while the first node runs. */
  hostEndpoint: `http://${urlHost(nodeIP('n1'))}:${s3NodePort}`,
  accessKey: 'etcd-operator',
  secretKey: 'etcd-operator-secret',
  region: 'us-east-1',
} as const;

/** A Deployment. `up` waits until it is available. */
export type Workload = { readonly namespace: string; readonly deployment: string };

export const baseWorkloads: readonly Workload[] = [
  { namespace: 'kube-system', deployment: 'coredns' },
  { namespace: 'crossplane-system', deployment: 'crossplane' },
  { namespace: 'crossplane-system', deployment: 'crossplane-rbac-manager' },
];

export const addonWorkloads: Readonly<Record<OptionalAddon, readonly Workload[]>> = {
  'cert-manager': [{ namespace: 'cert-manager', deployment: 'cert-manager' }],
  s3: [{ namespace: 's3', deployment: 's3' }],
  argocd: [],
};

export async function applyDns(): Promise<void> {
  await apply(await readManifests('coredns', { image: corednsImage, address: dnsAddress, hostIPv6 }));
}

/** Creates the default StorageClass `local-path`, whose volumes are directories on the node's disk. */
export async function applyStorage(): Promise<void> {
  await apply(await readManifests('storage', { provisioner }));
}

export async function startProvisioner(): Promise<void> {
  if ((await findDaemon(daemon('local-volumes'))) !== undefined) return;
  await startDaemon(daemon('local-volumes'), [process.execPath, join(import.meta.dirname, 'local-volumes.ts')]);
}

export async function startRegistry(): Promise<void> {
  await serveRegistry('registry', registryAddress);
  const storage = { filesystem: { rootdirectory: join(stateDirectory, 'registry') } };
  if (isIPv6) await serveRegistry('registry-ipv6', `[${hostIPv6}]:5000`, { storage });
}

/** Starts a registry as the daemon `name`, unless it is running. `settings` are added to its configuration. */
export async function serveRegistry(name: string, address: string, settings: object = {}): Promise<void> {
  if ((await findDaemon(daemon(name))) !== undefined) return;
  await mkdir(configDirectory, { recursive: true });
  const config = join(configDirectory, `${name}.json`);
  await writeFile(
    config,
    JSON.stringify({
      version: '0.1',
      storage: { filesystem: { rootdirectory: join(stateDirectory, name) }, delete: { enabled: true } },
      http: { addr: address },
      ...settings,
    }),
  );
  await startDaemon(daemon(name), ['docker-registry', 'serve', config]);
}

export async function installCrossplane(): Promise<void> {
  const image = `image.repository=${crossplaneImage.repository},image.tag=${crossplaneImage.tag}`;
  await run(
    [
      ...[helmPath(), 'upgrade', '--install', 'crossplane'],
      join(buildDirectory(builds.crossplane), 'chart'),
      ...['--namespace', 'crossplane-system', '--create-namespace'],
      ...['--set', `${image},image.pullPolicy=IfNotPresent`],
    ],
    { env: { ...process.env, KUBECONFIG: adminKubeconfig }, timeoutMs: COMPONENT_TIMEOUT_MS },
  );
}

export async function applyAddon(addon: OptionalAddon): Promise<void> {
  switch (addon) {
    case 'cert-manager': {
      const directory = join(buildDirectory(builds.certManager), 'crds');
      const files = (await readdir(directory)).filter((name) => name.endsWith('.yaml')).sort();
      const crds = await Promise.all(files.map((name) => readFile(join(directory, name), 'utf8')));
      await apply(crds.flatMap(parseManifests));
      await apply(await readManifests('cert-manager', { image: certManagerImage }));
      return;
    }
    case 's3': {
      const { accessKey, secretKey, region } = s3;
      await apply(
        await readManifests('s3', { image: s3Image, accessKey, secretKey, region, nodePort: String(s3NodePort) }),
      );
      return;
    }
    case 'argocd':
      return installArgocd();
  }
}

/** Waits until the latest generation of each Deployment is available. */
export async function waitForWorkloads(workloads: readonly Workload[]): Promise<void> {
  await Promise.all(
    workloads.map(async (workload) => {
      // It is almost always available already, and a direct request saves the 0.1 s of CPU time that kubectl takes.
      if (await isAvailable(workload)) return;
      const { namespace, deployment } = workload;
      await adminKubectl(['-n', namespace, 'rollout', 'status', `deployment/${deployment}`, TIMEOUT_FLAG]);
    }),
  );
}

async function isAvailable({ namespace, deployment }: Workload): Promise<boolean> {
  const answer = await getFromApiServer(`/apis/apps/v1/namespaces/${namespace}/deployments/${deployment}`);
  if (answer.status !== 200) return false;
  const { metadata, spec, status } = JSON.parse(answer.body) as Deployment;
  const wanted = spec?.replicas ?? 1;
  return (
    status?.observedGeneration === metadata?.generation &&
    (status?.updatedReplicas ?? 0) >= wanted &&
    (status?.availableReplicas ?? 0) >= wanted
  );
}

export async function waitForNodes(): Promise<void> {
  const ready = await Promise.all(nodeNames.map(isReady));
  const waiting = nodeNames.filter((_, index) => ready[index] !== true);
  if (waiting.length === 0) return;
  await adminKubectl(['wait', '--for=condition=Ready', 'node', ...waiting, TIMEOUT_FLAG]);
}

async function isReady(node: string): Promise<boolean> {
  const answer = await getFromApiServer(`/api/v1/nodes/${node}`);
  if (answer.status !== 200) return false;
  const { status } = JSON.parse(answer.body) as Node;
  return status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;
}

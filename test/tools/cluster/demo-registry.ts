/** An in-cluster registry for clusters without one, because Crossplane installs packages only from a registry. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Service } from 'kubernetes-types/core/v1.js';
import type { Cluster } from './cluster.ts';
import { readManifests, TIMEOUT_FLAG } from './manifests.ts';
import { COMPONENT_TIMEOUT_MS } from './processes.ts';

export const registryNamespace = 'etcd-demo-registry';
export const registryImage = 'docker.io/library/registry:2.8.3';

/** The addresses of one registry. */
export type Registry = Disposable & {
  readonly forPush: string;
  readonly forCrossplane: string;
  readonly forNodes: string;
};

/**
 * Starts the registry if it is not running. Disposing of the result leaves it running, but this machine can no longer
 * push to it. It needs no certificate: Crossplane accepts plain HTTP from private addresses, and containerd from its
 * own node.
 */
export async function startDemoRegistry(cluster: Cluster): Promise<Registry> {
  const items = await readManifests('demo-registry', { namespace: registryNamespace, image: registryImage });
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });
  const kubectl = (...args: string[]): Promise<string> =>
    cluster.kubectl(['-n', registryNamespace, ...args], { timeoutMs: COMPONENT_TIMEOUT_MS + 10_000 });
  const { spec } = JSON.parse(await kubectl('get', 'service/registry', '-o', 'json')) as Service;
  if (!/^(10|192\.168|172\.(1[6-9]|2\d|3[01]))\./.test(spec?.clusterIP ?? '')) {
    throw new Error(
      `Crossplane would not pull from the registry in namespace ${registryNamespace}, since ${spec?.clusterIP} is not a private IPv4 address. Delete that namespace and specify a registry with --registry.`,
    );
  }
  await kubectl('rollout', 'status', 'deployment/registry', TIMEOUT_FLAG);
  return {
    forCrossplane: `${spec?.clusterIP}:5000`,
    forNodes: `127.0.0.1:${spec?.ports?.[0]?.nodePort}`,
    ...(await forwardPort(cluster)),
  };
}

function forwardPort({ env }: Cluster): Promise<Disposable & { forPush: string }> {
  const args = ['-n', registryNamespace, 'port-forward', '--address=127.0.0.1', 'deployment/registry', ':5001'];
  const child = spawn('kubectl', args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => reject(new Error(`kubectl ${args.join(' ')} exited with ${code}`)));
    createInterface({ input: child.stdout }).on('line', (line) => {
      const forPush = /^Forwarding from (\S+)/.exec(line)?.[1];
      if (forPush !== undefined) resolve({ forPush, [Symbol.dispose]: () => void child.kill() });
    });
  });
}

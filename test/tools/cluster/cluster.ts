import { delimiter, dirname, resolve } from 'node:path';
import { binaryPath, buildDirectory, builds, etcdBuild, findOrBuild } from '../../../scripts/lib/builds.ts';
import { type CommandOptions, run } from '../../../scripts/lib/command.ts';
import { type Progress, toStderr } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { s3 } from './addons.ts';
import { type Faults, localFaults } from './faults.ts';
import { adminKubeconfig, nodeNames, registryAddress } from './layout.ts';
import { status, type UpOptions, up } from './lifecycle.ts';
import { importImages } from './node.ts';
import { cachedTools, helmPath, kubectlPath } from './tools.ts';

export { CommandFailed, type CommandOptions } from '../../../scripts/lib/command.ts';
export type { OptionalAddon } from './addons.ts';
export { s3 } from './addons.ts';
export type { Faults } from './faults.ts';
export type { NodeName } from './layout.ts';

/** A Kubernetes cluster with Crossplane: the local one, or the one that `KUBECONFIG` names. */
export type Cluster = {
  /** Whether this is the local cluster. Another cluster has no `faults`, and perhaps no `registry`. */
  readonly local: boolean;
  readonly kubeconfigPath: string;
  /**
   * The environment for other commands: this process's, plus `KUBECONFIG` and the cluster's tools at the front of
   * `PATH`.
   */
  readonly env: NodeJS.ProcessEnv;
  /**
   * An OCI registry that this machine and the nodes can reach. For the local cluster it is a `host:port` with plain HTTP, for
   * another cluster the value of `ETCD_OPERATOR_REGISTRY`.
   */
  readonly registry: string | undefined;
  readonly s3: typeof s3 | undefined;
  readonly faults: Faults | undefined;
  /** Runs kubectl and returns its output; `helm` and `crossplane` work the same way. Throws CommandFailed. */
  kubectl(args: readonly string[], options?: CommandOptions): Promise<string>;
  helm(args: readonly string[], options?: CommandOptions): Promise<string>;
  crossplane(args: readonly string[], options?: CommandOptions): Promise<string>;
  /** Loads images from docker-archive files into every node, under the names in the archives. */
  loadImage(...archives: readonly string[]): Promise<void>;
};

export type ConnectOptions = UpOptions;

/**
 * If this variable is `true`, `connect` skips checking and repairing the local cluster, which costs 3 s of CPU time per
 * test file.
 */
export const CHECKED = 'ETCD_OPERATOR_CLUSTER_CHECKED';

/**
 * Returns the cluster for tests, demo and benchmarks. If `KUBECONFIG` names a cluster, this function only connects to it.
 * Otherwise it starts the local cluster, which takes one second if it already runs.
 * @throws if this machine cannot run a cluster, or if the named cluster is unreachable
 */
export async function connect(options: ConnectOptions = {}): Promise<Cluster> {
  const progress = options.progress ?? toStderr;
  const named = namedKubeconfig(process.env);
  if (named === undefined) {
    if (process.env[CHECKED] !== 'true') await up({ ...options, progress });
    return localCluster();
  }
  return foreignCluster(named, options, progress);
}

/** Returns the path in `KUBECONFIG`, unless it refers to the local cluster. */
export function namedKubeconfig(env: NodeJS.ProcessEnv): string | undefined {
  const named = env.KUBECONFIG;
  // After `eval "$(npm run --silent cluster -- env)"` this variable names the local cluster.
  if (named === undefined || named === '' || resolve(named) === adminKubeconfig) return undefined;
  return named;
}

/**
 * Returns the directories of the cluster's tools, which go first in `PATH` because the system's kubectl may be older.
 */
export function toolDirectories(): string[] {
  const { kubernetes, helm } = cachedTools();
  return [kubernetes, builds.crossplaneCli, helm, etcdBuild(versions.etcd)].map(buildDirectory);
}

export function clusterEnvironment(kubeconfigPath: string): NodeJS.ProcessEnv {
  const path = [...toolDirectories(), process.env.PATH ?? ''].join(delimiter);
  return { ...process.env, KUBECONFIG: kubeconfigPath, PATH: path };
}

function tools(env: NodeJS.ProcessEnv, programs: { kubectl: string; helm: string; crossplane: string }) {
  const command =
    (program: string) =>
    (args: readonly string[], options: CommandOptions = {}): Promise<string> =>
      // These commands are short-lived, and with less garbage collection kubectl uses a fifth less CPU time.
      run([program, ...args], { env: { ...env, GOGC: '1000' }, ...options });
  return { kubectl: command(programs.kubectl), helm: command(programs.helm), crossplane: command(programs.crossplane) };
}

export async function localCluster(): Promise<Cluster> {
  const env = clusterEnvironment(adminKubeconfig);
  const now = await status();
  return {
    local: true,
    kubeconfigPath: adminKubeconfig,
    env,
    registry: registryAddress,
    s3: now?.addons.includes('s3') === true ? s3 : undefined,
    faults: localFaults,
    ...tools(env, {
      kubectl: kubectlPath(),
      helm: helmPath(),
      crossplane: binaryPath(builds.crossplaneCli, 'crossplane'),
    }),
    async loadImage(...archives) {
      await Promise.all(nodeNames.map((node) => importImages(node, archives)));
    },
  };
}

async function foreignCluster(kubeconfigPath: string, options: ConnectOptions, progress: Progress): Promise<Cluster> {
  const programs = {
    kubectl: await findOrBuild('kubectl', builds.kubernetes, progress),
    helm: await findOrBuild('helm', builds.helm, progress),
    crossplane: await findOrBuild('crossplane', builds.crossplaneCli, progress),
  };
  const path = [dirname(programs.kubectl), process.env.PATH ?? ''].join(delimiter);
  const env = { ...process.env, KUBECONFIG: kubeconfigPath, PATH: path };
  const commands = tools(env, programs);
  try {
    await commands.kubectl(['get', '--raw', '/readyz'], { timeoutMs: 15_000 });
  } catch (error) {
    throw new Error(
      `The cluster that KUBECONFIG names (${kubeconfigPath}) is unreachable; start it, or unset KUBECONFIG to use a local one.`,
      { cause: error },
    );
  }
  if ((options.addons ?? []).length > 0) {
    progress(
      `using the cluster of ${kubeconfigPath}; ${options.addons?.join(' and ')} must be installed there already`,
    );
  }
  return {
    local: false,
    kubeconfigPath,
    env,
    registry: process.env.ETCD_OPERATOR_REGISTRY,
    s3: undefined,
    faults: undefined,
    ...commands,
    async loadImage(...archives) {
      const context = (await commands.kubectl(['config', 'current-context'])).trim();
      if (!context.startsWith('kind-')) {
        throw new Error(
          `Images cannot be loaded into the cluster of context "${context}"; push ${archives.join(', ')} to a registry that its nodes pull from, or use a kind cluster or the local one.`,
        );
      }
      for (const archive of archives) {
        await run(['kind', 'load', 'image-archive', archive, '--name', context.slice('kind-'.length)], {
          env,
          timeoutMs: 300_000,
        });
      }
    },
  };
}

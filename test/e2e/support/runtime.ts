/**
 * The controller under test: the in-cluster Deployment or, for some tests, a host process that can be killed at any
 * time.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { run } from '../../../scripts/lib/command.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import type { Cluster } from '../../tools/cluster/cluster.ts';

const LOG_LINES = 40;

/** The log file of a manually started controller. */
const ownLog = (): string | undefined => process.env.ETCD_OPERATOR_E2E_RUNTIME_LOG;
/** The command that starts and stops that controller. It receives `start` or `stop` as its last argument. */
const ownControl = (): string | undefined => process.env.ETCD_OPERATOR_E2E_RUNTIME_CONTROL;

/** The controller's last log lines about this namespace. */
export const runtimeLog = async (cluster: Cluster, namespace: string): Promise<string> => {
  const file = hostRuntimeLog ?? ownLog();
  try {
    const text =
      file === undefined
        ? await cluster.kubectl(
            ['-n', systemNamespace, 'logs', '-l', `app.kubernetes.io/name=${runtimeName}`, '--tail=2000'],
            { timeoutMs: 15_000 },
          )
        : await readFile(file, 'utf8');
    const lines = text.split('\n').filter((line) => line.includes(namespace) || line.includes('"level":5'));
    return lines
      .slice(-LOG_LINES)
      .map((line) => line.slice(0, 600))
      .join('\n');
  } catch (error) {
    return String(error);
  }
};

let hostRuntimeLog: string | undefined;

const scaleRuntime = async (cluster: Cluster, replicas: number): Promise<void> => {
  await cluster.kubectl(['-n', systemNamespace, 'scale', `deployment/${runtimeName}`, `--replicas=${replicas}`]);
  const selector = ['-l', `app.kubernetes.io/name=${runtimeName}`];
  if (replicas === 0) {
    await cluster.kubectl(['-n', systemNamespace, 'wait', 'pods', ...selector, '--for=delete', '--timeout=60s']);
  } else {
    await cluster.kubectl([
      ...['-n', systemNamespace, 'rollout', 'status', `deployment/${runtimeName}`, '--timeout=60s'],
    ]);
  }
};

/** The complete logs of the currently running controllers. */
export const fullRuntimeLog = async (cluster: Cluster): Promise<string> => {
  const file = hostRuntimeLog ?? ownLog();
  return file === undefined
    ? cluster.kubectl(
        ['-n', systemNamespace, 'logs', '-l', `app.kubernetes.io/name=${runtimeName}`, '--tail=-1', '--prefix'],
        { timeoutMs: 60_000 },
      )
    : readFile(file, 'utf8');
};

/** The metrics of each controller Pod, by Pod name. */
export const runtimeMetrics = async (cluster: Cluster): Promise<ReadonlyMap<string, string>> => {
  const names = await cluster.kubectl([
    ...['-n', systemNamespace, 'get', 'pods', '-l', `app.kubernetes.io/name=${runtimeName}`],
    ...['--field-selector=status.phase=Running', '-o', 'jsonpath={.items[*].metadata.name}'],
  ]);
  const read = async (pod: string): Promise<[string, string]> => {
    const path = `/api/v1/namespaces/${systemNamespace}/pods/${pod}:8080/proxy/metrics`;
    return [pod, await cluster.kubectl(['get', '--raw', path])];
  };
  return new Map(await Promise.all(names.trim().split(/\s+/).map(read)));
};

/** Stops the controller, runs `body`, and starts the controller again. */
export const withoutRuntime = async (cluster: Cluster, body: () => Promise<void>): Promise<void> => {
  const [command, ...first] = ownControl()?.split(' ') ?? [];
  if (command !== undefined) {
    await run([command, ...first, 'stop'], { timeoutMs: 60_000 });
    try {
      await body();
    } finally {
      await run([command, ...first, 'start'], { timeoutMs: 120_000 });
    }
    return;
  }
  const before = await cluster.kubectl([
    ...['-n', systemNamespace, 'get', `deployment/${runtimeName}`, '-o', 'jsonpath={.spec.replicas}'],
  ]);
  await scaleRuntime(cluster, 0);
  try {
    await body();
  } finally {
    await scaleRuntime(cluster, Number(before));
  }
};

/** Writes a kubeconfig for the controller's ServiceAccount. */
export const runtimeKubeconfig = async (cluster: Cluster, directory: string): Promise<string> => {
  const token = await cluster.kubectl(['-n', systemNamespace, 'create', 'token', runtimeName, '--duration=1h']);
  const config = parse(await readFile(cluster.kubeconfigPath, 'utf8')) as { users: { name: string; user: unknown }[] };
  for (const entry of config.users) entry.user = { token: token.trim() };
  const file = join(directory, 'kubeconfig');
  await writeFile(file, stringify(config), { mode: 0o600 });
  return file;
};

/** The image for Jobs and seed Pods. A controller on the host has no Pod of its own to read it from. */
export const agentImage = async (cluster: Cluster): Promise<string> => {
  const own = process.env.ETCD_OPERATOR_E2E_AGENT_IMAGE;
  if (own !== undefined) return own;
  const path = 'jsonpath={.spec.template.spec.containers[0].image}';
  return (await cluster.kubectl(['-n', systemNamespace, 'get', `deployment/${runtimeName}`, '-o', path])).trim();
};

export type HostRuntime = {
  /** Kills the process with SIGKILL and immediately starts a new one. */
  kill(): Promise<void>;
  /** How often the process was started. */
  starts(): number;
  stop(): Promise<void>;
};

/**
 * Starts the controller as a host process with the same permissions as the in-cluster one. Call it only within
 * {@link withoutRuntime}, or both would act on the same clusters.
 */
export const hostRuntime = async (
  cluster: Cluster,
  options: {
    readonly logFile: string;
    readonly kubeconfig: string;
    /** The clusters that it manages, as `namespace/name`. Defaults to all clusters. */
    readonly clusters?: string;
    readonly agentImage?: string;
    readonly env?: Readonly<Record<string, string>>;
  },
): Promise<HostRuntime> => {
  const { openSync } = await import('node:fs');
  const log = openSync(options.logFile, 'a');
  hostRuntimeLog = options.logFile;
  let child: ChildProcess | undefined;
  let starts = 0;
  const start = (): void => {
    starts += 1;
    child = spawn(
      process.execPath,
      [
        join(import.meta.dirname, '../../../runtime/main.ts'),
        ...[
          '--lease-namespace',
          systemNamespace,
          '--health-address',
          '127.0.0.1:0',
          '--metrics-address',
          '127.0.0.1:0',
          ...(options.clusters === undefined ? [] : ['--clusters', options.clusters]),
          ...(options.agentImage === undefined ? [] : ['--agent-image', options.agentImage]),
        ],
      ],
      // The name is stable across restarts, as it is for a container in a Pod.
      {
        env: { ...cluster.env, KUBECONFIG: options.kubeconfig, POD_NAME: 'e2e-host', ...options.env },
        stdio: ['ignore', log, log],
      },
    );
  };
  const terminate = async (signal: 'SIGKILL' | 'SIGTERM'): Promise<void> => {
    const process_ = child;
    if (process_ === undefined || process_.exitCode !== null || process_.signalCode !== null) return;
    const exited = new Promise((resolve) => process_.once('exit', resolve));
    process_.kill(signal);
    await exited;
  };
  start();
  return {
    kill: async () => {
      await terminate('SIGKILL');
      start();
    },
    starts: () => starts,
    stop: async () => {
      await terminate('SIGTERM');
      hostRuntimeLog = undefined;
    },
  };
};

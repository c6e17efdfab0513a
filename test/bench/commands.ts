/** Times kubectl commands as whole processes, with the bundled plugin. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { CommandFailed, run } from '../../scripts/lib/command.ts';
import { bundlePlugin } from '../../scripts/release/plugin.ts';
import { median } from './cluster.ts';

const TIMEOUT_MS = 1_800_000;
const READ_RUNS = 3;
/** From this exit code on, a command that only reads has worked, and reports a problem of the cluster. */
const FOUND_PROBLEM = 2;

/** The commands that need nothing but the API server, and change nothing. */
export const readCommands = (name: string): string[] => [
  'get etcdclusters -A',
  'get etcdmembers -A',
  `describe etcdcluster ${name}`,
  `patch etcdcluster ${name} --dry-run=server --type=merge -p {"spec":{"replicas":5}}`,
  'etcd version',
  'etcd check',
  'etcd status -A',
  'etcd migrate -A',
  ...['status', 'explain', 'timeline', 'certs', 'policy', 'manifests'].map((command) => `etcd ${command} ${name}`),
  `etcd snapshot list ${name} --no-store`,
  `etcd plan ${name} replicas=5`,
];

export const secondsFor = async (work: () => Promise<unknown>): Promise<number> => {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
};

export type Terminal = AsyncDisposable & {
  /** Runs kubectl with these arguments, which are separated by spaces. */
  kubectl(line: string): Promise<string>;
  /** Returns the median seconds of a command that only reads. */
  timeRead(line: string): Promise<number>;
};

/** @param env has kubectl in its `PATH`, and the kubeconfig */
export const openTerminal = async (env: NodeJS.ProcessEnv, namespace: string): Promise<Terminal> => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'bench-'));
  await bundlePlugin(directory.path);
  const PATH = [directory.path, dirname(process.execPath), env.PATH].join(delimiter);
  const kubectl: Terminal['kubectl'] = (line) =>
    // The plugin's flags follow its name, and precede those that it passes on.
    run(['kubectl', ...line.split(' ').toSpliced(1, 0, `--namespace=${namespace}`)], {
      cwd: directory.path,
      env: { ...env, PATH },
      timeoutMs: TIMEOUT_MS,
    });
  const read = (line: string): Promise<unknown> =>
    kubectl(line).catch((error) => {
      if (!(error instanceof CommandFailed && (error.exitCode ?? 0) >= FOUND_PROBLEM)) throw error;
    });
  return {
    kubectl,
    timeRead: async (line) => {
      const seconds: number[] = [];
      while (seconds.length < READ_RUNS) seconds.push(await secondsFor(() => read(line)));
      return median(seconds);
    },
    [Symbol.asyncDispose]: directory.remove,
  };
};

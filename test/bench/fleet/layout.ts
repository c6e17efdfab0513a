/** The processes, files and ports of a fleet. The ports are fixed, because each fleet has its own network namespace. */
import { readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Daemon } from '../../tools/cluster/processes.ts';

export const COMPONENTS = ['runtime', 'function', 'crossplane'] as const;
export type Component = (typeof COMPONENTS)[number];

export const FLEET_PORTS = {
  simulator: 7000,
  runtime: { health: 7010, metrics: 7011, inspector: 7012 },
  function: { health: 7020, metrics: 7021, inspector: 7022, grpc: 7023 },
  crossplane: { health: 7030, metrics: 7031 },
} as const;

/** The simulated scheduler finds no node for Pods in namespaces with this prefix. */
export const STUCK_PREFIX = 'stuck';

export const fleetDaemon = (directory: string, name: Component | 'simulator'): Daemon => ({
  name,
  pidFile: join(directory, `${name}.pid`),
  logFile: join(directory, `${name}.log`),
});

/** The simulator writes this file once it is ready. */
export const kubeconfigPath = (directory: string): string => join(directory, 'kubeconfig');

/** What `fleet.ts` asks of one run of `measure.ts`. */
export type Task = {
  readonly kind: 'settled' | 'stuck';
  readonly directory: string;
  readonly size: number;
  /** The checkout whose operator is measured. */
  readonly sources: string;
};

/** The figures of the last run of `measure.ts`, as JSON lines. */
export const measurementsPath = (directory: string): string => join(directory, 'measurements.jsonl');

export const fetchLocal = async (port: number, path: string, method = 'GET'): Promise<string> => {
  const signal = AbortSignal.timeout(60_000);
  // A busy server may close an idle connection just as it is reused.
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, signal, headers: { connection: 'close' } });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path} on port ${port} returned ${response.status}: ${text}`);
  return text;
};

/** Guards the programs that mount file systems, write below /run and /sys, and drop packets. */
export const requirePrivateNamespaces = (): void => {
  for (const kind of ['net', 'mnt']) {
    if (readlinkSync(`/proc/self/ns/${kind}`) === readlinkSync(`/proc/${process.ppid}/ns/${kind}`))
      throw new Error('this program needs its own Linux namespaces; run `npm run bench -- fleet`');
  }
};

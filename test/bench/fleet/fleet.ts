/** `npm run bench -- fleet`: starts or reuses each fleet, and runs `measure.ts` in its Linux namespaces. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { builds, ensureBuilds, ensureEtcd } from '../../../scripts/lib/builds.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { findDaemon, startDaemon, stopDaemon } from '../../cluster/processes.ts';
import type { Measurement } from '../function.ts';
import { COMPONENTS, fleetDaemon, kubeconfigPath } from './layout.ts';
import { readSettings } from './settings.ts';
import { requirePid, waitForStart } from './wait.ts';

const stopAll = async (directory: string): Promise<void> => {
  for (const name of [...COMPONENTS, 'simulator'] as const) await stopDaemon(fleetDaemon(directory, name), 10_000);
};

/** Returns the PID of the simulator, which holds the namespaces. */
const ensureSimulator = async (directory: string): Promise<number> => {
  const daemon = fleetDaemon(directory, 'simulator');
  if ((await findDaemon(daemon)) === undefined) {
    // Nothing can be downloaded from inside the network namespace.
    await ensureEtcd(versions.etcd);
    await ensureBuilds([builds.kubernetes, builds.crossplane, builds.certManager]);
    await stopAll(directory);
    await rm(directory, { recursive: true, force: true });
    const main = join(import.meta.dirname, 'simulator/main.ts');
    await startDaemon(daemon, ['unshare', '--net', '--mount', process.execPath, main, directory]);
  }
  await waitForStart(daemon, () => access(kubeconfigPath(directory)));
  return requirePid(daemon);
};

const measure = async (kind: string, directory: string, signal: AbortSignal): Promise<void> => {
  const enter = [`--target=${await ensureSimulator(directory)}`, '--net', '--mount', `--wd=${process.cwd()}`];
  const command = [process.execPath, join(import.meta.dirname, 'measure.ts'), kind, directory];
  const [code] = await once(spawn('nsenter', [...enter, ...command], { stdio: 'inherit', signal }), 'exit');
  if (code !== 0) throw new Error(`the fleet benchmark failed; its logs are in ${directory}`);
};

/** Returns no measurements, because each is printed as soon as it is known. */
export const benchFleet = async (): Promise<Measurement[]> => {
  const { parts, keep, directory: parent } = readSettings();
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new Error('the fleet benchmark needs Linux and root');
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupted.abort());

  // The stuck clusters have their own API server, so that their cost does not include that of the settled ones.
  for (const kind of ['settled', 'stuck']) {
    const directory = join(parent, `${kind}-fleet`);
    if (parts.length === 0 && !keep) await stopAll(directory);
    if (!parts.some((part) => (part === 'stuck') === (kind === 'stuck'))) continue;
    try {
      await measure(kind, directory, interrupted.signal);
    } catch (error) {
      if (!interrupted.signal.aborted) throw error;
    } finally {
      if (keep) {
        // Crossplane is idle beside settled clusters, and would reconcile all of them after a restart.
        const busy = kind === 'stuck' ? COMPONENTS : (['runtime'] as const);
        for (const name of busy) await stopDaemon(fleetDaemon(directory, name), 10_000);
        toStderr(`kept the fleet in ${directory}`);
      } else await stopAll(directory);
    }
    if (interrupted.signal.aborted) process.exit(1);
  }
  return [];
};

/** `npm run bench -- fleet`: starts or reuses each fleet, and runs `measure.ts` in its Linux namespaces. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { builds, ensureBuilds, ensureEtcd } from '../../../scripts/lib/builds.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { checkOutRelease } from '../../acceptance/support/releases.ts';
import { findDaemon, startDaemon, stopDaemon } from '../../tools/cluster/processes.ts';
import type { Measurement } from '../function.ts';
import { printMeasurement } from '../print.ts';
import { type Comparison, compareInTurns } from '../turns.ts';
import { COMPONENTS, fleetDaemon, kubeconfigPath, measurementsPath, type Task } from './layout.ts';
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

/** Runs `measure.ts`, which prints each figure as soon as it is known, and returns them all. */
const measure = async (
  task: Omit<Task, 'sources'>,
  commit: string | undefined,
  signal: AbortSignal,
): Promise<Measurement[]> => {
  const { directory } = task;
  const sources = commit === undefined ? root : await checkOutRelease(commit);
  const enter = [`--target=${await ensureSimulator(directory)}`, '--net', '--mount', `--wd=${process.cwd()}`];
  const command = [process.execPath, join(import.meta.dirname, 'measure.ts'), JSON.stringify({ ...task, sources })];
  await writeFile(measurementsPath(directory), '');
  const [code] = await once(spawn('nsenter', [...enter, ...command], { stdio: 'inherit', signal }), 'exit');
  if (code !== 0) throw new Error(`the fleet benchmark failed; its logs are in ${directory}`);
  const lines = (await readFile(measurementsPath(directory), 'utf8')).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
};

const measureOrCompare = async (
  task: Omit<Task, 'sources'>,
  comparison: Comparison | undefined,
  signal: AbortSignal,
): Promise<void> => {
  if (comparison === undefined) return void (await measure(task, undefined, signal));
  const compared = await compareInTurns(comparison, async (commit) => {
    // Stuck clusters pass their deadlines only once, so each turn needs new ones.
    if (task.kind === 'stuck') await stopAll(task.directory);
    return measure(task, commit, signal);
  });
  for (const measurement of compared) printMeasurement(measurement);
};

/** Returns no measurements, because each is printed as soon as it is known. */
export const benchFleet = async (comparison: Comparison | undefined): Promise<Measurement[]> => {
  const { parts, sizes, stuck, keep, directory: parent } = readSettings();
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new Error('the fleet benchmark needs Linux and root');
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupted.abort());

  // The stuck clusters have their own API server, so that their cost does not include that of the settled ones.
  for (const kind of ['settled', 'stuck'] as const) {
    const directory = join(parent, `${kind}-fleet`);
    if (parts.length === 0 && !keep) await stopAll(directory);
    if (!parts.some((part) => (part === 'stuck') === (kind === 'stuck'))) continue;
    try {
      for (const size of kind === 'stuck' ? [stuck] : sizes)
        await measureOrCompare({ kind, directory, size }, comparison, interrupted.signal);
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

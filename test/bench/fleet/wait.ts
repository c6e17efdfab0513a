import { setTimeout as pause } from 'node:timers/promises';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { type Daemon, findDaemon, logTail } from '../../tools/cluster/processes.ts';

const TIMEOUT_MS = 30 * 60_000;
const PROGRESS_MS = 30_000;

export const secondsFrom = (start: number): number => (performance.now() - start) / 1_000;

/** Polls until `count` reaches `wanted`. The interval grows with the wait, so the error stays at about 2%. */
export const waitForCount = async (what: string, wanted: number, count: () => Promise<number>): Promise<void> => {
  const start = performance.now();
  let reportAt = PROGRESS_MS;
  for (let found = await count(); found < wanted; found = await count()) {
    const waitedMs = performance.now() - start;
    const state = `${what}: ${found} of ${wanted} after ${Math.round(waitedMs / 1_000)} s`;
    if (waitedMs > TIMEOUT_MS) throw new Error(`timed out waiting for ${state}`);
    if (waitedMs > reportAt) {
      toStderr(`  waiting for ${state}`);
      reportAt += PROGRESS_MS;
    }
    await pause(Math.min(1_000, Math.max(10, waitedMs / 50)));
  }
};

/** @throws if the daemon has exited, with the end of its log */
export const requirePid = async (daemon: Daemon): Promise<number> => {
  const found = await findDaemon(daemon);
  if (found === undefined)
    throw new Error(`${daemon.name} has exited; see ${daemon.logFile}:\n${await logTail(daemon, 20)}`);
  return found.pid;
};

/** Waits until `probe` no longer rejects. */
export const waitForStart = (daemon: Daemon, probe: () => Promise<unknown>): Promise<void> =>
  waitForCount(`${daemon.name} to start`, 1, async () => {
    await requirePid(daemon);
    return probe().then(
      () => 1,
      () => 0,
    );
  });

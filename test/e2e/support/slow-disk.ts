/** Slows down or hangs the disk of one member of the local cluster, by delaying its fsync calls with strace. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { processOf } from './volume.ts';

/** Longer than any test. */
export const HUNG_MS = 3_600_000;

/** Returns the function that ends the delay, including that of a call in progress. */
export const delayFsync = async (pid: number, delayMs: number): Promise<() => Promise<void>> => {
  const calls = 'fdatasync,fsync';
  const args = [
    '-f',
    '-qq',
    '-o',
    '/dev/null',
    '-e',
    `trace=${calls}`,
    '-e',
    `inject=${calls}:delay_exit=${delayMs}ms`,
  ];
  const strace = spawn('strace', [...args, '-p', String(pid)], { stdio: 'ignore' });
  await once(strace, 'spawn');
  const exited = once(strace, 'exit');
  return async () => {
    strace.kill('SIGKILL');
    await exited;
  };
};

/** Like {@link delayFsync}, but also for the member's next process, because a restart does not make a disk faster. */
export const slowDownDisk = (pod: { readonly name: string }, delayMs: number): (() => Promise<void>) => {
  let isHealed = false;
  const follow = async (): Promise<void> => {
    let delayed: { readonly pid: number; readonly heal: () => Promise<void> } | undefined;
    for (; !isHealed; await pause(250)) {
      const pid = await processOf(pod).catch(() => undefined);
      if (pid !== undefined && pid !== delayed?.pid) delayed = { pid, heal: await delayFsync(pid, delayMs) };
    }
    await delayed?.heal();
  };
  const following = follow();
  return () => {
    isHealed = true;
    return following;
  };
};

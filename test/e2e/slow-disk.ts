/** Slows down or hangs the disk of one member of the local cluster, by delaying its fsync calls with strace. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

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

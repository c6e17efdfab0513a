/** Suspends a process so that it can no longer respond or write to its files. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** Whether every thread has stopped. In /proc, the state follows the name, which is in parentheses (proc_pid_stat(5)). */
const isFrozen = async (pid: number): Promise<boolean> => {
  const tasks = `/proc/${pid}/task`;
  const stats = await Promise.all((await readdir(tasks)).map((task) => readFile(join(tasks, task, 'stat'), 'utf8')));
  return stats.every((stat) => stat.slice(stat.lastIndexOf(')') + 2).startsWith('T'));
};

/**
 * Sends SIGSTOP and waits until all threads have stopped. The signal is delivered to one thread, and until that thread
 * is scheduled the others can still respond or write.
 */
export const freeze = async (pid: number, withinMs = 20_000): Promise<void> => {
  process.kill(pid, 'SIGSTOP');
  const deadline = performance.now() + withinMs;
  while (!(await isFrozen(pid))) {
    if (performance.now() > deadline) throw new Error(`process ${pid} still runs ${withinMs} ms after SIGSTOP`);
    await delay(5);
  }
};

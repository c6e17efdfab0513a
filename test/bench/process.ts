/** Measures the time and memory of other processes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';

const SAMPLE_MS = 200;

export type RunResult = {
  readonly seconds: number;
  /** CPU time, which is less sensitive to machine load than `seconds`. */
  readonly cpuSeconds: number;
  readonly memoryMiB: readonly number[];
  readonly peakMiB: number;
};

/** The CPU time of a process: `utime` plus `stime` in proc(5), which Linux reports in hundredths of a second. */
export const readCpuSeconds = async (pid: number): Promise<number | undefined> => {
  const text = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  // Skip the command name, which may contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return fields.length < 13 ? undefined : (Number(fields[11]) + Number(fields[12])) / 100;
};

export const readMemory = async (pid: number): Promise<{ readonly now: number; readonly peak: number } | undefined> => {
  const text = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  const read = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) / 1024;
  return text.includes('VmRSS') ? { now: read('VmRSS'), peak: read('VmHWM') } : undefined;
};

/** Runs a command and measures its wall time, memory and CPU time. On failure, the error includes its output. */
export const runMeasured = async (
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<RunResult> => {
  const started = performance.now();
  const child: ChildProcess = spawn(command, args, {
    env: { PATH: process.env.PATH, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  child.stdout?.on('data', (piece: Buffer) => (output += piece.toString()));
  child.stderr?.on('data', (piece: Buffer) => (output += piece.toString()));
  let ended: number | undefined;
  const over = once(child, 'close').then(([code]) => {
    ended = performance.now();
    return code as number | null;
  });
  const memoryMiB: number[] = [];
  let peakMiB = 0;
  let processorSeconds = 0;
  while (ended === undefined) {
    const memory = await readMemory(child.pid ?? 0);
    if (memory !== undefined) {
      memoryMiB.push(memory.now);
      peakMiB = Math.max(peakMiB, memory.peak);
    }
    processorSeconds = (await readCpuSeconds(child.pid ?? 0)) ?? processorSeconds;
    await Promise.race([over, pause(SAMPLE_MS)]);
  }
  const code = await over;
  if (code !== 0) throw new Error(`${command} ${args[0]} exited with ${code}: ${output.slice(-2_000)}`);
  return { seconds: (ended - started) / 1_000, cpuSeconds: processorSeconds, memoryMiB, peakMiB };
};

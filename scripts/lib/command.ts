import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { omitUndefined } from '../../api/util/omit-undefined.ts';

export type CommandOptions = {
  /** Text for the command's standard input. */
  readonly input?: string;
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The command is killed after this time. Defaults to two minutes. */
  readonly timeoutMs?: number;
  /** Called with each line of stderr as it is written. */
  readonly onErrorLine?: (line: string) => void;
};

/** A command failed to start, exited with a non-zero code or timed out. `stderr` is complete. */
export class CommandFailed extends Error {
  readonly exitCode: number | undefined;
  readonly stderr: string;

  constructor(argv: readonly string[], why: string, exitCode: number | undefined, stderr: string) {
    const errorOutput = stderr.trim().split('\n').slice(-12).join('\n');
    super(`${shown(argv)} ${why}${errorOutput === '' ? '' : `:\n${errorOutput}`}`);
    this.name = 'CommandFailed';
    this.exitCode = exitCode;
    this.stderr = stderr;
  }
}

function shown(argv: readonly string[]): string {
  const line = argv.join(' ');
  return line.length > 300 ? `${line.slice(0, 300)}…` : line;
}

/**
 * Runs a command to completion.
 * @returns its standard output
 * @throws CommandFailed
 */
export function run(argv: readonly string[], options: CommandOptions = {}): Promise<string> {
  const [file, ...rest] = argv;
  if (file === undefined) throw new Error('run() needs a command');
  const timeoutMs = options.timeoutMs ?? 120_000;
  return new Promise((resolve, reject) => {
    const child = spawn(file, rest, {
      stdio: [options.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
      ...omitUndefined({ cwd: options.cwd, env: options.env }),
    });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on('data', (chunk: Buffer) => stderr.push(chunk));
    const { onErrorLine } = options;
    if (onErrorLine !== undefined && child.stderr !== null) {
      createInterface({ input: child.stderr }).on('line', onErrorLine);
    }
    child.on('error', (error) => {
      clearTimeout(timer);
      reject(new CommandFailed(argv, `could not be started (${error.message})`, undefined, ''));
    });
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      const errorOutput = Buffer.concat(stderr).toString();
      if (timedOut) reject(new CommandFailed(argv, `timed out after ${timeoutMs / 1000} s`, undefined, errorOutput));
      else if (code === 0) resolve(Buffer.concat(stdout).toString());
      else reject(new CommandFailed(argv, `exited with ${code ?? signal}`, code ?? undefined, errorOutput));
    });
    if (options.input !== undefined && child.stdin !== null) {
      // Ignore the broken pipe of a command that exits before reading its input; its exit code is more informative.
      child.stdin.on('error', () => undefined);
      child.stdin.end(options.input);
    }
  });
}

/** Like {@link run}, but returns whether the command succeeded. */
export async function succeeds(argv: readonly string[], options: CommandOptions = {}): Promise<boolean> {
  try {
    await run(argv, options);
    return true;
  } catch (error) {
    if (error instanceof CommandFailed) return false;
    throw error;
  }
}

/** Runs real etcd as processes on loopback, each with its own directory. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { access, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureEtcd } from '../../../scripts/lib/builds.ts';
import { freeze } from '../../tools/freeze.ts';

/**
 * The path of the etcd binary: from ETCD_BIN_DIR (named like `etcd-3.6.16`) if that is set, and otherwise built into
 * the cache.
 */
export const etcdBinary = async (version: string): Promise<string> => {
  const directory = process.env.ETCD_BIN_DIR;
  if (directory !== undefined) {
    const binary = join(directory, `etcd-${version}`);
    await access(binary);
    return binary;
  }
  return ensureEtcd(version);
};

export type EtcdExit = {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  /**
   * The text that the Pod's status would show: the last 80 lines of the output, and at most 2048 bytes. It ends with
   * the fatal error, if there is one. What other goroutines log between that and the exit depends on the scheduler, so
   * tests add such lines with {@link withLateLines}.
   */
  readonly terminationMessage: string;
};

export type EtcdProcess = {
  readonly pid: number;
  readonly exited: Promise<EtcdExit>;
  /** Everything that the process has printed so far. */
  output(): string;
  /** Resolves with the first matching line. Rejects if the process exits or the timeout expires first. */
  waitForLine(pattern: RegExp, withinMs?: number): Promise<string>;
  /** Stops the process with SIGSTOP, and resolves when all of its threads have stopped. */
  freeze(withinMs?: number): Promise<void>;
  thaw(): void;
  stop(signal?: NodeJS.Signals): Promise<EtcdExit>;
};

const TERMINATION_BYTES = 2048;
const TERMINATION_LINES = 80;

const terminationMessageOf = (output: string): string => {
  const lines = output.split('\n').slice(-TERMINATION_LINES - 1);
  const bytes = Buffer.from(lines.join('\n'));
  return bytes.subarray(Math.max(0, bytes.length - TERMINATION_BYTES)).toString('utf8');
};

const untilFatalError = (output: string): string => output.replace(/^(\{"level":"fatal".*\n)[\s\S]*/m, '$1');

const LATE_LINE =
  '{"level":"info","ts":"2027-01-04T22:14:22.149086Z","caller":"fileutil/purge.go:50","msg":"started to purge file","dir":"/var/lib/etcd/blue-0-a/member/snap","suffix":"snap.db","max":5,"interval":"30s"}\n';

/** The termination message if more lines had been logged. Each pushes 200 bytes out of its beginning. */
export const withLateLines = (message: string, count: number): string =>
  terminationMessageOf(message + LATE_LINE.repeat(count));

/** A temporary directory and the etcd processes of one test. Disposing of it removes both. */
export class EtcdWorkbench implements AsyncDisposable {
  readonly #children = new Set<ChildProcess>();
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async open(): Promise<EtcdWorkbench> {
    return new EtcdWorkbench(await mkdtemp(join(tmpdir(), 'etcd-contract-')));
  }

  /** Starts etcd with this configuration file, without other flags or environment variables. */
  async start(version: string, name: string, configFile: string): Promise<EtcdProcess> {
    const binary = await etcdBinary(version);
    const home = join(this.directory, name);
    await mkdir(home, { recursive: true });
    const file = join(home, 'etcd.yaml');
    await writeFile(file, configFile);

    const child = spawn(binary, ['--config-file', file], { cwd: home, env: {}, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#children.add(child);
    await once(child, 'spawn');
    const { pid } = child;
    if (pid === undefined) throw new TypeError('the spawned process has no PID');

    let text = '';
    const watchers = new Set<() => void>();
    const onText = (piece: Buffer) => {
      text += piece.toString('utf8');
      for (const check of watchers) check();
    };
    child.stdout.on('data', onText);
    child.stderr.on('data', onText);
    const ended = once(child, 'close').then(([exitCode, signal]: unknown[]): EtcdExit => {
      this.#children.delete(child);
      return {
        exitCode: exitCode as number | null,
        signal: signal as NodeJS.Signals | null,
        terminationMessage: terminationMessageOf(untilFatalError(text)),
      };
    });

    return {
      pid,
      exited: ended,
      output: () => text,
      waitForLine: (pattern, withinMs = 20_000) =>
        new Promise((resolve, reject) => {
          const finish = (settle: () => void) => {
            watchers.delete(check);
            clearTimeout(timer);
            settle();
          };
          const check = () => {
            const line = text.split('\n').find((candidate) => pattern.test(candidate));
            if (line !== undefined) finish(() => resolve(line));
          };
          const fail = (why: string) =>
            finish(() => reject(new Error(`${name} ${why} without printing ${pattern}:\n${text.slice(-4000)}`)));
          const timer = setTimeout(() => fail(`ran for ${withinMs} ms`), withinMs);
          watchers.add(check);
          void ended.then(() => fail('exited'));
          check();
        }),
      freeze: (withinMs) => freeze(pid, withinMs),
      thaw: () => {
        child.kill('SIGCONT');
      },
      stop: async (signal = 'SIGTERM') => {
        child.kill(signal);
        // A process stopped with SIGSTOP does not handle SIGTERM until it is resumed.
        if (signal !== 'SIGKILL') child.kill('SIGCONT');
        return ended;
      },
    };
  }

  /** A path in the directory, for tests that damage a member's files. */
  path(...parts: string[]): string {
    return join(this.directory, ...parts);
  }

  async write(text: string, ...parts: string[]): Promise<void> {
    const file = this.path(...parts);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
  }

  async read(...parts: string[]): Promise<Buffer> {
    return readFile(this.path(...parts));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const left = [...this.#children];
    const gone = left.map((child) =>
      child.exitCode === null && child.signalCode === null ? once(child, 'close') : [],
    );
    for (const child of left) child.kill('SIGKILL');
    await Promise.all(gone);
    await rm(this.directory, { recursive: true, force: true });
  }
}

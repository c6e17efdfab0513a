/**
 * The interface of a command. Each command has a directory in kubectl/commands and an entry in the table in program.ts.
 * Read-only commands are built with {@link reporting}, which handles `-o`, exit codes, control characters and, if the
 * command declares the flag, `--watch`.
 */

import type { CallOptions, Kube } from '../../runtime/ports/kube.ts';
import type { NodeCommand } from '../access/exec-output.ts';
import type { Kubectl } from '../advice/actions.ts';
import type { ExitCode } from '../cluster/health.ts';
import type { TextFile } from '../files/read.ts';
import type { ArgumentKind } from '../util/completion.ts';
import { type Page, sanitizeExcept, toJson } from '../util/terminal.ts';
import { CommandError } from './command-error.ts';

export type Output = 'text' | 'json' | 'yaml';

/** Everything that a command needs from the process, injected so that tests can replace it. */
export type CommandContext = {
  readonly page: Page;
  readonly output: Output;
  /** Whether stdout is a terminal that supports clearing the screen. */
  readonly redraws: boolean;
  /** Whether the session is interactive. A command must not prompt otherwise. */
  readonly canPrompt: boolean;
  /** Prompts for one line. Resolves to undefined on Ctrl-C or Ctrl-D. */
  ask(question: string): Promise<string | undefined>;
  /** Aborted on Ctrl-C. */
  readonly signal: AbortSignal;
  now(): number;
  /** Sleeps, and returns early on Ctrl-C. */
  pause(ms: number): Promise<void>;
  print(text: string): void;
  printError(text: string): void;
  /** Reads a file, the manifests in a directory, or stdin if the path is `-`. */
  readFiles(path: string): Promise<readonly TextFile[]>;
  /** Creates a file that only the current user can read, and returns its absolute path. */
  save(name: string, content: Uint8Array | AsyncIterable<Uint8Array>): Promise<string>;
  /** Connects on the first call, so that `help` and `version` need no kubeconfig. */
  connect(): Promise<Connection>;
};

export type Connection = {
  readonly kube: Kube;
  readonly namespace: string;
  /** Whether `--namespace` chose it, rather than the kubeconfig or the Pod that the command runs in. */
  readonly isNamespaceExplicit?: boolean;
  readonly deadlineMs: number | undefined;
  /**
   * Formats kubectl commands for the user to copy, with the flags that select this Kubernetes cluster and namespace.
   */
  readonly kubectl: Kubectl;
  /** Fetches a member's metrics in the Prometheus text format. */
  metrics(namespace: string, pod: string, options: CallOptions): Promise<string>;
  /** Runs kubectl with the same connection flags and returns its exit code. */
  run(args: readonly string[], readsInput: boolean): Promise<number>;
  /** Runs kubectl and returns its output, or undefined if it fails, for example for lack of permission. */
  read(args: readonly string[]): Promise<string | undefined>;
  /** Runs kubectl and streams its output. Throws at the end of the stream if kubectl failed. */
  stream(args: readonly string[]): AsyncIterable<Uint8Array>;
  /** Runs a command in a temporary Pod and streams its output. Throws at the end if it failed or is incomplete. */
  exec(pod: string, container: string, command: NodeCommand): AsyncIterable<Uint8Array>;
  /** Runs kubectl with `input` on stdin and returns its output and error message. */
  ask(args: readonly string[], input: string): Promise<{ readonly stdout: string; readonly stderr: string }>;
};

export type CommandArgs = {
  readonly name: string | undefined;
  /** The arguments after the name or `--`, for commands with {@link Command.second} or {@link Command.rest}. */
  readonly rest: readonly string[];
  /** The command's own options, by their long names in camelCase. */
  readonly options: Readonly<Record<string, unknown>>;
};

/** A positional argument. `names` selects what the shell completes for it, and defaults to cluster names. */
export type Argument = { readonly name: string; readonly description: string; readonly names?: ArgumentKind };

export type Command = {
  /** One word, or two if it belongs to a group, such as `snapshot take`. */
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** Written `<name>` if required and `[name]` if optional. */
  readonly argument?: Argument;
  /** The positional argument after {@link argument}, passed as the first element of {@link CommandArgs.rest}. */
  readonly second?: Argument;
  /** Variadic arguments. After `--` they may start with a hyphen. */
  readonly rest?: { readonly name: string; readonly description: string };
  readonly options?: readonly { readonly flags: string; readonly description: string; readonly repeats?: true }[];
  /** Help text printed after the options, such as exit codes and examples. */
  readonly helpFooter?: string;
  /** Returns the exit code. */
  run(ctx: CommandContext, args: CommandArgs): Promise<number>;
};

type Reporting<R extends object> = {
  /** Collects the report. `-o json` prints it as is, so its shape must stay backward compatible. */
  report(ctx: CommandContext, args: CommandArgs): Promise<R>;
  /** A field that keeps its control characters, because it identifies data. `text` must escape it. */
  readonly exactField?: keyof R;
  /** Renders the report as text. Control characters have already been removed from it. */
  text(page: Page, report: R, ctx: CommandContext, args: CommandArgs): Promise<string> | string;
  /** The exit code is independent of the output format, because scripts rely on both. */
  exitCode(report: R): ExitCode;
};

export const serializeReport = async (output: Exclude<Output, 'text'>, report: object): Promise<string> =>
  output === 'json' ? toJson(report) : `---\n${(await import('../files/print.ts')).toYaml(report).trimEnd()}`;

const POLL_INTERVAL_MS = 2_000;
const MIN_POLL_INTERVAL_MS = 200;
const CLEAR = '\u001b[H\u001b[2J';

/** Grows with the time waited, so that a short operation ends promptly and a long one costs few requests. */
export const pollIntervalMs = (waitedMs: number): number =>
  Math.min(POLL_INTERVAL_MS, Math.max(MIN_POLL_INTERVAL_MS, waitedMs / 20));

/**
 * Waits for the poll interval and polls again. Returns the last result on a transient error, so that an API server
 * restart does not terminate a watch.
 */
export const pollAgain = async <T>(
  ctx: CommandContext,
  poll: () => Promise<T>,
  last: T,
  intervalMs = POLL_INTERVAL_MS,
): Promise<T> => {
  await ctx.pause(intervalMs);
  try {
    return ctx.signal.aborted ? last : await poll();
  } catch (error) {
    if (error instanceof CommandError) throw error;
    if (!ctx.signal.aborted) ctx.printError(`${error instanceof Error ? error.message : error}; trying again`);
    return last;
  }
};

/** The report without its timestamps. When the screen is not redrawn, a watch prints again only if this changes. */
const fingerprint = (report: object): string =>
  JSON.stringify(report, (key, value) => (key === 'at' ? undefined : value));

export const reporting =
  <R extends object>({ report, exactField, text, exitCode }: Reporting<R>): Command['run'] =>
  async (ctx, args) => {
    const { output, page, signal } = ctx;
    const poll = async (): Promise<R> => sanitizeExcept(await report(ctx, args), exactField);
    const show = async (found: R): Promise<string> =>
      output === 'text' ? await text(page, found, ctx, args) : await serializeReport(output, found);
    let found = await poll();
    if (args.options.watch !== true) {
      ctx.print(await show(found));
      return exitCode(found);
    }
    const redraws = ctx.redraws && output === 'text';
    let printed = '';
    while (!signal.aborted) {
      const current = fingerprint(found);
      if (redraws) ctx.print(`${CLEAR}${await show(found)}\n\nPress Ctrl-C to exit.`);
      else if (current !== printed) ctx.print(await show(found));
      printed = current;
      found = await pollAgain(ctx, poll, found);
    }
    return exitCode(found);
  };

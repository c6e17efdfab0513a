/**
 * What a command is. Each command is a file in kubectl/commands and a line in the table of program.ts. Most commands read something
 * and print it: they are made by {@link reporting}, which takes care of `-o`, `--watch`, exit codes and control characters.
 */
import type { CallOptions, Kube } from '../../runtime/ports/kube.ts';
import type { Kubectl } from '../advice/actions.ts';
import type { ExitCode } from '../cluster/health.ts';
import type { Named } from '../util/completion.ts';
import { type Page, plain } from '../util/terminal.ts';
import { Problem } from './problem.ts';

export type Output = 'text' | 'json' | 'yaml';

/** What a command gets from the process, so that a test can give it something else. */
export type Surroundings = {
  readonly page: Page;
  readonly output: Output;
  /** Whether the output is a terminal whose screen can be cleared. */
  readonly redraws: boolean;
  /** Whether a person can answer a question. Without that, a command must not ask. */
  readonly canAsk: boolean;
  /** Undefined if the person has pressed Ctrl-C or Ctrl-D. */
  ask(question: string): Promise<string | undefined>;
  /** Ends when the person presses Ctrl-C. */
  readonly signal: AbortSignal;
  now(): number;
  /** Ends early if the person presses Ctrl-C. */
  pause(ms: number): Promise<void>;
  print(text: string): void;
  complain(text: string): void;
  /** The text of a file, or of the standard input for `-`. */
  readText(path: string): Promise<string>;
  /** Writes a new file, which only this person can read. Returns its whole path. */
  save(name: string, content: Uint8Array | AsyncIterable<Uint8Array>): Promise<string>;
  /** Connects on the first call, so that `help` and `version` need no kubeconfig. */
  connect(): Promise<Connection>;
};

export type Connection = {
  readonly kube: Kube;
  readonly namespace: string;
  readonly deadlineMs: number | undefined;
  /** Makes commands to copy that reach the same Kubernetes cluster and namespace. */
  readonly kubectl: Kubectl;
  /** The metrics of a member, as Prometheus reads them. */
  metrics(namespace: string, pod: string, options: CallOptions): Promise<string>;
  /** Runs kubectl itself with the same connection, and returns its exit code. */
  run(args: readonly string[], readsInput: boolean): Promise<number>;
  /** What kubectl prints. Undefined if it fails, for example because a right is missing. */
  read(args: readonly string[]): Promise<string | undefined>;
  /** The bytes that kubectl prints, however many. Throws at their end if it fails. */
  stream(args: readonly string[]): AsyncIterable<Uint8Array>;
  /** Gives kubectl a text to read. Returns what it prints, and why it failed. */
  ask(args: readonly string[], input: string): Promise<{ readonly said: string; readonly complaint: string }>;
};

export type Given = {
  readonly name: string | undefined;
  /** What follows the name or two hyphens, for commands with {@link Command.second} or {@link Command.rest}. */
  readonly rest: readonly string[];
  /** The command's own options, by their long names in camelCase. */
  readonly options: Readonly<Record<string, unknown>>;
};

/** A word that a person gives. `names` says what a shell completes there: clusters if absent. */
export type Argument = { readonly name: string; readonly what: string; readonly names?: Named };

export type Command = {
  /** One word, or two if it belongs to a group, such as `snapshot take`. */
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** As `<name>`, or as `[name]` if it may be absent. */
  readonly argument?: Argument;
  /** Comes after {@link argument}. The command finds it first in {@link Given.rest}. */
  readonly second?: Argument;
  /** Words for another program. After two hyphens they may begin with a hyphen. */
  readonly rest?: { readonly name: string; readonly what: string };
  readonly options?: readonly { readonly flags: string; readonly what: string }[];
  /** Printed after the options: exit codes, examples. */
  readonly more?: string;
  /** Returns the exit code. */
  run(around: Surroundings, given: Given): Promise<number>;
};

type Reporting<R extends object> = {
  /** Reads what is asked. The result is what `-o json` prints, so it has a stable shape. */
  report(around: Surroundings, given: Given): Promise<R>;
  /** The same for people. It gets only text without control characters. */
  text(page: Page, report: R, around: Surroundings, given: Given): Promise<string> | string;
  /** Does not depend on the output format, since scripts use both. */
  exitCode(report: R): ExitCode;
};

export const formatted = async (output: Exclude<Output, 'text'>, report: object): Promise<string> =>
  output === 'json'
    ? JSON.stringify(report, undefined, 2)
    : `---\n${(await import('yaml')).stringify(report).trimEnd()}`;

const LOOK_EVERY_MS = 2_000;
const CLEAR = '\u001b[H\u001b[2J';

/** Looks once more, after a pause. An API server that restarts must not end what follows a cluster. */
export const lookAgain = async <T>(around: Surroundings, look: () => Promise<T>, last: T): Promise<T> => {
  await around.pause(LOOK_EVERY_MS);
  try {
    return around.signal.aborted ? last : await look();
  } catch (error) {
    if (error instanceof Problem) throw error;
    if (!around.signal.aborted) around.complain(`${error instanceof Error ? error.message : error}; trying again`);
    return last;
  }
};

/** Ages change with each look. Without a terminal, only news is worth another copy of the whole answer. */
const essence = (report: object): string => JSON.stringify(report, (key, value) => (key === 'at' ? undefined : value));

export const reporting =
  <R extends object>({ report, text, exitCode }: Reporting<R>): Command['run'] =>
  async (around, given) => {
    const { output, page, signal } = around;
    const look = async (): Promise<R> => plain(await report(around, given));
    const show = async (found: R): Promise<string> =>
      output === 'text' ? await text(page, found, around, given) : await formatted(output, found);
    let found = await look();
    if (given.options.watch !== true) {
      around.print(await show(found));
      return exitCode(found);
    }
    const redraws = around.redraws && output === 'text';
    let printed = '';
    while (!signal.aborted) {
      const news = essence(found);
      if (redraws) around.print(`${CLEAR}${await show(found)}\n\nCtrl-C ends this.`);
      else if (news !== printed) around.print(await show(found));
      printed = news;
      found = await lookAgain(around, look, found);
    }
    return exitCode(found);
  };

/**
 * Commands that request an operation from the operator and wait for it to finish. {@link task} handles the confirmation
 * prompt, `--yes`, `-o`, exit codes and resuming. The operator does the work, so it continues if the plugin exits.
 */
import { isKubeError } from '../../runtime/ports/kube.ts';
import { STAGE_EXIT_CODES, type TaskProgress } from '../advice/progress.ts';
import { taskProgressText } from '../advice/progress-text.ts';
import type { ExitCode } from '../cluster/health.ts';
import { type Page, sanitize, sanitizeExcept } from '../util/terminal.ts';
import {
  type Command,
  type CommandArgs,
  type CommandContext,
  pollAgain,
  pollIntervalMs,
  serializeReport,
} from './command.ts';
import { CommandError } from './command-error.ts';
import { durationFlag } from './duration.ts';

const DEFAULT_TIMEOUT = '1h';

export const TIMEOUT_OPTION = {
  flags: '--timeout <time>',
  description: `How long to wait for the operator (defaults to ${DEFAULT_TIMEOUT})`,
};

export const readTimeout = ({ options }: CommandArgs): number =>
  durationFlag('--timeout', options.timeout, DEFAULT_TIMEOUT);

export const TIMED_OUT = 'Stopped waiting after the --timeout. The operator continues the operation.';

export const TASK_CODES_TEXT = `
Ctrl-C and --timeout only stop waiting: the operator continues the operation.

Exit codes:
  0  The operation completed
  1  The result is unknown, or the command was interrupted or timed out
  2  The operation was refused or failed
  4  Not started: confirm at the prompt or pass --yes`;

export type Prepared<R extends TaskProgress> = {
  readonly report: R;
  /** The confirmation prompt and the word that the user must type. Omitted for harmless operations. */
  readonly confirmation?: {
    readonly question: string;
    readonly word: string;
    /** Identifies the data that would be discarded. The confirmation is void if this changes during the prompt. */
    readonly about: string;
  };
  /** Submits the request. Only called while the report's stage is `Ready`. */
  submit(): Promise<void>;
  /** Reads the current progress of the request. */
  poll(): Promise<R>;
};

type Task<R extends TaskProgress> = {
  /** Called again after a prompt, with the same `startedAt`, so that a relative time stays the one that was confirmed. */
  prepare(ctx: CommandContext, args: CommandArgs, startedAt: number): Promise<Prepared<R>>;
  /**
   * Renders the summary shown before the operation starts, from a report without control characters. If it returns
   * undefined, the report's `says` is printed instead.
   */
  text?(page: Page, report: R): string | undefined;
};

const confirm = async (
  ctx: CommandContext,
  args: CommandArgs,
  { confirmation }: Prepared<TaskProgress>,
): Promise<boolean> => {
  if (confirmation === undefined || args.options.yes === true) return true;
  if (!ctx.canPrompt || ctx.output !== 'text') return false;
  const answer = await ctx.ask(`\n${confirmation.question} (Enter cancels): `);
  return answer?.trim() === confirmation.word;
};

/** Extracts the missing permission from the API server's verbose Forbidden message. */
export const describeForbidden = (message: string): string => {
  const [, verb, resource, namespace] =
    /cannot (\w+) resource "([\w/]+)".* in the namespace "([\w-]+)"/.exec(message) ?? [];
  return verb === undefined ? message : `You lack permission to ${verb} ${resource} in namespace ${namespace}.`;
};

export const submitRequest = async (begin: () => Promise<unknown>): Promise<void> => {
  try {
    await begin();
  } catch (error) {
    throw isKubeError(error, 'Forbidden', 'Invalid')
      ? new CommandError(`Nothing was changed. ${describeForbidden(error.message)}`)
      : error;
  }
};

/** Polls until the operation ends, the user interrupts, or the timeout has passed. Returns the last report. */
export const follow = async <R extends TaskProgress>(
  ctx: CommandContext,
  first: R,
  poll: () => Promise<R>,
  show: (report: R) => void,
  timeoutMs: number,
): Promise<R> => {
  const began = ctx.now();
  const waitedMs = (): number => ctx.now() - began;
  for (let found = first; ; found = await pollAgain(ctx, poll, found, pollIntervalMs(waitedMs()))) {
    show(found);
    if (found.stage !== 'Running' || ctx.signal.aborted || waitedMs() >= timeoutMs) return found;
  }
};

export const task =
  <R extends TaskProgress>({ prepare, text }: Task<R>): Command['run'] =>
  async (ctx, args) => {
    const printText = (line: string): void => {
      if (ctx.output === 'text') ctx.print(line);
    };
    const sentence = (report: R): string => taskProgressText(ctx.page, sanitize(report));
    const finish = async (report: R): Promise<ExitCode> => {
      // The user may apply the manifest, so it must name the same keys and objects.
      if (ctx.output !== 'text') ctx.print(await serializeReport(ctx.output, sanitizeExcept(report, 'manifest')));
      return STAGE_EXIT_CODES[report.stage];
    };
    const timeoutMs = readTimeout(args);
    const startedAt = ctx.now();
    let prepared = await prepare(ctx, args, startedAt);
    let found = prepared.report;
    printText(text?.(ctx.page, sanitize(found)) ?? sentence(found));
    let lastPrinted = sentence(found);
    if (found.stage === 'Ready') {
      if (!(await confirm(ctx, args, prepared))) {
        printText(`\nNothing was changed.${ctx.canPrompt ? '' : ' To proceed without a prompt, add --yes.'}`);
        return await finish(found);
      }
      // A member may have failed while the prompt was open.
      if (prepared.confirmation !== undefined && args.options.yes !== true) {
        const { about } = prepared.confirmation;
        prepared = await prepare(ctx, args, startedAt);
        found = prepared.report;
        if (prepared.confirmation?.about !== about) {
          printText('\nThe cluster state changed during the prompt, so nothing was done. Run the command again.');
          return await finish(found);
        }
      }
      if (found.stage === 'Ready') {
        await submitRequest(prepared.submit);
        printText('');
        lastPrinted = '';
        found = await prepared.poll();
      }
    }
    const show = (report: R): void => {
      if (sentence(report) !== lastPrinted) printText(sentence(report));
      lastPrinted = sentence(report);
    };
    const last = await follow(ctx, found, () => prepared.poll(), show, timeoutMs);
    if (last.stage === 'Running' && !ctx.signal.aborted) ctx.printError(TIMED_OUT);
    return await finish(last);
  };

/**
 * Commands that request an operation from the operator and wait for it to finish. {@link task} handles the confirmation
 * prompt, `--yes`, `-o`, exit codes and resuming. The operator does the work, so it continues if the plugin exits.
 */
import { isKubeError } from '../../runtime/ports/kube.ts';
import { STAGE_CODES, type Staged } from '../advice/progress.ts';
import { stagedText } from '../advice/progress-text.ts';
import type { ExitCode } from '../cluster/health.ts';
import { type Page, plain } from '../util/terminal.ts';
import { type Command, type CommandContext, formatted, type Given, lookAgain } from './command.ts';
import { Problem } from './problem.ts';

export const TASK_CODES_TEXT = `
Ctrl-C only stops waiting: the operator continues the operation.

Exit codes:
  0  The operation completed
  1  The result is unknown, or the command was interrupted
  2  The operation was refused or failed
  4  Not started: confirm at the prompt or pass --yes`;

export type Prepared<R extends Staged> = {
  readonly report: R;
  /** The confirmation prompt and the word that the user must type. Omitted for harmless operations. */
  readonly consent?: {
    readonly question: string;
    readonly word: string;
    /** Identifies the data that would be discarded. The confirmation is void if this changes during the prompt. */
    readonly about: string;
  };
  /** Submits the request. Only called while the report's stage is `Ready`. */
  begin(): Promise<void>;
  /** Reads the current progress of the request. */
  look(): Promise<R>;
};

type Task<R extends Staged> = {
  prepare(ctx: CommandContext, given: Given): Promise<Prepared<R>>;
  /**
   * Renders the summary shown before the operation starts, from a report without control characters. If it returns
   * undefined, the report's `says` is printed instead.
   */
  text?(page: Page, report: R): string | undefined;
};

const agrees = async (ctx: CommandContext, given: Given, { consent }: Prepared<Staged>): Promise<boolean> => {
  if (consent === undefined || given.options.yes === true) return true;
  if (!ctx.canAsk || ctx.output !== 'text') return false;
  const answer = await ctx.ask(`\n${consent.question} (Enter cancels): `);
  return answer?.trim() === consent.word;
};

/** Extracts the missing permission from the API server's verbose Forbidden message. */
export const refusal = (message: string): string => {
  const [, verb, resource, namespace] =
    /cannot (\w+) resource "([\w/]+)".* in the namespace "([\w-]+)"/.exec(message) ?? [];
  return verb === undefined ? message : `You lack permission to ${verb} ${resource} in namespace ${namespace}.`;
};

const beginning = async ({ begin }: Prepared<Staged>): Promise<void> => {
  try {
    await begin();
  } catch (error) {
    throw isKubeError(error, 'Forbidden', 'Invalid')
      ? new Problem(`Nothing was changed. ${refusal(error.message)}`)
      : error;
  }
};

export const task =
  <R extends Staged>({ prepare, text }: Task<R>): Command['run'] =>
  async (ctx, given) => {
    const say = (line: string): void => {
      if (ctx.output === 'text') ctx.print(line);
    };
    const sentence = (report: R): string => stagedText(ctx.page, report);
    const ended = async (report: R): Promise<ExitCode> => {
      if (ctx.output !== 'text') ctx.print(await formatted(ctx.output, report));
      return STAGE_CODES[report.stage];
    };
    let prepared = await prepare(ctx, given);
    let found = plain(prepared.report);
    say(text?.(ctx.page, found) ?? sentence(found));
    let said = sentence(found);
    if (found.stage === 'Ready') {
      if (!(await agrees(ctx, given, prepared))) {
        say(`\nNothing was changed.${ctx.canAsk ? '' : ' To proceed without a prompt, add --yes.'}`);
        return await ended(found);
      }
      // A member may have failed while the prompt was open.
      if (prepared.consent !== undefined && given.options.yes !== true) {
        const { about } = prepared.consent;
        prepared = await prepare(ctx, given);
        found = plain(prepared.report);
        if (prepared.consent?.about !== about) {
          say('\nThe cluster state changed during the prompt, so nothing was done. Run the command again.');
          return await ended(found);
        }
      }
      if (found.stage === 'Ready') {
        await beginning(prepared);
        say('');
        said = '';
        found = plain(await prepared.look());
      }
    }
    const look = async (): Promise<R> => plain(await prepared.look());
    for (;;) {
      if (sentence(found) !== said) say(sentence(found));
      said = sentence(found);
      if (found.stage !== 'Running' || ctx.signal.aborted) return await ended(found);
      found = await lookAgain(ctx, look, found);
    }
  };

/**
 * Commands that ask the operator for something and follow it to its end. Each is made by {@link task}, which takes care of the
 * question, of `--yes`, `-o`, exit codes, and of leaving and coming back. The operator does the work, also if this program ends.
 */
import { isFault } from '../../runtime/ports/kube.ts';
import { STAGE_CODES, type Staged } from '../advice/progress.ts';
import { stagedText } from '../advice/progress-text.ts';
import type { ExitCode } from '../cluster/health.ts';
import { type Page, plain } from '../util/terminal.ts';
import { type Command, formatted, type Given, lookAgain, type Surroundings } from './command.ts';
import { Problem } from './problem.ts';

export const TASK_CODES_TEXT = `
You can leave at any point with Ctrl-C and run this again. The operator goes on without it.

Exit codes, the same for every output format:
  0  it is done
  1  it could not be found out, or you left before the end
  2  it was refused, or it failed
  4  nothing was begun: it waits for your consent, at a terminal or by --yes`;

export type Prepared<R extends Staged> = {
  readonly report: R;
  /** What a person has to type, and what that means. Absent if it does no harm. */
  readonly consent?: {
    readonly question: string;
    readonly word: string;
    /** What would be given up. If it is another thing after the answer, the answer does not count. */
    readonly about: string;
  };
  /** Asks the operator for it. Only called while the report is `Ready`. */
  begin(): Promise<void>;
  /** What has become of it. */
  look(): Promise<R>;
};

type Task<R extends Staged> = {
  prepare(around: Surroundings, given: Given): Promise<Prepared<R>>;
  /** What stands first, before anything is begun. It gets only text without control characters. Undefined: `says` is enough. */
  text?(page: Page, report: R): string | undefined;
};

const agrees = async (around: Surroundings, given: Given, { consent }: Prepared<Staged>): Promise<boolean> => {
  if (consent === undefined || given.options.yes === true) return true;
  if (!around.canAsk || around.output !== 'text') return false;
  const answer = await around.ask(`\n${consent.question} Enter alone changes nothing: `);
  return answer?.trim() === consent.word;
};

/** The API server puts the missing right into the middle of a long sentence. This says the right alone. */
export const refusal = (message: string): string => {
  const [, verb, resource, namespace] =
    /cannot (\w+) resource "([\w/]+)".* in the namespace "([\w-]+)"/.exec(message) ?? [];
  return verb === undefined ? message : `You lack the right to ${verb} ${resource} in namespace ${namespace}.`;
};

const beginning = async ({ begin }: Prepared<Staged>): Promise<void> => {
  try {
    await begin();
  } catch (error) {
    throw isFault(error, 'Forbidden', 'Invalid')
      ? new Problem(`Nothing was changed. ${refusal(error.message)}`)
      : error;
  }
};

export const task =
  <R extends Staged>({ prepare, text }: Task<R>): Command['run'] =>
  async (around, given) => {
    const say = (line: string): void => {
      if (around.output === 'text') around.print(line);
    };
    const sentence = (report: R): string => stagedText(around.page, report);
    const ended = async (report: R): Promise<ExitCode> => {
      if (around.output !== 'text') around.print(await formatted(around.output, report));
      return STAGE_CODES[report.stage];
    };
    let prepared = await prepare(around, given);
    let found = plain(prepared.report);
    say(text?.(around.page, found) ?? sentence(found));
    let said = sentence(found);
    if (found.stage === 'Ready') {
      if (!(await agrees(around, given, prepared))) {
        say(`\nNothing was changed.${around.canAsk ? '' : ' To go on without a question, add --yes.'}`);
        return await ended(found);
      }
      // A member may have failed while the person was reading.
      if (prepared.consent !== undefined && given.options.yes !== true) {
        const { about } = prepared.consent;
        prepared = await prepare(around, given);
        found = plain(prepared.report);
        if (prepared.consent?.about !== about) {
          say('\nThe cluster has changed meanwhile, so nothing was changed. Run this again.');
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
      if (found.stage !== 'Running' || around.signal.aborted) return await ended(found);
      found = await lookAgain(around, look, found);
    }
  };

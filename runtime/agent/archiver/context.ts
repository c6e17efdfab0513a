/** What the archiver's tasks share, and the loop that runs each of them. */
import { plainText } from '../../../api/util/plain-text.ts';
import type { ArchiverProblem, ArchiverRequest } from '../../core/store/archive.ts';
import { type Clock, sleep } from '../../ports/clock.ts';
import type { Catalog } from './catalog.ts';
import type { Members } from './members.ts';
import type { ReadBatching } from './read-batching.ts';

export type Log = (message: string, fields?: object) => void;

export type ArchiverContext = {
  readonly request: ArchiverRequest;
  readonly catalog: Catalog;
  readonly members: Members;
  readonly problems: Problems;
  readonly batching: ReadBatching;
  readonly clock: Clock;
  readonly log: Log;
  /** Aborted when the archiver is told to stop. */
  readonly signal: AbortSignal;
};

type Task = ArchiverProblem['task'];

const MAX_MESSAGE_LENGTH = 800;

/** The last error of each task that is currently failing. */
export class Problems {
  readonly #failing = new Map<Task, Omit<ArchiverProblem, 'forMs'> & { readonly since: number }>();
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  set(task: Task, failure: unknown): void {
    const error = failure instanceof Error ? failure : new Error(String(failure));
    const reason = 'reason' in error && typeof error.reason === 'string' ? error.reason : error.name;
    const message = plainText(error.message, MAX_MESSAGE_LENGTH);
    const before = this.#failing.get(task);
    if (before?.reason !== reason) this.#log('task failed', { task, reason, error: message });
    this.#failing.set(task, { task, reason, message, since: before?.since ?? this.#clock.elapsed() });
  }

  clear(task: Task): void {
    if (this.#failing.delete(task)) this.#log('task recovered', { task });
  }

  list(): readonly ArchiverProblem[] {
    const now = this.#clock.elapsed();
    return [...this.#failing.values()].map(({ since, ...problem }) => ({ ...problem, forMs: Math.round(now - since) }));
  }

  /** The delay before the next attempt. It grows with the time for which the task has been failing. */
  backoffMs(task: Task, minMs: number, maxMs: number): number {
    const now = this.#clock.elapsed();
    return Math.min(maxMs, minMs + (now - (this.#failing.get(task)?.since ?? now)) / 4);
  }
}

/** Runs one attempt of a task and records its outcome. Returns whether it succeeded. */
export const attempt = async (
  { problems, batching }: ArchiverContext,
  task: Task,
  work: () => Promise<void>,
): Promise<boolean> => {
  try {
    await batching.suspendDuring(work);
    problems.clear(task);
    return true;
  } catch (error) {
    problems.set(task, error);
    return false;
  }
};

/** Repeats a task until the archiver stops. */
export const repeat = async (
  ctx: ArchiverContext,
  task: Task,
  [minMs, maxMs]: readonly [intervalMs: number, maxBackoffMs: number],
  work: () => Promise<void>,
): Promise<void> => {
  while (!ctx.signal.aborted) {
    await attempt(ctx, task, work);
    await sleep(ctx.clock, ctx.problems.backoffMs(task, minMs, maxMs), ctx.signal);
  }
};

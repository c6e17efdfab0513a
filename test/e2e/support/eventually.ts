/** Polling helpers for asynchronous changes in the cluster. */
import { setTimeout as pause } from 'node:timers/promises';
import { startTimeout } from '../../tools/timeout.ts';

export type WaitOptions = {
  /** Timeout in milliseconds, which is extended while the machine is overloaded. Defaults to one minute. */
  readonly deadlineMs?: number;
  /** Never extends the timeout. For waits that would also succeed without the tested behaviour, only later. */
  readonly strict?: true;
  /** Polling interval. By default it doubles after three seconds, because polling takes CPU time from the cluster. */
  readonly everyMs?: number;
};

/** Thrown by a probe to describe the current state. The timeout error includes the last description. */
export class NotYet extends Error {
  override readonly name = 'NotYet';
}

export const notYet = (why: string): never => {
  throw new NotYet(why);
};

/**
 * Calls `probe` until it succeeds, and returns its result.
 * @throws after the deadline, with `what` and the last error
 */
export const eventually = async <T>(
  what: string,
  probe: () => Promise<T> | T,
  options: WaitOptions = {},
): Promise<T> => {
  const { deadlineMs = 60_000, everyMs, strict } = options;
  const began = performance.now();
  const hasExpired = startTimeout(deadlineMs, { what: `until ${what}`, ...(strict && { currentSlowdown: () => 1 }) });
  for (;;) {
    try {
      return await probe();
    } catch (error) {
      if (hasExpired()) {
        const seconds = Math.round((performance.now() - began) / 1_000);
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(`timed out after ${seconds} s waiting until ${what}; last error: ${why}`, { cause: error });
      }
    }
    await pause(everyMs ?? (performance.now() - began < 3_000 ? 250 : 500));
  }
};

/** Calls `check` repeatedly for `ms` milliseconds, and fails if it ever throws. */
export const throughout = async (ms: number, check: () => Promise<void> | void, everyMs = 200): Promise<void> => {
  const end = performance.now() + ms;
  do {
    await check();
    await pause(everyMs);
  } while (performance.now() < end);
};

/** Waits for changes for which a cluster needs some time. */
import { setTimeout as pause } from 'node:timers/promises';

export type Patience = {
  /** The wait fails after this time in milliseconds. The default is a minute. */
  readonly deadlineMs?: number;
  /** The pause between two probes. By default it doubles after three seconds, because probes take processor time from the cluster. */
  readonly everyMs?: number;
};

/** A probe throws this to describe the present state. If the wait fails, its message has the last description. */
export class NotYet extends Error {
  override readonly name = 'NotYet';
}

export const notYet = (why: string): never => {
  throw new NotYet(why);
};

/**
 * Calls `probe` until it returns without an error, and returns its result. The message of a failed wait has the last error.
 * @throws after the deadline, with `what` and the last reason
 */
export const eventually = async <T>(what: string, probe: () => Promise<T> | T, patience: Patience = {}): Promise<T> => {
  const { deadlineMs = 60_000, everyMs } = patience;
  const began = performance.now();
  const giveUp = began + deadlineMs;
  for (;;) {
    try {
      return await probe();
    } catch (error) {
      if (performance.now() > giveUp) {
        const why = error instanceof Error ? error.message : String(error);
        throw new Error(`not so after ${Math.round(deadlineMs / 1000)} s: ${what}; at last: ${why}`, { cause: error });
      }
    }
    await pause(everyMs ?? (performance.now() - began < 3_000 ? 250 : 500));
  }
};

/** Checks for the whole time that `check` does not throw. */
export const throughout = async (ms: number, check: () => Promise<void> | void, everyMs = 200): Promise<void> => {
  const end = performance.now() + ms;
  do {
    await check();
    await pause(everyMs);
  } while (performance.now() < end);
};

/** Polling for changes that etcd does not signal. */
import { setTimeout as delay } from 'node:timers/promises';
import { startTimeout } from '../../tools/timeout.ts';

const TIMEOUT_MS = 20_000;

/** Retries the callback until it stops throwing, and returns its result. */
export const eventually = async <T>(check: () => Promise<T>, withinMs = TIMEOUT_MS): Promise<T> => {
  const hasExpired = startTimeout(withinMs);
  for (;;) {
    try {
      return await check();
    } catch (failure) {
      if (hasExpired()) throw failure;
      await delay(25);
    }
  }
};

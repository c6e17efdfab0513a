/** Polling for changes that etcd does not signal. */
import { setTimeout as delay } from 'node:timers/promises';

const PATIENCE_MS = 20_000;

/** Retries the callback until it stops throwing, and returns its result. */
export const eventually = async <T>(look: () => Promise<T>, withinMs = PATIENCE_MS): Promise<T> => {
  const deadline = Date.now() + withinMs;
  for (;;) {
    try {
      return await look();
    } catch (failure) {
      if (Date.now() > deadline) throw failure;
      await delay(25);
    }
  }
};

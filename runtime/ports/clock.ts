/** The clock port, which lets tests freeze and advance time. */
export type Clock = {
  /**
   * Wall-clock milliseconds since the epoch, for timestamps that users and other processes read. It can jump backwards.
   */
  now(): number;
  /** Monotonic milliseconds, for durations, ages and deadlines. */
  elapsed(): number;
  /** Runs `then` once after `ms`. Returns a function that cancels the timer. */
  after(ms: number, then: () => void): () => void;
};

/** Resolves after `ms`, or as soon as `signal` is aborted. It never rejects, so the caller must check the signal afterwards. */
export const sleep = (clock: Clock, ms: number, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal?.aborted || ms <= 0) return resolve();
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(ms, done);
    signal?.addEventListener('abort', done);
  });

/** Runs `work` with a signal that is aborted when `signal` is, or after `ms`. The work must honour that signal. */
export const withTimeout = async <T>(
  clock: Pick<Clock, 'after'>,
  ms: number,
  signal: AbortSignal,
  work: (limited: AbortSignal) => Promise<T>,
): Promise<T> => {
  const limit = new AbortController();
  const cancel = clock.after(ms, () => limit.abort());
  // `AbortSignal.any` would leave the garbage collector a weak reference and a finalizer for every reconcile.
  const follow = (): void => limit.abort(signal.reason);
  if (signal.aborted) follow();
  signal.addEventListener('abort', follow);
  try {
    return await work(limit.signal);
  } finally {
    signal.removeEventListener('abort', follow);
    cancel();
  }
};

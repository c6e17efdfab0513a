/**
 * Decides which cluster gets the next pass. The queue has keys of clusters and not events. If a cluster changes many times while
 * it waits or while a pass runs, one more pass sees all changes.
 */
import type { Clock } from '../../ports/clock.ts';
import { createWorkerShares } from './worker-shares.ts';

export type WorkOutcome = {
  key: string;
  /** From when the key fell due to when a worker took it. */
  waitedMs: number;
  ranMs: number;
  /** Present when the work threw. `failures` counts those in a row. */
  error?: unknown;
  failures: number;
};

export type WorkQueueOptions = {
  /** How many keys are worked on at the same time. One key never has two passes at once, and one namespace never has all workers. */
  workers: number;
  /**
   * One pass. Returns after how many milliseconds the key needs another one, or undefined. If it throws, the queue tries again
   * after a growing delay. The signal is aborted when the queue stops.
   */
  work: (key: string, signal: AbortSignal) => Promise<number | undefined>;
  /** After each pass. */
  onOutcome?: ((outcome: WorkOutcome) => void) | undefined;
  /** How long a key rests after its n-th failure in a row (from 1). */
  backOffMs?: ((failures: number, error: unknown) => number) | undefined;
  clock: Clock;
  random?: (() => number) | undefined;
};

export type WorkQueue = {
  /** Asks for a pass `afterMs` from now. If a pass is due already, the earlier time counts. */
  enqueue(key: string, afterMs?: number): void;
  /** Drops the key of a cluster that is gone, with its failures. A running pass continues, and no other follows it. */
  forget(key: string): void;
  stats(): {
    /** Due and waiting for a worker. */
    ready: number;
    /** Waiting for their time. */
    delayed: number;
    running: number;
    /** How long keys have been due whose namespace has no worker. Passes of other namespaces delay them. */
    oldestBehindOthersMs: number;
    /** The same for namespaces that have workers. Their own passes delay them. */
    oldestBehindOwnMs: number;
    longestRunningMs: number;
  };
  /** How many workers each namespace has now. */
  workersOf(): Readonly<Record<string, number>>;
  /** Takes no more keys and aborts the signal of running passes. Resolves when the last of them has ended. */
  stop(): Promise<void>;
};

/**
 * After a failed pass a key waits at least this long, even if its cluster changes. The failing pass itself may have caused
 * the change, and would then repeat without a pause.
 */
const MIN_REST_MS = 1000;
const CAP_MS = 60_000;

type Item = {
  key: string;
  failures: number;
  /** After a failure there is no pass before this moment. */
  restUntil: number;
  /** When the next pass is due; undefined if none is. */
  dueAt: number | undefined;
  cancelTimer: (() => void) | undefined;
  runningSince: number | undefined;
  /** `forget` was called while a pass ran. The item stays until the pass ends, or the key could get a second pass beside it. */
  forgotten: boolean;
};

export const createWorkQueue = (options: WorkQueueOptions): WorkQueue => {
  const { clock, work, workers } = options;
  const random = options.random ?? Math.random;
  const backOffMs =
    options.backOffMs ?? ((failures: number) => Math.min(CAP_MS, 500 * 2 ** (failures - 1)) * (0.8 + 0.2 * random()));
  const items = new Map<string, Item>();
  /** Has the items whose time has come. A key that needs another pass goes to the end, so every key gets its turn. */
  const shares = createWorkerShares<Item>(workers);
  const running = new Map<Item, Promise<void>>();
  const stopping = new AbortController();

  const schedule = (item: Item, dueAt: number): void => {
    if (item.dueAt !== undefined && item.dueAt <= dueAt) return;
    item.dueAt = dueAt;
    // If a pass is running, its worker reads dueAt at the end.
    if (item.runningSince === undefined) arm(item);
  };

  const arm = (item: Item): void => {
    item.cancelTimer?.();
    item.cancelTimer = undefined;
    if (item.dueAt === undefined || stopping.signal.aborted) return;
    const wait = item.dueAt - clock.elapsed();
    if (wait <= 0) {
      shares.add(item);
      pump();
      return;
    }
    item.cancelTimer = clock.after(wait, () => {
      item.cancelTimer = undefined;
      shares.add(item);
      pump();
    });
  };

  const run = async (item: Item, waitedMs: number, started: number): Promise<void> => {
    let error: unknown;
    let failed = false;
    let requeueAfterMs: number | undefined;
    try {
      requeueAfterMs = await work(item.key, stopping.signal);
    } catch (thrown) {
      failed = true;
      error = thrown;
    }
    const ended = clock.elapsed();
    item.runningSince = undefined;
    running.delete(item);
    shares.giveBack(item);
    // Otherwise a long pass would count as time for which its own key waited for a worker.
    if (item.dueAt !== undefined) item.dueAt = Math.max(item.dueAt, ended);
    if (failed && !item.forgotten) {
      item.failures += 1;
      requeueAfterMs = backOffMs(item.failures, error);
      item.restUntil = ended + Math.min(requeueAfterMs, MIN_REST_MS);
      if (item.dueAt !== undefined) item.dueAt = Math.max(item.dueAt, item.restUntil);
    } else {
      item.failures = 0;
      item.restUntil = 0;
    }
    if (requeueAfterMs !== undefined && !item.forgotten) {
      const dueAt = ended + requeueAfterMs;
      item.dueAt = item.dueAt === undefined ? dueAt : Math.min(item.dueAt, dueAt);
    }
    if (item.dueAt === undefined) items.delete(item.key);
    else arm(item);
    const { failures } = item;
    options.onOutcome?.({ key: item.key, waitedMs, ranMs: ended - started, failures, ...(failed ? { error } : {}) });
  };

  const pump = (): void => {
    while (!stopping.signal.aborted) {
      const item = shares.take();
      if (item === undefined) return;
      const started = clock.elapsed();
      const waitedMs = started - (item.dueAt ?? started);
      // Cleared before the pass begins. An enqueue from now on asks for another pass after this one.
      item.dueAt = undefined;
      item.runningSince = started;
      running.set(
        item,
        Promise.resolve()
          .then(() => run(item, waitedMs, started))
          // `run` rejects only if onOutcome throws. Also then the worker must take the next key.
          .finally(pump),
      );
    }
  };

  return {
    enqueue: (key, afterMs = 0) => {
      if (stopping.signal.aborted) return;
      let item = items.get(key);
      if (item === undefined) {
        item = {
          key,
          failures: 0,
          restUntil: 0,
          dueAt: undefined,
          cancelTimer: undefined,
          runningSince: undefined,
          forgotten: false,
        };
        items.set(key, item);
      }
      item.forgotten = false;
      schedule(item, Math.max(clock.elapsed() + Math.max(0, afterMs), item.restUntil));
    },

    forget: (key) => {
      const item = items.get(key);
      if (item === undefined) return;
      item.cancelTimer?.();
      item.cancelTimer = undefined;
      item.dueAt = undefined;
      shares.remove(item);
      if (item.runningSince === undefined) items.delete(key);
      else item.forgotten = true;
    },

    stats: () => {
      const now = clock.elapsed();
      const since = [...running.keys()].map((item) => now - (item.runningSince ?? now));
      const waiting = shares.list().flatMap(({ ready, workers: held }) => {
        const [head] = ready;
        return head === undefined ? [] : [{ keys: ready.size, held, ms: now - (head.dueAt ?? now) }];
      });
      const oldest = (of: typeof waiting): number => Math.max(0, ...of.map(({ ms }) => ms));
      return {
        ready: waiting.reduce((sum, { keys }) => sum + keys, 0),
        delayed: [...items.values()].filter((item) => item.cancelTimer !== undefined).length,
        running: running.size,
        oldestBehindOthersMs: oldest(waiting.filter(({ held }) => held === 0)),
        oldestBehindOwnMs: oldest(waiting.filter(({ held }) => held > 0)),
        longestRunningMs: Math.max(0, ...since),
      };
    },

    workersOf: () =>
      Object.fromEntries(
        shares.list().flatMap(({ namespace, workers: held }) => (held === 0 ? [] : [[namespace, held]])),
      ),

    stop: async () => {
      stopping.abort();
      for (const item of items.values()) item.cancelTimer?.();
      shares.clear();
      await Promise.allSettled(running.values());
    },
  };
};

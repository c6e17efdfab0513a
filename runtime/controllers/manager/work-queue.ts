/**
 * A deduplicating work queue with delayed requeues and per-key exponential backoff. It holds keys rather than events,
 * so any number of changes while a key is waiting or being reconciled cause only one more reconcile.
 */
import type { Clock } from '../../ports/clock.ts';
import { createWorkerShares } from './worker-shares.ts';

export type WorkOutcome = {
  key: string;
  /** The time from when the key became due until a worker picked it up. */
  waitedMs: number;
  ranMs: number;
  /** Set if the reconcile threw. `failures` counts consecutive failures. */
  error?: unknown;
  failures: number;
};

export type Work = (key: string, signal: AbortSignal) => Promise<number | undefined>;

export type WorkQueueOptions = {
  /**
   * The number of keys processed concurrently. A key is never processed by two workers, and one namespace gets at most
   * half of them, rounded up.
   */
  workers: number;
  /**
   * Reconciles a key and returns the requeue delay in milliseconds, or undefined for no requeue. If it throws, the key
   * is retried with backoff. The signal is aborted when the queue stops.
   */
  work: Work;
  /** Called after every reconcile. */
  onOutcome?: ((outcome: WorkOutcome) => void) | undefined;
  /** The backoff after a key's nth consecutive failure, counting from 1. */
  backOffMs?: ((failures: number, error: unknown) => number) | undefined;
  clock: Clock;
  random?: (() => number) | undefined;
};

export type WorkQueue = {
  /** Schedules a reconcile `afterMs` from now. If one is already scheduled, the earlier time wins. */
  enqueue(key: string, afterMs?: number): void;
  /**
   * Drops the key of a deleted object, including its failure count. A running reconcile finishes but is not requeued.
   */
  forget(key: string): void;
  stats(): {
    /** Due and waiting for a worker. */
    ready: number;
    /** Scheduled for later. */
    delayed: number;
    running: number;
    /** The longest wait among keys whose namespace has no worker, which are delayed by other namespaces. */
    oldestBehindOthersMs: number;
    /** The longest wait among keys whose namespace has workers, which are delayed by their own namespace. */
    oldestBehindOwnMs: number;
    longestRunningMs: number;
  };
  /** The number of busy workers per namespace. */
  workersByNamespace(): Readonly<Record<string, number>>;
  /** Stops accepting keys and aborts the running reconciles. Resolves when all of them have returned. */
  stop(): Promise<void>;
};

/**
 * The minimum delay after a failed reconcile, even if the key is enqueued again. The failing reconcile may have caused
 * that change itself, and would otherwise run in a hot loop.
 */
const MIN_RETRY_DELAY_MS = 1000;
const MAX_BACKOFF_MS = 60_000;
/**
 * A key that asks for its next reconcile at once keeps its worker until it has reached either limit. When all clusters
 * need the same few quick steps, as after the loss of a zone, going to the back after each would let none of them finish
 * before the last round. Under that load a single reconcile takes seconds, so the time only stops long-running steps.
 */
const TURN = { reconciles: 4, ms: 10_000 };

type Item = {
  key: string;
  failures: number;
  /** The earliest time for the next reconcile after a failure. */
  notBefore: number;
  /** When the next reconcile is due, or undefined if none is scheduled. */
  dueAt: number | undefined;
  cancelTimer: (() => void) | undefined;
  runningSince: number | undefined;
  /**
   * Set if `forget` was called during a reconcile. The item is kept until that returns, so that the key is never
   * processed concurrently.
   */
  forgotten: boolean;
};

type WorkResult = { readonly requeueAfterMs?: number | undefined; readonly error?: unknown };

export const createWorkQueue = (options: WorkQueueOptions): WorkQueue => {
  const { clock, work, workers } = options;
  const random = options.random ?? Math.random;
  const backOffMs =
    options.backOffMs ??
    ((failures: number) => Math.min(MAX_BACKOFF_MS, 500 * 2 ** (failures - 1)) * (0.8 + 0.2 * random()));
  const items = new Map<string, Item>();
  /** Holds the items that are due. A key that has had its turn goes to the back, so no key starves. */
  const shares = createWorkerShares<Item>(workers);
  const running = new Map<Item, Promise<void>>();
  const stopping = new AbortController();

  const schedule = (item: Item, dueAt: number): void => {
    if (item.dueAt !== undefined && item.dueAt <= dueAt) return;
    item.dueAt = dueAt;
    // If the key is being reconciled, its worker reads dueAt when it finishes.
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

  /** Counts the failures, and decides when the key is due again. */
  const reschedule = (item: Item, result: WorkResult, now: number): void => {
    const hasFailed = 'error' in result;
    item.failures = hasFailed && !item.forgotten ? item.failures + 1 : 0;
    if (item.forgotten) return;
    const delayMs = hasFailed ? backOffMs(item.failures, result.error) : result.requeueAfterMs;
    item.notBefore = now + (hasFailed ? Math.min(delayMs ?? 0, MIN_RETRY_DELAY_MS) : 0);
    // This also keeps the key's own reconcile from counting as time spent waiting for a worker.
    if (item.dueAt !== undefined) item.dueAt = Math.max(item.dueAt, item.notBefore);
    if (delayMs !== undefined) schedule(item, now + delayMs);
  };

  /** Returns how long the item has waited. */
  const begin = (item: Item, now: number): number => {
    const waitedMs = now - (item.dueAt ?? now);
    // Clear this before the reconcile starts, so that any later enqueue schedules another one.
    item.dueAt = undefined;
    item.runningSince = now;
    return waitedMs;
  };

  const release = (item: Item): void => {
    item.runningSince = undefined;
    running.delete(item);
    shares.release(item);
    if (item.dueAt === undefined) items.delete(item.key);
    else arm(item);
  };

  const attempt = async (key: string): Promise<WorkResult> => {
    try {
      return { requeueAfterMs: await work(key, stopping.signal) };
    } catch (error) {
      return { error };
    }
  };

  const run = async (
    item: Item,
    waitedMs: number,
    started: number,
    turn = { reconciles: 1, began: started },
  ): Promise<void> => {
    const result = await attempt(item.key);
    const ended = clock.elapsed();
    reschedule(item, result, ended);
    const hasTurn = turn.reconciles < TURN.reconciles && ended - turn.began < TURN.ms;
    const keepsWorker = result.requeueAfterMs === 0 && hasTurn && !item.forgotten && !stopping.signal.aborted;
    if (keepsWorker) begin(item, ended);
    else release(item);
    try {
      const { key, failures } = item;
      const thrown = 'error' in result ? { error: result.error } : {};
      options.onOutcome?.({ key, waitedMs, ranMs: ended - started, failures, ...thrown });
    } finally {
      if (keepsWorker) await run(item, 0, ended, { ...turn, reconciles: turn.reconciles + 1 });
    }
  };

  const pump = (): void => {
    while (!stopping.signal.aborted) {
      const item = shares.take();
      if (item === undefined) return;
      const started = clock.elapsed();
      const waitedMs = begin(item, started);
      running.set(
        item,
        Promise.resolve()
          .then(() => run(item, waitedMs, started))
          // `run` rejects only if onOutcome throws, and the worker must still pick up the next key.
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
          notBefore: 0,
          dueAt: undefined,
          cancelTimer: undefined,
          runningSince: undefined,
          forgotten: false,
        };
        items.set(key, item);
      }
      item.forgotten = false;
      schedule(item, Math.max(clock.elapsed() + Math.max(0, afterMs), item.notBefore));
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

    workersByNamespace: () =>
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

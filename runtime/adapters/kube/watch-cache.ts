/**
 * An informer-style cache of all objects of one kind. A watch can end, stall or skip changes, and none of that may stop
 * the controller or make it act on a state older than one it has already seen.
 */
import type { Clock } from '../../ports/clock.ts';
import type { KubeObject, Resource, Stored } from '../../ports/kube.ts';
import { systemClock } from '../system-clock.ts';
import { labelSelector } from './label-selector.ts';
import { type ChangeListener, createObjectStore, resourceVersionOf } from './object-store.ts';
import {
  isSelected,
  listAndWatch,
  relist,
  trimObject,
  type Watch,
  type Watched,
  type WatchIncident,
  type WatchTimings,
} from './watch-loop.ts';

const TIMINGS: WatchTimings = { gapMs: 1000, idleMs: 150_000, lifeSeconds: [240, 480], relistMs: 600_000 };

export type WatchCacheOptions<T extends KubeObject> = Watched<T> & {
  /** Returns the `byIndex` key of the cluster that an object belongs to, or undefined if there is none. */
  index?: ((object: Stored<T>) => string | undefined) | undefined;
  onIncident?: ((incident: WatchIncident) => void) | undefined;
  clock?: Clock | undefined;
  random?: (() => number) | undefined;
  timings?: Partial<WatchTimings> | undefined;
};

/** Cached objects are shared by all readers and must never be mutated. */
export type WatchCache<T extends KubeObject> = {
  readonly resource: Resource<T>;
  /** Resolves after the initial list, or rejects with `Cancelled` if the cache is stopped first. */
  readonly synced: Promise<void>;
  hasSynced(): boolean;
  get(namespace: string, name: string): Stored<T> | undefined;
  list(): Stored<T>[];
  byIndex(key: string): Stored<T>[];
  /** Calls the listener after each change. Returns a function that removes the listener. */
  onChange(listener: ChangeListener<T>): () => void;
  /**
   * Stores the response to one of the controller's own writes, so that the next reconcile sees it. An older version
   * never overwrites a newer one.
   */
  observe(object: Stored<T>): void;
  /** Milliseconds since the last byte from the server. */
  silentMs(): number;
  /**
   * Milliseconds since the watch loop was last active. Several minutes mean that it is stuck and the process must
   * restart. The value stays low while the API server is unreachable, because the loop keeps retrying.
   */
  stuckMs(): number;
  stop(): Promise<void>;
};

export const startWatchCache = <T extends KubeObject>(options: WatchCacheOptions<T>): WatchCache<T> => {
  const { resource, namespace, clock = systemClock, random = Math.random } = options;
  const matches = labelSelector(options.labelSelector);
  const stopping = new AbortController();
  const first = Promise.withResolvers<void>();
  // Prevent an unhandled rejection if the cache is stopped while nothing awaits `synced`.
  first.promise.catch(() => {});
  const report = (incident: WatchIncident): void => options.onIncident?.(incident);
  const store = createObjectStore(clock, options.index, (error) =>
    report({ what: 'listener-failed', resource: resource.plural, error }),
  );
  const watch: Watch<T> = {
    options,
    clock,
    random,
    timings: { ...TIMINGS, ...options.timings },
    store,
    stopping: stopping.signal,
    report,
    first,
    synced: false,
    lastByte: clock.elapsed(),
    lastActivity: clock.elapsed(),
    from: undefined,
    failures: 0,
    connection: undefined,
    unconfirmed: undefined,
  };
  const running = Promise.all([listAndWatch(watch), relist(watch)]);

  return {
    resource,
    synced: first.promise,
    hasSynced: () => watch.synced,
    get: store.get,
    list: store.list,
    byIndex: store.byIndex,
    onChange: store.onChange,
    observe: (object) => {
      if (namespace !== undefined && object.metadata.namespace !== namespace) return;
      if (!isSelected(options, object)) return;
      // Trim a copy, because the caller still uses the object.
      const own = trimObject(
        options,
        options.trim === undefined ? { ...object, metadata: { ...object.metadata } } : structuredClone(object),
      );
      if (matches(object.metadata.labels)) store.put(own);
      else store.drop(own, resourceVersionOf(own));
    },
    silentMs: () => clock.elapsed() - watch.lastByte,
    stuckMs: () => clock.elapsed() - watch.lastActivity,
    stop: async () => {
      stopping.abort();
      await running;
    },
  };
};

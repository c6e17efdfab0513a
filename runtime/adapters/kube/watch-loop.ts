/**
 * Keeps a store equal to the API server: one loop follows a watch, and another lists all objects from time to time to check that
 * watch.
 */
import { type Clock, pause } from '../../ports/clock.ts';
import {
  type Kube,
  KubeError,
  type KubeObject,
  type Resource,
  type Stored,
  type WatchEvent,
  type WatchOptions,
} from '../../ports/kube.ts';
import { backOffMs } from './back-off.ts';
import { type ObjectStore, versionOf } from './object-store.ts';

/** Which objects are watched, and where. */
export type Watched<T extends KubeObject> = {
  kube: Kube;
  resource: Resource<T>;
  /** Absent: the whole cluster. */
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /** See {@link WatchOptions}. */
  sharesConnection?: boolean | undefined;
  /** Deletes from an object what the runtime does not read, because the cache keeps every object of every cluster in memory. */
  trim?: ((object: Stored<T>) => void) | undefined;
};

/** What happened to the watch, for metrics and the log. */
export type WatchIncident =
  /** A full list was read, `count` objects. */
  | { what: 'listed'; resource: string; count: number }
  /** The server answered the watch. */
  | { what: 'connected'; resource: string }
  /** The server ended the stream after the requested time. */
  | { what: 'ended'; resource: string }
  /** The stream or a list failed; `fault.reason` says how (Gone, Timeout = silence, Malformed, Unavailable…). */
  | { what: 'failed'; resource: string; fault: KubeError }
  /** The regular new list had changes that the watch did not report. That is a bug in the API server or on the way to it. */
  | { what: 'missed'; resource: string; count: number }
  /** A listener threw an error. The cache continues. */
  | { what: 'listener-failed'; resource: string; error: unknown };

export type WatchTimings = {
  /** Shortest time between two connections. */
  gapMs: number;
  /** A stream without a byte for this long counts as dead. The server sends a bookmark about once a minute. */
  idleMs: number;
  /** Shortest and longest duration of a stream. It is chosen at random, so that many watches do not end together. */
  lifeSeconds: readonly [number, number];
  /** Time between two full lists that check the watch. */
  relistMs: number;
};

/** What the two loops of one cache share. */
export type Watch<T extends KubeObject> = {
  readonly options: Watched<T>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timings: WatchTimings;
  readonly store: ObjectStore<T>;
  readonly stopping: AbortSignal;
  readonly report: (incident: WatchIncident) => void;
  /** Settled after the first full list. */
  readonly first: PromiseWithResolvers<void>;
  synced: boolean;
  lastByte: number;
  lastAct: number;
  /** The version from which the watch continues. Undefined if a full list must come first. */
  from: string | undefined;
  /** Failures since the last event. */
  failures: number;
  /** Ends the stream that is running. */
  connection: AbortController | undefined;
  /** Changes that a full list has found before the watch. The watch must report them before it passes the version `until`. */
  unconfirmed: { readonly until: bigint; readonly changes: Map<string, bigint> } | undefined;
};

const heard = <T extends KubeObject>(watch: Watch<T>): void => {
  watch.lastByte = watch.clock.elapsed();
  watch.lastAct = watch.lastByte;
};

export const slim = <T extends KubeObject>({ trim }: Watched<T>, object: Stored<T>): Stored<T> => {
  // This is a third of a Pod, and the runtime does not read it.
  delete object.metadata.managedFields;
  trim?.(object);
  return object;
};

const listAll = async <T extends KubeObject>(
  watch: Watch<T>,
  resourceVersion?: string,
): Promise<{ items: Stored<T>[]; resourceVersion: string }> => {
  const { options, report } = watch;
  watch.lastAct = watch.clock.elapsed();
  const listed = await options.kube.list(options.resource, {
    namespace: options.namespace,
    labelSelector: options.labelSelector,
    fieldSelector: options.fieldSelector,
    resourceVersion,
    // The deadline for each page: a busy server may need long for a page of Pods.
    deadlineMs: 30_000,
    signal: watch.stopping,
  });
  heard(watch);
  report({ what: 'listed', resource: options.resource.plural, count: listed.items.length });
  return { ...listed, items: listed.items.map((item) => slim(options, item)) };
};

/** Checks, when the watch has passed the version `reached`, that it has reported all changes up to there. */
const audit = <T extends KubeObject>(watch: Watch<T>, reached: bigint): void => {
  if (watch.unconfirmed === undefined || reached < watch.unconfirmed.until) return;
  const count = watch.unconfirmed.changes.size;
  watch.unconfirmed = undefined;
  if (count === 0) return;
  watch.report({ what: 'missed', resource: watch.options.resource.plural, count });
  // A stream that has left out a change may do so again, so the cache lists everything and connects again.
  watch.connection?.abort();
};

/** Handles one event; returns the version from which the watch may resume. */
const take = <T extends KubeObject>(watch: Watch<T>, event: WatchEvent<T>): string => {
  if (event.type === 'BOOKMARK') {
    audit(watch, BigInt(event.resourceVersion));
    return event.resourceVersion;
  }
  const { object } = event;
  const { uid, resourceVersion } = object.metadata;
  const version = versionOf(object);
  // The watch has certainly passed the version before this one. It passes this one when its event was handled.
  audit(watch, version - 1n);
  const changes = watch.unconfirmed?.changes;
  if (event.type === 'DELETED') {
    // The list noted the deletion with its own version, which is later than the real one. So the versions are not compared.
    changes?.delete(uid);
    watch.store.drop(object, version);
  } else {
    const expected = changes?.get(uid);
    if (expected !== undefined && version >= expected) changes?.delete(uid);
    watch.store.put(slim(watch.options, object));
  }
  audit(watch, version);
  return resourceVersion;
};

/** Follows one stream to its end. */
const stream = async <T extends KubeObject>(watch: Watch<T>, from: string): Promise<void> => {
  const { options, timings, report, stopping } = watch;
  const [least, most] = timings.lifeSeconds;
  const current = new AbortController();
  watch.connection = current;
  const stop = (): void => current.abort(stopping.reason);
  stopping.addEventListener('abort', stop, { once: true });
  let answered = false;
  try {
    const events = options.kube.watch(options.resource, {
      namespace: options.namespace,
      labelSelector: options.labelSelector,
      fieldSelector: options.fieldSelector,
      sharesConnection: options.sharesConnection,
      resourceVersion: from,
      timeoutSeconds: Math.round(least + (most - least) * watch.random()),
      idleTimeoutMs: timings.idleMs,
      signal: current.signal,
      onBytes: () => {
        heard(watch);
        if (answered) return;
        answered = true;
        report({ what: 'connected', resource: options.resource.plural });
      },
    });
    for await (const event of events) {
      watch.from = take(watch, event);
      watch.failures = 0;
    }
  } finally {
    watch.connection = undefined;
    stopping.removeEventListener('abort', stop);
  }
};

/** Notes that a stream or a list failed. Returns how many milliseconds to wait before the next try. */
const afterFailure = <T extends KubeObject>(watch: Watch<T>, error: unknown): number => {
  const { plural } = watch.options.resource;
  const fault = KubeError.from(error, `watch ${plural}`);
  watch.report({ what: 'failed', resource: plural, fault });
  // These need a full list. Gone: the server has deleted the old versions. Malformed: a line was lost. Cancelled: `audit` has
  // ended the stream after a missed change.
  if (['Gone', 'Malformed', 'Cancelled'].includes(fault.reason)) watch.from = undefined;
  watch.failures += 1;
  // These failures are normal, so after a single one the watch connects again at once. After several in a row it waits.
  const atOnce = watch.failures === 1 && ['Gone', 'Malformed', 'Timeout', 'Cancelled'].includes(fault.reason);
  return atOnce ? 0 : Math.max(fault.retryAfterMs ?? 0, backOffMs(watch.failures, watch.random));
};

/** Lists all objects and then follows their changes, until the cache is stopped. */
export const follow = async <T extends KubeObject>(watch: Watch<T>): Promise<void> => {
  const { clock, timings, stopping, first } = watch;
  const { plural } = watch.options.resource;
  let connectedAt = Number.NEGATIVE_INFINITY;
  while (!stopping.aborted) {
    try {
      if (watch.from === undefined) {
        // The first list may come from the API server's cache. That spares Kubernetes' own etcd if many clients restart at once.
        // After the answer 410 the list must be the newest, because the cache may be as old as the version that was refused.
        const { items, resourceVersion } = await listAll(watch, watch.synced ? undefined : '0');
        watch.unconfirmed = undefined;
        watch.store.absorb(items, BigInt(resourceVersion));
        watch.from = resourceVersion;
        watch.synced = true;
        first.resolve();
      }
      await pause(clock, connectedAt + timings.gapMs - clock.elapsed(), stopping);
      if (stopping.aborted) break;
      connectedAt = clock.elapsed();
      watch.lastAct = connectedAt;
      await stream(watch, watch.from);
      watch.report({ what: 'ended', resource: plural });
    } catch (error) {
      if (stopping.aborted) break;
      await pause(clock, afterFailure(watch, error), stopping);
    }
  }
  if (!watch.synced) {
    first.reject(new KubeError('Cancelled', `watch ${plural}: Cancelled: stopped before the first list`));
  }
};

/** Lists all objects from time to time, to find changes that the watch has left out. Such a stream looks healthy. */
export const relist = async <T extends KubeObject>(watch: Watch<T>): Promise<void> => {
  const { clock, timings, stopping, report } = watch;
  for (;;) {
    await pause(clock, timings.relistMs * (0.9 + 0.2 * watch.random()), stopping);
    if (stopping.aborted) return;
    if (!watch.synced) continue;
    try {
      const { items, resourceVersion } = await listAll(watch);
      // No event may come between these two lines: the watch would seem to have missed the change that it reports.
      const changes = watch.store.absorb(items, BigInt(resourceVersion));
      // Without a running stream, the watch could not have reported the changes yet. The next one begins where the last ended.
      watch.unconfirmed =
        changes.size > 0 && watch.connection !== undefined ? { until: BigInt(resourceVersion), changes } : undefined;
    } catch (error) {
      if (stopping.aborted) return;
      const { plural } = watch.options.resource;
      report({ what: 'failed', resource: plural, fault: KubeError.from(error, `list ${plural}`) });
    }
  }
};

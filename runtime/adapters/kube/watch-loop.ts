/**
 * Keeps a store in sync with the API server. One loop lists and watches, and another relists periodically to verify the
 * watch.
 */
import { type Clock, sleep } from '../../ports/clock.ts';
import {
  isKubeError,
  type Kube,
  KubeError,
  type KubeObject,
  type Resource,
  type Stored,
  type WatchEvent,
  type WatchOptions,
} from '../../ports/kube.ts';
import { backOffMs } from './back-off.ts';
import { type ObjectStore, resourceVersionOf } from './object-store.ts';

/** Selects the objects to watch. */
export type Watched<T extends KubeObject> = {
  kube: Kube;
  resource: Resource<T>;
  /** Defaults to all namespaces. */
  namespace?: string | undefined;
  labelSelector?: string | undefined;
  fieldSelector?: string | undefined;
  /** Keeps only the objects in these namespaces. The API server has no such selector, so it still sends the others. */
  inNamespace?: ((namespace: string) => boolean) | undefined;
  /** See {@link WatchOptions}. */
  sharesConnection?: boolean | undefined;
  /** Strips the fields that the controller does not read, because every object of every cluster is held in memory. */
  trim?: ((object: Stored<T>) => void) | undefined;
};

/** Watch lifecycle events, for metrics and logs. */
export type WatchIncident =
  /** A full list returned `count` objects. */
  | { what: 'listed'; resource: string; count: number }
  /** The server accepted the watch. */
  | { what: 'connected'; resource: string }
  /** The server closed the stream after the requested timeout. */
  | { what: 'ended'; resource: string }
  /**
   * The stream or a list failed. The error's reason gives the cause, such as Gone, Timeout (idle), Malformed or
   * Unavailable.
   */
  | { what: 'failed'; resource: string; error: KubeError }
  /**
   * A periodic relist found changes that the watch did not report, which indicates a bug in the API server or a proxy.
   */
  | { what: 'missed'; resource: string; count: number }
  /** A listener threw an error. The cache keeps running. */
  | { what: 'listener-failed'; resource: string; error: unknown };

export type WatchTimings = {
  /** Minimum interval between connections. */
  gapMs: number;
  /** A stream that is idle for this long is considered dead. The server sends a bookmark about once a minute. */
  idleMs: number;
  /** Range of a stream's timeout, which is randomized so that watches do not all expire together. */
  lifeSeconds: readonly [number, number];
  /** Interval between the relists that verify the watch. */
  relistMs: number;
};

/** State shared by the two loops of one cache. */
export type Watch<T extends KubeObject> = {
  readonly options: Watched<T>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timings: WatchTimings;
  readonly store: ObjectStore<T>;
  readonly stopping: AbortSignal;
  readonly report: (incident: WatchIncident) => void;
  /** Settles after the initial list. */
  readonly first: PromiseWithResolvers<void>;
  synced: boolean;
  lastByte: number;
  lastActivity: number;
  /** The resource version to resume from, or undefined if a full list is needed first. */
  from: string | undefined;
  /** Failures since the last event. */
  failures: number;
  /** Aborts the current stream. */
  connection: AbortController | undefined;
  /** Changes that a relist found ahead of the watch, which must report them before it passes version `until`. */
  unconfirmed: { readonly until: bigint; readonly changes: Map<string, bigint> } | undefined;
};

const recordData = <T extends KubeObject>(watch: Watch<T>): void => {
  watch.lastByte = watch.clock.elapsed();
  watch.lastActivity = watch.lastByte;
};

export const trimObject = <T extends KubeObject>({ trim }: Watched<T>, object: Stored<T>): Stored<T> => {
  // managedFields are a third of a Pod's size, and the controller does not read them.
  delete object.metadata.managedFields;
  trim?.(object);
  return object;
};

export const isSelected = <T extends KubeObject>({ inNamespace }: Watched<T>, { metadata }: Stored<T>): boolean =>
  inNamespace?.(metadata.namespace ?? '') ?? true;

/** Prefers the cached copy of an unchanged object, so that a relist does not double the memory in use. */
const retainListed = <T extends KubeObject>({ options, store }: Watch<T>, item: Stored<T>): Stored<T> | undefined => {
  if (!isSelected(options, item)) return undefined;
  const { namespace = '', name, uid, resourceVersion } = item.metadata;
  const cached = store.get(namespace, name);
  return cached?.metadata.uid === uid && cached.metadata.resourceVersion === resourceVersion ? cached : item;
};

const listAll = async <T extends KubeObject>(
  watch: Watch<T>,
  resourceVersion?: string,
): Promise<{ items: Stored<T>[]; resourceVersion: string }> => {
  const { options, report } = watch;
  watch.lastActivity = watch.clock.elapsed();
  const listed = await options.kube.list(options.resource, {
    namespace: options.namespace,
    labelSelector: options.labelSelector,
    fieldSelector: options.fieldSelector,
    resourceVersion,
    trim: (item) => trimObject(options, item),
    retain: (item) => retainListed(watch, item),
    // Per page, because a busy server can be slow to return a page of Pods.
    deadlineMs: 30_000,
    signal: watch.stopping,
  });
  recordData(watch);
  report({ what: 'listed', resource: options.resource.plural, count: listed.items.length });
  return listed;
};

/** Verifies that the watch has reported all changes up to version `reached`. */
const audit = <T extends KubeObject>(watch: Watch<T>, reached: bigint): void => {
  if (watch.unconfirmed === undefined || reached < watch.unconfirmed.until) return;
  const count = watch.unconfirmed.changes.size;
  watch.unconfirmed = undefined;
  if (count === 0) return;
  watch.report({ what: 'missed', resource: watch.options.resource.plural, count });
  // A stream that has skipped a change may do so again, so relist and reconnect.
  watch.connection?.abort();
};

/** Handles one event and returns the version from which the watch can resume. */
const handleEvent = <T extends KubeObject>(watch: Watch<T>, event: WatchEvent<T>): string => {
  if (event.type === 'BOOKMARK') {
    audit(watch, BigInt(event.resourceVersion));
    return event.resourceVersion;
  }
  const { object } = event;
  const { uid, resourceVersion } = object.metadata;
  const version = resourceVersionOf(object);
  // The watch has passed the preceding version, but passes this one only once its event has been handled.
  audit(watch, version - 1n);
  const changes = watch.unconfirmed?.changes;
  if (event.type === 'DELETED') {
    // The relist recorded the deletion at the list's version, which is later than the real one, so versions are not
    // compared.
    changes?.delete(uid);
    watch.store.drop(object, version);
  } else if (isSelected(watch.options, object)) {
    const expected = changes?.get(uid);
    if (expected !== undefined && version >= expected) changes?.delete(uid);
    watch.store.put(trimObject(watch.options, object));
  }
  audit(watch, version);
  return resourceVersion;
};

/** Consumes one watch stream until it ends. */
const stream = async <T extends KubeObject>(watch: Watch<T>, from: string): Promise<void> => {
  const { options, timings, report, stopping } = watch;
  const [minSeconds, maxSeconds] = timings.lifeSeconds;
  const current = new AbortController();
  watch.connection = current;
  const stop = (): void => current.abort(stopping.reason);
  stopping.addEventListener('abort', stop, { once: true });
  let connected = false;
  try {
    const events = options.kube.watch(options.resource, {
      namespace: options.namespace,
      labelSelector: options.labelSelector,
      fieldSelector: options.fieldSelector,
      sharesConnection: options.sharesConnection,
      resourceVersion: from,
      timeoutSeconds: Math.round(minSeconds + (maxSeconds - minSeconds) * watch.random()),
      idleTimeoutMs: timings.idleMs,
      signal: current.signal,
      onBytes: () => {
        recordData(watch);
        if (connected) return;
        connected = true;
        report({ what: 'connected', resource: options.resource.plural });
      },
    });
    for await (const event of events) {
      watch.from = handleEvent(watch, event);
      watch.failures = 0;
    }
  } finally {
    watch.connection = undefined;
    stopping.removeEventListener('abort', stop);
  }
};

/** Records a failed stream or list, and returns the retry delay in milliseconds. */
const handleFailure = <T extends KubeObject>(watch: Watch<T>, error: unknown): number => {
  const { plural } = watch.options.resource;
  const fault = KubeError.from(error, `watch ${plural}`);
  watch.report({ what: 'failed', resource: plural, error: fault });
  // These require a relist: the version was compacted (Gone), a line was lost (Malformed), or `audit` aborted the
  // stream after a missed change (Cancelled).
  if (['Gone', 'Malformed', 'Cancelled'].includes(fault.reason)) watch.from = undefined;
  watch.failures += 1;
  // These failures are routine, so reconnect immediately after the first and back off only when they repeat.
  const retryImmediately = watch.failures === 1 && ['Gone', 'Malformed', 'Timeout', 'Cancelled'].includes(fault.reason);
  return retryImmediately ? 0 : Math.max(fault.retryAfterMs ?? 0, backOffMs(watch.failures, watch.random));
};

/** Returns the version to watch from. In the endless loop below, the listed objects would stay in memory for good. */
const fillStore = async <T extends KubeObject>(watch: Watch<T>): Promise<string> => {
  // To fill one page of a selected list, the API server may read every Pod from its etcd, which in a large cluster
  // could time out at each start. Its cache answers at once, but without pages, so it suits only these short
  // lists. After a 410 the list must be consistent, because that cache may be as stale as the rejected version.
  const fromCache = !watch.synced && watch.options.labelSelector !== undefined;
  const { items, resourceVersion } = await listAll(watch, fromCache ? '0' : undefined).catch((error: unknown) => {
    // The Pods of about 8,000 clusters exceed the size limit of one response.
    if (fromCache && isKubeError(error, 'Malformed')) return listAll(watch);
    throw error;
  });
  watch.unconfirmed = undefined;
  watch.store.replace(items, BigInt(resourceVersion));
  watch.synced = true;
  watch.first.resolve();
  return resourceVersion;
};

/** Lists all objects and then watches for changes until the cache is stopped. */
export const listAndWatch = async <T extends KubeObject>(watch: Watch<T>): Promise<void> => {
  const { clock, timings, stopping, first } = watch;
  const { plural } = watch.options.resource;
  let connectedAt = Number.NEGATIVE_INFINITY;
  while (!stopping.aborted) {
    try {
      watch.from ??= await fillStore(watch);
      await sleep(clock, connectedAt + timings.gapMs - clock.elapsed(), stopping);
      if (stopping.aborted) break;
      connectedAt = clock.elapsed();
      watch.lastActivity = connectedAt;
      await stream(watch, watch.from);
      watch.report({ what: 'ended', resource: plural });
    } catch (error) {
      if (stopping.aborted) break;
      await sleep(clock, handleFailure(watch, error), stopping);
    }
  }
  if (!watch.synced) {
    first.reject(new KubeError('Cancelled', `watch ${plural}: Cancelled: stopped before the first list`));
  }
};

/** Relists periodically to detect changes that a seemingly healthy watch has skipped. */
export const relist = async <T extends KubeObject>(watch: Watch<T>): Promise<void> => {
  const { clock, timings, stopping, report } = watch;
  for (;;) {
    await sleep(clock, timings.relistMs * (0.9 + 0.2 * watch.random()), stopping);
    if (stopping.aborted) return;
    if (!watch.synced) continue;
    try {
      const { items, resourceVersion } = await listAll(watch);
      // No event may be handled between these two statements, or the watch would appear to have missed that change.
      const changes = watch.store.replace(items, BigInt(resourceVersion));
      // Without a running stream the watch could not have reported the changes yet. The next stream resumes where the
      // last one ended.
      watch.unconfirmed =
        changes.size > 0 && watch.connection !== undefined ? { until: BigInt(resourceVersion), changes } : undefined;
    } catch (error) {
      if (stopping.aborted) return;
      const { plural } = watch.options.resource;
      report({ what: 'failed', resource: plural, error: KubeError.from(error, `list ${plural}`) });
    }
  }
};

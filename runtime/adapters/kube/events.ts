/**
 * Records Kubernetes Events serially in the background. Duplicates increment the count of the existing Event, and
 * Events are rate-limited per object. An Event that cannot be written is dropped so that it never blocks other work.
 */

import { randomBytes } from 'node:crypto';
import type { Event } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { withoutControls } from '../../../api/util/plain-text.ts';
import type { Clock } from '../../ports/clock.ts';
import {
  type EventInput,
  isKubeError,
  type Kube,
  KubeError,
  type KubeEvents,
  type KubeObject,
  resources,
} from '../../ports/kube.ts';
import { systemClock } from '../system-clock.ts';

export type EventRecorderOptions = {
  kube: Kube;
  /** Shown as the source of the Events. */
  component: string;
  /** The name of the reporting Pod. */
  instance: string;
  /** Called for each Event that is dropped because of the rate limit, a full queue or an API error. */
  onDropped?: ((why: 'limited' | 'full' | KubeError) => void) | undefined;
  clock?: Clock | undefined;
};

export type EventRecorder = KubeEvents & {
  /** Writes pending counts. Resolves once everything recorded so far has been written or dropped. */
  flush(): Promise<void>;
};

/** Minimum interval between count updates of one Event, to limit the load on the API server. */
const REPEAT_MS = 60_000;
/** Token bucket per object: a burst of 25 distinct Events, as in client-go, then one every 30 seconds. */
const BURST = 25;
const REFILL_MS = 30_000;
const MAX_QUEUE = 200;
const MAX_CACHE_ENTRIES = 2000;
/** The API server deletes Events after an hour, so a duplicate after this slightly shorter time creates a new Event. */
const EVENT_TTL_MS = 3_000_000;
const MAX_MESSAGE_LENGTH = 1024;

type CachedEvent = {
  name: string;
  namespace: string;
  count: number;
  written: number;
  lastAt: string;
  lastElapsed: number;
  writtenElapsed: number;
  cancelPendingWrite: (() => void) | undefined;
};

/** Evicts the oldest entry of a full map, which would otherwise grow with every object that ever existed. */
const evictOldest = <V>(map: Map<string, V>): void => {
  if (map.size <= MAX_CACHE_ENTRIES) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
};

export const createEventRecorder = (options: EventRecorderOptions): EventRecorder => {
  const { kube, component, instance } = options;
  const clock = options.clock ?? systemClock;
  const dropped = (why: 'limited' | 'full' | KubeError): void => options.onDropped?.(why);
  const cachedEvents = new Map<string, CachedEvent>();
  const budgets = new Map<string, { tokens: number; at: number }>();
  let pending = 0;
  let tail: Promise<void> = Promise.resolve();

  const stamp = (): string => `${new Date(clock.now()).toISOString().slice(0, 19)}Z`;

  const takeToken = (uid: string): boolean => {
    const now = clock.elapsed();
    const budget = budgets.get(uid) ?? { tokens: BURST, at: now };
    const tokens = Math.min(BURST, budget.tokens + (now - budget.at) / REFILL_MS);
    // Move the entry to the end of the map, because eviction removes the first one.
    budgets.delete(uid);
    budgets.set(uid, { tokens: tokens >= 1 ? tokens - 1 : tokens, at: now });
    evictOldest(budgets);
    return tokens >= 1;
  };

  const enqueue = (write: () => Promise<unknown>): void => {
    if (pending >= MAX_QUEUE) {
      dropped('full');
      return;
    }
    pending += 1;
    tail = tail.then(async () => {
      try {
        await write();
      } catch (error) {
        dropped(KubeError.from(error, 'write an Event'));
      } finally {
        pending -= 1;
      }
    });
  };

  const writeCount = (entry: CachedEvent): void => {
    entry.cancelPendingWrite = undefined;
    entry.writtenElapsed = clock.elapsed();
    enqueue(async () => {
      if (entry.written === entry.count) return;
      const { count, lastAt } = entry;
      await kube.mergePatch(
        { resource: resources.events, namespace: entry.namespace, name: entry.name },
        { count, lastTimestamp: lastAt },
        { deadlineMs: 5000 },
      );
      entry.written = count;
    });
  };

  const repeat = (entry: CachedEvent): void => {
    entry.count += 1;
    entry.lastAt = stamp();
    entry.lastElapsed = clock.elapsed();
    if (entry.cancelPendingWrite !== undefined) return;
    const wait = entry.writtenElapsed + REPEAT_MS - clock.elapsed();
    if (wait <= 0) writeCount(entry);
    else entry.cancelPendingWrite = clock.after(wait, () => writeCount(entry));
  };

  const record = (about: KubeObject, note: EventInput): void => {
    const meta = about.metadata;
    const uid = meta?.uid ?? '';
    const message = withoutControls(note.message.slice(0, MAX_MESSAGE_LENGTH));
    const key = [uid, note.type, note.reason, note.action ?? '', message].join('\n');
    const known = cachedEvents.get(key);
    if (known !== undefined && clock.elapsed() - known.lastElapsed < EVENT_TTL_MS) {
      repeat(known);
      return;
    }
    // An essential Event bypasses the rate limit but still consumes a token.
    if (!takeToken(uid) && note.essential !== true) {
      dropped('limited');
      return;
    }
    // Events for cluster-scoped objects belong in the default namespace.
    const namespace = meta?.namespace ?? 'default';
    const now = stamp();
    const entry: CachedEvent = {
      name: `${(meta?.name ?? 'unknown').slice(0, 200)}.${randomBytes(8).toString('hex')}`,
      namespace,
      count: 1,
      written: 1,
      lastAt: now,
      lastElapsed: clock.elapsed(),
      writtenElapsed: clock.elapsed(),
      cancelPendingWrite: undefined,
    };
    cachedEvents.delete(key);
    cachedEvents.set(key, entry);
    evictOldest(cachedEvents);
    const event: Event = {
      metadata: { name: entry.name, namespace, ...omitUndefined({ annotations: note.annotations }) },
      involvedObject: {
        ...omitUndefined({ apiVersion: about.apiVersion, kind: about.kind }),
        ...(meta?.namespace === undefined ? {} : { namespace: meta.namespace }),
        ...(meta?.name === undefined ? {} : { name: meta.name }),
        ...(meta?.resourceVersion === undefined ? {} : { resourceVersion: meta.resourceVersion }),
        uid,
      },
      type: note.type,
      reason: note.reason,
      message,
      ...omitUndefined({ action: note.action }),
      source: { component },
      reportingComponent: component,
      reportingInstance: instance,
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    };
    enqueue(async () => {
      try {
        await kube.create(resources.events, event, { deadlineMs: 5000 });
      } catch (error) {
        // There is no Event whose count could be incremented, so the next duplicate must create it.
        cachedEvents.delete(key);
        // The API server rejects Events in a terminating namespace, which is expected.
        if (!isKubeError(error, 'NamespaceTerminating')) throw error;
      }
    });
  };

  return {
    record,
    flush: () => {
      for (const entry of cachedEvents.values()) {
        if (entry.cancelPendingWrite === undefined) continue;
        entry.cancelPendingWrite();
        writeCount(entry);
      }
      return tail;
    },
  };
};

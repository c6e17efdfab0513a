/**
 * Records Kubernetes Events serially in the background. Duplicates increment the count of the existing Event, and
 * Events are rate-limited per object. An Event that cannot be written is dropped so that it never blocks other work.
 */

import { randomBytes } from 'node:crypto';
import type { Event } from 'kubernetes-types/core/v1.js';
import { present } from '../../../api/present.ts';
import type { Clock } from '../../ports/clock.ts';
import {
  type EventNote,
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
const MAX_MEMORY = 2000;
/** The API server deletes Events after an hour, so a duplicate after this slightly shorter time creates a new Event. */
const FORGET_MS = 3_000_000;
const MAX_MESSAGE_LENGTH = 1024;

type Remembered = {
  name: string;
  namespace: string;
  count: number;
  written: number;
  lastAt: string;
  lastElapsed: number;
  writtenElapsed: number;
  cancelLater: (() => void) | undefined;
};

/** Evicts the oldest entry of a full map, which would otherwise grow with every object that ever existed. */
const bound = <V>(map: Map<string, V>): void => {
  if (map.size <= MAX_MEMORY) return;
  for (const oldest of map.keys()) {
    map.delete(oldest);
    return;
  }
};

export const createEventRecorder = (options: EventRecorderOptions): EventRecorder => {
  const { kube, component, instance } = options;
  const clock = options.clock ?? systemClock;
  const dropped = (why: 'limited' | 'full' | KubeError): void => options.onDropped?.(why);
  const remembered = new Map<string, Remembered>();
  const budgets = new Map<string, { tokens: number; at: number }>();
  let pending = 0;
  let tail: Promise<void> = Promise.resolve();

  const stamp = (): string => `${new Date(clock.now()).toISOString().slice(0, 19)}Z`;

  const affords = (uid: string): boolean => {
    const now = clock.elapsed();
    const budget = budgets.get(uid) ?? { tokens: BURST, at: now };
    const tokens = Math.min(BURST, budget.tokens + (now - budget.at) / REFILL_MS);
    // Move the entry to the end of the map, because eviction removes the first one.
    budgets.delete(uid);
    budgets.set(uid, { tokens: tokens >= 1 ? tokens - 1 : tokens, at: now });
    bound(budgets);
    return tokens >= 1;
  };

  const later = (write: () => Promise<unknown>): void => {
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

  const writeCount = (entry: Remembered): void => {
    entry.cancelLater = undefined;
    entry.writtenElapsed = clock.elapsed();
    later(async () => {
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

  const repeat = (entry: Remembered): void => {
    entry.count += 1;
    entry.lastAt = stamp();
    entry.lastElapsed = clock.elapsed();
    if (entry.cancelLater !== undefined) return;
    const wait = entry.writtenElapsed + REPEAT_MS - clock.elapsed();
    if (wait <= 0) writeCount(entry);
    else entry.cancelLater = clock.after(wait, () => writeCount(entry));
  };

  const record = (about: KubeObject, note: EventNote): void => {
    const meta = about.metadata;
    const uid = meta?.uid ?? '';
    const message = note.message.slice(0, MAX_MESSAGE_LENGTH);
    const key = [uid, note.type, note.reason, note.action ?? '', message].join('\n');
    const known = remembered.get(key);
    if (known !== undefined && clock.elapsed() - known.lastElapsed < FORGET_MS) {
      repeat(known);
      return;
    }
    // An essential Event bypasses the rate limit but still consumes a token.
    if (!affords(uid) && note.essential !== true) {
      dropped('limited');
      return;
    }
    // Events for cluster-scoped objects belong in the default namespace.
    const namespace = meta?.namespace ?? 'default';
    const now = stamp();
    const entry: Remembered = {
      name: `${(meta?.name ?? 'unknown').slice(0, 200)}.${randomBytes(8).toString('hex')}`,
      namespace,
      count: 1,
      written: 1,
      lastAt: now,
      lastElapsed: clock.elapsed(),
      writtenElapsed: clock.elapsed(),
      cancelLater: undefined,
    };
    remembered.delete(key);
    remembered.set(key, entry);
    bound(remembered);
    const event: Event = {
      metadata: { name: entry.name, namespace, ...present({ annotations: note.annotations }) },
      involvedObject: {
        ...present({ apiVersion: about.apiVersion, kind: about.kind }),
        ...(meta?.namespace === undefined ? {} : { namespace: meta.namespace }),
        ...(meta?.name === undefined ? {} : { name: meta.name }),
        ...(meta?.resourceVersion === undefined ? {} : { resourceVersion: meta.resourceVersion }),
        uid,
      },
      type: note.type,
      reason: note.reason,
      message,
      ...present({ action: note.action }),
      source: { component },
      reportingComponent: component,
      reportingInstance: instance,
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    };
    later(async () => {
      try {
        await kube.create(resources.events, event, { deadlineMs: 5000 });
      } catch (error) {
        // There is no Event whose count could be incremented, so the next duplicate must create it.
        remembered.delete(key);
        // The API server rejects Events in a terminating namespace, which is expected.
        if (!isKubeError(error, 'NamespaceTerminating')) throw error;
      }
    });
  };

  return {
    record,
    flush: () => {
      for (const entry of remembered.values()) {
        if (entry.cancelLater === undefined) continue;
        entry.cancelLater();
        writeCount(entry);
      }
      return tail;
    },
  };
};

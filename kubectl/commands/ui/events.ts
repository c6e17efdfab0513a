/** Adapts the entries of `kubectl etcd timeline` for the page: readable titles and times. */
import type { Event } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { NotShown, ObservedCluster, Read } from '../../cluster/observed.ts';
import { buildTimeline, type Entry, isReason } from '../timeline/model.ts';
import { formatTimestamps, reasonTitle } from './words.ts';

export type PageEvent = {
  readonly at: string;
  readonly title: string;
  /** The reason of a Kubernetes event, as it appears in `kubectl get events` and the reference. */
  readonly reason?: string;
  readonly detail?: string;
  /** How long an operation took, or for how long an event recurred. Absent if unknown or below one second. */
  readonly durationMs?: number;
  readonly isWarning: boolean;
};

export type PageTimeline = {
  /** Newest first. */
  readonly events: readonly PageEvent[];
  readonly notShown: readonly NotShown[];
};

/** An operation kind of several words, such as the start of `AddMember demo-1`. */
const OPERATION_KIND = /^(?:[A-Z][a-z]+){2,}(?= \S+$|$)/;

const toPageEvent = ({ at, until, what, why, isTrouble }: Entry): PageEvent => {
  const durationMs = Date.parse(until ?? at) - Date.parse(at);
  return {
    at,
    title: isReason(what) ? reasonTitle(what) : what.replace(OPERATION_KIND, reasonTitle),
    ...omitUndefined({
      reason: isReason(what) ? what : undefined,
      detail: why === undefined ? undefined : formatTimestamps(why),
      durationMs: durationMs >= 1_000 ? durationMs : undefined,
    }),
    isWarning: isTrouble,
  };
};

/** Expects the oldest entry first, and returns the newest event first. */
export const toPageEvents = (entries: readonly Entry[]): PageEvent[] => entries.map(toPageEvent).toReversed();

export const buildPageTimeline = (observed: ObservedCluster, events: Read<readonly Event[]>): PageTimeline => {
  const { entries, notShown } = buildTimeline(observed, events, 0);
  return { events: toPageEvents(entries), notShown };
};

/**
 * Finds slow members by comparing the latencies in their metrics, one sampling window at a time. See
 * docs/design/repair.md#slow-members.
 */
import { isOutlier, type Slowness } from '../../../api/slowness.ts';
import type { EtcdLatencies, LatencyTotals } from '../../ports/etcd.ts';
import type { Instant } from './fact.ts';

/** In the order in which they are reported, because a slow disk shows in both of the first two. */
const METRICS = ['Fsync', 'Commit', 'Network'] as const;
type Metric = (typeof METRICS)[number];

/** The mean latency below which no member is slow, however fast the others are. */
const THRESHOLD_MS: Readonly<Record<Metric, number>> = { Fsync: 50, Commit: 100, Network: 100 };
/** Without faster members to compare with, it takes this multiple of the threshold. */
const SHARED_FACTOR = 2;
/** A member has recovered once it would not be slow at this multiple of its latency. */
const RECOVERY_MARGIN = 1.5;
/** The consecutive windows that it takes to change a verdict in either direction. */
const WINDOWS = 3;
/** How long a member must be fast again. It quadruples with each relapse within {@link RELAPSE_MS}. */
const PROBATION_MS = 20_000;
const MAX_PROBATION_MS = 1_800_000;
const RELAPSE_MS = 3_600_000;
/** A verdict is dropped after this long without writes to confirm it. */
const EXPIRY_MS = 600_000;
/** The limit in the status schema. */
const MAX_MS = 86_400_000;

export type LatencySample = EtcdLatencies & {
  /** Name of the member's Pod. */
  readonly name: string;
  readonly memberID: string;
  /** The counters start over with each container. */
  readonly container: string;
  readonly hasLeader: boolean;
};

/** The recent windows of one metric of one member. */
type Trend = {
  readonly at: Instant;
  /** The last window, if it was slow. */
  readonly slow: Slowness | undefined;
  /** How many consecutive windows were slow in that way or, without `slow`, clearly fast. */
  readonly streak: number;
  readonly fastSince: Instant;
  /** When it was found slow within the last hour. */
  readonly episodes: readonly Instant[];
};

type WindowStart = { readonly at: Instant; readonly samples: readonly LatencySample[] };

export type Latencies = {
  /** When this process began to watch the cluster. */
  readonly since: Instant;
  /** The start of the current window. */
  readonly last?: WindowStart | undefined;
  /** etcd probes a link every 30 seconds from the member's start, so this window lasts until all have been probed. */
  readonly lastOfNetwork?: WindowStart | undefined;
  /** By the name of the member's Pod. */
  readonly trends: Readonly<Record<string, Partial<Record<Metric, Trend>>>>;
};

const isSlow = (metric: Metric, found: Slowness): boolean =>
  found.milliseconds >= THRESHOLD_MS[metric] * (isOutlier(found) ? 1 : SHARED_FACTOR);

const isAlike = (a: Slowness | undefined, b: Slowness | undefined): boolean =>
  a !== undefined && b !== undefined && a.cause === b.cause && isOutlier(a) === isOutlier(b);

const meanMs = (before: LatencyTotals | undefined, after: LatencyTotals | undefined): number | undefined =>
  before === undefined || after === undefined || after.count <= before.count || after.seconds < before.seconds
    ? undefined
    : Math.min(MAX_MS, ((after.seconds - before.seconds) / (after.count - before.count)) * 1_000);

type Window = { readonly before: LatencySample; readonly after: LatencySample };

/** A member that is cut off does not write either, but it notices that it has no leader. */
const isHung = ({ before, after }: Window): boolean =>
  after.hasLeader && after.fsync !== undefined && after.fsync.count === before.fsync?.count;

const measure = (metric: Metric, window: Window, all: readonly Window[]): number | undefined => {
  const { before, after } = window;
  if (metric === 'Fsync') return meanMs(before.fsync, after.fsync);
  if (metric === 'Commit') return meanMs(before.commit, after.commit);
  // The best link counts, because a distant member makes one link of every other member slow.
  const links = all
    .filter((other) => other !== window)
    .map((other) => meanMs(other.before.peers.get(after.memberID), other.after.peers.get(after.memberID)));
  return links.length > 0 && links.every((ms) => ms !== undefined) ? Math.min(...links) : undefined;
};

/** One figure for each window. Undefined unless every member has one, since a missing figure is not a fast one. */
const compare = (metric: Metric, windows: readonly Window[], windowMs: number): readonly Slowness[] | undefined => {
  const figures = windows.map((window) =>
    metric === 'Fsync' && isHung(window)
      ? { cause: 'Hung' as const, ms: Math.min(MAX_MS, windowMs) }
      : { cause: metric, ms: measure(metric, window, windows) ?? Number.NaN },
  );
  const quorum = figures.toSorted((a, b) => a.ms - b.ms)[Math.floor(figures.length / 2)];
  if (quorum === undefined || quorum.cause === 'Hung' || figures.some(({ ms }) => Number.isNaN(ms))) return undefined;
  return figures.map(({ cause, ms }) => ({
    cause,
    milliseconds: Math.round(ms),
    quorumMilliseconds: Math.round(quorum.ms),
  }));
};

const extend = (trend: Trend | undefined, metric: Metric, found: Slowness, at: Instant): Trend => {
  const episodes = (trend?.episodes ?? []).filter((began) => at - began < RELAPSE_MS);
  if (isSlow(metric, found)) {
    const streak = trend !== undefined && isAlike(trend.slow, found) ? trend.streak + 1 : 1;
    return { at, slow: found, streak, fastSince: at, episodes: streak === WINDOWS ? [...episodes, at] : episodes };
  }
  const isFast = !isSlow(metric, { ...found, milliseconds: found.milliseconds * RECOVERY_MARGIN });
  const streak = !isFast ? 0 : trend === undefined || trend.slow !== undefined ? 1 : trend.streak + 1;
  return { at, slow: undefined, streak, fastSince: isFast ? (trend?.fastSince ?? at) : at, episodes };
};

/** Undefined if a member has restarted since. */
const windowsSince = (start: WindowStart | undefined, samples: readonly LatencySample[]): Window[] | undefined => {
  const windows = samples.flatMap((after) => {
    const before = start?.samples.find(({ container }) => container === after.container);
    return before === undefined ? [] : [{ before, after }];
  });
  return windows.length < samples.length ? undefined : windows;
};

/** Ends the current window with one sample of every member. */
export const addLatencies = (latencies: Latencies, samples: readonly LatencySample[], at: Instant): Latencies => {
  const trends = Object.fromEntries(samples.map(({ name }) => [name, { ...latencies.trends[name] }]));
  const last = { at, samples };
  let lastOfNetwork: WindowStart = last;
  for (const metric of latencies.last === undefined ? [] : METRICS) {
    const start = metric === 'Network' ? latencies.lastOfNetwork : latencies.last;
    const windows = windowsSince(start, samples);
    if (start === undefined || windows === undefined) continue;
    const figures = compare(metric, windows, at - start.at);
    if (figures === undefined && metric === 'Network') lastOfNetwork = start;
    for (const [index, found] of (figures ?? []).entries()) {
      const own = trends[windows[index]?.after.name ?? ''];
      if (own !== undefined) own[metric] = extend(own[metric], metric, found, at);
    }
  }
  return { since: latencies.since, last, lastOfNetwork, trends };
};

/** Whether the member's last window was slow and so recent that the next ones may yet confirm it. */
export const mayTurnOutSlow = ({ trends }: Latencies, pod: string, now: Instant): boolean =>
  Object.values(trends[pod] ?? {}).some(({ slow, at }) => slow !== undefined && now - at < PROBATION_MS);

const confirmed = (trend: Trend | undefined): Slowness | undefined =>
  trend !== undefined && trend.streak >= WINDOWS ? trend.slow : undefined;

const hasRecovered = ({ slow, streak, at, fastSince, episodes }: Trend): boolean =>
  slow === undefined &&
  streak >= WINDOWS &&
  at - fastSince >= Math.min(MAX_PROBATION_MS, PROBATION_MS * 4 ** Math.max(0, episodes.length - 1));

/**
 * What the member's status should record, given what it records now. The figures are those of the verdict, because each
 * change costs a write.
 */
export const updateSlowness = (
  recorded: Slowness | undefined,
  { trends, since }: Latencies,
  pod: string,
  now: Instant,
): Slowness | undefined => {
  const own = trends[pod] ?? {};
  const isCurrent = (trend: Trend | undefined): boolean => now - (trend?.at ?? since) < EXPIRY_MS;
  if (recorded !== undefined) {
    const trend = own[recorded.cause === 'Hung' ? 'Fsync' : recorded.cause];
    const latest = confirmed(trend) ?? recorded;
    if (isCurrent(trend) && (trend === undefined || !hasRecovered(trend)))
      return isAlike(latest, recorded) ? recorded : latest;
  }
  return METRICS.flatMap((metric) => (isCurrent(own[metric]) ? (confirmed(own[metric]) ?? []) : []))[0];
};

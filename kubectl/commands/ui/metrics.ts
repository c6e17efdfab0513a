/** Parses the members' Prometheus metrics and keeps a short history of them for the page. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';

/** A cumulative histogram bucket: the number of writes since the member started that took at most `atMost` seconds. */
type Bucket = { readonly atMost: number; readonly count: number };
/** The last bound is infinite, so its bucket counts all writes. */
type Histogram = readonly Bucket[];

export type Gauges = {
  readonly databaseBytes?: number;
  /** Excludes the free pages that a defragmentation would release. */
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
  /** The last Raft index that this member has seen committed. */
  readonly committed?: number;
  /** The last Raft index that this member has applied. */
  readonly applied?: number;
  readonly logSync: Histogram;
  readonly commit: Histogram;
};

const LINE = /^(\w+)(?:\{([^}\n]*)\})? (\S+)$/gm;
const BOUND = /\ble="([^"]+)"/;
const LOG_SYNC = 'etcd_disk_wal_fsync_duration_seconds_bucket';
const COMMIT = 'etcd_disk_backend_commit_duration_seconds_bucket';
/** etcd uses 15 buckets. The limit bounds memory use, because a compromised Pod could send any number. */
const MAX_BUCKETS = 50;

/** Parses a bound or value in the Prometheus text format. */
const parseNumber = (text: string): number => (text === '+Inf' ? Number.POSITIVE_INFINITY : Number(text));

/** Parses the Prometheus text format. Missing metrics stay absent instead of becoming zero. */
export const parseMetrics = (text: string): Gauges => {
  const values = new Map<string, number>();
  const logSync: Bucket[] = [];
  const commit: Bucket[] = [];
  for (const [, name = '', labels = '', value = ''] of text.matchAll(LINE)) {
    const buckets = name === LOG_SYNC ? logSync : name === COMMIT ? commit : undefined;
    if (buckets === undefined) values.set(name, parseNumber(value));
    else if (buckets.length < MAX_BUCKETS) {
      buckets.push({ atMost: parseNumber(BOUND.exec(labels)?.[1] ?? ''), count: Number(value) });
    }
  }
  const finiteValue = (name: string): number | undefined => {
    const value = values.get(name);
    return Number.isFinite(value) ? value : undefined;
  };
  return {
    ...omitUndefined({
      databaseBytes: finiteValue('etcd_mvcc_db_total_size_in_bytes'),
      usedBytes: finiteValue('etcd_mvcc_db_total_size_in_use_in_bytes'),
      quotaBytes: finiteValue('etcd_server_quota_backend_bytes'),
      committed: finiteValue('etcd_server_proposals_committed_total'),
      applied: finiteValue('etcd_server_proposals_applied_total'),
    }),
    logSync,
    commit,
  };
};

/** The gauges of each Pod that responded. */
type Sample = { readonly at: number; readonly pods: ReadonlyMap<string, Gauges> };

export type SizeSample = { readonly at: string; readonly bytes: number };

/** The samples of one cluster since the page first showed it. */
export type MetricsHistory = { readonly sizes: readonly SizeSample[]; readonly samples: readonly Sample[] };

export const EMPTY_HISTORY: MetricsHistory = { sizes: [], samples: [] };

/** Disk latency covers only this window, because a disk that was slow earlier may have been replaced. */
const WINDOW_MS = 5 * 60_000;
/** Above this count every second sample is dropped, so that days of history fit in bounded memory. */
const MAX_SIZE_SAMPLES = 400;

/** Members hold nearly the same data, and the largest database reaches the quota first. */
const largestDatabase = (pods: ReadonlyMap<string, Gauges>): number | undefined => {
  const sizes = [...pods.values()].flatMap(({ databaseBytes }) => databaseBytes ?? []);
  return sizes.length === 0 ? undefined : Math.max(...sizes);
};

export const recordSample = (
  history: MetricsHistory,
  now: number,
  pods: ReadonlyMap<string, Gauges>,
): MetricsHistory => {
  const bytes = largestDatabase(pods);
  const sizes = bytes === undefined ? history.sizes : [...history.sizes, { at: new Date(now).toISOString(), bytes }];
  return {
    sizes:
      sizes.length > MAX_SIZE_SAMPLES
        ? sizes.filter((_, index) => index % 2 === 0 || index === sizes.length - 1)
        : sizes,
    samples: [...history.samples.filter(({ at }) => at > now - WINDOW_MS), { at: now, pods }],
  };
};

/** An upper bound for the 99th percentile, or a lower bound if `isLonger`, when it exceeds the histogram's last finite bucket. */
export type DiskLatency = { readonly ms: number; readonly isLonger: boolean; readonly isSlow: boolean };

/** Matches the threshold of the EtcdDiskSlow alert. */
const SLOW_DISK_SECONDS = 0.1;

const p99Latency = (now: Histogram, before: Histogram): DiskLatency | undefined => {
  const since = now.map(({ atMost, count }, index) => ({ atMost, count: count - (before[index]?.count ?? 0) }));
  // Use the totals since the member started if a restart reset its counters, or if there were no new writes.
  const counts = since.some(({ count }) => count < 0) || (since.at(-1)?.count ?? 0) === 0 ? now : since;
  const total = counts.at(-1)?.count ?? 0;
  const found = counts.findIndex(({ count }) => count >= total * 0.99);
  if (total === 0) return undefined;
  const atLeast = counts[found - 1]?.atMost ?? 0;
  const atMost = counts[found]?.atMost ?? Number.POSITIVE_INFINITY;
  const isLonger = !Number.isFinite(atMost);
  return { ms: (isLonger ? atLeast : atMost) * 1_000, isLonger, isSlow: atLeast >= SLOW_DISK_SECONDS };
};

export type MemberMetrics = {
  readonly pod: string;
  readonly databaseBytes?: number;
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
  /** Committed entries that this member has not applied yet. */
  readonly behind?: number;
  /** WAL fsync latency, which every client write waits for. */
  readonly logSync?: DiskLatency;
  /** Backend commit latency. */
  readonly commit?: DiskLatency;
};

/** Derives each member's figures from the latest sample. */
export const latestMemberMetrics = ({ samples }: MetricsHistory): readonly MemberMetrics[] => {
  const latest = samples.at(-1)?.pods ?? new Map<string, Gauges>();
  const commitIndexes = [...latest.values()].flatMap(({ committed }) => committed ?? []);
  return [...latest].map(([pod, { databaseBytes, usedBytes, quotaBytes, applied, logSync, commit }]) => {
    const first = samples.find(({ pods }) => pods.has(pod))?.pods.get(pod);
    return {
      pod,
      ...omitUndefined({
        databaseBytes,
        usedBytes,
        quotaBytes,
        behind:
          applied === undefined || commitIndexes.length === 0
            ? undefined
            : Math.max(Math.max(...commitIndexes) - applied, 0),
        logSync: p99Latency(logSync, first?.logSync ?? []),
        commit: p99Latency(commit, first?.commit ?? []),
      }),
    };
  });
};

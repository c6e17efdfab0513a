/** Reads what members measure themselves, and remembers it for the page of `kubectl etcd ui`. */
import { present } from '../../../api/present.ts';

/** How many writes took at most so many seconds, since the member started. */
type Bucket = { readonly atMost: number; readonly count: number };
/** The last bound is infinite, so it has all writes. */
type Histogram = readonly Bucket[];

export type Gauges = {
  readonly databaseBytes?: number;
  /** Without the pages that a defragmentation would give back. */
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
  /** The last entry of the log that the cluster has agreed on, as far as this member knows. */
  readonly committed?: number;
  /** The last entry that this member has carried out. */
  readonly applied?: number;
  readonly logSync: Histogram;
  readonly commit: Histogram;
};

const LINE = /^(\w+)(?:\{([^}\n]*)\})? (\S+)$/gm;
const BOUND = /\ble="([^"]+)"/;
const LOG_SYNC = 'etcd_disk_wal_fsync_duration_seconds_bucket';
const COMMIT = 'etcd_disk_backend_commit_duration_seconds_bucket';
/** etcd has 15. A Pod in the hands of a stranger may send any number, and they are all remembered for minutes. */
const MAX_BOUNDS = 50;

/** A bound or a value, as Prometheus writes it. */
const numberIn = (text: string): number => (text === '+Inf' ? Number.POSITIVE_INFINITY : Number(text));

/** From the text for Prometheus. What is absent there stays absent. */
export const gaugesIn = (text: string): Gauges => {
  const values = new Map<string, number>();
  const logSync: Bucket[] = [];
  const commit: Bucket[] = [];
  for (const [, name = '', labels = '', value = ''] of text.matchAll(LINE)) {
    const buckets = name === LOG_SYNC ? logSync : name === COMMIT ? commit : undefined;
    if (buckets === undefined) values.set(name, numberIn(value));
    else if (buckets.length < MAX_BOUNDS) {
      buckets.push({ atMost: numberIn(BOUND.exec(labels)?.[1] ?? ''), count: Number(value) });
    }
  }
  const numberOf = (name: string): number | undefined => {
    const value = values.get(name);
    return Number.isFinite(value) ? value : undefined;
  };
  return {
    ...present({
      databaseBytes: numberOf('etcd_mvcc_db_total_size_in_bytes'),
      usedBytes: numberOf('etcd_mvcc_db_total_size_in_use_in_bytes'),
      quotaBytes: numberOf('etcd_server_quota_backend_bytes'),
      committed: numberOf('etcd_server_proposals_committed_total'),
      applied: numberOf('etcd_server_proposals_applied_total'),
    }),
    logSync,
    commit,
  };
};

/** The gauges of each Pod that answered. */
type Sample = { readonly at: number; readonly pods: ReadonlyMap<string, Gauges> };

export type SizeAt = { readonly at: string; readonly bytes: number };

/** What was measured of one cluster since the page looks at it. */
export type Memory = { readonly sizes: readonly SizeAt[]; readonly samples: readonly Sample[] };

export const NOTHING: Memory = { sizes: [], samples: [] };

/** Disk times are about these last minutes. An older slow disk may have been replaced. */
const WINDOW_MS = 5 * 60_000;
/** A picture shows no more. Beyond that, every second size is forgotten, so that days fit, too. */
const MAX_SIZES = 400;

/** Members have nearly the same data. The largest database reaches the quota first. */
const largestIn = (pods: ReadonlyMap<string, Gauges>): number | undefined => {
  const sizes = [...pods.values()].flatMap(({ databaseBytes }) => databaseBytes ?? []);
  return sizes.length === 0 ? undefined : Math.max(...sizes);
};

export const remember = (memory: Memory, now: number, pods: ReadonlyMap<string, Gauges>): Memory => {
  const bytes = largestIn(pods);
  const sizes = bytes === undefined ? memory.sizes : [...memory.sizes, { at: new Date(now).toISOString(), bytes }];
  return {
    sizes: sizes.length > MAX_SIZES ? sizes.filter((_, at) => at % 2 === 0 || at === sizes.length - 1) : sizes,
    samples: [...memory.samples.filter(({ at }) => at > now - WINDOW_MS), { at: now, pods }],
  };
};

/** 99 of 100 writes took at most this time, or longer than this if `isLonger`, since members measure only up to some seconds. */
export type DiskTime = { readonly ms: number; readonly isLonger: boolean; readonly isSlow: boolean };

/** In seconds. The alert EtcdDiskSlow has the same limit. */
const SLOW = 0.1;

const diskTime = (now: Histogram, before: Histogram): DiskTime | undefined => {
  const since = now.map(({ atMost, count }, at) => ({ atMost, count: count - (before[at]?.count ?? 0) }));
  // A member that restarted counts from zero. Without new writes, all writes since its start have to do.
  const counts = since.some(({ count }) => count < 0) || (since.at(-1)?.count ?? 0) === 0 ? now : since;
  const total = counts.at(-1)?.count ?? 0;
  const found = counts.findIndex(({ count }) => count >= total * 0.99);
  if (total === 0) return undefined;
  const atLeast = counts[found - 1]?.atMost ?? 0;
  const atMost = counts[found]?.atMost ?? Number.POSITIVE_INFINITY;
  const isLonger = !Number.isFinite(atMost);
  return { ms: (isLonger ? atLeast : atMost) * 1_000, isLonger, isSlow: atLeast >= SLOW };
};

export type MemberMeasures = {
  readonly pod: string;
  readonly databaseBytes?: number;
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
  /** Entries that the cluster has agreed on, and that this member has not carried out yet. */
  readonly behind?: number;
  /** How long the disk needs for a write to the log. Every write of a client waits for that. */
  readonly logSync?: DiskTime;
  /** How long it needs for a part of the database. */
  readonly commit?: DiskTime;
};

/** What the members measured last. */
export const measuresOf = ({ samples }: Memory): readonly MemberMeasures[] => {
  const latest = samples.at(-1)?.pods ?? new Map<string, Gauges>();
  const committed = Math.max(...[...latest.values()].map((gauges) => gauges.committed ?? 0));
  return [...latest].map(([pod, { databaseBytes, usedBytes, quotaBytes, applied, logSync, commit }]) => {
    const first = samples.find(({ pods }) => pods.has(pod))?.pods.get(pod);
    return {
      pod,
      ...present({
        databaseBytes,
        usedBytes,
        quotaBytes,
        behind: applied === undefined ? undefined : Math.max(committed - applied, 0),
        logSync: diskTime(logSync, first?.logSync ?? []),
        commit: diskTime(commit, first?.commit ?? []),
      }),
    };
  });
};

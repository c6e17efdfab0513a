/**
 * Parses the few member metrics that the controller needs from the Prometheus text format. Tenants choose the image
 * that members run, so the input may be crafted to be slow to parse; it is therefore scanned in a single linear pass.
 */
import { isClusterID } from '../../../api/names.ts';
import type { EtcdMetrics, LatencyTotals } from '../../ports/etcd.ts';

/** Over ten times the length of any line of interest. Longer lines are skipped. */
const MAX_LINE_LENGTH = 1_000;

/**
 * A member exposes 450 etcd metrics, plus a few per peer. Without a limit, 1 MiB of short lines takes 50 ms to parse.
 */
const MAX_METRICS = 5_000;

const VALUES = [
  'etcd_server_has_leader',
  'etcd_server_is_leader',
  'etcd_server_is_learner',
  'etcd_server_proposals_applied_total',
  'etcd_server_proposals_committed_total',
  'etcd_debugging_mvcc_current_revision',
  'etcd_debugging_mvcc_compact_revision',
  'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count',
  'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count',
  'etcd_server_quota_backend_bytes',
  'etcd_debugging_auth_revision',
] as const;
/** Info-style metrics, mapped to the label that carries their value. */
const LABELS = { etcd_server_version: 'server_version', etcd_cluster_version: 'cluster_version' } as const;

const HISTOGRAMS = {
  fsync: 'etcd_disk_wal_fsync_duration_seconds',
  commit: 'etcd_disk_backend_commit_duration_seconds',
  peers: 'etcd_network_peer_round_trip_time_seconds',
} as const;
type Histogram = (typeof HISTOGRAMS)[keyof typeof HISTOGRAMS];
/** A member also keeps the series of peers that have left. */
const MAX_PEERS = 64;

/** The series of a peer are stored as `<name> <member ID>`. */
type Name = (typeof VALUES)[number] | keyof typeof LABELS | `${Histogram}_${'sum' | 'count'}${string}`;
const NAMES: ReadonlySet<string> = new Set([
  ...VALUES,
  ...Object.keys(LABELS),
  ...Object.values(HISTOGRAMS).flatMap((name) => [`${name}_sum`, `${name}_count`]),
]);

type Sample = { readonly name: Name; readonly labels: string; readonly value: string };

/** Returns undefined for comments and for metrics that are not needed. */
const parseSample = (line: string): Sample | undefined => {
  const space = line.indexOf(' ');
  const brace = line.indexOf('{');
  const labelled = brace >= 0 && (space < 0 || brace < space);
  const name = line.slice(0, labelled ? brace : space);
  if (!NAMES.has(name)) return undefined;
  const end = labelled ? line.indexOf('}', brace) : space;
  if (end < 0) return undefined;
  const [value = ''] = line
    .slice(end + 1)
    .trim()
    .split(' ', 1);
  const labels = labelled ? line.slice(brace + 1, end) : '';
  const peer = name.startsWith(HISTOGRAMS.peers) ? ` ${findLabel(labels, 'To')}` : '';
  return { name: `${name}${peer}` as Name, labels, value };
};

const findLabel = (labels: string, name: string): string | undefined => {
  const start = labels.indexOf(`${name}="`);
  if (start < 0) return undefined;
  const from = start + name.length + 2;
  const end = labels.indexOf('"', from);
  return end <= from ? undefined : labels.slice(from, end);
};

const PREFIX = 'etcd_';

/** Offset of the next line with an etcd metric. Most lines are Go and gRPC metrics or, in malicious input, empty. */
const nextLine = (text: string, from: number): number => {
  const newline = text.indexOf(`\n${PREFIX}`, from);
  return newline < 0 ? text.length : newline + 1;
};

const parseSamples = (text: string): ReadonlyMap<Name, string> => {
  const found = new Map<Name, string>();
  let count = 0;
  for (let at = text.startsWith(PREFIX) ? 0 : nextLine(text, 0); at < text.length; at = nextLine(text, at)) {
    count += 1;
    if (count > MAX_METRICS) throw new RangeError(`the response has more than ${MAX_METRICS} metrics`);
    const newline = text.indexOf('\n', at);
    const end = newline < 0 ? text.length : newline;
    const sample = end - at > MAX_LINE_LENGTH ? undefined : parseSample(text.slice(at, end));
    if (sample === undefined || found.has(sample.name)) continue;
    const label = sample.name in LABELS ? LABELS[sample.name as keyof typeof LABELS] : undefined;
    // After a version change, the old label remains as a series with value 0. Only the series with value 1 is current.
    const value =
      label === undefined ? sample.value : sample.value === '1' ? findLabel(sample.labels, label) : undefined;
    if (value !== undefined) found.set(sample.name, value);
  }
  return found;
};

/** Prometheus formats large gauges as `8.589934592e+09`, which a double represents exactly up to 2^53. */
const parseInteger = (sample: string | undefined): bigint | undefined => {
  if (sample === undefined) return undefined;
  if (/^\d{1,19}$/.test(sample)) return BigInt(sample);
  const value = Number(sample);
  return Number.isSafeInteger(value) && value >= 0 ? BigInt(value) : undefined;
};

const readCompaction = (samples: ReadonlyMap<Name, string>): Pick<EtcdMetrics, 'compaction'> => {
  const begun = parseInteger(samples.get('etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count'));
  const ended = parseInteger(samples.get('etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count'));
  if (begun === undefined || ended === undefined) return {};
  return { compaction: begun > ended ? 'running' : ended > 0n ? 'finished' : 'none' };
};

const readTotals = (samples: ReadonlyMap<Name, string>, name: Histogram, peer = ''): LatencyTotals | undefined => {
  const read = (part: 'sum' | 'count'): number => Number(samples.get(`${name}_${part}${peer}`) || Number.NaN);
  const totals = { seconds: read('sum'), count: read('count') };
  return Object.values(totals).every((value) => value >= 0 && value <= Number.MAX_SAFE_INTEGER) ? totals : undefined;
};

const readLatencies = (samples: ReadonlyMap<Name, string>): Pick<EtcdMetrics, 'latencies'> => {
  const fsync = readTotals(samples, HISTOGRAMS.fsync);
  if (fsync === undefined) return {};
  const prefix = `${HISTOGRAMS.peers}_sum `;
  const peers = [...samples.keys()]
    .flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : []))
    .filter(isClusterID)
    .slice(0, MAX_PEERS)
    .flatMap((id) => {
      const totals = readTotals(samples, HISTOGRAMS.peers, ` ${id}`);
      return totals === undefined ? [] : [[id, totals] as const];
    });
  return { latencies: { fsync, commit: readTotals(samples, HISTOGRAMS.commit), peers: new Map(peers) } };
};

const CPU_SECONDS = '\nprocess_cpu_seconds_total ';

const readCpuSeconds = (text: string): Pick<EtcdMetrics, 'cpuSeconds'> => {
  const at = text.indexOf(CPU_SECONDS);
  const cpuSeconds = Number.parseFloat(text.slice(at + CPU_SECONDS.length, at + MAX_LINE_LENGTH));
  return at >= 0 && cpuSeconds >= 0 && cpuSeconds <= Number.MAX_SAFE_INTEGER ? { cpuSeconds } : {};
};

/** Throws a RangeError if the text has implausibly many metrics. */
export const readEtcdMetrics = (text: string): EtcdMetrics => {
  const samples = parseSamples(text);
  const flag = (name: Name): boolean | undefined => {
    const value = samples.get(name);
    return value === undefined ? undefined : Number(value) === 1;
  };
  const applied = parseInteger(samples.get('etcd_server_proposals_applied_total'));
  const committed = parseInteger(samples.get('etcd_server_proposals_committed_total'));
  const compacted = samples.get('etcd_debugging_mvcc_compact_revision');
  return {
    hasLeader: flag('etcd_server_has_leader'),
    isLeader: flag('etcd_server_is_leader'),
    isLearner: flag('etcd_server_is_learner'),
    version: samples.get('etcd_server_version'),
    clusterVersion: samples.get('etcd_cluster_version'),
    currentRevision: parseInteger(samples.get('etcd_debugging_mvcc_current_revision')),
    compactRevision: compacted === '-1' ? 0n : parseInteger(compacted),
    ...(applied !== undefined && committed !== undefined && { hasAppliedLog: applied >= committed }),
    ...readCompaction(samples),
    ...readLatencies(samples),
    ...readCpuSeconds(text),
    quotaBackendBytes: parseInteger(samples.get('etcd_server_quota_backend_bytes')),
    // etcd reports 0 until it has opened its database. Auth revisions start at 1.
    authRevision: parseInteger(samples.get('etcd_debugging_auth_revision')) || undefined,
  };
};

/** Uses promtool to check when the alert rules fire and when they do not. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { run } from '../../../scripts/lib/command.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';

type Rule = {
  readonly alert: string;
  readonly expr: string;
  readonly labels: Record<string, string>;
  readonly annotations: { readonly summary: string; readonly runbook_url: string };
};

const rulesFile = join(root, 'deploy/monitoring/rules.yaml');
const { groups } = parse(await readFile(rulesFile, 'utf8')) as { groups: { rules: Rule[] }[] };
const rules = new Map(groups.flatMap((group) => group.rules).map((rule) => [rule.alert, rule]));

/**
 * Series with one value a minute, in the notation of promtool. `0x9 1x20` is ten zeros and then twenty-one ones, `_x10` is ten minutes
 * without a value, and `stale` ends a series.
 */
type Series = Readonly<Record<string, string>>;

type Case = {
  readonly alert: string;
  /** Series in which the problem starts at minute 10. */
  readonly problem: Series;
  readonly firesAfter: number;
  readonly summary: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Similar series that must not fire any alert. */
  readonly harmless: Series;
};

const condition = (type: string, reason: string): string =>
  `etcd_operator_cluster_conditions{type="${type}",status="True",reason="${reason}"}`;

const ofSchedule = (metric: string): string => `etcd_operator_${metric}{namespace="shop",schedule="orders"}`;

const outage = (phase: string, { cluster = 'orders', available = 'False' } = {}): string =>
  `etcd_operator_cluster_outage{namespace="shop",cluster="${cluster}",phase="${phase}",condition="Available=${available}"}`;

const unavailable = (firesAfter: number, problem: Series, harmless: Series): Case => ({
  alert: 'EtcdClusterUnavailable',
  problem,
  firesAfter,
  labels: { namespace: 'shop', cluster: 'orders' },
  summary: 'shop/orders is not available to clients',
  harmless,
});

const cases: readonly Case[] = [
  {
    alert: 'EtcdQuorumLost',
    problem: { 'etcd_operator_clusters{phase="QuorumLost"}': '_x10 2x20' },
    firesAfter: 1,
    summary: '2 etcd clusters have lost quorum and are not serving clients',
    harmless: { 'etcd_operator_clusters{phase="Updating"}': '2x30', 'etcd_operator_clusters{phase="Paused"}': '1x30' },
  },
  // In the harmless series, some cluster is down at all times, but none for long.
  unavailable(
    5,
    { [outage('Degraded')]: '_x10 1x20' },
    Object.fromEntries(
      [8, 11, 14, 17, 20].map((at) => [outage('Updating', { cluster: `c${at}` }), `_x${at} 1x3 stale`]),
    ),
  ),
  // A quorum loss that is too short for EtcdQuorumLost does not reset the timer.
  unavailable(
    5,
    {
      [outage('Degraded')]: '_x10 1 1 stale 1x20',
      [outage('QuorumLost')]: '_x12 1 stale',
      'etcd_operator_clusters{phase="QuorumLost"}': '_x12 1 stale',
    },
    {},
  ),
  // EtcdQuorumLost pages for the other cluster, so only this one gets an alert.
  unavailable(
    5,
    {
      [outage('Failed')]: '_x10 1x20',
      [outage('QuorumLost', { cluster: 'other' })]: '1x30',
      'etcd_operator_clusters{phase="QuorumLost"}': '1x30',
    },
    {},
  ),
  ...[
    outage('Pending'),
    outage('Bootstrapping'),
    outage('Restoring'),
    outage('Degraded', { available: 'Unknown' }),
  ].map((series) => unavailable(30, { [series]: '_x10 1x40' }, { [series]: '_x10 1x28 stale' })),
  {
    alert: 'EtcdClusterNeedsDecision',
    problem: { [condition('Stalled', 'UpgradeRefused')]: '_x10 1x20' },
    firesAfter: 5,
    labels: { reason: 'UpgradeRefused' },
    summary: '1 etcd clusters are stalled and need manual intervention (UpgradeRefused)',
    harmless: { 'etcd_operator_cluster_conditions{type="Stalled",status="False",reason="Settled"}': '5x30' },
  },
  {
    alert: 'EtcdClusterNeedsDecision',
    problem: { 'etcd_operator_clusters_stalled_by_object{reason="ObjectRefused"}': '_x10 1x20' },
    firesAfter: 5,
    labels: { reason: 'ObjectRefused' },
    summary: '1 etcd clusters are stalled and need manual intervention (ObjectRefused)',
    harmless: { 'etcd_operator_clusters_stalled_by_object{reason="ObjectRefused"}': '_x10 1x2 stale' },
  },
  {
    alert: 'EtcdClusterDegraded',
    problem: { [condition('Degraded', 'NodeLost')]: '_x10 1x20' },
    firesAfter: 15,
    labels: { reason: 'NodeLost' },
    summary: '1 etcd clusters are degraded (NodeLost)',
    // A rebooting node is back within a few minutes.
    harmless: { [condition('Degraded', 'NodeLost')]: '_x10 1x12 stale' },
  },
  {
    alert: 'EtcdPlacementAtRisk',
    problem: {
      'etcd_operator_placement_at_risk{namespace="shop",cluster="orders",reason="QuorumOnOneNode"}': '_x10 1x70',
    },
    firesAfter: 60,
    labels: { namespace: 'shop', cluster: 'orders', reason: 'QuorumOnOneNode' },
    summary: 'shop/orders would lose quorum with one node or zone (QuorumOnOneNode)',
    harmless: { 'etcd_operator_placement_at_risk{namespace="shop",cluster="orders"}': '_x10 1x40 stale' },
  },
  {
    alert: 'EtcdClusterSuspended',
    // The operator restarts in between.
    problem: { 'etcd_operator_cluster_suspended{namespace="shop",cluster="orders"}': '_x10 1x100 stale _ 1x150' },
    firesAfter: 240,
    labels: { namespace: 'shop', cluster: 'orders' },
    summary: 'shop/orders is still suspended, so failed members are not repaired',
    harmless: { 'etcd_operator_cluster_suspended{namespace="shop",cluster="orders"}': '_x10 1x120 stale' },
  },
  {
    alert: 'EtcdChangeUnfinished',
    problem: { etcd_operator_oldest_change_seconds: '0x9 1860+60x20' },
    firesAfter: 0,
    summary: 'A change to an etcd cluster is still in progress after 31m 0s',
    harmless: { etcd_operator_oldest_change_seconds: '0x9 60+60x20' },
  },
  {
    alert: 'EtcdLeaderUnstable',
    problem: { etcd_operator_leader_changes_total: '0x9 0+1x20' },
    firesAfter: 11,
    summary: 'Leadership in etcd clusters changed 11 times in 15 minutes',
    harmless: { etcd_operator_leader_changes_total: '0x9 3x20' },
  },
  {
    alert: 'EtcdBackupExists',
    problem: { 'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupExists"}': '_x10 0x20' },
    firesAfter: 0,
    labels: { namespace: 'shop', schedule: 'orders' },
    summary: 'shop/orders may have started empty: its backup destination holds data that it does not have',
    harmless: { 'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupFresh"}': '1x30' },
  },
  ...['StoreUnreachable', 'ArchiveOpen', 'BackupExists'].map((reason) => ({
    alert: 'EtcdClusterDegraded',
    problem: { [condition('Degraded', reason)]: '_x10 1x20' },
    firesAfter: 15,
    labels: { reason },
    summary: `1 etcd clusters are degraded (${reason})`,
    harmless: { [condition('Degraded', reason)]: '_x10 1x2 stale' },
  })),
  {
    alert: 'EtcdBackupUnhealthy',
    problem: {
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupFailed"}': '_x10 0x20',
    },
    firesAfter: 15,
    labels: { namespace: 'shop', schedule: 'orders', reason: 'BackupFailed' },
    summary: 'Backups of shop/orders are unhealthy (BackupFailed)',
    // The first snapshot of a new schedule takes a moment.
    harmless: {
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupPending"}': '_x10 0x10 stale',
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupHealthy"}': '_x21 1x10',
    },
  },
  ...[
    { [ofSchedule('archiver_up')]: '1x30', [ofSchedule('archive_lag_seconds')]: '1x9 70+60x20' },
    { [ofSchedule('archiver_up')]: '1x9 0x20', [ofSchedule('archive_lag_seconds')]: '1x9 stale' },
  ].map((problem) => ({
    alert: 'EtcdArchiveLagging',
    problem,
    firesAfter: 5,
    labels: { namespace: 'shop', schedule: 'orders' },
    summary: 'The archiver of shop/orders is down or more than a minute behind',
    // A restart, with the longest flush interval.
    harmless: { [ofSchedule('archiver_up')]: '1x9 0 1x120', [ofSchedule('archive_lag_seconds')]: '32x9 stale 32x120' },
  })),
  {
    alert: 'EtcdArchiveGap',
    problem: { [ofSchedule('archive_last_gap_timestamp_seconds')]: '_x10 600x20' },
    firesAfter: 0,
    labels: { namespace: 'shop', schedule: 'orders' },
    summary: 'The archive of shop/orders has a new gap or has lost stored data',
    harmless: { [ofSchedule('archive_last_gap_timestamp_seconds')]: '-3600x30' },
  },
  {
    alert: 'EtcdCertificateExpiring',
    problem: {
      'etcd_operator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",secret="orders-server"}':
        '605399x90',
    },
    firesAfter: 60,
    labels: { namespace: 'shop', cluster: 'orders', secret: 'orders-server' },
    summary: 'The certificate orders-server of shop/orders expires in 6d 22h 59m 59s',
    harmless: {
      'etcd_operator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",secret="orders-server"}':
        '1000000x90',
    },
  },
  {
    alert: 'EtcdDatabaseFilling',
    problem: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '100x9 900x20',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '1000x30',
    },
    firesAfter: 10,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    summary: 'The database of shop/orders-0-x is at 90% of its size limit',
    harmless: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '700x30',
      'etcd_mvcc_db_total_size_in_bytes{namespace="kube-system",pod="etcd"}': '900x30',
      'etcd_server_quota_backend_bytes{namespace="kube-system",pod="etcd"}': '1000x30',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '1000x30',
    },
  },
  {
    alert: 'EtcdDatabaseFilling',
    problem: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '100x9 270000000x20',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '2147483648x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="orders-0-x"}': '984000000x30',
    },
    firesAfter: 10,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    summary: 'The database of shop/orders-0-x is at 90% of its size limit',
    harmless: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '270000000x30',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '2147483648x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="orders-0-x"}': '8000000000x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="other"}': '400000000x30',
    },
  },
  {
    alert: 'EtcdDiskSlow',
    problem: {
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="0.1"}':
        '0x30',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="0.2"}':
        '0x9 0+60x20',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="+Inf"}':
        '0x9 0+60x20',
    },
    firesAfter: 16,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    summary: 'The p99 WAL fsync latency of shop/orders-0-x is 199ms',
    harmless: {
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="0.1"}':
        '0+60x30',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="+Inf"}':
        '0+60x30',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="kube-system",pod="etcd",le="0.2"}': '0+60x30',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="kube-system",pod="etcd",le="+Inf"}': '0+60x30',
    },
  },
  {
    alert: 'EtcdOperatorAbsent',
    problem: { 'etcd_operator_leads{pod="a"}': '1x9 stale', 'etcd_operator_leads{pod="b"}': '0x30' },
    firesAfter: 3,
    summary: 'The etcd operator or one of its shards is not running, so failed members are not being repaired',
    // Leadership moves from one Pod to the other.
    harmless: { 'etcd_operator_leads{pod="a"}': '1x9 0x20', 'etcd_operator_leads{pod="b"}': '0x11 1x20' },
  },
  {
    alert: 'EtcdOperatorAbsent',
    problem: {
      etcd_operator_shards: '2x30',
      'etcd_operator_leads{pod="a"}': '1x9 stale',
      'etcd_operator_leads{pod="b"}': '1x30',
    },
    firesAfter: 3,
    summary: 'The etcd operator or one of its shards is not running, so failed members are not being repaired',
    harmless: {
      etcd_operator_shards: '2x30',
      'etcd_operator_leads{pod="a"}': '1x30',
      'etcd_operator_leads{pod="b"}': '1x30',
    },
  },
  {
    alert: 'EtcdClusterNotSynced',
    problem: { 'etcd_operator_clusters_not_synced{reason="CrossplaneUnresponsive"}': '_x10 2x20' },
    firesAfter: 5,
    labels: { reason: 'CrossplaneUnresponsive' },
    summary: 'Crossplane is not applying the spec of 2 etcd clusters (CrossplaneUnresponsive)',
    harmless: { 'etcd_operator_clusters_not_synced{reason="ReconcilePaused"}': '1x30' },
  },
  {
    alert: 'EtcdPolicyRolloutStopped',
    problem: { 'etcd_operator_policy_rollout_stopped{policy="gold"}': '_x10 1x20' },
    firesAfter: 5,
    labels: { policy: 'gold' },
    summary: 'The rollout of EtcdPolicy gold has stopped, because updated clusters have failed',
    harmless: { 'etcd_operator_policy_rollout_stopped{policy="gold"}': '_x10 1x2 stale' },
  },
  {
    alert: 'EtcdRolloutsQueued',
    problem: { 'etcd_operator_cluster_conditions{type="Progressing",reason="RolloutQueued"}': '_x10 7x40' },
    firesAfter: 30,
    summary: '7 etcd clusters are waiting to roll out a change, and the queue is not shrinking',
    harmless: { 'etcd_operator_cluster_conditions{type="Progressing",reason="RolloutQueued"}': '90-1x50' },
  },
  {
    alert: 'EtcdOperatorFailing',
    problem: { 'etcd_operator_passes_total{outcome="failed"}': '0x9 0+1x30' },
    firesAfter: 16,
    summary: 'The etcd operator is failing to reconcile some clusters',
    harmless: {
      'etcd_operator_passes_total{outcome="failed"}': '0x9 1x30',
      'etcd_operator_passes_total{outcome="done"}': '0+9x30',
    },
  },
  {
    alert: 'EtcdOperatorVeto',
    problem: { etcd_operator_vetoed_steps_total: '0x9 1x20' },
    firesAfter: 0,
    summary: 'The etcd operator blocked a step that would have violated a safety invariant',
    harmless: { etcd_operator_vetoed_steps_total: '0x30' },
  },
  {
    alert: 'EtcdOperatorBusy',
    problem: { 'etcd_operator_queue_oldest_seconds{queue="clusters",behind="others"}': '0x9 45x20' },
    firesAfter: 10,
    summary: 'An etcd cluster has been waiting 45s to be reconciled',
    harmless: { 'etcd_operator_queue_oldest_seconds{queue="clusters",behind="own"}': '45x30' },
  },
];

/** Keeps EtcdOperatorAbsent from firing in the tests of other alerts. */
const operatorRuns: Series = { 'etcd_operator_leads{pod="a"}': '1x99' };

const seriesOf = (series: Series) => Object.entries(series).map(([name, values]) => ({ series: name, values }));

const PROBLEM_START_MINUTE = 10;

const firing = ({ alert, problem, firesAfter, summary, labels }: Case) => {
  const rule = rules.get(alert);
  const expected = {
    exp_labels: { ...rule?.labels, ...labels },
    exp_annotations: { ...rule?.annotations, summary },
  };
  return {
    interval: '1m',
    input_series: seriesOf(problem),
    alert_rule_test: [
      { eval_time: `${PROBLEM_START_MINUTE - 1}m`, alertname: alert, exp_alerts: [] },
      ...(firesAfter > 0
        ? [{ eval_time: `${PROBLEM_START_MINUTE + firesAfter - 1}m`, alertname: alert, exp_alerts: [] }]
        : []),
      { eval_time: `${PROBLEM_START_MINUTE + firesAfter}m`, alertname: alert, exp_alerts: [expected] },
    ],
  };
};

const notFiring = ({ alert, harmless: series, firesAfter }: Case) => ({
  interval: '1m',
  input_series: seriesOf(alert === 'EtcdOperatorAbsent' ? series : { ...operatorRuns, ...series }),
  // No alert may fire at any of these times.
  alert_rule_test: [...rules.keys()].flatMap((alertname) =>
    [12, 20, 29, ...(alertname === alert ? [PROBLEM_START_MINUTE + firesAfter] : [])].map((minute) => ({
      eval_time: `${minute}m`,
      alertname,
      exp_alerts: [],
    })),
  ),
});

const promtool = async (tests: readonly object[]): Promise<void> => {
  const directory = await mkdtemp(join(tmpdir(), 'alerts-'));
  try {
    const file = join(directory, 'tests.yaml');
    await writeFile(file, stringify({ rule_files: [rulesFile], evaluation_interval: '1m', tests }));
    await run(['promtool', 'test', 'rules', file]);
  } finally {
    await rm(directory, { recursive: true });
  }
};

describe('the alert rules', () => {
  before(() => ensureProgram('promtool', 'prometheus', () => undefined));

  test('are all tested here', () => {
    assert.deepEqual([...new Set(cases.map(({ alert }) => alert))].sort(), [...rules.keys()].sort());
  });

  test('use only member metrics that etcd exports', async () => {
    const wanted = [...rules.values()].flatMap(({ expr }) => expr.match(/\betcd_(?!cluster\b|operator_)\w+/g) ?? []);
    assert.equal(new Set(wanted).size, 3);
    await using bench = await EtcdWorkbench.open();
    const place = await freeAddress('a');
    const start = { initialCluster: [place], state: 'new', token: 'alerts' } as const;
    const config = buildConfig(versions.etcd, place, bench.path('a', 'data'), start);
    const member = await bench.start(versions.etcd, 'a', etcdConfigFile(config));
    await member.waitForLine(/ready to serve client requests/);
    const text = await (await fetch(`${place.metricsURL}/metrics`)).text();
    for (const name of wanted) assert.match(text, new RegExp(`^${name}\\b`, 'm'));
  });

  for (const each of cases) {
    test(`${each.alert} fires ${each.firesAfter} min after the problem starts, and not for similar harmless series`, () =>
      promtool([firing(each), notFiring(each)]));
  }
});

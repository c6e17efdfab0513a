/** Asks Prometheus' own tool when our alert rules fire, and when they stay silent. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { etcdConfigFile } from '../../runtime/core/pods/etcd-config.ts';
import { run } from '../../scripts/lib/command.ts';
import { versions } from '../../scripts/lib/versions.ts';
import { root } from '../../scripts/release/bundle.ts';
import { ensureProgram } from '../cluster/debian.ts';
import { EtcdWorkbench } from './etcd-process.ts';
import { configOf, freePlace } from './etcd-real.ts';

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
  /** The trouble begins in the tenth minute. */
  readonly trouble: Series;
  readonly firesAfter: number;
  readonly says: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** What looks similar and is no reason to wake a person. */
  readonly silent: Series;
};

const condition = (type: string, reason: string): string =>
  `etcd_operator_cluster_conditions{type="${type}",status="True",reason="${reason}"}`;

const cases: readonly Case[] = [
  {
    alert: 'EtcdQuorumLost',
    trouble: { 'etcd_operator_clusters{phase="QuorumLost"}': '_x10 2x20' },
    firesAfter: 1,
    says: '2 etcd clusters have lost their quorum and serve no clients',
    silent: { 'etcd_operator_clusters{phase="Updating"}': '2x30', 'etcd_operator_clusters{phase="Paused"}': '1x30' },
  },
  {
    alert: 'EtcdClusterNeedsDecision',
    trouble: { [condition('Stalled', 'UpgradeRefused')]: '_x10 1x20' },
    firesAfter: 5,
    labels: { reason: 'UpgradeRefused' },
    says: '1 etcd clusters wait for a person to decide (UpgradeRefused)',
    silent: { 'etcd_operator_cluster_conditions{type="Stalled",status="False",reason="Settled"}': '5x30' },
  },
  {
    alert: 'EtcdClusterDegraded',
    trouble: { [condition('Degraded', 'NodeLost')]: '_x10 1x20' },
    firesAfter: 15,
    labels: { reason: 'NodeLost' },
    says: '1 etcd clusters have a member in trouble (NodeLost)',
    // A node that restarts is back after some minutes.
    silent: { [condition('Degraded', 'NodeLost')]: '_x10 1x12 stale' },
  },
  {
    alert: 'EtcdChangeUnfinished',
    trouble: { etcd_operator_oldest_change_seconds: '0x9 1860+60x20' },
    firesAfter: 0,
    says: 'A change of an etcd cluster has not finished for 31m 0s',
    silent: { etcd_operator_oldest_change_seconds: '0x9 60+60x20' },
  },
  {
    alert: 'EtcdLeaderUnstable',
    trouble: { etcd_operator_leader_changes_total: '0x9 0+1x20' },
    firesAfter: 11,
    says: 'The leaders of etcd clusters changed 11 times in 15 minutes',
    silent: { etcd_operator_leader_changes_total: '0x9 3x20' },
  },
  {
    alert: 'EtcdBackupUnhealthy',
    trouble: {
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupFailed"}': '_x10 0x20',
    },
    firesAfter: 15,
    labels: { namespace: 'shop', schedule: 'orders', reason: 'BackupFailed' },
    says: 'The backups of shop/orders are not good (BackupFailed)',
    // The first snapshot of a new schedule takes a moment.
    silent: {
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupPending"}': '_x10 0x10 stale',
      'etcd_operator_backup_healthy{namespace="shop",schedule="orders",reason="BackupHealthy"}': '_x21 1x10',
    },
  },
  {
    alert: 'EtcdCertificateExpiring',
    trouble: {
      'etcd_operator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",secret="orders-server"}':
        '605399x90',
    },
    firesAfter: 60,
    labels: { namespace: 'shop', cluster: 'orders', secret: 'orders-server' },
    says: 'The certificate orders-server of shop/orders expires in 6d 22h 59m 59s',
    silent: {
      'etcd_operator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",secret="orders-server"}':
        '1000000x90',
    },
  },
  {
    alert: 'EtcdDatabaseFilling',
    trouble: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '100x9 900x20',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '1000x30',
    },
    firesAfter: 10,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    says: 'The database of shop/orders-0-x has 90% of its allowed size',
    silent: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '700x30',
      'etcd_mvcc_db_total_size_in_bytes{namespace="kube-system",pod="etcd"}': '900x30',
      'etcd_server_quota_backend_bytes{namespace="kube-system",pod="etcd"}': '1000x30',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '1000x30',
    },
  },
  {
    alert: 'EtcdDatabaseFilling',
    trouble: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '100x9 270000000x20',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '2147483648x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="orders-0-x"}': '984000000x30',
    },
    firesAfter: 10,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    says: 'The database of shop/orders-0-x has 90% of its allowed size',
    silent: {
      'etcd_mvcc_db_total_size_in_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '270000000x30',
      'etcd_server_quota_backend_bytes{namespace="shop",etcd_cluster="orders",pod="orders-0-x"}': '2147483648x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="orders-0-x"}': '8000000000x30',
      'kubelet_volume_stats_capacity_bytes{namespace="shop",persistentvolumeclaim="other"}': '400000000x30',
    },
  },
  {
    alert: 'EtcdDiskSlow',
    trouble: {
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="0.1"}':
        '0x30',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="0.2"}':
        '0x9 0+60x20',
      'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="shop",etcd_cluster="orders",pod="orders-0-x",le="+Inf"}':
        '0x9 0+60x20',
    },
    firesAfter: 16,
    labels: { namespace: 'shop', etcd_cluster: 'orders', pod: 'orders-0-x' },
    says: 'The disk of shop/orders-0-x takes 199ms for a write',
    silent: {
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
    trouble: { 'etcd_operator_leads{pod="a"}': '1x9 stale', 'etcd_operator_leads{pod="b"}': '0x30' },
    firesAfter: 3,
    says: 'The etcd operator does not run, so no etcd cluster is repaired',
    // One Pod hands over to the other.
    silent: { 'etcd_operator_leads{pod="a"}': '1x9 0x20', 'etcd_operator_leads{pod="b"}': '0x11 1x20' },
  },
  {
    alert: 'EtcdOperatorFailing',
    trouble: { 'etcd_operator_passes_total{outcome="failed"}': '0x9 0+1x30' },
    firesAfter: 16,
    says: 'The etcd operator cannot finish its work on some clusters',
    silent: {
      'etcd_operator_passes_total{outcome="failed"}': '0x9 1x30',
      'etcd_operator_passes_total{outcome="done"}': '0+9x30',
    },
  },
  {
    alert: 'EtcdOperatorVeto',
    trouble: { etcd_operator_vetoed_steps_total: '0x9 1x20' },
    firesAfter: 0,
    says: 'The etcd operator refused a step of its own, because the step could do harm',
    silent: { etcd_operator_vetoed_steps_total: '0x30' },
  },
  {
    alert: 'EtcdOperatorBusy',
    trouble: { 'etcd_operator_queue_oldest_seconds{queue="clusters",behind="others"}': '0x9 45x20' },
    firesAfter: 10,
    says: 'An etcd cluster has waited 45s for the operator',
    silent: { 'etcd_operator_queue_oldest_seconds{queue="clusters",behind="own"}': '45x30' },
  },
];

/** So that EtcdOperatorAbsent does not fire in the tests of other alerts. */
const operatorRuns: Series = { 'etcd_operator_leads{pod="a"}': '1x99' };

const seriesOf = (series: Series) => Object.entries(series).map(([name, values]) => ({ series: name, values }));

const BEGINS = 10;

const firing = ({ alert, trouble, firesAfter, says, labels }: Case) => {
  const rule = rules.get(alert);
  const expected = {
    exp_labels: { ...rule?.labels, ...labels },
    exp_annotations: { ...rule?.annotations, summary: says },
  };
  return {
    interval: '1m',
    input_series: seriesOf(trouble),
    alert_rule_test: [
      { eval_time: `${BEGINS - 1}m`, alertname: alert, exp_alerts: [] },
      ...(firesAfter > 0 ? [{ eval_time: `${BEGINS + firesAfter - 1}m`, alertname: alert, exp_alerts: [] }] : []),
      { eval_time: `${BEGINS + firesAfter}m`, alertname: alert, exp_alerts: [expected] },
    ],
  };
};

const silent = ({ alert, silent: series }: Case) => ({
  interval: '1m',
  input_series: seriesOf(alert === 'EtcdOperatorAbsent' ? series : { ...operatorRuns, ...series }),
  // None of the alerts may fire, at no time.
  alert_rule_test: [...rules.keys()].flatMap((alertname) =>
    [12, 20, 29].map((minute) => ({ eval_time: `${minute}m`, alertname, exp_alerts: [] })),
  ),
});

const promtool = async (tests: readonly object[]): Promise<void> => {
  const folder = await mkdtemp(join(tmpdir(), 'alerts-'));
  try {
    const file = join(folder, 'tests.yaml');
    await writeFile(file, stringify({ rule_files: [rulesFile], evaluation_interval: '1m', tests }));
    await run(['promtool', 'test', 'rules', file]);
  } finally {
    await rm(folder, { recursive: true });
  }
};

describe('the alert rules', () => {
  before(() => ensureProgram('promtool', 'prometheus', () => undefined));

  test('are all tested here', () => {
    assert.deepEqual([...new Set(cases.map(({ alert }) => alert))].sort(), [...rules.keys()].sort());
  });

  test('ask only for metrics of members that etcd has', async () => {
    const wanted = [...rules.values()].flatMap(({ expr }) => expr.match(/\betcd_(?!cluster\b|operator_)\w+/g) ?? []);
    assert.equal(wanted.length, 3);
    await using bench = await EtcdWorkbench.open();
    const place = await freePlace('a');
    const start = { initialCluster: [place], state: 'new', token: 'alerts' } as const;
    const config = configOf(versions.etcd, place, bench.path('a', 'data'), start);
    const member = await bench.start(versions.etcd, 'a', etcdConfigFile(config));
    await member.saw(/ready to serve client requests/);
    const text = await (await fetch(`${place.metricsURL}/metrics`)).text();
    for (const name of wanted) assert.match(text, new RegExp(`^${name}\\b`, 'm'));
  });

  for (const each of cases) {
    test(`${each.alert} fires ${each.firesAfter} min after the trouble began, and not for what looks similar`, () =>
      promtool([firing(each), silent(each)]));
  }
});

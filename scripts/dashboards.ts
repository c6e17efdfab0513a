/** Generates the Grafana dashboards: one for all clusters and one for the members of a single cluster. */

type Unit = 'short' | 's' | 'bytes' | 'percentunit' | 'ops' | 'Bps';

type Panel = {
  readonly title: string;
  /** What the panel shows, and which values indicate a problem. */
  readonly description: string;
  readonly unit: Unit;
  /** Queries keyed by legend format, in which `{{pod}}` expands to the `pod` label. */
  readonly queries: Readonly<Record<string, string>>;
};

type Dashboard = {
  readonly uid: string;
  readonly title: string;
  readonly panels: readonly Panel[];
  /** Dashboard variables, each a label whose values are taken from a metric. */
  readonly variables: readonly { readonly label: string; readonly from: string }[];
};

/** Falls back to zero only while the operator is running. Otherwise the count is unknown and the graph has a gap. */
const clustersWith = (condition: string, status = 'True'): string =>
  `max by (reason) (etcd_operator_cluster_conditions{type="${condition}",status="${status}"})` +
  ' or on () label_replace(0 * max(etcd_operator_leads == 1), "reason", "none", "", "")';

const worstClusters = (ofMember: string): Panel['queries'] => ({
  '{{namespace}}/{{etcd_cluster}}': `topk(5, max by (namespace, etcd_cluster) (${ofMember}))`,
});

const bySchedule = (query: string): string => `max by (namespace, schedule) (${query})`;

const fleet: Dashboard = {
  uid: 'etcd-operator-fleet',
  title: 'etcd: all clusters',
  variables: [],
  panels: [
    {
      title: 'Clusters by phase',
      description: 'A cluster in phase QuorumLost cannot serve clients.',
      unit: 'short',
      queries: { '{{phase}}': 'max by (phase) (etcd_operator_clusters)' },
    },
    {
      title: 'Unhealthy clusters',
      description: 'Run kubectl etcd status -A to list them.',
      unit: 'short',
      queries: {
        'degraded: {{reason}}': clustersWith('Degraded'),
        'needs manual action: {{reason}}': clustersWith('Stalled'),
      },
    },
    {
      title: 'Clusters that depend on one node or zone',
      description:
        'Losing that node or zone would cost the quorum. The operator moves a member once another node can take it.',
      unit: 'short',
      queries: { '{{reason}}': clustersWith('PlacementHealthy', 'False') },
    },
    {
      title: 'Suspended clusters',
      description: 'The operator does not repair a cluster while its spec.suspend is true.',
      unit: 'short',
      queries: {
        suspended:
          'count(max by (namespace, cluster) (etcd_operator_cluster_suspended)) or 0 * max(etcd_operator_leads == 1)',
      },
    },
    {
      title: 'Members',
      description: 'Fewer members are serving than desired during a change or after a member failure.',
      unit: 'short',
      queries: { '{{are}}': 'max by (are) (etcd_operator_members)' },
    },
    {
      title: 'Highest database quota usage',
      description: 'etcd rejects writes at 100% of its quota.',
      unit: 'percentunit',
      queries: worstClusters('etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""} / etcd_server_quota_backend_bytes'),
    },
    {
      title: 'Slowest disks (p99)',
      description: 'WAL fsync latency. 10 ms is good; 100 ms is too slow.',
      unit: 's',
      queries: worstClusters(
        'histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{etcd_cluster!=""}[5m]))',
      ),
    },
    {
      title: 'Backup schedules by state',
      description: 'A schedule that has never produced a successful snapshot appears only here.',
      unit: 'short',
      queries: {
        '{{reason}}': 'count by (reason) (max by (namespace, schedule, reason) (etcd_operator_backup_healthy))',
      },
    },
    {
      title: 'Finished operations per hour',
      description: 'Members that were added, removed, replaced or restarted.',
      unit: 'short',
      queries: { '{{kind}}, {{outcome}}': 'sum by (kind, outcome) (increase(etcd_operator_changes_total[1h]))' },
    },
    {
      title: 'Oldest operation in progress',
      description: 'Investigate an operation that takes more than 30 minutes.',
      unit: 's',
      queries: { age: 'max(etcd_operator_oldest_change_seconds)' },
    },
    {
      title: 'Leader changes per hour',
      description: 'Frequent leader changes indicate slow disks or an unreliable network.',
      unit: 'short',
      queries: worstClusters('increase(etcd_server_leader_changes_seen_total{etcd_cluster!=""}[1h])'),
    },
    {
      title: 'Age of the last successful snapshot',
      description: "Resets with the schedule's next successful snapshot.",
      unit: 's',
      queries: {
        '{{namespace}}/{{schedule}}':
          'time() - max by (namespace, schedule) (etcd_operator_backup_last_success_timestamp_seconds)',
      },
    },
    {
      title: 'Continuous backup lag',
      description: 'The writes that a total loss would cost. The line breaks off while an archiver does not respond.',
      unit: 's',
      queries: { '{{namespace}}/{{schedule}}': bySchedule('etcd_operator_archive_lag_seconds') },
    },
    {
      title: 'Newest restorable window',
      description: 'How far back a continuous backup reaches without a gap. It drops to zero after a gap or a restore.',
      unit: 's',
      queries: {
        '{{namespace}}/{{schedule}}': bySchedule(
          'etcd_operator_archive_window_end_timestamp_seconds - etcd_operator_archive_window_start_timestamp_seconds',
        ),
      },
    },
    {
      title: 'Archive size',
      description: 'The base snapshots and log of a continuous backup. It should level off after keepFor.',
      unit: 'bytes',
      queries: { '{{namespace}}/{{schedule}}': bySchedule('etcd_operator_archive_size_bytes') },
    },
    {
      title: 'Time until certificate expiry',
      description: 'cert-manager renews a certificate after two thirds of its lifetime.',
      unit: 's',
      queries: {
        '{{namespace}}/{{secret}}':
          'bottomk(10, min by (namespace, secret) (etcd_operator_certificate_expiry_timestamp_seconds) - time())',
      },
    },
    {
      title: 'Retained volumes',
      description: 'Volumes of deleted clusters, which are kept for some days so that the clusters can be recovered.',
      unit: 'bytes',
      queries: { size: 'max(etcd_operator_retained_volume_bytes)' },
    },
    {
      title: 'Work queue wait',
      description: 'The longest time that a cluster has currently been waiting for a worker.',
      unit: 's',
      queries: { 'behind {{behind}}': 'max by (behind) (etcd_operator_queue_oldest_seconds)' },
    },
    {
      title: 'Reconcile rate',
      description: 'A reconcile handles one cluster and executes at most one step. Failed reconciles are retried.',
      unit: 'ops',
      queries: { '{{outcome}}': 'sum by (outcome) (rate(etcd_operator_passes_total[5m]))' },
    },
    {
      title: 'Operator memory',
      description: 'Resident memory of the controller and the composition function.',
      unit: 'bytes',
      queries: { '{{pod}}': 'process_resident_memory_bytes{job=~".*(etcd-operator|function-etcd).*"}' },
    },
  ],
};

const OF_CLUSTER = 'namespace=~"$namespace",etcd_cluster=~"$etcd_cluster"';

const cluster: Dashboard = {
  uid: 'etcd-operator-cluster',
  title: 'etcd: one cluster',
  variables: [
    { label: 'namespace', from: 'etcd_server_has_leader{etcd_cluster!=""}' },
    { label: 'etcd_cluster', from: 'etcd_server_has_leader{namespace=~"$namespace"}' },
  ],
  panels: [
    {
      title: 'Leader',
      description: 'The member with value 1 is the leader. Without a leader, the cluster accepts no writes.',
      unit: 'short',
      queries: { '{{pod}}': `etcd_server_is_leader{${OF_CLUSTER}}` },
    },
    {
      title: 'Database quota usage',
      description: 'etcd rejects writes at 100%.',
      unit: 'percentunit',
      queries: {
        '{{pod}}': `etcd_mvcc_db_total_size_in_bytes{${OF_CLUSTER}} / etcd_server_quota_backend_bytes{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'Database size, total and in use',
      description: 'Defragmentation reclaims the difference.',
      unit: 'bytes',
      queries: {
        '{{pod}}, file': `etcd_mvcc_db_total_size_in_bytes{${OF_CLUSTER}}`,
        '{{pod}}, in use': `etcd_mvcc_db_total_size_in_use_in_bytes{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'WAL fsync latency (p99)',
      description: '10 ms is good; 100 ms is too slow.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Backend commit latency (p99)',
      description: 'More than 250 ms delays clients.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Peer round-trip time (p99)',
      description: 'Should stay well below the heartbeat interval of 100 ms.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Writes',
      description: 'Raft proposals. Failed proposals usually indicate a lost leader.',
      unit: 'ops',
      queries: {
        committed: `max(rate(etcd_server_proposals_committed_total{${OF_CLUSTER}}[5m]))`,
        failed: `sum(rate(etcd_server_proposals_failed_total{${OF_CLUSTER}}[5m]))`,
      },
    },
    {
      title: 'Committed entries not yet applied',
      description: 'A member that keeps lagging has a slow disk or too little CPU.',
      unit: 'short',
      queries: {
        '{{pod}}': `etcd_server_proposals_committed_total{${OF_CLUSTER}} - etcd_server_proposals_applied_total{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'Client requests',
      description: 'By gRPC method.',
      unit: 'ops',
      queries: {
        '{{grpc_method}}': `sum by (grpc_method) (rate(grpc_server_handled_total{${OF_CLUSTER}}[5m])) > 0`,
      },
    },
    {
      title: 'Traffic to clients',
      description: 'Grows with the number of watchers and the size of the watched values.',
      unit: 'Bps',
      queries: { '{{pod}}': `rate(etcd_network_client_grpc_sent_bytes_total{${OF_CLUSTER}}[5m])` },
    },
    {
      title: 'Keys',
      description: 'The number of keys, not counting old revisions.',
      unit: 'short',
      queries: { keys: `max(etcd_debugging_mvcc_keys_total{${OF_CLUSTER}})` },
    },
    {
      title: 'Memory',
      description: 'Grows with the database size, the number of watchers and large requests.',
      unit: 'bytes',
      queries: { '{{pod}}': `process_resident_memory_bytes{${OF_CLUSTER}}` },
    },
  ],
};

const SOURCE = { type: 'prometheus', uid: '$datasource' };
const [COLUMNS, WIDTH, HEIGHT] = [3, 8, 8];

const panelJson = ({ title, description: about, unit, queries }: Panel, index: number) => ({
  id: index + 1,
  type: 'timeseries',
  title,
  description: about,
  datasource: SOURCE,
  gridPos: { x: (index % COLUMNS) * WIDTH, y: Math.floor(index / COLUMNS) * HEIGHT, w: WIDTH, h: HEIGHT },
  fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
  targets: Object.entries(queries).map(([legendFormat, expr], at) => ({
    refId: String.fromCharCode(65 + at),
    datasource: SOURCE,
    expr,
    legendFormat,
  })),
});

const dashboardJson = ({ uid, title, panels, variables: choices }: Dashboard) => ({
  uid,
  title,
  tags: ['etcd'],
  schemaVersion: 39,
  refresh: '30s',
  time: { from: 'now-6h', to: 'now' },
  templating: {
    list: [
      { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
      ...choices.map(({ label, from }) => ({
        name: label,
        label: label === 'etcd_cluster' ? 'Cluster' : 'Namespace',
        type: 'query',
        datasource: SOURCE,
        query: `label_values(${from}, ${label})`,
        refresh: 2,
        sort: 1,
      })),
    ],
  },
  panels: panels.map(panelJson),
});

/** The dashboard files, keyed by repository path. */
export const buildDashboards = (): Map<string, string> =>
  new Map(
    [fleet, cluster].map((dashboard) => [
      `deploy/monitoring/dashboards/${dashboard.uid.replace('etcd-operator-', '')}.json`,
      `${JSON.stringify(dashboardJson(dashboard), undefined, 2)}\n`,
    ]),
  );

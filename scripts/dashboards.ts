/** Makes the dashboards for Grafana: one for all clusters, one for the members of a cluster. */

type Unit = 'short' | 's' | 'bytes' | 'percentunit' | 'ops' | 'Bps';

type Panel = {
  readonly title: string;
  /** What a person sees here, and when it is bad. */
  readonly about: string;
  readonly unit: Unit;
  /** Queries by their legend. `{{pod}}` is the label `pod`. */
  readonly queries: Readonly<Record<string, string>>;
};

type Dashboard = {
  readonly uid: string;
  readonly title: string;
  readonly panels: readonly Panel[];
  /** Labels by which a person chooses what the dashboard shows. The values come from the metric. */
  readonly choices: readonly { readonly label: string; readonly from: string }[];
};

/** Zero only while the operator runs. Without it the number is not known, and the line has a gap. */
const clustersWith = (condition: string): string =>
  `max by (reason) (etcd_operator_cluster_conditions{type="${condition}",status="True"})` +
  ' or on () label_replace(0 * max(etcd_operator_leads == 1), "reason", "none", "", "")';

const worstClusters = (ofMember: string): Panel['queries'] => ({
  '{{namespace}}/{{etcd_cluster}}': `topk(5, max by (namespace, etcd_cluster) (${ofMember}))`,
});

const fleet: Dashboard = {
  uid: 'etcd-operator-fleet',
  title: 'etcd: all clusters',
  choices: [],
  panels: [
    {
      title: 'Clusters by phase',
      about: 'QuorumLost means that a cluster serves no clients.',
      unit: 'short',
      queries: { '{{phase}}': 'max by (phase) (etcd_operator_clusters)' },
    },
    {
      title: 'Clusters in trouble',
      about: 'kubectl etcd status -A names these clusters.',
      unit: 'short',
      queries: {
        'degraded: {{reason}}': clustersWith('Degraded'),
        'waits for a person: {{reason}}': clustersWith('Stalled'),
      },
    },
    {
      title: 'Members',
      about: 'Fewer members serve than are asked for while a change is under way, or while a member has failed.',
      unit: 'short',
      queries: { '{{are}}': 'max by (are) (etcd_operator_members)' },
    },
    {
      title: 'Fullest databases',
      about: 'At 100 % of its quota, etcd refuses all writes.',
      unit: 'percentunit',
      queries: worstClusters('etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""} / etcd_server_quota_backend_bytes'),
    },
    {
      title: 'Slowest disks (99 %)',
      about: 'Ten milliseconds for a write are good, a tenth of a second is bad.',
      unit: 's',
      queries: worstClusters(
        'histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{etcd_cluster!=""}[5m]))',
      ),
    },
    {
      title: 'Schedules of backups by state',
      about: 'A schedule that has never had a good snapshot shows only here.',
      unit: 'short',
      queries: {
        '{{reason}}': 'count by (reason) (max by (namespace, schedule, reason) (etcd_operator_backup_healthy))',
      },
    },
    {
      title: 'Changes that ended, per hour',
      about: 'Members that were added, removed, replaced or restarted.',
      unit: 'short',
      queries: { '{{kind}}, {{outcome}}': 'sum by (kind, outcome) (increase(etcd_operator_changes_total[1h]))' },
    },
    {
      title: 'Oldest unfinished change',
      about: 'More than half an hour needs a person.',
      unit: 's',
      queries: { age: 'max(etcd_operator_oldest_change_seconds)' },
    },
    {
      title: 'Changes of leaders, per hour',
      about: 'Many changes come from slow disks or a bad network.',
      unit: 'short',
      queries: worstClusters('increase(etcd_server_leader_changes_seen_total{etcd_cluster!=""}[1h])'),
    },
    {
      title: 'Age of the last good snapshot',
      about: 'It grows until the next snapshot of the schedule.',
      unit: 's',
      queries: {
        '{{namespace}}/{{schedule}}':
          'time() - max by (namespace, schedule) (etcd_operator_backup_last_success_timestamp_seconds)',
      },
    },
    {
      title: 'Certificates: time until they expire',
      about: 'cert-manager renews a certificate after two thirds of its time.',
      unit: 's',
      queries: {
        '{{namespace}}/{{secret}}':
          'bottomk(10, min by (namespace, secret) (etcd_operator_certificate_expiry_timestamp_seconds) - time())',
      },
    },
    {
      title: 'Volumes of deleted clusters',
      about: 'They stay for some days, so that a cluster can come back.',
      unit: 'bytes',
      queries: { size: 'max(etcd_operator_retained_volume_bytes)' },
    },
    {
      title: 'Work of the operator',
      about: 'Longest wait of a cluster until the operator has time for it.',
      unit: 's',
      queries: { 'behind {{behind}}': 'max by (behind) (etcd_operator_queue_oldest_seconds)' },
    },
    {
      title: 'Passes of the operator',
      about: 'A pass looks at one cluster and takes at most one step. Failed ones are repeated.',
      unit: 'ops',
      queries: { '{{outcome}}': 'sum by (outcome) (rate(etcd_operator_passes_total[5m]))' },
    },
    {
      title: 'Memory of the operator',
      about: 'The runtime and the function.',
      unit: 'bytes',
      queries: { '{{pod}}': 'process_resident_memory_bytes{job=~".*(etcd-operator|function-etcd).*"}' },
    },
  ],
};

const OF_CLUSTER = 'namespace=~"$namespace",etcd_cluster=~"$etcd_cluster"';

const cluster: Dashboard = {
  uid: 'etcd-operator-cluster',
  title: 'etcd: one cluster',
  choices: [
    { label: 'namespace', from: 'etcd_server_has_leader{etcd_cluster!=""}' },
    { label: 'etcd_cluster', from: 'etcd_server_has_leader{namespace=~"$namespace"}' },
  ],
  panels: [
    {
      title: 'Leader',
      about: '1 is the leader. Without one, the cluster serves no writes.',
      unit: 'short',
      queries: { '{{pod}}': `etcd_server_is_leader{${OF_CLUSTER}}` },
    },
    {
      title: 'Database against its quota',
      about: 'At 100 % etcd refuses all writes.',
      unit: 'percentunit',
      queries: {
        '{{pod}}': `etcd_mvcc_db_total_size_in_bytes{${OF_CLUSTER}} / etcd_server_quota_backend_bytes{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'Database: size and part in use',
      about: 'A defragmentation gives the difference back.',
      unit: 'bytes',
      queries: {
        '{{pod}}, file': `etcd_mvcc_db_total_size_in_bytes{${OF_CLUSTER}}`,
        '{{pod}}, in use': `etcd_mvcc_db_total_size_in_use_in_bytes{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'Disk: time for a write to the log (99 %)',
      about: 'Ten milliseconds are good, a tenth of a second is bad.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Disk: time for a commit to the database (99 %)',
      about: 'More than a quarter of a second delays clients.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Network: time to another member and back (99 %)',
      about: 'It should stay far below the heartbeat of a tenth of a second.',
      unit: 's',
      queries: {
        '{{pod}}': `histogram_quantile(0.99, sum by (pod, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{${OF_CLUSTER}}[5m])))`,
      },
    },
    {
      title: 'Writes',
      about: 'Entries that the cluster has agreed on. Those that failed are a sign of a lost leader.',
      unit: 'ops',
      queries: {
        agreed: `max(rate(etcd_server_proposals_committed_total{${OF_CLUSTER}}[5m]))`,
        failed: `sum(rate(etcd_server_proposals_failed_total{${OF_CLUSTER}}[5m]))`,
      },
    },
    {
      title: 'Entries that a member has not applied yet',
      about: 'A member that stays behind has a slow disk or too little processor time.',
      unit: 'short',
      queries: {
        '{{pod}}': `etcd_server_proposals_committed_total{${OF_CLUSTER}} - etcd_server_proposals_applied_total{${OF_CLUSTER}}`,
      },
    },
    {
      title: 'Requests of clients',
      about: 'By the method that they call.',
      unit: 'ops',
      queries: {
        '{{grpc_method}}': `sum by (grpc_method) (rate(grpc_server_handled_total{${OF_CLUSTER}}[5m])) > 0`,
      },
    },
    {
      title: 'Traffic to clients',
      about: 'Many watchers of large values make it grow.',
      unit: 'Bps',
      queries: { '{{pod}}': `rate(etcd_network_client_grpc_sent_bytes_total{${OF_CLUSTER}}[5m])` },
    },
    {
      title: 'Keys',
      about: 'The number of keys without their old versions.',
      unit: 'short',
      queries: { keys: `max(etcd_debugging_mvcc_keys_total{${OF_CLUSTER}})` },
    },
    {
      title: 'Memory',
      about: 'It grows with the database, the number of watchers and large requests.',
      unit: 'bytes',
      queries: { '{{pod}}': `process_resident_memory_bytes{${OF_CLUSTER}}` },
    },
  ],
};

const SOURCE = { type: 'prometheus', uid: '$datasource' };
const [COLUMNS, WIDTH, HEIGHT] = [3, 8, 8];

const panelJson = ({ title, about, unit, queries }: Panel, index: number) => ({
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

const dashboardJson = ({ uid, title, panels, choices }: Dashboard) => ({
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

/** The files for Grafana, by their paths in the repository. */
export const dashboards = (): Map<string, string> =>
  new Map(
    [fleet, cluster].map((dashboard) => [
      `deploy/monitoring/dashboards/${dashboard.uid.replace('etcd-operator-', '')}.json`,
      `${JSON.stringify(dashboardJson(dashboard), undefined, 2)}\n`,
    ]),
  );

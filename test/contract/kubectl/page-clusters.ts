/** Clusters and member metrics in a fake API server, for the tests of the `kubectl etcd ui` page. */
import { createServer, request, type Server } from 'node:http';
import { LABELS, PORTS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { FakeKube } from '../../tools/fakes/fake-kube.ts';

const NOW = Date.now();

/** A Kubernetes timestamp in the past. */
const ago = (minutes: number): string => new Date(NOW - minutes * 60_000).toISOString();

const condition = (type: string, status: 'True' | 'False', reason = 'Settled', message = '') => ({
  ...{ type, status, reason, message },
  lastTransitionTime: ago(4),
});

type ClusterFixture = {
  readonly name: string;
  readonly namespace: string;
  readonly serving: readonly boolean[];
  readonly phase?: string;
  readonly storage?: string;
  readonly conditions: readonly ReturnType<typeof condition>[];
};

const putCluster = (
  { state }: FakeKube,
  { name, namespace, serving, phase = 'Running', storage = '8Gi', conditions }: ClusterFixture,
): void => {
  const labels = { [LABELS.cluster]: name };
  const status = {
    ...{ phase, conditions, version: '3.6.16', clusterID: '31c27607f628594f', leader: `${name}-0` },
    members: `${serving.filter(Boolean).length}/${serving.length}`,
    voters: serving.map((_, at) => `${name}-${at}`),
  };
  const spec = { version: '3.6.16', replicas: serving.length };
  state.put(resources.etcdclusters, { metadata: { name, namespace }, spec, status });
  state.put(resources.etcdquorums, {
    metadata: { name, namespace, labels },
    spec: { ...spec, tls: { client: { source: 'CertManager', serverSecretName: `${name}-server-tls` } } },
    status: { ...status, certificatesExpireAt: ago(-89 * 1_440) },
  });
  state.put(resources.certificates, {
    metadata: { name: `${name}-server`, namespace },
    spec: { secretName: `${name}-server-tls` },
    status: { notAfter: ago(-89 * 1_440), renewalTime: ago(-59 * 1_440) },
  });
  serving.forEach((isServing, at) => {
    const member = `${name}-${at}`;
    const podName = `${member}-x7k2${at}`;
    const ready = isServing
      ? condition('Ready', 'True', 'Serving')
      : condition('Ready', 'False', 'NodeLost', `node node-${at} has not been ready since ${ago(4)}`);
    state.put(resources.etcdmembers, {
      metadata: { name: member, namespace, labels },
      spec: { clusterName: name, volumeClaimTemplate: { spec: { resources: { requests: { storage } } } } },
      status: {
        ...{ phase: isServing ? 'Voter' : 'Restarting', isVoter: true, version: '3.6.16', podName },
        conditions: [ready],
      },
    });
    state.put(resources.pods, {
      metadata: { name: podName, namespace, labels: { ...labels, [LABELS.member]: member } },
      spec: { nodeName: `node-${at}`, containers: [] },
      status: { conditions: [{ type: 'Ready', status: isServing ? 'True' : 'False' }] },
    });
  });
};

const SPACE = {
  sizeBytes: 500 * 1024 ** 2,
  prefixes: [
    { prefix: '/registry/events/', sizeBytes: 290 * 1024 ** 2, keys: 412_003, writes: 498_220 },
    { prefix: '/registry/pods/', sizeBytes: 120 * 1024 ** 2, keys: 9_120, writes: 88_410 },
    { prefix: '/registry/secrets/', sizeBytes: 88 * 1024 ** 2, keys: 2_210, writes: 2_950 },
    { prefix: '', sizeBytes: 2 * 1024 ** 2, keys: 1, writes: 12 },
  ],
};

/** A cluster that was created moments ago and has no members yet. */
const putNewCluster = ({ state }: FakeKube, name: string, namespace: string): void => {
  const conditions = [condition('Available', 'False', 'Bootstrapping', '3 members are starting for the first time')];
  state.put(resources.etcdclusters, {
    metadata: { name, namespace },
    spec: { version: '3.6.16', replicas: 3 },
    status: { phase: 'Bootstrapping', members: '0/3', conditions },
  });
};

/** A rolling update, and one event for each of three retained volumes. */
const putHistory = ({ state }: FakeKube, name: string, namespace: string): void => {
  const events = [
    { reason: 'RollingOut', message: `restarting ${name}-2 with the new options`, lastTimestamp: ago(12) },
    ...[0, 1, 2].map((volume) => ({
      reason: 'VolumesRetained',
      message: `the volumes are retained until ${ago(-1_440 - volume / 1_000)}`,
      lastTimestamp: ago(18),
    })),
  ];
  events.forEach((event, index) => {
    const involvedObject = { kind: 'EtcdCluster', name };
    state.put(resources.events, {
      metadata: { name: `${name}.${index}`, namespace },
      involvedObject,
      type: 'Normal',
      ...event,
    });
  });
};

const putSnapshot = (
  { state }: FakeKube,
  namespace: string,
  cluster: string,
  days: number,
  sizeBytes: number,
): void => {
  const name = `${cluster}-daily-${days}`;
  const taken = ago(days * 1_440 + 22);
  state.put(resources.etcdsnapshots, {
    metadata: { name, namespace },
    spec: { clusterRef: { name: cluster }, destination: { pvc: { claimName: 'backups' } } },
    status: {
      ...{ phase: 'Complete', startTime: taken, completionTime: taken, revision: String(90_412 - days * 9_000) },
      artifact: { uri: `pvc://backups/${name}.db`, sizeBytes },
      ...(days === 1
        ? { proof: { result: 'Passed', reason: 'Proven', time: ago(1_200), startTime: ago(1_201), space: SPACE } }
        : {}),
    },
  });
};

/** A continuous backup with one gap. */
const putArchive = ({ state }: FakeKube, name: string, namespace: string): void => {
  const windows = [
    { fromRevision: '36412', toRevision: '81007', from: ago(6 * 1_440), to: ago(1_500) },
    { fromRevision: '81390', toRevision: '90440', from: ago(1_460), to: ago(2) },
  ];
  const archive = { clusterID: '31c27607f628594f', archivedUntil: ago(2), lagSeconds: 1, sizeBytes: 4e9, windows };
  state.put(resources.etcdsnapshotschedules, {
    metadata: { name, namespace },
    spec: { clusterRef: { name }, continuous: {} },
    status: { archive },
  });
};

/** Would run a script if the page rendered it as markup. */
export const XSS_PAYLOAD = '<img src=x onerror="document.title=1"><script>document.title=2</script>';

export const putClusters = (fake: FakeKube): void => {
  for (const name of ['team-a', 'team-b']) fake.state.namespace(name);
  const available = condition('Available', 'True', 'QuorumHealthy');
  const lost =
    '1 of 3 voters answer, 2 are needed; missing: search-1, search-2; survivors: search-0 at revision 90412. If the others\' data is lost for good, consent to losing what only they had by adding this line to spec of the EtcdCluster: recovery: {survivor: search-0, clusterID: "31c27607f628594f", acceptDataLoss: true}';
  putCluster(fake, {
    ...{ name: 'demo', namespace: 'team-a', serving: [true, true, true] },
    conditions: [available],
  });
  putCluster(fake, {
    ...{ name: 'orders', namespace: 'team-a', serving: [true, false, true], storage: '2Gi' },
    conditions: [
      available,
      condition('Degraded', 'True', 'NodeLost', `orders-1: node node-1 has not been ready since ${ago(4)}`),
    ],
  });
  putCluster(fake, {
    ...{ name: 'search', namespace: 'team-b', serving: [true, false, false], phase: 'QuorumLost' },
    conditions: [condition('Available', 'False', 'QuorumLost', lost), condition('Stalled', 'True', 'QuorumLost', lost)],
  });
  putNewCluster(fake, 'billing', 'team-b');
  putHistory(fake, 'orders', 'team-a');
  putArchive(fake, 'orders', 'team-a');
  // Oldest first, because snapshots are listed by the creationTimestamp that the server sets.
  for (const days of [6, 5, 4, 3, 2, 1, 0]) {
    for (const [namespace, name] of [
      ['team-a', 'orders'],
      ['team-b', 'search'],
    ] as const) {
      putSnapshot(fake, namespace, name, days, (700 - days * 45) * 1024 ** 2);
    }
  }
  fake.state.put(resources.events, {
    ...{ metadata: { name: 'demo.1', namespace: 'team-a' }, involvedObject: { kind: 'EtcdCluster', name: 'demo' } },
    ...{ type: 'Warning', reason: 'NodeLost', message: XSS_PAYLOAD, lastTimestamp: ago(9) },
  });
};

const histogram = (name: string): string[] =>
  ['0.002', '0.004', '0.008', '+Inf'].map(
    (bound, at) => `${name}_bucket{le="${bound}"} ${[900, 998, 1_000, 1_000][at]}`,
  );

const METRICS = [
  '# TYPE etcd_mvcc_db_total_size_in_bytes gauge',
  `etcd_mvcc_db_total_size_in_bytes ${710 * 1024 ** 2}`,
  `etcd_mvcc_db_total_size_in_use_in_bytes ${600 * 1024 ** 2}`,
  'etcd_server_quota_backend_bytes 2.147483648e+09',
  'etcd_server_proposals_committed_total 90455',
  'etcd_server_proposals_applied_total 90455',
  ...histogram('etcd_disk_wal_fsync_duration_seconds'),
  ...histogram('etcd_disk_backend_commit_duration_seconds'),
  '',
].join('\n');

/** A reverse proxy in front of the fake API server, which does not implement the pods/proxy subresource. */
export const createMetricsProxy = (fake: FakeKube): Server =>
  createServer((incoming, response) => {
    if (incoming.url?.endsWith(`%3A${PORTS.metrics}/proxy/metrics`)) return void response.end(METRICS);
    const { method, url, headers } = incoming;
    const forwarded = request(new URL(url ?? '/', fake.url), { method, headers }, (upstream) => {
      response.writeHead(upstream.statusCode ?? 502, upstream.headers);
      upstream.pipe(response);
    });
    forwarded.on('error', () => response.destroy());
    incoming.pipe(forwarded);
  });

/** Marks a member's Pod as not ready, before the operator has reported it. */
export const loseMember = ({ state }: FakeKube, member: string): void => {
  for (const { metadata } of state.list(resources.pods, 'team-a')) {
    if (metadata.labels?.[LABELS.member] !== member) continue;
    state.change(resources.pods, { name: metadata.name, namespace: 'team-a' }, ({ status }) => {
      for (const condition of status?.conditions ?? []) condition.status = 'False';
    });
  }
};

/**
 * The controller's Prometheus metrics. Most labels have a fixed set of values. The exceptions are the cluster and
 * Secret names on certificate expiry, which alerts must include, and the names of EtcdPolicies and of unavailable,
 * suspended or badly placed clusters, of which there are few.
 */

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdUser } from '../../../api/generated/etcduser.gen.ts';
import { hasTrait, reasonsWith } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { recordedChange, unfinishedSince } from '../../core/report/changes.ts';
import { userCondition } from '../../core/users/status.ts';
import type { WorkQueue } from './work-queue.ts';

export type Metrics = ReturnType<typeof createMetrics>;

/**
 * prom-client samples event loop lag 100 times a second, which costs an idle controller more than all of its real work.
 * The sampling interval is therefore set to an hour and the metrics derived from it are removed.
 * `nodejs_eventloop_lag_seconds` is kept because it is measured on each scrape.
 */
const HOUR_MS = 3_600_000;

export const createMetrics = () => {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: HOUR_MS });
  for (const what of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']) {
    registry.removeSingleMetric(`nodejs_eventloop_lag_${what}_seconds`);
  }
  const registers = [registry];
  const metrics = {
    registry,
    passes: new Counter({
      name: 'etcd_operator_passes_total',
      help: 'Total number of cluster reconciles, by outcome.',
      labelNames: ['outcome'] as const,
      registers,
    }),
    steps: new Counter({
      name: 'etcd_operator_steps_total',
      help: 'Total number of steps, by kind, outcome and reason. The reasons match those of conditions and Events.',
      labelNames: ['step', 'outcome', 'reason'] as const,
      registers,
    }),
    changes: new Counter({
      name: 'etcd_operator_changes_total',
      help: 'Total number of finished cluster changes: member additions, removals, replacements and restarts, bootstraps and pauses.',
      labelNames: ['kind', 'outcome'] as const,
      registers,
    }),
    restores: new Counter({
      name: 'etcd_operator_restores_total',
      help: 'Total number of finished EtcdRestores, by outcome and condition reason.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
    defrags: new Counter({
      name: 'etcd_operator_defrags_total',
      help: 'Total number of finished EtcdDefrags, by outcome and condition reason.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
    changeSeconds: new Histogram({
      name: 'etcd_operator_change_seconds',
      help: 'Duration of cluster changes in seconds, including changes started by another controller process.',
      labelNames: ['kind'] as const,
      buckets: [1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1_800, 3_600],
      registers,
    }),
    changesInFlight: new Gauge({
      name: 'etcd_operator_changes_in_flight',
      help: 'Number of bootstraps and membership changes in progress.',
      labelNames: ['kind'] as const,
      registers,
    }),
    oldestChange: new Gauge({
      name: 'etcd_operator_oldest_change_seconds',
      help: 'Age in seconds of the oldest change in progress, or 0 if there is none.',
      registers,
    }),
    leaderChanges: new Counter({
      name: 'etcd_operator_leader_changes_total',
      help: 'Total number of etcd leader changes that the operator did not request.',
      registers,
    }),
    members: new Gauge({
      name: 'etcd_operator_members',
      help: 'Number of members across all clusters: desired (asked), serving, and listed by etcd as voters or learners.',
      labelNames: ['are'] as const,
      registers,
    }),
    conditions: new Gauge({
      name: 'etcd_operator_cluster_conditions',
      help: 'Number of clusters by condition type, status and reason.',
      labelNames: ['type', 'status', 'reason'] as const,
      registers,
    }),
    outage: new Gauge({
      name: 'etcd_operator_cluster_outage',
      help: '1 for each cluster that should serve clients, but whose Available condition is False or Unknown. Absent for the others.',
      labelNames: ['namespace', 'cluster', 'phase', 'condition'] as const,
      registers,
    }),
    placementAtRisk: new Gauge({
      name: 'etcd_operator_placement_at_risk',
      help: '1 for each cluster that would lose quorum with one node or zone (PlacementHealthy is False). Absent for the others.',
      labelNames: ['namespace', 'cluster', 'reason'] as const,
      registers,
    }),
    suspended: new Gauge({
      name: 'etcd_operator_cluster_suspended',
      help: '1 for each cluster with spec.suspend. Absent for the others.',
      labelNames: ['namespace', 'cluster'] as const,
      registers,
    }),
    vetoes: new Counter({
      name: 'etcd_operator_vetoed_steps_total',
      help: 'Total number of steps blocked by an invariant. Any value above zero is a bug and should be reported.',
      registers,
    }),
    passSeconds: new Histogram({
      name: 'etcd_operator_pass_seconds',
      help: 'Duration of cluster reconciles in seconds.',
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    clusters: new Gauge({
      name: 'etcd_operator_clusters',
      help: 'Number of clusters by phase.',
      labelNames: ['phase'] as const,
      registers,
    }),
    users: new Gauge({
      name: 'etcd_operator_users',
      help: 'Number of EtcdUsers by the status and reason of their Ready condition.',
      labelNames: ['ready', 'reason'] as const,
      registers,
    }),
    retainedVolumes: new Gauge({
      name: 'etcd_operator_retained_volumes',
      help: 'Number of volumes retained after their EtcdCluster was deleted.',
      registers,
    }),
    retainedBytes: new Gauge({
      name: 'etcd_operator_retained_volume_bytes',
      help: 'Total requested size of the retained volumes in bytes.',
      registers,
    }),
    policyClusters: new Gauge({
      name: 'etcd_operator_policy_clusters',
      help: 'Number of EtcdClusters that an EtcdPolicy selects (matched), that violate it (violating), and that it will change on their next edit (waiting). Absent while unknown.',
      labelNames: ['policy', 'state'] as const,
      registers,
    }),
    certificateExpiry: new Gauge({
      name: 'etcd_operator_certificate_expiry_timestamp_seconds',
      help: 'Expiry time of a certificate in use, as a Unix timestamp. Subtract time() to get the remaining validity.',
      labelNames: ['namespace', 'cluster', 'secret'] as const,
      registers,
    }),
    caChanges: new Gauge({
      name: 'etcd_operator_ca_changes',
      help: 'Number of clusters with a CA rotation in progress, by phase.',
      labelNames: ['phase'] as const,
      registers,
    }),
    leads: new Gauge({
      name: 'etcd_operator_leads',
      help: 'Whether this process holds the leader election Lease, or that of a shard (1), or not (0).',
      registers,
    }),
    shards: new Gauge({
      name: 'etcd_operator_shards',
      help: 'Number of shards, and so of replicas that should be leading.',
      registers,
    }),
    queue: new Gauge({
      name: 'etcd_operator_queue_length',
      help: 'Number of keys in each work queue, by state. Ready keys are waiting for a worker.',
      labelNames: ['queue', 'state'] as const,
      registers,
    }),
    queueAge: new Gauge({
      name: 'etcd_operator_queue_oldest_seconds',
      help: 'Longest current wait for a worker in seconds. `behind` shows whether the workers are busy with the same namespace (own) or with others.',
      labelNames: ['queue', 'behind'] as const,
      registers,
    }),
    queueWait: new Histogram({
      name: 'etcd_operator_queue_wait_seconds',
      help: 'Time in seconds that keys waited in each work queue for a worker.',
      labelNames: ['queue'] as const,
      buckets: [0.01, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1_800],
      registers,
    }),
    watchAge: new Gauge({
      name: 'etcd_operator_watch_silent_seconds',
      help: 'Seconds since each watch last received data.',
      labelNames: ['resource'] as const,
      registers,
    }),
    watchIncidents: new Counter({
      name: 'etcd_operator_watch_incidents_total',
      help: 'Total number of lists, connects, disconnects and failures of watches. "missed" means that a relist found changes that the watch had not reported.',
      labelNames: ['resource', 'what'] as const,
      registers,
    }),
    requests: new Counter({
      name: 'etcd_operator_kube_requests_total',
      help: 'Total number of requests to the API server. Code 0 means no response.',
      labelNames: ['verb', 'resource', 'code'] as const,
      registers,
    }),
    requestSeconds: new Histogram({
      name: 'etcd_operator_kube_request_seconds',
      help: 'Duration of requests to the API server in seconds, excluding watches.',
      labelNames: ['verb'] as const,
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    eventsDropped: new Counter({
      name: 'etcd_operator_events_dropped_total',
      help: 'Total number of Kubernetes Events that were dropped.',
      registers,
    }),
  };
  // rate() and increase() miss the first event of a series that appears with the value 1.
  for (const outcome of ['applied', 'early', 'refused', 'vetoed', 'idle', 'failed']) metrics.passes.inc({ outcome }, 0);
  metrics.restores.inc({ outcome: 'Complete', reason: 'RestoreComplete' }, 0);
  for (const reason of reasonsWith('restoreFailure')) metrics.restores.inc({ outcome: 'Failed', reason }, 0);
  metrics.defrags.inc({ outcome: 'Complete', reason: 'DefragComplete' }, 0);
  metrics.defrags.inc({ outcome: 'Failed', reason: 'DefragFailed' }, 0);
  return metrics;
};

/** The Available condition of a cluster that should serve clients but is not known to, such as `Available=False`. */
const outageCondition = ({ metadata, spec, status }: EtcdQuorum): string | undefined => {
  const { status: available = 'Unknown', reason = '' } =
    status?.conditions?.find(({ type }) => type === 'Available') ?? {};
  const isStoppedByUser =
    spec.replicas === 0 || metadata.deletionTimestamp !== undefined || reason === ('Deleting' satisfies Reason);
  // A cluster can wait for days to take over from another operator, whose members serve the clients meanwhile.
  const isServedByOthers = available === 'Unknown' && hasTrait(reason, 'dataElsewhere');
  return available === 'True' || isStoppedByUser || isServedByOthers ? undefined : `Available=${available}`;
};

const updateNamedClusters = ({ outage, placementAtRisk, suspended }: Metrics, quorums: readonly EtcdQuorum[]): void => {
  for (const gauge of [outage, placementAtRisk, suspended]) gauge.reset();
  for (const quorum of quorums) {
    const { metadata, spec, status } = quorum;
    const labels = { namespace: metadata.namespace ?? '', cluster: metadata.name ?? '' };
    const condition = outageCondition(quorum);
    if (condition !== undefined) outage.set({ ...labels, phase: status?.phase ?? 'Pending', condition }, 1);
    const placement = status?.conditions?.find(({ type }) => type === 'PlacementHealthy');
    if (placement?.status === 'False') placementAtRisk.set({ ...labels, reason: placement.reason }, 1);
    if (spec.suspend === true) suspended.set(labels, 1);
  }
};

/** Updates the gauges that aggregate over all clusters. It uses only cached objects, so a scrape sends no requests. */
export const updateClusterMetrics = (metrics: Metrics, quorums: readonly EtcdQuorum[], nowMs: number): void => {
  const { clusters, conditions, changesInFlight, members, caChanges } = metrics;
  for (const gauge of [clusters, conditions, changesInFlight, members, caChanges]) gauge.reset();
  let oldest = 0;
  for (const { spec, status } of quorums) {
    clusters.inc({ phase: status?.phase ?? 'Pending' });
    for (const { type, status: value, reason } of status?.conditions ?? []) {
      conditions.inc({ type, status: value, reason });
    }
    members.inc({ are: 'asked' }, spec.replicas);
    members.inc({ are: 'serving' }, status?.readyMembers ?? 0);
    members.inc({ are: 'voters' }, (status?.voters?.length ?? 0) + (status?.takingOver?.oldMembers.length ?? 0));
    members.inc({ are: 'learners' }, status?.learners?.length ?? 0);
    if (status?.caChange !== undefined) caChanges.inc({ phase: status.caChange.phase });
    const change = recordedChange(status);
    if (change === undefined) continue;
    changesInFlight.inc({ kind: change.kind });
    oldest = Math.max(oldest, (nowMs - unfinishedSince(change, status)) / 1_000);
  }
  metrics.oldestChange.set(oldest);
  updateNamedClusters(metrics, quorums);
};

export const updateUserMetrics = ({ users: gauge }: Metrics, users: readonly EtcdUser[]): void => {
  gauge.reset();
  for (const { status } of users) {
    const ready = userCondition(status, 'Ready');
    gauge.inc({ ready: ready?.status ?? 'Unknown', reason: ready?.reason ?? ('UserPending' satisfies Reason) });
  }
};

/** Updates the gauges for retained volumes, which consume storage until they are deleted. */
export const updateRetainedVolumeMetrics = (metrics: Metrics, volumes: readonly PersistentVolumeClaim[]): void => {
  const sizes = volumes.map(({ spec }) => quantityToNumber(spec?.resources?.requests?.storage ?? '0') ?? 0);
  metrics.retainedVolumes.set(volumes.length);
  metrics.retainedBytes.set(sizes.reduce((all, size) => all + size, 0));
};

/** Updates the gauges for the depth and the longest wait of each work queue. */
export const updateQueueMetrics = (
  { queue: length, queueAge }: Metrics,
  queues: Readonly<Record<string, Pick<WorkQueue, 'stats'>>>,
): void => {
  for (const [queue, { stats }] of Object.entries(queues)) {
    const { ready, delayed, running, oldestBehindOthersMs, oldestBehindOwnMs } = stats();
    length.set({ queue, state: 'ready' }, ready);
    length.set({ queue, state: 'delayed' }, delayed);
    length.set({ queue, state: 'running' }, running);
    queueAge.set({ queue, behind: 'others' }, oldestBehindOthersMs / 1_000);
    queueAge.set({ queue, behind: 'own' }, oldestBehindOwnMs / 1_000);
  }
};

/**
 * The runtime's own metrics. Most labels have a fixed set of values. The names of clusters and Secrets are labels only of the
 * certificates' expiry, where an alert has to name them. The name of an EtcdPolicy is one, too: there are only a few.
 */

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { amountOf } from '../../../api/quantity.ts';
import { recordedChange } from '../../core/report/changes.ts';
import type { WorkQueue } from './work-queue.ts';

export type Metrics = ReturnType<typeof createMetrics>;

/**
 * prom-client measures delays of the event loop by waking the process a hundred times a second. That cost an idle runtime more
 * than all its work. So the library measures once an hour, and the metrics that it computes from that are removed.
 * `nodejs_eventloop_lag_seconds` is measured at each scrape and stays.
 */
const HOUR_MS = 3_600_000;

export const createMetrics = () => {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: HOUR_MS });
  for (const what of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']) {
    registry.removeSingleMetric(`nodejs_eventloop_lag_${what}_seconds`);
  }
  const registers = [registry];
  return {
    registry,
    passes: new Counter({
      name: 'etcd_operator_passes_total',
      help: 'Passes over a cluster by how they ended.',
      labelNames: ['outcome'] as const,
      registers,
    }),
    steps: new Counter({
      name: 'etcd_operator_steps_total',
      help: 'Steps by kind, outcome and reason. Conditions and Events have the same reasons.',
      labelNames: ['step', 'outcome', 'reason'] as const,
      registers,
    }),
    changes: new Counter({
      name: 'etcd_operator_changes_total',
      help: 'Changes of a quorum that ended: members added, removed, replaced and restarted, bootstraps, pauses.',
      labelNames: ['kind', 'outcome'] as const,
      registers,
    }),
    restores: new Counter({
      name: 'etcd_operator_restores_total',
      help: 'EtcdRestores that ended, by outcome and the reason of their condition.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
    defrags: new Counter({
      name: 'etcd_operator_defrags_total',
      help: 'EtcdDefrags that ended, by outcome and the reason of their condition.',
      labelNames: ['outcome', 'reason'] as const,
      registers,
    }),
    changeSeconds: new Histogram({
      name: 'etcd_operator_change_seconds',
      help: 'Duration of changes of a quorum, also of those that another runtime process began.',
      labelNames: ['kind'] as const,
      buckets: [1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1_800, 3_600],
      registers,
    }),
    changesInFlight: new Gauge({
      name: 'etcd_operator_changes_in_flight',
      help: 'Recorded changes that have not ended: bootstraps and membership changes.',
      labelNames: ['kind'] as const,
      registers,
    }),
    oldestChange: new Gauge({
      name: 'etcd_operator_oldest_change_seconds',
      help: 'Age of the oldest change in flight; 0 if there is none.',
      registers,
    }),
    leaderChanges: new Counter({
      name: 'etcd_operator_leader_changes_total',
      help: 'How often a cluster had a new leader that the runtime had not asked for.',
      registers,
    }),
    members: new Gauge({
      name: 'etcd_operator_members',
      help: 'Members over all clusters: asked for, serving, and listed by etcd as voter or learner.',
      labelNames: ['are'] as const,
      registers,
    }),
    conditions: new Gauge({
      name: 'etcd_operator_cluster_conditions',
      help: 'Clusters by condition, its status and its reason.',
      labelNames: ['type', 'status', 'reason'] as const,
      registers,
    }),
    vetoes: new Counter({
      name: 'etcd_operator_vetoed_steps_total',
      help: 'Steps stopped by the safety check. Anything above zero is a defect to report.',
      registers,
    }),
    passSeconds: new Histogram({
      name: 'etcd_operator_pass_seconds',
      help: 'Duration of a pass.',
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    clusters: new Gauge({
      name: 'etcd_operator_clusters',
      help: 'Clusters by phase.',
      labelNames: ['phase'] as const,
      registers,
    }),
    retainedVolumes: new Gauge({
      name: 'etcd_operator_retained_volumes',
      help: 'Volumes that stay although their EtcdCluster was deleted.',
      registers,
    }),
    retainedBytes: new Gauge({
      name: 'etcd_operator_retained_volume_bytes',
      help: 'Size of these volumes together.',
      registers,
    }),
    policyClusters: new Gauge({
      name: 'etcd_operator_policy_clusters',
      help: 'EtcdClusters that an EtcdPolicy is for (matched), that have what it does not allow (violating), and that get something from it with their next edit (waiting). Absent while unknown.',
      labelNames: ['policy', 'state'] as const,
      registers,
    }),
    certificateExpiry: new Gauge({
      name: 'etcd_operator_certificate_expiry_timestamp_seconds',
      help: 'When a certificate in use expires, in seconds since 1970. Subtract time() to get the time that is left.',
      labelNames: ['namespace', 'cluster', 'secret'] as const,
      registers,
    }),
    caChanges: new Gauge({
      name: 'etcd_operator_ca_changes',
      help: 'Clusters that are changing a certificate authority, by phase of the change.',
      labelNames: ['phase'] as const,
      registers,
    }),
    leads: new Gauge({
      name: 'etcd_operator_leads',
      help: '1 while this process holds the lease and acts.',
      registers,
    }),
    queue: new Gauge({
      name: 'etcd_operator_queue_length',
      help: 'Clusters, restores, defragmentations, snapshots and schedules in their queues by state. Those that are ready wait for a worker.',
      labelNames: ['queue', 'state'] as const,
      registers,
    }),
    queueAge: new Gauge({
      name: 'etcd_operator_queue_oldest_seconds',
      help: 'Longest present wait for a worker. `behind` tells which clusters use the workers: those of other namespaces, or of its own.',
      labelNames: ['queue', 'behind'] as const,
      registers,
    }),
    queueWait: new Histogram({
      name: 'etcd_operator_queue_wait_seconds',
      help: 'How long clusters, restores, defragmentations, snapshots and schedules waited for a worker.',
      labelNames: ['queue'] as const,
      buckets: [0.01, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1_800],
      registers,
    }),
    watchAge: new Gauge({
      name: 'etcd_operator_watch_silent_seconds',
      help: 'Time since the last byte of each watch.',
      labelNames: ['resource'] as const,
      registers,
    }),
    watchIncidents: new Counter({
      name: 'etcd_operator_watch_incidents_total',
      help: 'Lists, connects, ends and failures of watches. "missed": a new list had changes that the watch did not report.',
      labelNames: ['resource', 'what'] as const,
      registers,
    }),
    requests: new Counter({
      name: 'etcd_operator_kube_requests_total',
      help: 'Requests to the API server; code 0 means no answer.',
      labelNames: ['verb', 'resource', 'code'] as const,
      registers,
    }),
    requestSeconds: new Histogram({
      name: 'etcd_operator_kube_request_seconds',
      help: 'Duration of requests to the API server, without watches.',
      labelNames: ['verb'] as const,
      buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      registers,
    }),
    eventsDropped: new Counter({
      name: 'etcd_operator_events_dropped_total',
      help: 'Kubernetes Events that were not written.',
      registers,
    }),
  };
};

/** Counts over all clusters. It reads only the caches, so a scrape causes no requests. */
export const countClusters = (metrics: Metrics, quorums: readonly EtcdQuorum[], nowMs: number): void => {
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
    members.inc({ are: 'voters' }, status?.voters?.length ?? 0);
    members.inc({ are: 'learners' }, status?.learners?.length ?? 0);
    if (status?.caChange !== undefined) caChanges.inc({ phase: status.caChange.phase });
    const change = recordedChange(status);
    if (change === undefined) continue;
    changesInFlight.inc({ kind: change.kind });
    oldest = Math.max(oldest, (nowMs - change.since) / 1_000);
  }
  metrics.oldestChange.set(oldest);
};

/** Counts the volumes of deleted clusters, since they take room until they are deleted as well. */
export const countRetained = (metrics: Metrics, volumes: readonly PersistentVolumeClaim[]): void => {
  const sizes = volumes.map(({ spec }) => amountOf(spec?.resources?.requests?.storage ?? '0') ?? 0);
  metrics.retainedVolumes.set(volumes.length);
  metrics.retainedBytes.set(sizes.reduce((all, size) => all + size, 0));
};

/** Tells how many keys of each queue wait, how long, and for which namespaces' passes. */
export const countWaiting = (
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

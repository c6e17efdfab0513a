/**
 * The controller's entry point: parses the flags, starts the informer caches, acquires the leader lease and runs the
 * work queues.
 */

import { randomInt } from 'node:crypto';
import { hostname } from 'node:os';
import { matchesGlob } from 'node:path';
import { pino } from 'pino';
import { toAnnotations } from '../api/event-details.ts';
import { API_VERSION } from '../api/names.ts';
import { present } from '../api/present.ts';
import release from '../package.json' with { type: 'json' };
import { askProgress } from './adapters/agent-progress.ts';
import { timesOf } from './adapters/calendar.ts';
import { createEtcdClients } from './adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from './adapters/etcd/health-probe.ts';
import { handshake } from './adapters/handshake.ts';
import { createEventRecorder } from './adapters/kube/events.ts';
import { kubeAccess } from './adapters/kube/kube-access.ts';
import { createKube } from './adapters/kube/kube-client.ts';
import { contendForLease } from './adapters/kube/leader-lease.ts';
import { createNamedSecrets } from './adapters/kube/named-secrets.ts';
import type { WatchCache } from './adapters/kube/watch-cache.ts';
import { tracingFromEnv } from './adapters/otel/tracing-from-env.ts';
import { peers } from './adapters/peers.ts';
import { systemClock } from './adapters/system-clock.ts';
import { readTlsSecret } from './adapters/tls-secret.ts';
import { createEtcdClientFactory } from './controllers/certificates/client-factory.ts';
import { createTurns } from './controllers/defragmentation/concurrency-limit.ts';
import { clusterBehind, enqueueOnChanges, type Queue } from './controllers/event-handlers.ts';
import { serveHealth, serveMetrics } from './controllers/manager/endpoints.ts';
import { readFlags } from './controllers/manager/flags.ts';
import { countClusters, countRetained, countWaiting, createMetrics } from './controllers/manager/metrics.ts';
import { ownImage } from './controllers/manager/own-image.ts';
import { createDataHashes } from './controllers/observe/data-hashes.ts';
import { createFreePages } from './controllers/observe/free-pages.ts';
import { keepCounting } from './controllers/policies/counting.ts';
import { createQueues, type ReconcileContext } from './controllers/queues.ts';
import { countEndings, createBackupMetrics, tellBackups } from './controllers/snapshots/backup-metrics.ts';
import { startWatches } from './controllers/watches.ts';
import { type KubeObject, resources } from './ports/kube.ts';

const options = readFlags();

const log = pino({
  level: options.logLevel,
  base: { app: 'etcd-operator-runtime' },
  timestamp: pino.stdTimeFunctions.isoTime,
});

// An unhandled rejection is a bug that may have dropped some work. Exit, so that the next process resumes from the
// state recorded in the statuses.
process.on('unhandledRejection', (error) => {
  log.fatal({ err: error }, 'unhandled rejection');
  process.exit(1);
});

const clock = systemClock;
const metrics = createMetrics();
const backupMetrics = createBackupMetrics(metrics.registry);
const access = await kubeAccess();
const kube = createKube({
  access,
  userAgent: 'etcd-operator-runtime',
  onRequest: ({ verb, resource, status, ms }) => {
    metrics.requests.inc({ verb, resource, code: status });
    if (verb !== 'watch') metrics.requestSeconds.observe({ verb }, ms / 1_000);
  },
  onWarning: (warning) => log.warn({ warning }, 'API server warning'),
});
const identity = process.env.POD_NAME ?? `${hostname()}-${process.pid}`;
const events = createEventRecorder({
  kube,
  component: 'etcd-operator-runtime',
  instance: identity,
  onDropped: () => metrics.eventsDropped.inc(),
});

const caches = startWatches({
  kube,
  namespace: options.namespace,
  onIncident: (incident) => {
    metrics.watchIncidents.inc({ resource: incident.resource, what: incident.what });
    if (incident.what === 'failed') {
      log.warn(
        { resource: incident.resource, reason: incident.fault.reason, message: incident.fault.message },
        'watch failed',
      );
    }
    if (incident.what === 'missed' || incident.what === 'listener-failed') log.error(incident, 'watch incident');
  },
});
const watches = Object.values(caches) as readonly Pick<
  WatchCache<KubeObject>,
  'resource' | 'hasSynced' | 'silentMs' | 'stuckMs' | 'stop' | 'synced'
>[];

/**
 * Startup does not wait for the EtcdCluster cache to sync. Crossplane provides that CRD, and members must still be
 * repaired if it is missing.
 */
const awaited = watches.filter(({ resource }) => resource !== resources.etcdclusters);

const tracing = await tracingFromEnv(process.env, {
  version: release.version,
  resource: {
    'service.name': 'etcd-operator-runtime',
    'service.instance.id': identity,
    'k8s.pod.name': identity,
    ...present({ 'k8s.namespace.name': access.namespace }),
  },
  onTrouble: (message) => log.warn({ message }, 'tracing'),
});
if (tracing !== undefined) log.info('tracing enabled');

const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789';
const etcd = createEtcdClients();
const agentImage =
  options.agentImage ?? (await ownImage(kube, { namespace: access.namespace, pod: process.env.POD_NAME }));
const secrets = createNamedSecrets({
  kube,
  onIncident: ({ what }) => metrics.watchIncidents.inc({ resource: 'secrets', what }),
});
const ctx: ReconcileContext = {
  kube,
  caches,
  etcd,
  probe: createEtcdHealthProbe(),
  handshake,
  peers,
  agentImage,
  installation: { etcdRepository: options.etcdRepository, nodeIdentity: options.nodeIdentity },
  secrets,
  clientFactory: createEtcdClientFactory({ secrets, etcd, read: readTlsSecret }),
  clock,
  log,
  announce: ({ kind, name, namespace, uid }, { type, reason, message, action, essential, details }) =>
    events.record(
      { apiVersion: API_VERSION, kind, metadata: { name, namespace, uid } },
      { type, reason, message, action, essential, annotations: toAnnotations(details) },
    ),
  drawToken: () => Array.from({ length: 5 }, () => alphabet[randomInt(alphabet.length)]).join(''),
  revisions: new Map(),
  lastSeen: new Map(),
  silent: new Map(),
  authAnswers: new Map(),
  deeperLooks: [createFreePages(clock.elapsed), createDataHashes(clock.elapsed)],
  deleted: new Set(),
  failedEarly: new WeakMap(),
  patience: { nodeMs: options.nodePatience * 1_000, memoryNodeMs: options.memoryNodePatience * 1_000 },
  apiServer: access.server.origin,
  tracing,
  askProgress,
  timesOf,
  takeDefragTurn: createTurns(Math.max(1, Math.floor(options.workers / 4))),
  onDefragEnd: (outcome, reason) => metrics.defrags.inc({ outcome, reason }),
  onRestoreEnd: (outcome, reason) => metrics.restores.inc({ outcome, reason }),
};

const queues = createQueues(ctx, metrics, options.workers);

let leading = false;
let stopping = false;
const STUCK_MS = 300_000;

const endpoints = {
  livez: () => {
    const dead = watches.find((cache) => cache.stuckMs() > STUCK_MS);
    return dead === undefined
      ? { ok: true, why: 'ok' }
      : {
          ok: false,
          why: `the ${dead.resource.plural} watch has made no progress for ${Math.round(dead.stuckMs() / 1_000)} s`,
        };
  },
  readyz: () => {
    const late = awaited.find((cache) => !cache.hasSynced());
    if (stopping) return { ok: false, why: 'stopping' };
    return late === undefined
      ? { ok: true, why: leading ? 'ok, leading' : 'ok, standing by' }
      : { ok: false, why: `the ${late.resource.plural} cache has not synced yet` };
  },
  metrics: async () => {
    metrics.leads.set(leading ? 1 : 0);
    for (const cache of watches) metrics.watchAge.set({ resource: cache.resource.plural }, cache.silentMs() / 1_000);
    countClusters(metrics, caches.quorums.list(), clock.now());
    countRetained(metrics, caches.retainedVolumes.list());
    tellBackups(backupMetrics, caches.schedules.list());
    metrics.certificateExpiry.reset();
    for (const { cluster, secret, notAfter } of ctx.clientFactory.expiries()) {
      metrics.certificateExpiry.set({ namespace: cluster.namespace, cluster: cluster.name, secret }, notAfter / 1_000);
    }
    countWaiting(metrics, queues);
    return { type: metrics.registry.contentType, text: await metrics.registry.metrics() };
  },
};

const health = await serveHealth(endpoints, options.healthAddress);
const metricsServer = await serveMetrics(endpoints, options.metricsAddress);

await Promise.all(awaited.map(({ synced }) => synced));
log.info({ quorums: caches.quorums.list().length, members: caches.members.list().length }, 'caches synced');

const lease = contendForLease({
  kube,
  namespace: options.leaseNamespace ?? access.namespace ?? 'default',
  name: options.leaseName,
  identity,
  onIncident: (incident) => log.info(incident, 'lease'),
});

const stop = async (why: string): Promise<void> => {
  if (stopping) return;
  stopping = true;
  log.info({ why }, 'stopping');
  await Promise.all(Object.values(queues).map((one) => one.stop()));
  await Promise.all([events.flush(), tracing?.close()]);
  await lease.release();
  await Promise.all([...watches.map((cache) => cache.stop()), secrets.stop()]);
  etcd.close();
  health.close();
  metricsServer.close();
  access.close();
  process.exit(why === 'lease lost' ? 1 : 0);
};
process.on('SIGTERM', () => void stop('SIGTERM'));
process.on('SIGINT', () => void stop('SIGINT'));

await lease.acquired;
lease.signal.addEventListener('abort', () => void stop('lease lost'));
leading = true;

const enqueue = (queue: Queue, key: string): void => {
  const cluster = clusterBehind(queue, key, caches);
  if (cluster === undefined || matchesGlob(cluster, options.clusters)) queues[queue].enqueue(key);
};
caches.snapshots.onChange((_, before, after) => countEndings(backupMetrics, before, after));
secrets.onChange((cluster) => enqueue('clusters', cluster));
enqueueOnChanges(caches, enqueue);
void keepCounting({ kube, clock, log, metrics }, lease.signal);

/**
 * The controller's entry point: parses the flags, starts the informer caches, acquires the leader lease and runs the
 * work queues.
 */

import { randomBytes, randomInt } from 'node:crypto';
import { hostname } from 'node:os';
import { matchesGlob } from 'node:path';
import { pino } from 'pino';
import { toAnnotations } from '../api/event-details.ts';
import { API_VERSION } from '../api/names.ts';
import { omitUndefined } from '../api/omit-undefined.ts';
import release from '../package.json' with { type: 'json' };
import { fetchArchiverReport, fetchProgress } from './adapters/agent-progress.ts';
import { computeScheduleTimes } from './adapters/calendar.ts';
import { createEtcdClients } from './adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from './adapters/etcd/health-probe.ts';
import { handshake } from './adapters/handshake.ts';
import { createEventRecorder } from './adapters/kube/events.ts';
import { kubeAccess } from './adapters/kube/kube-access.ts';
import { createKube } from './adapters/kube/kube-client.ts';
import { contendForLease } from './adapters/kube/leader-lease.ts';
import { createNamedSecrets } from './adapters/kube/named-secrets.ts';
import type { WatchCache } from './adapters/kube/watch-cache.ts';
import type { WatchIncident } from './adapters/kube/watch-loop.ts';
import { tracingFromEnv } from './adapters/otel/tracing-from-env.ts';
import { peers } from './adapters/peers.ts';
import { systemClock } from './adapters/system-clock.ts';
import { readTlsSecret } from './adapters/tls-secret.ts';
import { createEtcdClientFactory } from './controllers/certificates/client-factory.ts';
import { createConcurrencyLimit } from './controllers/defragmentation/concurrency-limit.ts';
import { clusterKeyForRequest, enqueueOnChanges, type Queue } from './controllers/event-handlers.ts';
import { serveHealth, serveMetrics } from './controllers/manager/endpoints.ts';
import { readFlags, storeProxyOf } from './controllers/manager/flags.ts';
import {
  createMetrics,
  updateClusterMetrics,
  updateQueueMetrics,
  updateRetainedVolumeMetrics,
  updateUserMetrics,
} from './controllers/manager/metrics.ts';
import { readOwnImage } from './controllers/manager/own-image.ts';
import { withPlatformIDs } from './controllers/manager/platform-ids.ts';
import { createDataHashProbe } from './controllers/observe/data-hashes.ts';
import { createFreePagesProbe } from './controllers/observe/free-pages.ts';
import { runPolicyCounter } from './controllers/policies/counting.ts';
import { createQueues, type ReconcileContext } from './controllers/queues.ts';
import { registerArchiveMetrics } from './controllers/snapshots/archive-metrics.ts';
import { countCompletions, createBackupMetrics, updateBackupMetrics } from './controllers/snapshots/backup-metrics.ts';
import { createUserCertificates } from './controllers/users/certificates.ts';
import { clusterOfSubscriber } from './controllers/users/users.ts';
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
        { resource: incident.resource, reason: incident.error.reason, message: incident.error.message },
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
const requiredCaches = watches.filter(({ resource }) => resource !== resources.etcdclusters);

const tracing = await tracingFromEnv(process.env, {
  version: release.version,
  resource: {
    'service.name': 'etcd-operator-runtime',
    'service.instance.id': identity,
    'k8s.pod.name': identity,
    ...omitUndefined({ 'k8s.namespace.name': access.namespace }),
  },
  onError: (message) => log.warn({ message }, 'tracing'),
});
if (tracing !== undefined) log.info('tracing enabled');

const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789';
const etcd = createEtcdClients();
const agentImage =
  options.agentImage ?? (await readOwnImage(kube, { namespace: access.namespace, pod: process.env.POD_NAME }));
const onIncident = ({ resource, what }: WatchIncident): void => metrics.watchIncidents.inc({ resource, what });
const secrets = createNamedSecrets({ kube, onIncident });
const userSecrets = createNamedSecrets({ kube, onIncident });
const userCertificates = createUserCertificates({ kube, clock, onIncident });
const ctx: ReconcileContext = {
  kube: options.platformUserIds ? withPlatformIDs(kube) : kube,
  caches,
  etcd,
  probe: createEtcdHealthProbe(),
  handshake,
  peers,
  agentImage,
  installation: {
    etcdRepository: options.etcdRepository,
    nodeIdentity: options.nodeIdentity,
    storeProxy: storeProxyOf(options),
  },
  secrets,
  userSecrets,
  userCertificates,
  observeUserSecrets: userCertificates.observe,
  generatePassword: () => randomBytes(20).toString('hex'),
  watchedNamespace: options.namespace,
  clientFactory: createEtcdClientFactory({ secrets, etcd, read: readTlsSecret }),
  clock,
  log,
  recordEvent: ({ kind, name, namespace, uid }, { type, reason, message, action, essential, details }) =>
    events.record(
      { apiVersion: API_VERSION, kind, metadata: { name, namespace, uid } },
      { type, reason, message, action, essential, annotations: toAnnotations(details) },
    ),
  generateToken: () => Array.from({ length: 5 }, () => alphabet[randomInt(alphabet.length)]).join(''),
  revisions: new Map(),
  lastSeen: new Map(),
  histories: new Map(),
  unresponsive: new Map(),
  authStatusCache: new Map(),
  alarmProbes: [createFreePagesProbe(clock.elapsed), createDataHashProbe(clock.elapsed)],
  deleted: new Set(),
  earlyVolumeFailedAt: new WeakMap(),
  nodeTimeouts: { nodeMs: options.nodePatience * 1_000, memoryNodeMs: options.memoryNodePatience * 1_000 },
  apiServer: access.server.origin,
  tracing,
  askProgress: fetchProgress,
  askArchiver: fetchArchiverReport,
  archives: new Map(),
  timesOf: computeScheduleTimes,
  acquireDefragPermit: createConcurrencyLimit(Math.max(1, Math.floor(options.workers / 4))),
  onDefragEnd: (outcome, reason) => metrics.defrags.inc({ outcome, reason }),
  onRestoreEnd: (outcome, reason) => metrics.restores.inc({ outcome, reason }),
};

registerArchiveMetrics(metrics.registry, ctx.archives);
const queues = createQueues(ctx, metrics, options.workers);

let leading = false;
let stopping = false;
const STUCK_MS = 300_000;

const endpoints = {
  livez: () => {
    const stuck = watches.find((cache) => cache.stuckMs() > STUCK_MS);
    return stuck === undefined
      ? { ok: true, why: 'ok' }
      : {
          ok: false,
          why: `the ${stuck.resource.plural} watch has made no progress for ${Math.round(stuck.stuckMs() / 1_000)} s`,
        };
  },
  readyz: () => {
    const unsynced = requiredCaches.find((cache) => !cache.hasSynced());
    if (stopping) return { ok: false, why: 'stopping' };
    return unsynced === undefined
      ? { ok: true, why: leading ? 'ok, leading' : 'ok, standing by' }
      : { ok: false, why: `the ${unsynced.resource.plural} cache has not synced yet` };
  },
  metrics: async () => {
    metrics.leads.set(leading ? 1 : 0);
    for (const cache of watches) metrics.watchAge.set({ resource: cache.resource.plural }, cache.silentMs() / 1_000);
    updateClusterMetrics(metrics, caches.quorums.list(), clock.now());
    updateRetainedVolumeMetrics(metrics, caches.retainedVolumes.list());
    updateUserMetrics(metrics, caches.users.list());
    updateBackupMetrics(backupMetrics, caches.schedules.list());
    metrics.certificateExpiry.reset();
    for (const { cluster, secret, notAfter } of ctx.clientFactory.expiries()) {
      metrics.certificateExpiry.set({ namespace: cluster.namespace, cluster: cluster.name, secret }, notAfter / 1_000);
    }
    updateQueueMetrics(metrics, queues);
    return { type: metrics.registry.contentType, text: await metrics.registry.metrics() };
  },
};

const health = await serveHealth(endpoints, options.healthAddress);
const metricsServer = await serveMetrics(endpoints, options.metricsAddress);

await Promise.all(requiredCaches.map(({ synced }) => synced));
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
  await Promise.all([
    ...watches.map((cache) => cache.stop()),
    secrets.stop(),
    userSecrets.stop(),
    userCertificates.stop(),
  ]);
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
  const cluster = clusterKeyForRequest(queue, key, caches);
  if (cluster === undefined || matchesGlob(cluster, options.clusters)) queues[queue].enqueue(key);
};
caches.snapshots.onChange((_, before, after) => countCompletions(backupMetrics, before, after));
secrets.onChange((cluster) => {
  enqueue('clusters', cluster);
  enqueue('users', cluster);
});
userSecrets.onChange((subscriber) => enqueue('users', clusterOfSubscriber(subscriber)));
userCertificates.onChange((cluster) => enqueue('users', cluster));
enqueueOnChanges(caches, enqueue);
void runPolicyCounter({ kube, clock, log, metrics }, lease.signal);

/** Creates the adapters and the in-memory state that the reconcilers depend on. */

import { randomBytes, randomInt } from 'node:crypto';
import { toAnnotations } from '../api/event-details.ts';
import { API_VERSION } from '../api/names.ts';
import { omitUndefined } from '../api/util/omit-undefined.ts';
import release from '../package.json' with { type: 'json' };
import { fetchArchiverReport, fetchProgress } from './adapters/agent-progress.ts';
import { computeScheduleTimes } from './adapters/calendar.ts';
import { createEtcdClients } from './adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from './adapters/etcd/health-probe.ts';
import { handshake } from './adapters/handshake.ts';
import { createEventRecorder } from './adapters/kube/events.ts';
import type { KubeAccess } from './adapters/kube/kube-access.ts';
import { createNamedSecrets } from './adapters/kube/named-secrets.ts';
import type { WatchIncident } from './adapters/kube/watch-loop.ts';
import { tracingFromEnv } from './adapters/otel/tracing-from-env.ts';
import { peers } from './adapters/peers.ts';
import { readClusterDomain } from './adapters/resolv-conf.ts';
import { systemClock } from './adapters/system-clock.ts';
import { readTlsSecret } from './adapters/tls-secret.ts';
import { type ArchiveMemory, isTakingBase } from './controllers/archiver/archives.ts';
import { createEtcdClientFactory } from './controllers/certificates/client-factory.ts';
import type { Log } from './controllers/context.ts';
import { createConcurrencyLimit } from './controllers/defragmentation/concurrency-limit.ts';
import { createFreePagesProbe } from './controllers/defragmentation/free-pages.ts';
import { createDataHashProbe } from './controllers/hash-check/data-hashes.ts';
import { createHashCheck } from './controllers/hash-check/hash-check.ts';
import { registerAgreementGauge, registerHashCounter } from './controllers/hash-check/metrics.ts';
import type { Flags } from './controllers/manager/flags.ts';
import { storeProxyOf } from './controllers/manager/flags.ts';
import type { Metrics } from './controllers/manager/metrics.ts';
import { readOwnImage } from './controllers/manager/own-image.ts';
import { withPlatformIDs } from './controllers/manager/platform-ids.ts';
import { createProcessState } from './controllers/process-state.ts';
import type { ReconcileContext } from './controllers/queues.ts';
import { createRolloutLimit } from './controllers/rollout-limit.ts';
import { createUserCertificates } from './controllers/users/certificates.ts';
import type { Watches } from './controllers/watches.ts';
import type { Kube } from './ports/kube.ts';

/** What a process has before it holds a Lease. */
export type Process = {
  readonly options: Flags;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly access: KubeAccess;
  readonly kube: Kube;
  /** The Pod's name. */
  readonly identity: string;
  readonly leads: () => boolean;
};

export const createDependencies = async (
  { options, log, metrics, access, kube, identity, leads }: Process,
  caches: Watches,
) => {
  const clock = systemClock;
  const events = createEventRecorder({
    kube,
    component: 'etcd-operator-runtime',
    instance: identity,
    onDropped: () => metrics.eventsDropped.inc(),
  });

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
  if (tracing !== undefined) log.info({}, 'tracing enabled');

  const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789';
  const etcd = createEtcdClients();
  const agentImage =
    options.agentImage ?? (await readOwnImage(kube, clock, { namespace: access.namespace, pod: process.env.POD_NAME }));
  const onIncident = ({ resource, what }: WatchIncident): void => metrics.watchIncidents.inc({ resource, what });
  const secrets = createNamedSecrets({ kube, onIncident });
  const userSecrets = createNamedSecrets({ kube, onIncident });
  const storeSecrets = createNamedSecrets({ kube, onIncident });
  const keySecrets = createNamedSecrets({ kube, onIncident });
  const userCertificates = createUserCertificates({ kube, clock, onIncident });
  const archives = new Map<string, ArchiveMemory>();
  const hashCheck = createHashCheck(clock.elapsed, {
    checkMs: options.hashCheckInterval * 1_000,
    scanMs: options.hashScanInterval * 1_000,
    onResult: registerHashCounter(metrics.registry),
  });
  registerAgreementGauge(metrics.registry, hashCheck, caches.quorums);
  const ctx: ReconcileContext = {
    kube: options.platformUserIds ? withPlatformIDs(kube) : kube,
    leads,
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
    storeSecrets,
    keySecrets,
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
    state: createProcessState(),
    alarmProbes: [createFreePagesProbe(clock.elapsed), createDataHashProbe(clock.elapsed)],
    hashCheck,
    timeouts: {
      nodeMs: options.nodePatience * 1_000,
      memoryNodeMs: options.memoryNodePatience * 1_000,
      soakMs: options.testSoakMs,
    },
    clusterDomain: readClusterDomain(),
    apiServer: access.server.origin,
    tracing,
    askProgress: fetchProgress,
    askArchiver: fetchArchiverReport,
    archives,
    isTakingBase: (cluster) => isTakingBase({ caches, archives }, cluster),
    timesOf: computeScheduleTimes,
    acquireDefragPermit: createConcurrencyLimit(Math.max(1, Math.floor(options.workers / 4))),
    limitRollouts:
      options.maxRollouts === undefined ? undefined : createRolloutLimit(kube, caches.quorums, options.maxRollouts),
    onDefragEnd: (outcome, reason) => metrics.defrags.inc({ outcome, reason }),
    onRestoreEnd: (outcome, reason) => metrics.restores.inc({ outcome, reason }),
  };

  const close = async (): Promise<void> => {
    const stopped = [secrets, userSecrets, storeSecrets, keySecrets, userCertificates].map((watches) => watches.stop());
    await Promise.all([events.flush(), tracing?.close(), ...stopped]);
    etcd.close();
  };
  return { ctx, secrets, userSecrets, storeSecrets, keySecrets, userCertificates, close };
};

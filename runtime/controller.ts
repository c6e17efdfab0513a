import { matchesGlob } from 'node:path';
import { type Shard, shardOf } from '../api/shards.ts';
import type { WatchCache } from './adapters/kube/watch-cache.ts';
import type { WatchIncident } from './adapters/kube/watch-loop.ts';
import { registerArchiveMetrics } from './controllers/archiver/metrics.ts';
import { parseClusterKey } from './controllers/context.ts';
import { clusterKeyForRequest, clustersWithPodOn, enqueueOnChanges, type Queue } from './controllers/event-handlers.ts';
import { registerFleetMetrics } from './controllers/manager/fleet-metrics.ts';
import {
  updateClusterMetrics,
  updateQueueMetrics,
  updateRetainedVolumeMetrics,
  updateUserMetrics,
} from './controllers/manager/metrics.ts';
import { runPolicyCounter } from './controllers/policies/counting.ts';
import { runPolicyWaves } from './controllers/policies/waves.ts';
import { createQueues } from './controllers/queues.ts';
import { countCompletions, createBackupMetrics, updateBackupMetrics } from './controllers/snapshots/backup-metrics.ts';
import { clusterOfSubscriber } from './controllers/users/users.ts';
import { startWatches } from './controllers/watches.ts';
import { createDependencies, type Process } from './dependencies.ts';
import type { KubeObject } from './ports/kube.ts';

export type Controller = {
  readonly synced: Promise<unknown>;
  /** Why the controller is not ready, if it is not. */
  unready(): string | undefined;
  /** Why the process must be restarted, if it must. */
  stuck(): string | undefined;
  updateMetrics(): void;
  /** Starts to reconcile. Call it once, while holding the Lease. */
  lead(): void;
  /** Resolves when no reconcile is running any more. */
  stop(): Promise<void>;
};

const STUCK_MS = 300_000;

const reportIncident = ({ metrics, log }: Process, incident: WatchIncident): void => {
  metrics.watchIncidents.inc({ resource: incident.resource, what: incident.what });
  if (incident.what === 'failed') {
    log.warn(
      { resource: incident.resource, reason: incident.error.reason, message: incident.error.message },
      'watch failed',
    );
  }
  if (incident.what === 'missed' || incident.what === 'listener-failed') log.error(incident, 'watch incident');
};

export const startController = async (own: Process, shard: Shard): Promise<Controller> => {
  const { options, log, metrics, kube } = own;
  const inShard = (namespace: string): boolean => shardOf(namespace, shard.count) === shard.index;
  const caches = startWatches({
    kube,
    namespace: options.namespace,
    inShard,
    onIncident: (incident) => reportIncident(own, incident),
  });
  const watches = Object.values(caches) as readonly Pick<
    WatchCache<KubeObject>,
    'resource' | 'hasSynced' | 'silentMs' | 'stuckMs' | 'synced'
  >[];

  // Members must still be repaired if these CRDs are missing. Crossplane provides the first.
  const requiredCaches = watches.filter((cache) => cache !== caches.etcdClusters && cache !== caches.policies);

  const { ctx, secrets, userSecrets, storeSecrets, keySecrets, userCertificates, close } = await createDependencies(
    own,
    caches,
  );
  const { clock } = ctx;
  const backupMetrics = createBackupMetrics(metrics.registry);
  registerArchiveMetrics(metrics.registry, ctx.archives);
  registerFleetMetrics(metrics.registry, caches);
  const queues = createQueues(ctx, metrics, options.workers);
  const stopping = new AbortController();

  // matchesGlob compiles its pattern at every call.
  const isManaged = (cluster: string): boolean => options.clusters === '*/*' || matchesGlob(cluster, options.clusters);
  const enqueue = (queue: Queue, key: string): void => {
    const { namespace } = parseClusterKey(key);
    if (!inShard(namespace)) return;
    ctx.state.unchanged.clear(namespace);
    const cluster = clusterKeyForRequest(queue, key, caches);
    if (cluster === undefined || isManaged(cluster)) queues[queue].enqueue(key);
  };

  return {
    synced: Promise.all(requiredCaches.map(({ synced }) => synced)).then(() =>
      log.info({ quorums: caches.quorums.list().length, members: caches.members.list().length }, 'caches synced'),
    ),
    unready: () => {
      const cache = requiredCaches.find(({ hasSynced }) => !hasSynced());
      return cache && `the ${cache.resource.plural} cache has not synced yet`;
    },
    stuck: () => {
      const cache = watches.find(({ stuckMs }) => stuckMs() > STUCK_MS);
      return (
        cache && `the ${cache.resource.plural} watch has made no progress for ${Math.round(cache.stuckMs() / 1_000)} s`
      );
    },
    updateMetrics: () => {
      for (const cache of watches) metrics.watchAge.set({ resource: cache.resource.plural }, cache.silentMs() / 1_000);
      updateClusterMetrics(metrics, caches.quorums.list(), clock.now());
      updateRetainedVolumeMetrics(metrics, caches.retainedVolumes.list());
      updateUserMetrics(metrics, caches.users.list());
      updateBackupMetrics(backupMetrics, caches.schedules.list());
      metrics.certificateExpiry.reset();
      for (const { cluster, secret, notAfter } of ctx.clientFactory.expiries()) {
        metrics.certificateExpiry.set(
          { namespace: cluster.namespace, cluster: cluster.name, secret },
          notAfter / 1_000,
        );
      }
      updateQueueMetrics(metrics, queues);
    },
    lead: () => {
      log.info({ shard: shard.index, shards: shard.count }, 'leading');
      caches.snapshots.onChange((_, before, after) => countCompletions(backupMetrics, before, after));
      secrets.onChange((cluster) => {
        enqueue('clusters', cluster);
        enqueue('users', cluster);
      });
      userSecrets.onChange((subscriber) => enqueue('users', clusterOfSubscriber(subscriber)));
      storeSecrets.onChange((cluster) => enqueue('claims', cluster));
      keySecrets.onChange((schedule) => enqueue('schedules', schedule));
      userCertificates.onChange((cluster) => enqueue('users', cluster));
      // A budget of any name may select the members, which their next poll reports.
      caches.budgets.onChange((_, before, after) =>
        ctx.state.unchanged.clear((after ?? before)?.metadata.namespace ?? ''),
      );
      ctx.state.nodeContacts.onFailure((node) => {
        for (const cluster of clustersWithPodOn(node, caches)) enqueue('clusters', cluster);
      });
      enqueueOnChanges(caches, enqueue);
      if (shard.index > 0) return;
      void runPolicyCounter({ kube, caches, clock, log, metrics }, stopping.signal);
      void runPolicyWaves({ kube, caches, clock, log, isManaged }, stopping.signal);
    },
    stop: async () => {
      stopping.abort();
      await Promise.all(Object.values(queues).map((queue) => queue.stop()));
      await close();
    },
  };
};

import type { Secret } from 'kubernetes-types/core/v1.js';
import { type Clock, sleep } from '../../ports/clock.ts';
import { type Kube, resources } from '../../ports/kube.ts';
import type { NamedSecrets, SecretView } from '../../ports/secrets.ts';
import { systemClock } from '../system-clock.ts';
import { startWatchCache, type WatchCache } from './watch-cache.ts';
import type { WatchIncident } from './watch-loop.ts';

/**
 * How long a reconcile waits for the initial sync. Without its Secrets, the controller would report a healthy cluster
 * as unreachable, and a new leader reads thousands of them at once.
 */
const INITIAL_SYNC_MS = 10_000;

/** There are about ten of these watches for each cluster with TLS, so they are renewed and verified rarely. */
const TIMINGS = { lifeSeconds: [1_800, 3_600], relistMs: 3_600_000 } as const;

export type NamedSecretsOptions = {
  readonly kube: Kube;
  readonly clock?: Clock | undefined;
  readonly random?: (() => number) | undefined;
  readonly onIncident?: ((incident: WatchIncident) => void) | undefined;
};

type WatchedSecret = {
  readonly cache: WatchCache<Secret>;
  readonly clusters: Set<string>;
  /** Resolves when the first list has succeeded or failed. */
  readonly attempted: Promise<unknown>;
  /** The last error, cleared by the next successful response. */
  lastError: string | undefined;
};

/**
 * Watches each Secret that a cluster references, by name. Watching all Secrets would require permission to read every
 * Secret and would load every password in the Kubernetes cluster into this process.
 */
export const createNamedSecrets = (options: NamedSecretsOptions): NamedSecrets => {
  const clock = options.clock ?? systemClock;
  const watches = new Map<string, WatchedSecret>();
  const referencesByCluster = new Map<string, ReadonlySet<string>>();
  const listeners = new Set<(cluster: string) => void>();
  const pendingStops = new Set<Promise<void>>();

  const notify = (clusters: ReadonlySet<string>): void => {
    for (const cluster of clusters) for (const listener of listeners) listener(cluster);
  };

  const startWatch = (namespace: string, name: string): WatchedSecret => {
    const clusters = new Set<string>();
    const failed = Promise.withResolvers<void>();
    const cache = startWatchCache<Secret>({
      kube: options.kube,
      resource: resources.secrets,
      namespace,
      fieldSelector: `metadata.name=${name}`,
      sharesConnection: true,
      timings: TIMINGS,
      clock: options.clock,
      random: options.random,
      onIncident: (incident) => {
        const before = own.lastError;
        if (incident.what === 'failed') {
          own.lastError = incident.error.message;
          failed.resolve();
        }
        if (incident.what === 'listed' || incident.what === 'connected') own.lastError = undefined;
        // The initial sync failed or is late, and a reconcile may have proceeded without it, so enqueue another.
        if (!cache.hasSynced() && own.lastError !== before) notify(clusters);
        options.onIncident?.(incident);
      },
    });
    cache.onChange(() => notify(clusters));
    const synced = cache.synced.then(
      () => notify(clusters),
      () => undefined,
    );
    const own: WatchedSecret = {
      cache,
      clusters,
      attempted: Promise.race([synced, failed.promise]),
      lastError: undefined,
    };
    return own;
  };

  const release = (key: string, cluster: string): void => {
    const own = watches.get(key);
    own?.clusters.delete(cluster);
    if (own === undefined || own.clusters.size > 0) return;
    watches.delete(key);
    const pendingStop = own.cache.stop().finally(() => pendingStops.delete(pendingStop));
    pendingStops.add(pendingStop);
  };

  const view = ({ cache, lastError }: WatchedSecret, namespace: string, name: string): SecretView => {
    if (!cache.hasSynced()) return { is: 'unread', why: lastError ?? 'the API server has not responded yet' };
    const secret = cache.get(namespace, name);
    return secret === undefined ? { is: 'absent' } : { is: 'there', secret };
  };

  const set = (cluster: string, keys: ReadonlySet<string>): void => {
    for (const key of referencesByCluster.get(cluster) ?? []) if (!keys.has(key)) release(key, cluster);
    if (keys.size === 0) referencesByCluster.delete(cluster);
    else referencesByCluster.set(cluster, keys);
  };

  return {
    follow: async (cluster, namespace, names) => {
      const own = new Map(
        names.map((name) => {
          const key = `${namespace}/${name}`;
          const present = watches.get(key) ?? startWatch(namespace, name);
          watches.set(key, present);
          present.clusters.add(cluster);
          return [name, present] as const;
        }),
      );
      set(cluster, new Set(names.map((name) => `${namespace}/${name}`)));
      const late = [...own.values()].filter(({ cache, lastError }) => !cache.hasSynced() && lastError === undefined);
      if (late.length > 0) {
        const cancelWait = new AbortController();
        const first = Promise.all(late.map(({ attempted }) => attempted));
        await Promise.race([first, sleep(clock, INITIAL_SYNC_MS, cancelWait.signal)]);
        cancelWait.abort();
      }
      return new Map([...own].map(([name, watched]) => [name, view(watched, namespace, name)]));
    },
    get: (namespace, name) => {
      const own = watches.get(`${namespace}/${name}`);
      return own === undefined
        ? { is: 'unread', why: 'the operator does not watch this Secret' }
        : view(own, namespace, name);
    },
    keep: (secret) => watches.get(`${secret.metadata.namespace}/${secret.metadata.name}`)?.cache.observe(secret),
    forget: (cluster) => set(cluster, new Set()),
    onChange: (listener) => listeners.add(listener),
    stop: async () => {
      for (const cluster of [...referencesByCluster.keys()]) set(cluster, new Set());
      await Promise.all(pendingStops);
    },
  };
};

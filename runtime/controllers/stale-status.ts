/** Keeps the health in an EtcdCluster's status true while Crossplane does not update it. */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { isCorrected, statusCorrection } from '../core/report/stale-status.ts';
import { isKubeError, resources } from '../ports/kube.ts';
import {
  type Cache,
  type Caches,
  type ClusterName,
  type ControllerContext,
  clusterKey,
  FIELD_MANAGER,
} from './context.ts';

export type StaleStatusContext = Pick<ControllerContext, 'kube' | 'clock' | 'log'> & {
  readonly caches: {
    readonly etcdClusters: Pick<Cache<EtcdCluster>, 'get' | 'observe'>;
    readonly quorums: Pick<Caches['quorums'], 'get'>;
  };
};

/** Twice the interval at which Crossplane polls while its circuit breaker is open. */
const GRACE_MS = 10_000;
const CONFLICT_RETRY_MS = 1_000;

/** The returned function reconciles one EtcdCluster and resolves with the requeue delay, if there is one. */
export const createStatusCorrector = ({ kube, caches, clock, log }: StaleStatusContext) => {
  /** Since when each cluster has shown the same wrong health. */
  const wrong = new Map<string, { readonly health: string; readonly since: number }>();

  return async ({ namespace, name }: ClusterName, signal: AbortSignal): Promise<number | undefined> => {
    const key = clusterKey({ namespace, name });
    const { metadata, status: shown = {} } = caches.etcdClusters.get(namespace, name) ?? {};
    const quorum = caches.quorums.get(namespace, name);
    const isOwn = quorum?.metadata.ownerReferences?.some(({ uid }) => uid === metadata?.uid) === true;
    const status = isOwn ? statusCorrection(shown, quorum.status ?? {}, clock.now()) : undefined;
    if (status === undefined || metadata === undefined || metadata.deletionTimestamp !== undefined) {
      wrong.delete(key);
      return undefined;
    }
    const health = `${shown.phase} ${shown.members} ${shown.leader}`;
    const before = wrong.get(key);
    const since = before?.health === health ? before.since : clock.elapsed();
    wrong.set(key, { health, since });
    const waitMs = since + GRACE_MS - clock.elapsed();
    if (waitMs > 0 && !isCorrected(shown)) return waitMs;
    try {
      const { uid, resourceVersion } = metadata;
      caches.etcdClusters.observe(
        await kube.mergePatch(
          { resource: resources.etcdclusters, namespace, name },
          { metadata: { uid, resourceVersion }, status },
          { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
        ),
      );
    } catch (error) {
      if (isKubeError(error, 'Conflict', 'NotFound')) return CONFLICT_RETRY_MS;
      throw error;
    }
    if (!isCorrected(shown)) log.warn({ cluster: key }, 'corrected a status that Crossplane has not updated');
    wrong.delete(key);
    return undefined;
  };
};

/** Keeps the copy of the store's Secrets for a cluster whose deletion needs a last snapshot. */
import { secondScheduleName } from '../../../api/backup/second.ts';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotSpec } from '../../../api/generated/etcdsnapshot.gen.ts';
import { IN_USE_TYPE, inUseSecretName, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import {
  copiedData,
  neededEntries,
  type SecretData,
  type SecretEntry,
  type StoreSecretsCopy,
} from '../../core/snapshots/store-secrets.ts';
import { readLocation, storeAccess } from '../../core/store/stores.ts';
import { isRejection, type Stored } from '../../ports/kube.ts';
import type { NamedSecrets } from '../../ports/secrets.ts';
import { writeInUseSecret } from '../certificates/in-use-secrets.ts';
import { type Cache, type ClusterName, clusterKey } from '../context.ts';
import { isControlledBy, type SnapshotContext } from './snapshot-jobs.ts';

export type LastSnapshotContext = SnapshotContext & {
  readonly caches: { readonly etcdClusters: Pick<Cache<EtcdCluster>, 'get' | 'observe'> };
  readonly storeSecrets: Pick<NamedSecrets, 'follow' | 'get' | 'keep' | 'forget'>;
};

/** Reads the schedule instead of the spec, because a policy may have supplied the destination. */
export const lastSnapshotDestination = (
  { caches }: LastSnapshotContext,
  { metadata: { namespace = '', name, uid } }: Stored<EtcdCluster>,
): EtcdSnapshotSpec['destination'] | undefined =>
  caches.schedules
    .byIndex(clusterKey({ namespace, name }))
    .find(
      (schedule) => schedule.metadata.name !== secondScheduleName(name) && isControlledBy(schedule, 'EtcdCluster', uid),
    )?.spec.destination;

const entriesToCopy = (ctx: LastSnapshotContext, etcdCluster: Stored<EtcdCluster>): readonly SecretEntry[] => {
  const location = readLocation(lastSnapshotDestination(ctx, etcdCluster) ?? {});
  return location.kind === 'unclear' ? [] : neededEntries(storeAccess(location, false, ctx.installation));
};

/**
 * Updates the copy and returns it. Without one, for example if a quota rejects it, the last snapshot reads the originals.
 * A copy that is no longer needed is emptied, because the controller may not delete Secrets.
 */
export const syncStoreSecrets = async (
  ctx: LastSnapshotContext,
  cluster: ClusterName,
  signal: AbortSignal,
): Promise<StoreSecretsCopy | 'rejected' | undefined> => {
  const { caches, kube, storeSecrets: secrets } = ctx;
  const [key, { namespace }] = [clusterKey(cluster), cluster];
  const etcdCluster = caches.etcdClusters.get(namespace, cluster.name);
  if (etcdCluster?.metadata.finalizers?.includes(LAST_SNAPSHOT_FINALIZER) !== true) {
    secrets.forget(key);
    return undefined;
  }
  const quorumUID = caches.quorums.get(namespace, cluster.name)?.metadata.uid;
  if (caches.members.byIndex(key).length === 0 || quorumUID === undefined) return undefined;

  const needed = entriesToCopy(ctx, etcdCluster);
  const name = inUseSecretName(cluster.name, 'store');
  const views = await secrets.follow(key, namespace, [name, ...new Set(needed.map(({ secret }) => secret))]);
  const view = views.get(name);
  if (view === undefined || view.is === 'unread') return undefined;
  const present = view.is === 'there' && view.secret.type === IN_USE_TYPE ? view.secret : undefined;
  const originals = new Map<string, SecretData>();
  for (const [secret, view] of views) if (view.is === 'there') originals.set(secret, view.secret.data ?? {});
  const data = copiedData(needed, originals, present?.data ?? {});

  const quorum = { uid: quorumUID, controllerUID: etcdCluster.metadata.uid };
  const isOwned = (uid: string): boolean =>
    present?.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? true;
  if (equalJson(data, present?.data ?? {}) && Object.values(quorum).every(isOwned)) return { name, data };
  try {
    const observed = { namespace, cluster: cluster.name, quorum };
    await writeInUseSecret({ ctx: { kube, secrets }, observed, signal }, { purpose: 'store', data });
    return { name, data };
  } catch (error) {
    if (!isRejection(error)) throw error;
    ctx.log.warn({ cluster: key, message: error.message }, 'cannot copy the Secrets for the last snapshot');
    return 'rejected';
  }
};

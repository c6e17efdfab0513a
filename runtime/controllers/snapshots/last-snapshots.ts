/** Reconciles EtcdClusters to ensure that a cluster's data is not deleted before a last snapshot is stored. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LABELS, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { canBlockWrites } from '../../core/cluster/alarms.ts';
import { keepsUnsavedData } from '../../core/cluster/volume-retention.ts';
import {
  type LastSnapshotDecision,
  type LastSnapshotObserved,
  type LastSnapshotStep,
  lastSnapshotName,
  planAfterRejection,
  planLastSnapshot,
} from '../../core/snapshots/last-snapshot.ts';
import type { ObservedCluster } from '../../core/snapshots/snapshot-plan.ts';
import { findOwnArchive, isArchiving } from '../../core/store/sources.ts';
import { isKubeError, isRejection, resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';
import { isTerminating } from '../observe/etcd-cluster.ts';
import { CONFLICT_RETRY_MS, snapshotKind, tryWrite } from './snapshot-jobs.ts';
import { observedCluster } from './snapshots.ts';
import { type LastSnapshotContext, lastSnapshotDestination, syncStoreSecrets } from './store-secrets.ts';

const REJECTED_COPY_RETRY_MS = 300_000;

const deletionPolicy = (
  { metadata }: Stored<EtcdCluster>,
  members: readonly Stored<EtcdMember>[],
): LastSnapshotObserved['deletion'] => {
  if (metadata.deletionTimestamp === undefined) return undefined;
  // Kubernetes records the propagation policy in these finalizers, but removes `orphan` once the EtcdCluster has no
  // dependents left.
  const isOrphaned = ({ metadata: { ownerReferences = [] } }: Stored<EtcdMember>): boolean =>
    !ownerReferences.some(({ controller }) => controller === true);
  if (metadata.finalizers?.includes('orphan') === true || members.some(isOrphaned)) return 'orphan';
  // The admission policy etcd-operator-last-snapshot keeps the members, which makes this a background deletion.
  const areKept = members.length > 0 && members.every((member) => member.metadata.deletionTimestamp === undefined);
  return metadata.finalizers?.includes('foregroundDeletion') === true && !areKept ? 'foreground' : 'background';
};

const stateOf = (cluster: ObservedCluster | undefined): LastSnapshotObserved['members'] => {
  if (cluster === undefined) return 'formed';
  if (cluster.paused) return 'paused';
  return cluster.clusterID === undefined ? 'unformed' : 'formed';
};

const observeClosing = (
  { caches }: LastSnapshotContext,
  cluster: ClusterName,
): Pick<LastSnapshotObserved, 'block' | 'openArchive'> => {
  const quorum = caches.quorums.get(cluster.namespace, cluster.name);
  if (quorum === undefined || quorum.spec.suspend === true) return { block: undefined };
  const { clusterID, version, writesBlockedAt } = quorum.status ?? {};
  const { status } = findOwnArchive(caches.schedules.byIndex(clusterKey(cluster))) ?? {};
  const requested = quorum.metadata.annotations?.[ANNOTATIONS.closeArchive];
  const requestedAt = requested === undefined ? undefined : Date.parse(requested);
  return {
    block: canBlockWrites(version) ? { requestedAt, isInEffect: writesBlockedAt !== undefined } : undefined,
    openArchive: status?.finalRevision === undefined && isArchiving(status, clusterID) ? status?.uri : undefined,
  };
};

const observeEtcdCluster = async (
  ctx: LastSnapshotContext,
  etcdCluster: Stored<EtcdCluster>,
  signal: AbortSignal,
): Promise<LastSnapshotObserved> => {
  const { caches } = ctx;
  const { name, namespace = '', uid, finalizers = [], annotations = {} } = etcdCluster.metadata;
  const key = clusterKey({ namespace, name });
  const members = caches.members.byIndex(key);
  const cluster = observedCluster(ctx, namespace, name);
  const snapshot = caches.snapshots.get(namespace, lastSnapshotName(name, uid));
  const held = finalizers.includes(LAST_SNAPSHOT_FINALIZER);
  const deletion = deletionPolicy(etcdCluster, members);
  return {
    now: ctx.clock.now(),
    namespace,
    cluster: name,
    uid,
    held,
    deletion,
    declined: annotations[ANNOTATIONS.skipLastSnapshot] !== undefined,
    namespaceTerminating: held && deletion !== undefined && (await isTerminating(ctx, namespace, signal)),
    destination: lastSnapshotDestination(ctx, etcdCluster),
    keepsVolumes: members.length === 0 ? undefined : members.every(({ spec }) => keepsUnsavedData(spec.storage)),
    members: stateOf(cluster),
    ...observeClosing(ctx, { namespace, name }),
    snapshot:
      snapshot === undefined
        ? undefined
        : { createdAt: Date.parse(snapshot.metadata.creationTimestamp ?? ''), status: snapshot.status ?? {} },
  };
};

const setFinalizers = async (
  { kube, caches }: LastSnapshotContext,
  { metadata }: Stored<EtcdCluster>,
  finalizers: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const { name, namespace = '', uid, resourceVersion } = metadata;
  caches.etcdClusters.observe(
    await kube.mergePatch(
      { resource: resources.etcdclusters, namespace, name },
      { metadata: { uid, resourceVersion, finalizers: [...finalizers] } },
      { signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

/** Creates an EtcdSnapshot that is never deleted automatically. */
export const createPermanentSnapshot = async (
  {
    kube,
    caches,
  }: Pick<ControllerContext, 'kube'> & { readonly caches: Pick<ControllerContext['caches'], 'snapshots'> },
  { namespace, name }: { readonly namespace?: string | undefined; readonly name: string },
  step: Omit<Extract<LastSnapshotStep, { do: 'Begin' }>, 'do'>,
  signal: AbortSignal,
): Promise<void> => {
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    // It has no owner, so that it outlives the cluster, and no schedule label, so that retention does not delete it.
    metadata: {
      name: step.name,
      ...omitUndefined({ namespace }),
      labels: { ...clusterLabels(name), 'app.kubernetes.io/name': 'etcd-snapshot', [LABELS.generated]: 'true' },
    },
    spec: { clusterRef: { name }, destination: step.destination },
  };
  try {
    caches.snapshots.observe(await kube.create(snapshotKind, snapshot, { signal, fieldManager: FIELD_MANAGER }));
  } catch (error) {
    // An earlier reconcile created it, and the cache is stale.
    if (!isKubeError(error, 'AlreadyExists')) throw error;
  }
};

/** An unfinished one would otherwise be taken from the next cluster of this name, and pass for this one's data. */
const deleteUnfinishedSnapshot = async (
  { kube, caches }: LastSnapshotContext,
  { namespace, cluster, uid }: LastSnapshotObserved,
  signal: AbortSignal,
): Promise<void> => {
  const name = lastSnapshotName(cluster, uid);
  const snapshot = caches.snapshots.get(namespace, name);
  if (snapshot === undefined || snapshot.status?.phase === 'Complete' || snapshot.status?.phase === 'Failed') return;
  await kube.delete({ resource: snapshotKind, namespace, name }, { uid: snapshot.metadata.uid, signal });
};

const execute = async (
  ctx: LastSnapshotContext,
  etcdCluster: Stored<EtcdCluster>,
  observed: LastSnapshotObserved,
  { step, event }: LastSnapshotDecision,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { namespace, cluster: name } = observed;
  const { uid, finalizers = [] } = etcdCluster.metadata;
  const emitEvent = (): void => {
    if (event === undefined) return;
    ctx.recordEvent({ kind: 'EtcdCluster', name, namespace, uid }, { ...event, action: 'Delete', essential: true });
  };
  switch (step.do) {
    case 'Nothing':
      return (await syncStoreSecrets(ctx, { namespace, name }, signal)) === 'rejected'
        ? REJECTED_COPY_RETRY_MS
        : undefined;
    case 'Wait':
      emitEvent();
      return step.recheckMs;
    case 'Begin':
      try {
        await createPermanentSnapshot(ctx, etcdCluster.metadata, step, signal);
      } catch (error) {
        if (!isRejection(error)) throw error;
        return execute(ctx, etcdCluster, observed, planAfterRejection(observed, error.message), signal);
      }
      emitEvent();
      return CONFLICT_RETRY_MS;
    case 'RequestBlock': {
      const annotations = { [ANNOTATIONS.closeArchive]: new Date(ctx.clock.now()).toISOString() };
      const ref = { resource: resources.etcdquorums, namespace, name };
      await tryWrite(ctx.kube.mergePatch(ref, { metadata: { annotations } }, { signal, fieldManager: FIELD_MANAGER }));
      return CONFLICT_RETRY_MS;
    }
    case 'Hold':
    case 'Release': {
      const others = finalizers.filter((finalizer) => finalizer !== LAST_SNAPSHOT_FINALIZER);
      const next = step.do === 'Hold' ? [...others, LAST_SNAPSHOT_FINALIZER] : others;
      if (!(await tryWrite(setFinalizers(ctx, etcdCluster, next, signal)))) return CONFLICT_RETRY_MS;
      emitEvent();
      if (step.do === 'Release') await deleteUnfinishedSnapshot(ctx, observed, signal);
      return undefined;
    }
  }
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileLastSnapshot = async (
  ctx: LastSnapshotContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const etcdCluster = ctx.caches.etcdClusters.get(namespace, name);
  if (etcdCluster === undefined) {
    ctx.storeSecrets.forget(clusterKey({ namespace, name }));
    return undefined;
  }
  const observed = await observeEtcdCluster(ctx, etcdCluster, signal);
  return execute(ctx, etcdCluster, observed, planLastSnapshot(observed), signal);
};

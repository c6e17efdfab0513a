/** Reconciles the EtcdRestores that replace all data, by copying their progress from the EtcdQuorum's status. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { replacesAllData } from '../../../api/backup/keys.ts';
import type { EtcdRestore, EtcdRestoreStatus } from '../../../api/generated/etcdrestore.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedSeed } from '../../core/cluster/observed.ts';
import { isNodeUnavailable } from '../../core/repair/lost-nodes.ts';
import { restoreStatus } from '../../core/restore/restore-report.ts';
import { resolveSource } from '../../core/restore/restores.ts';
import { setupProblem } from '../../core/restore/seed-failures.ts';
import { isSeedPod, seedPodName } from '../../core/restore/seeding.ts';
import { findOwnArchive } from '../../core/store/sources.ts';
import { isKubeError, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type ControllerContext, clusterKey } from '../context.ts';
import { unschedulable } from '../observe/helper-pods.ts';
import { observeNodeByName } from '../observe/nodes.ts';
import { observeSeed } from '../observe/seed-pods.ts';
import { originalOf, recordOrigin } from '../origin.ts';
import { patchStatus } from '../status-patch.ts';

export const restoreKind = resources.etcdrestores as Resource<EtcdRestore>;

export type RestoreContext = Pick<ControllerContext, 'kube' | 'clock' | 'log' | 'recordEvent' | 'agentImage'> & {
  readonly caches: Pick<
    ControllerContext['caches'],
    'quorums' | 'pods' | 'nodes' | 'volumes' | 'restores' | 'snapshots' | 'schedules'
  >;
  /** Called once when a restore finishes. */
  readonly onRestoreEnd?: (outcome: 'Complete' | 'Failed', reason: string) => void;
};

const RETRY_MS = 200;
const PENDING_RECHECK_MS = 10_000;

export const updateRestoreStatus = async (
  ctx: RestoreContext,
  restore: Stored<EtcdRestore>,
  status: EtcdRestoreStatus,
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, namespace = '' } = restore.metadata;
  const before = restore.status;
  await patchStatus(ctx.kube, restoreKind, ctx.caches.restores, restore, status, signal);
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const old = before?.conditions?.find(({ type }) => type === 'Ready');
  const { phase } = status;
  const isRepeated = ready?.reason === 'Recreated' || status.obsolete === true;
  if (phase !== before?.phase && (phase === 'Complete' || phase === 'Failed') && !isRepeated) {
    ctx.onRestoreEnd?.(phase, ready?.reason ?? '');
  }
  if (ready === undefined || (ready.reason === old?.reason && phase === before?.phase)) return;
  ctx.log.info({ restore: `${namespace}/${name}`, phase, reason: ready.reason, message: ready.message }, 'restore');
  ctx.recordEvent(
    { kind: 'EtcdRestore', name, namespace, uid },
    {
      type: phase === 'Failed' && status.obsolete !== true ? 'Warning' : 'Normal',
      reason: ready.reason as Reason,
      message: ready.message ?? '',
      action: 'Restore',
    },
  );
};

/**
 * Returns the seed Pod's state. If the Pod is unschedulable, the scheduler's message explains why the restore has not
 * started.
 */
const observeSeedPod = async (
  ctx: RestoreContext,
  pod: Stored<Pod>,
  signal: AbortSignal,
): Promise<ObservedSeed | undefined> => {
  const observed = await observeSeed(ctx, pod, signal);
  const why = unschedulable(pod);
  if (observed === undefined || why === undefined) return observed;
  return { ...observed, problem: observed.problem ?? setupProblem(why) };
};

/** Maps the name of each of the cluster's Pods on an unavailable node to that node's name. */
const findPodsOnUnavailableNodes = async (
  ctx: RestoreContext,
  cluster: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> => {
  const scheduled = ctx.caches.pods
    .byIndex(cluster)
    .flatMap(({ metadata, spec }) => (spec?.nodeName === undefined ? [] : [[metadata.name, spec.nodeName] as const]));
  const observed = await Promise.all(
    scheduled.map(async ([, node]) => isNodeUnavailable(await observeNodeByName(ctx, node, signal))),
  );
  return new Map(scheduled.filter((_, index) => observed[index] === true));
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileRestore = async (
  ctx: RestoreContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { caches } = ctx;
  const cached = caches.restores.get(namespace, name);
  if (cached === undefined || cached.metadata.deletionTimestamp !== undefined) return undefined;
  const restore = await recordOrigin(ctx, restoreKind, caches.restores, cached, signal);
  if (restore === undefined) return RETRY_MS;
  if (!replacesAllData(restore)) return undefined;
  const { spec, status = {}, metadata } = restore;
  const quorum = caches.quorums.get(namespace, spec.clusterRef.name);
  const { restoring } = quorum?.status ?? {};
  const seed =
    restoring?.restoreUID === metadata.uid
      ? caches.pods.get(namespace, seedPodName(restoring.target, restoring.incarnation))
      : undefined;
  const cluster = clusterKey({ namespace, name: spec.clusterRef.name });
  const away =
    restoring?.restoreUID === metadata.uid
      ? await findPodsOnUnavailableNodes(ctx, cluster, signal)
      : new Map<string, string>();
  const next = restoreStatus({
    now: ctx.clock.now(),
    uid: metadata.uid,
    generation: metadata.generation ?? 0,
    createdAt: Date.parse(metadata.creationTimestamp ?? ''),
    clusterID: spec.clusterID,
    status,
    original: originalOf(restore),
    source: resolveSource(
      spec,
      caches.snapshots.get(namespace, spec.source.snapshotRef?.name ?? ''),
      findOwnArchive(caches.schedules.byIndex(cluster)),
    ),
    quorum: quorum === undefined ? undefined : { spec: quorum.spec, status: quorum.status ?? {} },
    seed: seed === undefined ? undefined : await observeSeedPod(ctx, seed, signal),
    unavailable: {
      seedNode: away.get(seed?.metadata.name ?? ''),
      members: [...away]
        .filter(([name]) => !isSeedPod({ name }))
        .map(([name, node]) => `${name} on node ${node}`)
        .toSorted(),
    },
    volumes: caches.volumes
      .byIndex(cluster)
      .filter(
        (volume) =>
          volume.metadata.annotations?.[ANNOTATIONS.clusterID] === spec.clusterID &&
          volume.metadata.deletionTimestamp === undefined,
      )
      .map((volume) => volume.metadata.name)
      .toSorted(),
    agentImage: ctx.agentImage,
  });
  // A Pod that cannot be set up does not change, so no watch event would trigger a reconcile.
  const requeueAfterMs = seed?.status?.phase === 'Pending' ? PENDING_RECHECK_MS : undefined;
  if (next === undefined) return requeueAfterMs;
  try {
    await updateRestoreStatus(ctx, restore, next, signal);
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return RETRY_MS;
    throw error;
  }
  return requeueAfterMs;
};

/** Creates the work queues: one for clusters, and one for each other kind that has its own reconciler. */

import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import { isNodeUnavailable } from '../core/repair/lost-nodes.ts';
import { isKubeError, type KubeObject } from '../ports/kube.ts';
import { type ControllerContext, isClusterDeleted, parseClusterKey } from './context.ts';
import { reconcileDefrag } from './defragmentation/defrags.ts';
import { type DefragPolicyContext, reconcileDefragPolicy } from './defragmentation/policies.ts';
import type { Queue } from './event-handlers.ts';
import { reconcileKeyRestore } from './key-restore.ts';
import type { Metrics } from './manager/metrics.ts';
import { createPolling } from './manager/polling.ts';
import { createWorkQueue, type Work, type WorkOutcome, type WorkQueue } from './manager/work-queue.ts';
import { forgetCluster } from './process-state.ts';
import { createReconciler } from './reconcile.ts';
import { type RestoreContext, reconcileRestore } from './restore/restores.ts';
import { reconcileLastSnapshot } from './snapshots/last-snapshots.ts';
import { reconcileSchedule, type ScheduleContext } from './snapshots/schedules.ts';
import { reconcileSnapshot } from './snapshots/snapshots.ts';
import type { LastSnapshotContext } from './snapshots/store-secrets.ts';
import { createStatusCorrector } from './stale-status.ts';
import type { UserContext } from './users/apply.ts';
import { createUserReconciler } from './users/users.ts';
import type { Watches } from './watches.ts';

/** The combined dependencies of all reconcilers. */
export type ReconcileContext = ControllerContext &
  ScheduleContext &
  RestoreContext &
  DefragPolicyContext &
  UserContext &
  LastSnapshotContext & { readonly caches: Watches };

const LONG_WAIT_MS = 30_000;
const WAIT_LOG_MS = 60_000;
const TERMINATING_RECHECK_MS = 5_000;

/**
 * A namespace that is being deleted refuses new objects, and Kubernetes deletes its contents in no particular order. A
 * reconcile that meets this refusal has not failed, so it must not log an error or count towards an alert.
 */
export const tolerateNamespaceDeletion =
  (work: Work): Work =>
  async (key, signal) => {
    try {
      return await work(key, signal);
    } catch (error) {
      if (isKubeError(error, 'NamespaceTerminating')) return TERMINATING_RECHECK_MS;
      throw error;
    }
  };

/**
 * Records how long each key waited for a worker. The metrics have no namespace label, so a long wait is also logged
 * with the key and the namespaces that occupy the workers. The log is rate limited to once a minute because many
 * clusters wait at the same time.
 */
const createWaitRecorder = ({ log, clock }: ReconcileContext, metrics: Metrics, queue: Queue) => {
  let loggedAt = Number.NEGATIVE_INFINITY;
  return ({ key, waitedMs }: WorkOutcome, { workersByNamespace: workersOf }: WorkQueue): void => {
    metrics.queueWait.observe({ queue }, waitedMs / 1_000);
    if (waitedMs < LONG_WAIT_MS || clock.elapsed() - loggedAt < WAIT_LOG_MS) return;
    loggedAt = clock.elapsed();
    log.warn(
      { queue, key, waitedMs, workers: workersOf() },
      'long wait for a worker; `workers` lists the busy workers per namespace',
    );
  };
};

const createClusterQueue = (ctx: ReconcileContext, metrics: Metrics, workers: number): WorkQueue => {
  const { caches, log, clock } = ctx;
  const polling = createPolling(clock.elapsed);
  const reconciler = createReconciler(ctx, polling.resyncMs, {
    onChangeEnd: ({ kind, outcome, seconds }) => {
      metrics.changes.inc({ kind, outcome });
      metrics.changeSeconds.observe({ kind }, seconds);
    },
    onLeaderChange: () => metrics.leaderChanges.inc(),
  });
  const recordWait = createWaitRecorder(ctx, metrics, 'clusters');
  const queue = createWorkQueue({
    workers,
    clock,
    work: tolerateNamespaceDeletion(async (key, signal) => {
      const cluster = parseClusterKey(key);
      if (isClusterDeleted(caches, cluster)) {
        reconciler.forget(cluster);
        polling.forget(key);
        forgetCluster(ctx.state, key);
        ctx.clientFactory.forget(cluster);
        if (caches.retainedVolumes.byIndex(key).length === 0) {
          queue.forget(key);
          return undefined;
        }
      }
      const { outcome, decision, reason, requeueAfterMs } = await reconciler.run(cluster, signal);
      const { rule, step, sketch: observed } = decision;
      metrics.passes.inc({ outcome });
      metrics.steps.inc({ step: step.do, outcome, reason: reason ?? '' });
      if (outcome === 'vetoed') metrics.vetoes.inc();
      // An applied step is progress, even if the next one looks the same.
      if (outcome === 'applied') polling.forget(key);
      const hasLostNode = decision.clusterState.occupied.some(({ pod }) => isNodeUnavailable(pod?.host));
      const delayMs = polling.backOff(key, `${outcome} ${rule} ${reason} ${observed}`, requeueAfterMs, hasLostNode);
      log.debug({ cluster: key, rule, step, seen: observed, outcome, againMs: delayMs }, 'pass');
      return delayMs;
    }),
    onOutcome: (outcome) => {
      const { key, ranMs, error, failures } = outcome;
      recordWait(outcome, queue);
      metrics.passSeconds.observe(ranMs / 1_000);
      if (error === undefined) return;
      metrics.passes.inc({ outcome: 'failed' });
      log.error({ cluster: key, failures, err: error }, 'pass failed');
    },
  });
  return queue;
};

export const createQueues = (
  ctx: ReconcileContext,
  metrics: Metrics,
  workers: number,
): Readonly<Record<Queue, WorkQueue>> => {
  const { caches, log, clock } = ctx;
  const createQueue = (
    queueName: Exclude<Queue, 'clusters'>,
    kind: string,
    /** The objects that the keys name. Undefined if a key needs reconciling even without such an object. */
    cache: Pick<WatchCache<KubeObject>, 'get'> | undefined,
    reconcile: (
      ctx: ReconcileContext,
      namespace: string,
      name: string,
      signal: AbortSignal,
    ) => Promise<number | undefined>,
  ): WorkQueue => {
    const recordWait = createWaitRecorder(ctx, metrics, queueName);
    const queue = createWorkQueue({
      workers,
      clock,
      work: tolerateNamespaceDeletion((key, signal) => {
        const { namespace, name } = parseClusterKey(key);
        if (cache !== undefined && cache.get(namespace, name) === undefined) queue.forget(key);
        return reconcile(ctx, namespace, name, signal);
      }),
      onOutcome: (outcome) => {
        const { key, error, failures } = outcome;
        recordWait(outcome, queue);
        if (error !== undefined) log.error({ [kind]: key, failures, err: error }, `failed to reconcile ${kind}`);
      },
    });
    return queue;
  };
  const reconcileUsers = createUserReconciler(ctx);
  const correctStatus = createStatusCorrector(ctx);
  return {
    statuses: createQueue('statuses', 'status', caches.etcdClusters, (_, namespace, name, signal) =>
      correctStatus({ namespace, name }, signal),
    ),
    claims: createQueue('claims', 'claim', caches.etcdClusters, reconcileLastSnapshot),
    clusters: createClusterQueue(ctx, metrics, workers),
    restores: createQueue('restores', 'restore', caches.restores, (_, namespace, name, signal) => {
      const isOfKeys = caches.restores.get(namespace, name)?.spec.keys !== undefined;
      return (isOfKeys ? reconcileKeyRestore : reconcileRestore)(ctx, namespace, name, signal);
    }),
    defrags: createQueue('defrags', 'defrag', caches.defrags, reconcileDefrag),
    defragPolicies: createQueue('defragPolicies', 'defragPolicy', caches.defragPolicies, reconcileDefragPolicy),
    snapshots: createQueue('snapshots', 'snapshot', caches.snapshots, reconcileSnapshot),
    schedules: createQueue('schedules', 'schedule', caches.schedules, reconcileSchedule),
    users: createQueue('users', 'users', undefined, (_, namespace, name, signal) =>
      reconcileUsers({ namespace, name }, signal),
    ),
  };
};

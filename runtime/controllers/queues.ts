/** Creates the work queues: one for clusters, and one for each other kind that has its own reconciler. */
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import type { KubeObject } from '../ports/kube.ts';
import { type ControllerContext, clusterOf, isGone } from './context.ts';
import { reconcileDefrag } from './defragmentation/defrags.ts';
import { type DefragPolicyContext, reconcileDefragPolicy } from './defragmentation/policies.ts';
import type { Queue } from './event-handlers.ts';
import type { Metrics } from './manager/metrics.ts';
import { createWorkQueue, type WorkOutcome, type WorkQueue } from './manager/work-queue.ts';
import { createReconciler } from './reconcile.ts';
import { type RestoreContext, reconcileRestore } from './restore/restores.ts';
import { type LastSnapshotContext, reconcileCluster } from './snapshots/last-snapshots.ts';
import { reconcileSchedule, type ScheduleContext } from './snapshots/schedules.ts';
import { reconcileSnapshot } from './snapshots/snapshots.ts';
import type { Watches } from './watches.ts';

/** The combined dependencies of all reconcilers. */
export type ReconcileContext = ControllerContext &
  ScheduleContext &
  RestoreContext &
  DefragPolicyContext &
  LastSnapshotContext & { readonly caches: Watches };

const LONG_WAIT_MS = 30_000;
const WAIT_LOG_MS = 60_000;

/**
 * Records how long each key waited for a worker. The metrics have no namespace label, so a long wait is also logged
 * with the key and the namespaces that occupy the workers. The log is rate limited to once a minute because many
 * clusters wait at the same time.
 */
const notingWaits = ({ log, clock }: ReconcileContext, metrics: Metrics, queue: Queue) => {
  let loggedAt = Number.NEGATIVE_INFINITY;
  return ({ key, waitedMs }: WorkOutcome, { workersOf }: WorkQueue): void => {
    metrics.queueWait.observe({ queue }, waitedMs / 1_000);
    if (waitedMs < LONG_WAIT_MS || clock.elapsed() - loggedAt < WAIT_LOG_MS) return;
    loggedAt = clock.elapsed();
    log.warn(
      { queue, key, waitedMs, workers: workersOf() },
      'long wait for a worker; `workers` lists the busy workers per namespace',
    );
  };
};

const clusterQueue = (ctx: ReconcileContext, metrics: Metrics, workers: number): WorkQueue => {
  const { caches, log, clock } = ctx;
  /**
   * The resync interval for a cluster in steady state. It grows with the number of clusters, so that 500 of them remain
   * cheap.
   */
  const settledMs = (): number => {
    const base = Math.min(60_000, Math.max(10_000, caches.quorums.list().length * 120));
    return base * (0.9 + Math.random() * 0.2);
  };
  const passes = createReconciler(ctx, settledMs, {
    onChangeEnd: ({ kind, outcome, seconds }) => {
      metrics.changes.inc({ kind, outcome });
      metrics.changeSeconds.observe({ kind }, seconds);
    },
    onLeaderChange: () => metrics.leaderChanges.inc(),
  });
  const noteWait = notingWaits(ctx, metrics, 'clusters');
  const queue = createWorkQueue({
    workers,
    clock,
    work: async (key, signal) => {
      const cluster = clusterOf(key);
      if (isGone(caches, cluster)) {
        passes.forget(cluster);
        ctx.lastSeen.delete(key);
        ctx.authAnswers.delete(key);
        ctx.clientFactory.forget(cluster);
        if (caches.retainedVolumes.byIndex(key).length === 0) {
          queue.forget(key);
          return undefined;
        }
      }
      const { outcome, decision, reason, requeueAfterMs } = await passes.run(cluster, signal);
      const { rule, step, sketch: observed } = decision;
      metrics.passes.inc({ outcome });
      metrics.steps.inc({ step: step.do, outcome, reason: reason ?? '' });
      if (outcome === 'vetoed') metrics.vetoes.inc();
      log.debug({ cluster: key, rule, step, seen: observed, outcome, againMs: requeueAfterMs }, 'pass');
      return requeueAfterMs;
    },
    onOutcome: (outcome) => {
      const { key, ranMs, error, failures } = outcome;
      noteWait(outcome, queue);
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
  const queueOf = (
    queueName: Exclude<Queue, 'clusters'>,
    what: string,
    cache: Pick<WatchCache<KubeObject>, 'get'>,
    pass: (ctx: ReconcileContext, namespace: string, name: string, signal: AbortSignal) => Promise<number | undefined>,
  ): WorkQueue => {
    const noteWait = notingWaits(ctx, metrics, queueName);
    const queue = createWorkQueue({
      workers,
      clock,
      work: (key, signal) => {
        const { namespace, name } = clusterOf(key);
        if (cache.get(namespace, name) === undefined) queue.forget(key);
        return pass(ctx, namespace, name, signal);
      },
      onOutcome: (outcome) => {
        const { key, error, failures } = outcome;
        noteWait(outcome, queue);
        if (error !== undefined) log.error({ [what]: key, failures, err: error }, `failed to reconcile ${what}`);
      },
    });
    return queue;
  };
  return {
    claims: queueOf('claims', 'claim', caches.claims, reconcileCluster),
    clusters: clusterQueue(ctx, metrics, workers),
    restores: queueOf('restores', 'restore', caches.restores, reconcileRestore),
    defrags: queueOf('defrags', 'defrag', caches.defrags, reconcileDefrag),
    defragPolicies: queueOf('defragPolicies', 'defragPolicy', caches.defragPolicies, reconcileDefragPolicy),
    snapshots: queueOf('snapshots', 'snapshot', caches.snapshots, reconcileSnapshot),
    schedules: queueOf('schedules', 'schedule', caches.schedules, reconcileSchedule),
  };
};

/** The queues of passes: over clusters, and over the restores, defragmentations, snapshots and schedules that have passes of their own. */
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import type { KubeObject } from '../ports/kube.ts';
import { clusterOf, isGone, type World } from './context.ts';
import { passOverDefrag } from './defragmentation/defrags.ts';
import { type DefragPolicyWorld, passOverDefragPolicy } from './defragmentation/policies.ts';
import type { Queue } from './event-handlers.ts';
import type { Metrics } from './manager/metrics.ts';
import { createWorkQueue, type WorkOutcome, type WorkQueue } from './manager/work-queue.ts';
import { createPasses } from './reconcile.ts';
import { passOverRestore, type RestoreWorld } from './restore/restores.ts';
import { type LastSnapshotWorld, passOverClaim } from './snapshots/last-snapshots.ts';
import { passOverSchedule, type ScheduleWorld } from './snapshots/schedules.ts';
import { passOverSnapshot } from './snapshots/snapshots.ts';
import type { Watches } from './watches.ts';

/** What all kinds of passes need. */
export type PassWorld = World &
  ScheduleWorld &
  RestoreWorld &
  DefragPolicyWorld &
  LastSnapshotWorld & { readonly caches: Watches };

const LONG_WAIT_MS = 30_000;
const WAIT_LOG_MS = 60_000;

/**
 * Notes how long each key waited for a worker. Metrics have no label for the namespace, so the log names who waited and which
 * namespaces have the workers. It does so at most once a minute, because many clusters wait at the same time.
 */
const notingWaits = ({ log, clock }: PassWorld, metrics: Metrics, queue: Queue) => {
  let loggedAt = Number.NEGATIVE_INFINITY;
  return ({ key, waitedMs }: WorkOutcome, { workersOf }: WorkQueue): void => {
    metrics.queueWait.observe({ queue }, waitedMs / 1_000);
    if (waitedMs < LONG_WAIT_MS || clock.elapsed() - loggedAt < WAIT_LOG_MS) return;
    loggedAt = clock.elapsed();
    log.warn(
      { queue, key, waitedMs, workers: workersOf() },
      'waited for a worker; `workers` tells how many workers each namespace has',
    );
  };
};

const clusterQueue = (world: PassWorld, metrics: Metrics, workers: number): WorkQueue => {
  const { caches, log, clock } = world;
  /**
   * Time until the next pass over a settled cluster. It grows with the number of clusters, so that five hundred still cost
   * little.
   */
  const settledMs = (): number => {
    const base = Math.min(60_000, Math.max(10_000, caches.quorums.list().length * 120));
    return base * (0.9 + Math.random() * 0.2);
  };
  const passes = createPasses(world, settledMs, {
    onChangeEnd: ({ kind, outcome, seconds }) => {
      metrics.changes.inc({ kind, outcome });
      metrics.changeSeconds.observe({ kind }, seconds);
    },
    onLeaderChange: () => metrics.leaderChanges.inc(),
  });
  const noteWait = notingWaits(world, metrics, 'clusters');
  const queue = createWorkQueue({
    workers,
    clock,
    work: async (key, signal) => {
      const cluster = clusterOf(key);
      if (isGone(caches, cluster)) {
        passes.forget(cluster);
        world.lastSeen.delete(key);
        world.authAnswers.delete(key);
        world.dialler.forget(cluster);
        if (caches.retainedVolumes.byIndex(key).length === 0) {
          queue.forget(key);
          return undefined;
        }
      }
      const { outcome, decision, reason, againMs } = await passes.run(cluster, signal);
      const { rule, step, sketch: seen } = decision;
      metrics.passes.inc({ outcome });
      metrics.steps.inc({ step: step.do, outcome, reason: reason ?? '' });
      if (outcome === 'vetoed') metrics.vetoes.inc();
      log.debug({ cluster: key, rule, step, seen, outcome, againMs }, 'pass');
      return againMs;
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
  world: PassWorld,
  metrics: Metrics,
  workers: number,
): Readonly<Record<Queue, WorkQueue>> => {
  const { caches, log, clock } = world;
  const queueOf = (
    queueName: Exclude<Queue, 'clusters'>,
    what: string,
    cache: Pick<WatchCache<KubeObject>, 'get'>,
    pass: (world: PassWorld, namespace: string, name: string, signal: AbortSignal) => Promise<number | undefined>,
  ): WorkQueue => {
    const noteWait = notingWaits(world, metrics, queueName);
    const queue = createWorkQueue({
      workers,
      clock,
      work: (key, signal) => {
        const { namespace, name } = clusterOf(key);
        if (cache.get(namespace, name) === undefined) queue.forget(key);
        return pass(world, namespace, name, signal);
      },
      onOutcome: (outcome) => {
        const { key, error, failures } = outcome;
        noteWait(outcome, queue);
        if (error !== undefined) log.error({ [what]: key, failures, err: error }, `pass over a ${what} failed`);
      },
    });
    return queue;
  };
  return {
    claims: queueOf('claims', 'claim', caches.claims, passOverClaim),
    clusters: clusterQueue(world, metrics, workers),
    restores: queueOf('restores', 'restore', caches.restores, passOverRestore),
    defrags: queueOf('defrags', 'defrag', caches.defrags, passOverDefrag),
    defragPolicies: queueOf('defragPolicies', 'defragPolicy', caches.defragPolicies, passOverDefragPolicy),
    snapshots: queueOf('snapshots', 'snapshot', caches.snapshots, passOverSnapshot),
    schedules: queueOf('schedules', 'schedule', caches.schedules, passOverSchedule),
  };
};

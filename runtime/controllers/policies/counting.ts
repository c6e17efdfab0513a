/**
 * Publishes how many EtcdClusters each EtcdPolicy affects, in the policy's status and as metrics.
 *
 * Every write to an EtcdPolicy, including its status, makes Crossplane reconcile every EtcdCluster. The controller
 * therefore counts only periodically and after a policy has changed, and writes only counts that differ.
 */

import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import type { WatchCache } from '../../adapters/kube/watch-cache.ts';
import { countClusters, EVALUATION_GRACE_MS, isMinorChange, type PolicyCounts } from '../../core/policies/counts.ts';
import { type Clock, sleep } from '../../ports/clock.ts';
import { isKubeError, type Kube, KubeError, resources, type Stored } from '../../ports/kube.ts';
import { FIELD_MANAGER, type Log } from '../context.ts';
import type { Metrics } from '../manager/metrics.ts';

export type CountingContext = {
  readonly kube: Pick<Kube, 'mergePatch'>;
  readonly caches: {
    readonly policies: Pick<WatchCache<EtcdPolicy>, 'list'>;
    readonly etcdClusters: Pick<WatchCache<EtcdCluster>, 'list' | 'hasSynced'>;
  };
  readonly clock: Clock;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly metrics: Pick<Metrics, 'policyClusters'>;
};

const ROUND_MS = 300_000;
const POLL_MS = 15_000;
/** How long a minor change may stay out of the status. */
const EXACT_ROUND_MS = 3_600_000;

const writeCounts = async (
  kube: CountingContext['kube'],
  { metadata: { name, uid, resourceVersion }, status }: Stored<EtcdPolicy>,
  counts: PolicyCounts,
  signal: AbortSignal,
): Promise<void> => {
  if (equalJson(status, { ...status, ...counts })) return;
  try {
    await kube.mergePatch(
      { resource: resources.etcdpolicies, name },
      { metadata: { uid, resourceVersion }, status: counts },
      { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
    );
  } catch (error) {
    // The policy was changed or deleted after it was listed. The next round picks that up.
    if (!isKubeError(error, 'Conflict', 'NotFound')) throw error;
  }
};

const countOnce = async (
  { kube, caches, clock, metrics }: CountingContext,
  policies: readonly Stored<EtcdPolicy>[],
  isExact: boolean,
  signal: AbortSignal,
): Promise<void> => {
  if (!caches.etcdClusters.hasSynced()) return;
  const clusters = caches.etcdClusters.list();
  const counted = policies.flatMap((policy) => {
    const counts = countClusters(policy, clusters, clock.now());
    return counts === undefined ? [] : [{ policy, counts }];
  });
  // Drop the series of deleted policies, so that their alerts resolve.
  metrics.policyClusters.reset();
  for (const { policy, counts } of counted) {
    for (const [state, count] of Object.entries(counts)) {
      metrics.policyClusters.set({ policy: policy.metadata.name, state }, count);
    }
  }
  for (const { policy, counts } of counted) {
    if (isExact || !isMinorChange(policy.status, counts)) await writeCounts(kube, policy, counts, signal);
  }
};

/** Changes when a policy is created, edited or deleted, but not when its status is written. */
const specVersions = (policies: readonly Stored<EtcdPolicy>[]): string =>
  policies.map(({ metadata }) => `${metadata.uid}/${metadata.generation}`).join();

/** Counts until the signal is aborted, and never rejects. Must run only on the leader. */
export const runPolicyCounter = async (ctx: CountingContext, signal: AbortSignal): Promise<void> => {
  const { caches, clock, log } = ctx;
  let failed = false;
  let versions: string | undefined;
  // The delay lets a new leader reconcile the clusters first.
  let roundAt = clock.now() + EVALUATION_GRACE_MS;
  let recountAt = Number.POSITIVE_INFINITY;
  while (!signal.aborted) {
    try {
      const policies = caches.policies.list();
      if (specVersions(policies) !== versions) recountAt = clock.now() + EVALUATION_GRACE_MS;
      versions = specVersions(policies);
      if (clock.now() >= Math.min(roundAt, recountAt)) {
        roundAt = clock.now() + ROUND_MS;
        const isExact = clock.now() >= recountAt;
        if (isExact) recountAt = clock.now() + EXACT_ROUND_MS;
        await countOnce(ctx, policies, isExact, signal);
        if (failed) log.info({}, 'resumed counting the EtcdClusters of each EtcdPolicy');
        failed = false;
      }
    } catch (error) {
      const { reason, message } = KubeError.from(error, 'count the EtcdClusters of each EtcdPolicy');
      if (!failed && !signal.aborted) {
        log.warn(
          { reason, message },
          'failed to count the EtcdClusters of each EtcdPolicy; retrying every five minutes',
        );
      }
      failed = true;
      await sleep(clock, ROUND_MS - POLL_MS, signal);
    }
    await sleep(clock, POLL_MS, signal);
  }
};

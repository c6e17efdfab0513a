/** Rolls the changes of EtcdPolicies out to existing clusters in waves. One process does this for all shards. */

import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { formatPolicyWaves, type PolicyWaves, readPolicyWaves } from '../../../api/policy-wave.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import type { WatchCache } from '../../adapters/kube/watch-cache.ts';
import { changesExisting, type PassingSince, planWave } from '../../core/policies/waves.ts';
import { sleep } from '../../ports/clock.ts';
import { isKubeError, resources, type Stored } from '../../ports/kube.ts';
import { type ControllerContext, clusterKey, FIELD_MANAGER, kinds } from '../context.ts';

export type WaveContext = Pick<ControllerContext, 'kube' | 'clock' | 'log'> & {
  readonly caches: {
    readonly policies: Pick<WatchCache<EtcdPolicy>, 'list' | 'observe' | 'hasSynced'>;
    readonly etcdClusters: Pick<WatchCache<EtcdCluster>, 'get' | 'hasSynced'>;
    readonly quorums: Pick<WatchCache<EtcdQuorum>, 'list' | 'observe'>;
  };
  /** Whether any shard manages the cluster with this key. */
  readonly isManaged: (cluster: string) => boolean;
};

/** By policy UID and generation, because every edit has to prove itself anew. */
export type WaveMemory = ReadonlyMap<string, PassingSince>;

const POLL_MS = 2_000;
const MAX_NAMED_CLUSTERS = 10;

/** Only a cluster that is in a wave or waits for one matters, which is none of them most of the time. */
const affectedClusters = ({ caches, isManaged }: WaveContext) =>
  caches.quorums.list().flatMap((quorum) => {
    const { namespace = '', name, annotations } = quorum.metadata;
    const status = caches.etcdClusters.get(namespace, name)?.status;
    if (status === undefined || (status.policy?.waiting ?? annotations?.[ANNOTATIONS.policyWaves]) === undefined)
      return [];
    const key = clusterKey({ namespace, name });
    return isManaged(key) ? [{ key, quorum, status, waves: new Map(readPolicyWaves(quorum)) }] : [];
  });

const writeWaves = async (
  { kube, caches, log }: WaveContext,
  quorum: Stored<EtcdQuorum>,
  waves: PolicyWaves,
  signal: AbortSignal,
): Promise<void> => {
  const { namespace = '', name, uid, annotations } = quorum.metadata;
  const value = formatPolicyWaves(waves);
  if (value === (annotations?.[ANNOTATIONS.policyWaves] ?? '')) return;
  caches.quorums.observe(
    await kube.mergePatch(
      { resource: kinds.quorums, namespace, name },
      { metadata: { uid, annotations: { [ANNOTATIONS.policyWaves]: value === '' ? null : value } } },
      { signal, fieldManager: FIELD_MANAGER },
    ),
  );
  log.info({ cluster: clusterKey({ namespace, name }), waves: value }, 'policy waves changed');
};

/** Crossplane reconciles every cluster after a write to a policy, so progress is not reported here. */
const writeStoppedBy = async (
  { kube, caches, log }: WaveContext,
  policy: Stored<EtcdPolicy>,
  failed: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, resourceVersion } = policy.metadata;
  const named = failed.slice(0, MAX_NAMED_CLUSTERS);
  if (equalJson(named, policy.status?.rolloutStoppedBy ?? [])) return;
  caches.policies.observe(
    await kube.mergePatch(
      { resource: resources.etcdpolicies, name },
      { metadata: { uid, resourceVersion }, status: { rolloutStoppedBy: named.length === 0 ? null : named } },
      { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
    ),
  );
  if (named.length > 0) log.warn({ policy: name, failed: named }, 'policy rollout stopped');
};

/** A write that fails holds up no other, and is planned again in the next round. */
export const advanceWaves = async (ctx: WaveContext, memory: WaveMemory, signal: AbortSignal): Promise<WaveMemory> => {
  const { caches, clock, log } = ctx;
  if (!caches.policies.hasSynced() || !caches.etcdClusters.hasSynced()) return memory;
  const clusters = affectedClusters(ctx);
  const wavesByCluster = new Map(clusters.map(({ key, waves }) => [key, waves]));
  const remembered = new Map<string, PassingSince>();
  const stoppedBy = new Map<string, readonly string[]>();
  for (const policy of caches.policies.list().filter(changesExisting)) {
    const { name, uid, generation } = policy.metadata;
    const version = `${uid}/${generation}`;
    const observed = clusters.map(({ key, status, waves }) => ({ key, status, joinedAs: waves.get(name) }));
    const plan = planWave(policy, observed, memory.get(version) ?? new Map(), clock.elapsed());
    for (const key of plan.leave) wavesByCluster.get(key)?.delete(name);
    for (const { key, as } of plan.join) wavesByCluster.get(key)?.set(name, as);
    remembered.set(version, plan.passingSince);
    stoppedBy.set(name, plan.stoppedBy);
  }
  const report = (error: unknown): void => {
    if (!isKubeError(error, 'Conflict', 'NotFound', 'Cancelled'))
      log.warn({ err: error }, 'failed to advance a policy rollout');
  };
  for (const { quorum, waves } of clusters) {
    // A wave also ends when its policy is deleted or no longer changes existing clusters.
    const current = new Map([...waves].filter(([policy]) => stoppedBy.has(policy)));
    await writeWaves(ctx, quorum, current, signal).catch(report);
  }
  for (const policy of caches.policies.list()) {
    await writeStoppedBy(ctx, policy, stoppedBy.get(policy.metadata.name) ?? [], signal).catch(report);
  }
  return remembered;
};

export const runPolicyWaves = async (ctx: WaveContext, signal: AbortSignal): Promise<void> => {
  let memory: WaveMemory = new Map();
  while (!signal.aborted) {
    memory = await advanceWaves(ctx, memory, signal);
    await sleep(ctx.clock, POLL_MS, signal);
  }
};

/**
 * Limits how many clusters restart their members at a time, whatever the cause. A cluster takes a permit before its
 * first restart and keeps it until all members serve again, so failing clusters eventually stop all other rollouts.
 * The permit is a label on the EtcdQuorum, which outlives this process and which every shard sees.
 */

import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { LABELS } from '../../api/names.ts';
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import type { Hold } from '../core/cluster/hold.ts';
import { wait } from '../core/cluster/hold.ts';
import { isAction } from '../core/cluster/steps.ts';
import type { Decision } from '../core/plan.ts';
import { isRolloutOver, mayNeedRollout } from '../core/rollout/restarts.ts';
import type { Kube } from '../ports/kube.ts';
import { FIELD_MANAGER, kinds, type RolloutLimit } from './context.ts';

const QUEUED: Hold = {
  do: 'Wait',
  reason: 'RolloutQueued',
  message: 'the members keep running with their old settings until the rollouts of other clusters have finished',
  recheckMs: 5_000,
  holdsBack: ['Rollout'],
  report: 'Queued',
};

const hasPermit = ({ metadata }: EtcdQuorum): boolean => metadata.labels?.[LABELS.rollingOut] !== undefined;

export const createRolloutLimit = (
  kube: Pick<Kube, 'mergePatch'>,
  quorums: Pick<WatchCache<EtcdQuorum>, 'get' | 'list' | 'observe'>,
  limit: number,
): RolloutLimit => {
  /** Permits that are being written, and so are not in the cache yet. */
  let reserved = 0;

  const writePermit = async ({ clusterState: { observed } }: Decision, value: '' | null, signal: AbortSignal) => {
    const ref = { resource: kinds.quorums, namespace: observed.namespace, name: observed.cluster };
    const metadata = { uid: observed.quorum?.uid, labels: { [LABELS.rollingOut]: value } };
    quorums.observe(await kube.mergePatch(ref, { metadata }, { signal, fieldManager: FIELD_MANAGER }));
  };

  return async (decision, check, signal) => {
    const { clusterState, rule, step } = decision;
    const quorum = quorums.get(clusterState.observed.namespace, clusterState.observed.cluster);
    if (quorum !== undefined && hasPermit(quorum)) {
      if (!isAction(step) && isRolloutOver(clusterState)) await writePermit(decision, null, signal);
      return check();
    }
    const startsRollout = rule === 'rollOut' || step.do === 'ResizePod' || step.do === 'CheckImage';
    if (!startsRollout || !isAction(step) || mayNeedRollout(clusterState)) return check();
    if (quorums.list().filter(hasPermit).length + reserved >= limit) return { step: QUEUED };
    reserved += 1;
    try {
      // A cluster whose new Pods would be rejected stops no member, so it must not block the others.
      const checked = await check();
      if (!isAction(checked.step)) return checked;
      await writePermit(decision, '', signal);
      // The step was planned for the EtcdQuorum's previous resource version.
      return { step: wait('RollingOut', 'the rollout is starting', 0) };
    } finally {
      reserved -= 1;
    }
  };
};

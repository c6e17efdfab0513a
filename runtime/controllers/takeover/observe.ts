/** Observes everything about the cluster in `spec.takeover` that does not depend on etcd's member list. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { firstSnapshotName } from '../../core/takeover/first-snapshot.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { type listOldEndpoints, probeOldMembers } from './old-members.ts';
import { observeOldOperators } from './old-operators.ts';
import { observeOldPods } from './old-pods.ts';

export const observeTakeover = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  endpoints: Awaited<ReturnType<typeof listOldEndpoints>>,
  signal: AbortSignal,
): Promise<Pick<Observed, 'oldMembers' | 'oldPods' | 'oldOperators' | 'firstSnapshot'>> => {
  const [oldMembers, oldPods, oldOperators] = await Promise.all([
    probeOldMembers(ctx, cluster, quorum, endpoints, signal),
    observeOldPods(ctx, cluster, quorum, knownOr(endpoints, []), signal),
    observeOldOperators(ctx, quorum, signal),
  ]);
  const snapshot =
    quorum?.status.takingOver && ctx.caches.snapshots.get(cluster.namespace, firstSnapshotName(cluster.name, quorum));
  return omitUndefined({ oldMembers, oldPods, oldOperators, firstSnapshot: snapshot && (snapshot.status ?? {}) });
};

/** Observes everything about the cluster in `spec.takeover` that does not depend on etcd's member list. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { firstSnapshotName } from '../../core/takeover/first-snapshot.ts';
import { isKubeError, resources } from '../../ports/kube.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { type listOldEndpoints, probeOldMembers } from './old-members.ts';
import { observeOldOperators } from './old-operators.ts';
import { observeOldPods } from './old-pods.ts';

/** Only feeds a warning, so a failed read must not stop the reconcile. */
const readScaledDownReplicas = async (
  { kube }: ControllerContext,
  { namespace }: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { name, scaledAt } = quorum?.status.takingOver?.statefulSet ?? {};
  if (name === undefined || scaledAt === undefined || name !== quorum?.spec.takeover?.statefulSet) return undefined;
  try {
    return (await kube.get({ resource: resources.statefulsets, namespace, name }, { signal }))?.spec?.replicas;
  } catch (error) {
    if (isKubeError(error)) return undefined;
    throw error;
  }
};

export const observeTakeover = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  endpoints: Awaited<ReturnType<typeof listOldEndpoints>>,
  signal: AbortSignal,
): Promise<Pick<Observed, 'oldMembers' | 'oldPods' | 'oldOperators' | 'oldReplicas' | 'firstSnapshot'>> => {
  const [oldMembers, oldPods, oldOperators, oldReplicas] = await Promise.all([
    probeOldMembers(ctx, cluster, quorum, endpoints, signal),
    observeOldPods(ctx, cluster, quorum, knownOr(endpoints, []), signal),
    observeOldOperators(ctx, quorum, signal),
    readScaledDownReplicas(ctx, cluster, quorum, signal),
  ]);
  const snapshot =
    quorum?.status.takingOver && ctx.caches.snapshots.get(cluster.namespace, firstSnapshotName(cluster.name, quorum));
  return omitUndefined({
    oldMembers,
    oldPods,
    oldOperators,
    oldReplicas,
    firstSnapshot: snapshot && (snapshot.status ?? {}),
  });
};

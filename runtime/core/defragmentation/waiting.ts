/** Reports why an EtcdDefrag has not started, fails one that takes too long, and computes when one expires. */

import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from '../cluster/fact.ts';
import { ongoingWork, type Transfers } from '../cluster/maintenance.ts';
import type { ObservedDefrag } from '../cluster/observed.ts';
import { type Original, recreatedOutcome } from '../cluster/recreated.ts';
import { failed, isInProgress, statusWith } from './progress.ts';

/**
 * Nine members at the maximum defragmentation time take 90 minutes. Without a limit, a stuck run would block all later
 * ones for this cluster.
 */
export const MAX_RUN_MS = 7_200_000;

export type DefragObserved = Transfers & {
  readonly now: Instant;
  readonly defrag: ObservedDefrag;
  /** Set if a backup tool has recreated this EtcdDefrag. */
  readonly original?: Original | undefined;
  readonly quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined;
  /** Another EtcdDefrag of this cluster that runs first, if any. */
  readonly first: string | undefined;
};

export const isFinished = ({ phase }: Pick<EtcdDefragStatus, 'phase'>): boolean =>
  phase === 'Complete' || phase === 'Failed';

const findBlocker = ({ quorum, first, ...transfers }: DefragObserved): { reason: Reason; message: string } => {
  const waits = (message: string): { reason: Reason; message: string } => ({ reason: 'DefragWaiting', message });
  if (quorum === undefined)
    return { reason: 'ClusterNotFound', message: 'the EtcdCluster does not exist in this namespace' };
  const { spec, status } = quorum;
  if (spec.suspend === true)
    return { reason: 'ClusterSuspended', message: 'the cluster is suspended: remove its spec.suspend to continue' };
  if (spec.replicas === 0) {
    return {
      reason: 'ClusterPaused',
      message: 'the cluster is paused: increase replicas to start the defragmentation',
    };
  }
  const other = first === undefined ? ongoingWork(status, transfers) : `EtcdDefrag ${first}`;
  return waits(
    other === undefined
      ? 'it will start when all members are serving and no other change is in progress: see the EtcdCluster'
      : `${other} has to finish first`,
  );
};

const timedOutStatus = ({ now, defrag }: DefragObserved): EtcdDefragStatus => {
  const at = defrag.status.members?.find(isInProgress)?.name;
  const where = at === undefined ? 'a member or another change kept it waiting' : `it waited for ${at}`;
  return failed(
    defrag,
    now,
    'DeadlineExceeded',
    `the defragmentation did not finish within ${MAX_RUN_MS / 3_600_000} hours because ${where}. Check the conditions of the EtcdCluster; once all members are serving, create another EtcdDefrag`,
  );
};

/**
 * The status to write, or undefined if no write is needed. While the run is in progress, the planner's rule writes the
 * status.
 */
export const waitingStatus = (observed: DefragObserved): EtcdDefragStatus | undefined => {
  const { now, defrag } = observed;
  const { status } = defrag;
  if (isFinished(status)) return undefined;
  if (observed.original !== undefined) {
    const { phase, ready } = recreatedOutcome('EtcdDefrag', observed.original);
    return { ...statusWith(defrag, now, phase, ready), completedAt: new Date(now).toISOString() };
  }
  if (status.phase === 'Running') return endsAt(status) > now ? undefined : timedOutStatus(observed);
  const { reason, message } = findBlocker(observed);
  const old = status.conditions?.find(({ type }) => type === 'Ready');
  if (status.phase === 'Pending' && old?.reason === reason && old.message === message) return undefined;
  return statusWith(defrag, now, 'Pending', { status: 'False', reason, message });
};

const endsAt = ({ startedAt }: EtcdDefragStatus): Instant =>
  (startedAt === undefined ? 0 : Date.parse(startedAt)) + MAX_RUN_MS;

/** When to requeue the EtcdDefrag if nothing changes: at its deadline, or when its TTL expires. */
export const dueAt = (status: EtcdDefragStatus, ttlSeconds: number | undefined): Instant | undefined => {
  if (status.phase === 'Running') return endsAt(status);
  return isFinished(status) && status.completedAt !== undefined && ttlSeconds !== undefined
    ? Date.parse(status.completedAt) + ttlSeconds * 1_000
    : undefined;
};

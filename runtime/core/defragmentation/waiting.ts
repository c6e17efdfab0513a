/** Tells why an EtcdDefrag has not begun, ends one that takes too long, and knows when one is to be deleted. */
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedDefrag } from '../cluster/observed.ts';
import { failed, isAtWork, statusWith } from './progress.ts';

/**
 * Nine members with the longest defragmentation take 90 minutes. A run that waits for longer would keep all later ones of this
 * cluster waiting.
 */
export const MAX_RUN_MS = 7_200_000;

export type DefragSeen = {
  readonly now: Instant;
  readonly defrag: ObservedDefrag;
  readonly quorum: { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus } | undefined;
  /** The EtcdDefrag of this cluster that the runtime carries out first, if it is another one. */
  readonly first: string | undefined;
  /** The EtcdSnapshot that is being taken of this cluster. */
  readonly snapshotting: string | undefined;
};

export const isOver = ({ phase }: Pick<EtcdDefragStatus, 'phase'>): boolean =>
  phase === 'Complete' || phase === 'Failed';

/** What has to end before a defragmentation goes on. */
export const goesFirst = (
  { operation, restoring }: Pick<EtcdQuorumStatus, 'operation' | 'restoring'>,
  snapshotting: string | undefined,
): string | undefined => {
  // At its end, a defragmentation closes the database. etcd would wait there for the end of the snapshot, and answer no client.
  if (snapshotting !== undefined) return `EtcdSnapshot ${snapshotting}`;
  if (operation !== undefined) return `${operation.kind} of ${operation.target ?? 'a member'}`;
  // A restore replaces these databases by small ones.
  return restoring === undefined ? undefined : `EtcdRestore ${restoring.restore}`;
};

const hindrance = ({ quorum, first, snapshotting }: DefragSeen): { reason: Reason; message: string } => {
  const waits = (message: string): { reason: Reason; message: string } => ({ reason: 'DefragWaiting', message });
  if (quorum === undefined) return { reason: 'ClusterNotFound', message: 'this namespace has no such EtcdCluster' };
  const { spec, status } = quorum;
  if (spec.replicas === 0) {
    return {
      reason: 'ClusterPaused',
      message: 'the cluster is paused: raise replicas, then the defragmentation begins',
    };
  }
  const other = first === undefined ? goesFirst(status, snapshotting) : `EtcdDefrag ${first}`;
  return waits(
    other === undefined
      ? 'it begins when every member serves and no other change is under way: see the EtcdCluster'
      : `${other} has to end first`,
  );
};

const tooLong = ({ now, defrag }: DefragSeen): EtcdDefragStatus => {
  const at = defrag.status.members?.find(isAtWork)?.name;
  const where = at === undefined ? 'a member or another change kept it waiting' : `it waited for ${at}`;
  return failed(
    defrag,
    now,
    'DeadlineExceeded',
    `the defragmentation did not end within ${MAX_RUN_MS / 3_600_000} hours, since ${where}. Look at the conditions of the EtcdCluster; when every member serves, make another EtcdDefrag`,
  );
};

/** The status to write, or undefined if the present one is right. While the run goes on, the rule of the cluster writes it. */
export const waitingStatus = (observed: DefragSeen): EtcdDefragStatus | undefined => {
  const { now, defrag } = observed;
  const { status } = defrag;
  if (isOver(status)) return undefined;
  if (status.phase === 'Running') return endsAt(status) > now ? undefined : tooLong(observed);
  const { reason, message } = hindrance(observed);
  const old = status.conditions?.find(({ type }) => type === 'Ready');
  if (status.phase === 'Pending' && old?.reason === reason && old.message === message) return undefined;
  return statusWith(defrag, now, 'Pending', { status: 'False', reason, message });
};

const endsAt = ({ startedAt }: EtcdDefragStatus): Instant =>
  (startedAt === undefined ? 0 : Date.parse(startedAt)) + MAX_RUN_MS;

/** When the EtcdDefrag needs the next pass, if nothing changes: at the end of its longest time, or to be deleted. */
export const dueAt = (status: EtcdDefragStatus, ttlSeconds: number | undefined): Instant | undefined => {
  if (status.phase === 'Running') return endsAt(status);
  return isOver(status) && status.completedAt !== undefined && ttlSeconds !== undefined
    ? Date.parse(status.completedAt) + ttlSeconds * 1_000
    : undefined;
};

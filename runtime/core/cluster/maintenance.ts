/**
 * The common rules for expensive work on a member, such as a defragmentation or a scan: what it waits for, and who takes
 * over the member's leadership and clients. See docs/design/rollouts.md#expensive-work.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Observed } from './observed.ts';
import { STARTING_RECHECK_MS, wait } from './rule.ts';
import { isAvoided } from './slow-members.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isSuspended, majority, type Slot } from './state.ts';
import type { Step } from './steps.ts';

export type Transfers = Pick<Observed, 'snapshotting' | 'takingBase'>;

/** What has to finish before expensive work may start, for use in a message. */
export const ongoingWork = (
  { operation, restoring }: Pick<EtcdQuorumStatus, 'operation' | 'restoring'>,
  { snapshotting, takingBase }: Transfers,
): string | undefined => {
  // A defragmentation ends by closing the database, where etcd would block all clients until the snapshot finishes.
  if (snapshotting !== undefined) return `EtcdSnapshot ${snapshotting}`;
  if (takingBase === true) return "the archiver's base snapshot";
  if (operation !== undefined) return `${operation.kind} of ${operation.target ?? 'a member'}`;
  // A restore replaces these databases with compact ones anyway.
  return restoring === undefined ? undefined : `EtcdRestore ${restoring.restore}`;
};

/** Whether a membership change or a defragmentation is under way, during which members are expected to stall. */
export const isChanging = ({ quorum, defrags = [] }: Observed): boolean =>
  quorum?.status.operation !== undefined || defrags.some(({ status }) => status.phase === 'Running');

export const isBusy = (observed: Observed): boolean =>
  isChanging(observed) || ongoingWork(observed.quorum?.status ?? {}, observed) !== undefined;

/** Whether a rule would move leadership away from this member again. */
export const mustNotLead = (s: ClusterState, slot: Slot): boolean => isCordoned(slot) || isAvoided(s, slot);

/** The first healthy candidate, for a leader that has to go. One that must not lead is the last resort. */
export const chooseLeader = (s: ClusterState, candidates: readonly Slot[]): Slot | undefined => {
  const healthy = candidates.filter(isHealthyVoter);
  return healthy.find((slot) => !mustNotLead(s, slot)) ?? healthy[0];
};

type Voter = { readonly name: string; readonly id: string; readonly slot: Slot };

/** Moves leadership away from a member that is about to block, unless nobody else could keep it. */
export const handOver = (s: ClusterState, target: Voter, voters: readonly Voter[], why?: string): Step | undefined => {
  const to = voters.find(({ id, slot }) => id !== target.id && !mustNotLead(s, slot))?.id;
  if (target.id !== s.leaderID || to === undefined) return undefined;
  return { do: 'MoveLeader', from: target.id, to, ...(why === undefined ? {} : { why }) };
};

/**
 * Holds a restart until every member follows the leader. While DNS caches hold a restarted member's old address, it may
 * reach the former leader but not the new one.
 */
export const waitForFollowers = (s: ClusterState, reason: Reason): Step | undefined => {
  const cutOff = s.occupied.find(({ pod }) => pod?.etcd.known === true && pod.etcd.value.leaderId !== s.leaderID);
  return cutOff && wait(reason, `${cutOff.member.name} does not follow the current leader yet`, STARTING_RECHECK_MS);
};

/** Whether this Pod can leave the client Service, because another member takes its new clients. */
export const canDivert = (s: ClusterState, uid: string): boolean => {
  const open = s.occupied.filter(({ serving, pod }) => serving && pod?.diverted !== true);
  return open.length > 1 && open.some(({ pod }) => pod?.uid === uid);
};

export const isBeingDefragmented = ({ observed }: ClusterState, { member }: Slot): boolean =>
  (observed.defrags ?? []).some(
    ({ status }) =>
      status.phase === 'Running' &&
      status.members?.some(({ name, reason }) => name === member.name && reason === 'InProgress'),
  );

/** Whether the member gets no clients for now, because it is next and the others have a quorum and take them. */
export const staysDiverted = (s: ClusterState, slot: Slot): boolean => {
  const others = s.occupied.filter((other) => other !== slot);
  return (
    isBeingDefragmented(s, slot) &&
    !isSuspended(s) &&
    others.length >= majority(s.occupied.length) &&
    others.every(({ serving }) => serving) &&
    others.some(({ pod }) => pod?.diverted !== true)
  );
};

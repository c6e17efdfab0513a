/**
 * The common rules for expensive work on a member, such as a defragmentation or a scan: what it waits for, and who takes
 * over the member's leadership and clients. See docs/design/rollouts.md#expensive-work.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { isAdopted } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';
import { wait } from './hold.ts';
import type { HoldReason } from './hold-reasons.ts';
import type { Observed } from './observed.ts';
import { STARTING_RECHECK_MS } from './rule.ts';
import { isAvoided } from './slow-members.ts';
import { type ClusterState, isCordoned, isHealthyVoter, isLeader, isSuspended, majority, type Slot } from './state.ts';
import type { Step } from './steps.ts';
import { findStandIn } from './surge.ts';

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

/** Whether the member can stay the leader: it serves, is not slow, and nothing is about to stop it. */
export const canLead = (s: ClusterState, slot: Slot): boolean =>
  slot.serving &&
  isHealthyVoter(slot) &&
  (slot.pod?.host?.is ?? 'ready') === 'ready' &&
  !isCordoned(slot) &&
  !isAvoided(s, slot) &&
  !slot.member.deleting &&
  slot.volume?.deleting !== true;

type LeaderChoice = {
  readonly excluding?: readonly Slot[];
  /** The leader is leaving or has wrong data, so any healthy voter is better than none. */
  readonly isForced?: true;
};

/**
 * The member that takes over from the leader, in every transfer that the controller starts. It prefers one that is likely
 * to stay longest: its node is known, it is not the stand-in, and no rollout is about to restart it.
 */
export const chooseLeader = (s: ClusterState, { excluding = [], isForced }: LeaderChoice = {}): Slot | undefined => {
  const rank = (slot: Slot): number =>
    [slot.pod?.host === undefined, slot === findStandIn(s), isOutdated(slot)].reduce(
      (sum, flaw) => 2 * sum + Number(flaw),
      0,
    );
  const others = s.occupied
    .filter((slot) => !isLeader(s, slot) && !excluding.includes(slot))
    .toSorted((a, b) => rank(a) - rank(b));
  return others.find((slot) => canLead(s, slot)) ?? (isForced ? others.find(isHealthyVoter) : undefined);
};

/** Moves leadership away from a member that is about to block, unless nobody else could keep it. */
export const handOver = (s: ClusterState, id: string, why?: string): Step | undefined => {
  if (id !== s.leaderID) return undefined;
  const adopted = statefulSetMembers(s).find((member) => member.id !== id && member.healthy);
  const to = isAdopted(s) ? adopted?.id : chooseLeader(s)?.memberID;
  return to === undefined ? undefined : { do: 'MoveLeader', from: id, to, ...omitUndefined({ why }) };
};

/**
 * Holds a restart until every member follows the leader. While DNS caches hold a restarted member's old address, it may
 * reach the former leader but not the new one.
 */
export const waitForFollowers = (s: ClusterState, reason: HoldReason): Step | undefined => {
  const cutOff = s.occupied.find(({ pod }) => pod?.etcd.known === true && pod.etcd.value.leaderId !== s.leaderID);
  return cutOff && wait(reason, `${cutOff.member.name} does not follow the current leader yet`, STARTING_RECHECK_MS);
};

/**
 * Whether these members may leave the client Service, because all others serve and one of them takes new clients. With
 * `forLong`, the others must also have a quorum by themselves. Otherwise their clients would wait for these members anyway.
 */
export const mayLeaveService = (
  s: ClusterState,
  leaving: readonly Slot[],
  { forLong }: { forLong: boolean },
): boolean => {
  const others = s.occupied.filter((slot) => !leaving.includes(slot));
  return (
    others.every(({ serving }) => serving) &&
    others.some(({ pod }) => pod?.diverted !== true) &&
    (!forLong || others.length >= majority(s.occupied.length))
  );
};

/** The slow members, as long as all others serve and have a quorum without them. */
export const dispensableSlowMembers = (s: ClusterState): readonly Slot[] => {
  const slow = s.occupied.filter((slot) => isAvoided(s, slot));
  return mayLeaveService(s, slow, { forLong: true }) ? slow : [];
};

export const isBeingDefragmented = ({ observed }: ClusterState, { member }: Slot): boolean =>
  (observed.defrags ?? []).some(
    ({ status }) =>
      status.phase === 'Running' &&
      status.members?.some(({ name, reason }) => name === member.name && reason === 'InProgress'),
  );

/** Whether the member gets no clients for now, because it is slow or about to be defragmented and the others can do without it. */
export const staysDiverted = (s: ClusterState, slot: Slot): boolean =>
  dispensableSlowMembers(s).includes(slot) ||
  (isBeingDefragmented(s, slot) && !isSuspended(s) && mayLeaveService(s, [slot], { forLong: true }));

/** Ends a surge once no member is left to replace, or when there is no room for the extra member. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import type { Rule } from '../cluster/rule.ts';
import { type Bootstrapped, isListed, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findStandIn, mayRemoveFirst, type Surge, withNoRoom, withoutStandIn } from '../cluster/surge.ts';
import { canUseStandIn, isDown, isRedundant, roomFingerprint, SLOT_TIMEOUT_MS } from '../members/stand-in.ts';
import { isStuckInSetup } from '../pods/container-problems.ts';
import { freeSlot, hasQuorumWithout, isVolumeHeldByPod } from '../pods/member-predicates.ts';
import { awaitsRestart } from '../rollout/restarts.ts';
import { nextVolumeMove, recordedRebalance } from './moves.ts';

/** How long a stand-in may wait for a node and volume if the member can also be replaced without it. */
const FALLBACK_AFTER_MS = 60_000;
/** Otherwise the wait is long enough for an autoscaler to add a node. */
const GIVE_UP_AFTER_MS = 300_000;
const RETRY_AFTER_MS = 30 * 60_000;
const MAX_CAUSE_LENGTH = 500;

const IS_PENDING: Readonly<Record<Surge['purpose'], (s: Listed) => boolean>> = {
  Deletion: (s) => withoutStandIn(s).occupied.some((slot) => slot.member.deleting || isVolumeHeldByPod(slot)),
  Rollout: (s) =>
    withoutStandIn(s).occupied.some(
      (slot) => (slot.hasMemoryStorage || slot.wantsMemoryStorage) && awaitsRestart(s, slot),
    ),
  Volume: (s) => nextVolumeMove(s) !== undefined,
  Rebalance: (s) => recordedRebalance(s) !== undefined,
};

const isVoter = (slot: Slot | undefined): boolean =>
  slot?.entry.known === true && slot.entry.value?.isLearner === false;

const elapsedMs = (s: Listed, { since }: { readonly since: string }): number => s.observed.now - Date.parse(since);

const clearSurge = (why: string): Step => ({ do: 'RecordSurge', why, records: { surge: undefined } });

/** The learner beyond `replicas`, while it has no Pod on a node, or the node cannot attach its volume or network. */
const unplacedLearner = (s: Listed): Slot | undefined =>
  s.occupied.length > s.quorum.spec.replicas
    ? s.occupied.find(
        ({ member, entry, pod }) =>
          member.name === s.quorum.status.operation?.target &&
          entry.known &&
          entry.value?.isLearner === true &&
          (pod?.node === undefined || pod.container.waitingReason === 'ContainerCreating'),
      )
    : undefined;

const findLackOfRoom = (s: Listed, surge: Surge, hasStandIn: boolean): string | undefined => {
  const { operation } = s.quorum.status;
  if (operation === undefined) {
    const lacksSlot = s.occupied.length === s.quorum.spec.replicas && freeSlot(s) === undefined;
    const timeoutMs = !hasStandIn && mayRemoveFirst(s, surge) ? SLOT_TIMEOUT_MS : GIVE_UP_AFTER_MS;
    return lacksSlot && elapsedMs(s, surge) >= timeoutMs ? 'Crossplane did not create its EtcdMember' : undefined;
  }
  const learner = unplacedLearner(s);
  if (learner === undefined) return undefined;
  const { pod, volume } = learner;
  // It gets as long as any member, after which revertFailedChange has had its turn.
  if (pod?.node !== undefined) return isStuckInSetup(s, pod) ? (volume?.problem ?? 'its Pod did not start') : undefined;
  if (elapsedMs(s, operation) < (!hasStandIn && mayRemoveFirst(s, surge) ? FALLBACK_AFTER_MS : GIVE_UP_AFTER_MS))
    return undefined;
  if (pod === undefined) return 'its Pod or volume could not be created';
  return volume?.problem ?? pod.unschedulable ?? 'its Pod did not get a node and a volume';
};

/** The record stays while a member is missing, so that the status explains why. */
const forgetLackOfRoom = (s: Listed, surge: Surge): Step | undefined => {
  if (s.quorum.status.operation !== undefined || s.occupied.length !== s.quorum.spec.replicas) return undefined;
  if (!IS_PENDING[surge.purpose](s)) return clearSurge('no member is left to replace');
  return surge.settings !== roomFingerprint(s) || elapsedMs(s, surge) >= RETRY_AFTER_MS
    ? clearSurge('there may be room for a stand-in now')
    : undefined;
};

/**
 * Only changes the record. That lowers the desired size, so the rules for scaling remove the learner. If the learner is
 * a successor, the stand-in stays in its place.
 */
export const abandonSurge: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { surge, operation } = s.quorum.status;
    if (surge === undefined || !isListed(s) || (operation?.kind ?? 'AddMember') !== 'AddMember') return undefined;
    if (surge.clusterID !== s.clusterID) return clearSurge("the cluster's data was replaced");
    if (s.quorum.spec.replicas === 0) return clearSurge('the cluster is being paused');
    if (surge.noRoom !== undefined) return forgetLackOfRoom(s, surge);
    const hasStandIn = isVoter(findStandIn(s));
    if (!hasStandIn) {
      if (!IS_PENDING[surge.purpose](s)) return clearSurge('no member is left to replace');
      if (!canUseStandIn(s) || (operation === undefined && s.occupied.filter(isVoter).some(isDown)))
        return clearSurge('no stand-in can join until the cluster is healthy');
      if (unplacedLearner(s) !== undefined && surge.settings !== roomFingerprint(s))
        return clearSurge('the spec changed before the stand-in started');
    }
    const lack = findLackOfRoom(s, surge, hasStandIn);
    if (lack === undefined) return undefined;
    const noRoom = truncateMessage(lack, MAX_CAUSE_LENGTH);
    const records = { surge: withNoRoom(s, surge, noRoom) };
    return { do: 'RecordSurge', why: `there is no room for one more member: ${noRoom}`, records };
  },
};

export const removeStandIn: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const standIn = findStandIn(s);
    if (standIn === undefined || Object.values(IS_PENDING).some((isPending) => isPending(s))) return undefined;
    const isCovered = isRedundant(s, standIn) && withoutStandIn(s).occupied.every(({ serving }) => serving);
    if (!isCovered || !hasQuorumWithout(s, standIn.memberID)) return undefined;
    return {
      do: 'BeginOperation',
      kind: 'RemoveMember',
      target: standIn.member.name,
      why: 'the stand-in is no longer needed',
      records: { surge: undefined },
      ...omitUndefined({ memberID: standIn.memberID }),
    };
  },
};

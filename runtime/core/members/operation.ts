/** Continues the membership change that is recorded in the EtcdQuorum, until it is done or given up. */

import { hasPeerURL, incarnationName, peerURL } from '../../../api/names.ts';
import { healthyOldMember, oldMembersIn, wantedSize } from '../cluster/old-members.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isHealthyVoter, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { joiningConfig, peerScheme } from '../pods/member-config.ts';
import {
  isDataless,
  isPodless,
  isProvenStart,
  isRefused,
  isTerminal,
  leftovers,
  livesOnlyIn,
  placement,
  refusalOf,
  refusedBesideOld,
  refusedSpec,
  safeWithout,
  untilOldMembersAnswer,
  untilTheyVote,
  wasBegun,
} from '../pods/member-predicates.ts';
import { awaitsCorrection, isOutdated } from '../pods/outdated.ts';
import { differing, hasCorruptAlarm } from '../repair/corrupt.ts';
import { damagedData, damageOf, isRuinedLearner, isWorthKeeping } from '../repair/damaged-data.ts';
import { isLostWithNode, lostWithNodes } from '../repair/lost-nodes.ts';
import { awaitsEntry } from './commit-entry.ts';
import { cannotReachEarlyVolume, makeVolumeEarly } from './early-volume.ts';
import { endOf } from './ending.ts';
import { lockConfig, locked, openToClients } from './identity.ts';
import { removingOldMember } from './old-members.ts';
import { removingOrphan } from './orphans.ts';
import { recreatePods } from './restart.ts';

/** Most learners answer within this time after their start. No watch reports that, so the runtime asks often until then. */
const YOUNG_MS = 4_000;
const YOUNG_RECHECK_MS = 100;

/**
 * Whether a voter must be replaced before another member is added. It cannot return, and etcd adds no member while a voter does
 * not answer.
 */
const mustGoFirst = (s: ClusterState, slot: Slot): boolean => {
  const { entry } = slot;
  if (!entry.known) return false;
  if ([...lostWithNodes(s), ...damagedData(s), ...differing(s)].some((one) => one.slot === slot && one.safe))
    return true;
  // A person has deleted the member or its volume, and the member is unhealthy.
  const givenUp = (slot.member.deleting || livesOnlyIn(slot)) && !isHealthyVoter(slot) && slot.pod?.ready !== true;
  const cannotReturn = entry.value === undefined || (!entry.value.isLearner && (isDataless(slot) || givenUp));
  return cannotReturn && safeWithout(s, entry.value?.id);
};

const adding = (
  s: ClusterState,
  slot: Slot | undefined,
  operation: { incarnation?: string; target: string },
): Step | undefined => {
  const { membership, cluster, namespace } = s.observed;
  const { incarnation, target } = operation;
  if (!membership.known) return undefined;
  const { members } = membership.value;
  const own = incarnation === undefined ? undefined : incarnationName(target, incarnation);
  const entry = members.find(({ peerURLs }) => own !== undefined && hasPeerURL(peerURLs, cluster, namespace, own));
  const others = s.occupied.filter(({ member }) => member.name !== target);
  const unwanted =
    slot === undefined || slot.member.deleting || incarnation === undefined || s.occupied.length > wantedSize(s);
  const urgent = others.some((other) => mustGoFirst(s, other));

  if (entry === undefined) {
    // The runtime makes a Pod only after etcd has listed its member. So this member was listed once and then removed, and its
    // token must not be used again. The rules below delete its Pod and volume, and a new operation draws a new token. If no Pod
    // was ever made, the token can still be used.
    const spent = slot !== undefined && wasBegun(slot, incarnation ?? '');
    if (unwanted || urgent || spent || own === undefined || members.some(({ isLearner }) => isLearner)) {
      return endOf('AddMember', target, 'abandoned');
    }
    // etcd refuses to add a member while a voter is not connected.
    const unhealthy = others.filter((other) => !isHealthyVoter(other));
    if (unhealthy.length > 0) return untilTheyVote(`${target} is added`, unhealthy);
    const away = untilOldMembersAnswer(s);
    if (away !== undefined) return away;
    return { do: 'AddLearner', target, peerURL: peerURL(cluster, namespace, own, peerScheme(slot)) };
  }
  // Once the member votes, the change is done. Later faults are handled by the rules for a running cluster. They wait until no
  // operation is recorded.
  if (!entry.isLearner) {
    // The kubelet reports the Pod ready a second later. If more members are to be added, the next one need not wait for that.
    // After the last one, the operation ends when the member serves, or when only a rollout can make it serve.
    const more = s.occupied.length < wantedSize(s);
    const admitted = slot?.pod?.voterRole === true && isProvenStart(slot.pod) && isHealthyVoter(slot);
    const ruined = (of: Slot): boolean =>
      isDataless(of) || livesOnlyIn(of) || isLostWithNode(s, of) || damageOf(of) !== undefined;
    return unwanted || urgent || slot.serving || (admitted && (more || awaitsCorrection(slot))) || ruined(slot)
      ? endOf('AddMember', target, 'joined')
      : undefined;
  }

  const drop: Step = { do: 'RemoveMember', target, memberID: entry.id };
  if (unwanted) return drop;
  const { pod, volume, memory } = slot;
  // A learner that lost its data before it could vote is not repaired: the runtime removes it and adds a new one.
  const begun = wasBegun(slot, incarnation);
  if (begun && (memory ? isPodless(slot) : volume === undefined || volume.deleting)) return drop;
  // The runtime has refused this learner's data and asks a person about it. If a voter must be replaced first, it removes the
  // learner without an answer and keeps the volume.
  if (isRefused(slot)) return urgent ? drop : undefined;
  if (begun && (isLostWithNode(s, slot) || isRuinedLearner(slot) || cannotReachEarlyVolume(s, slot))) return drop;
  if (urgent && pod?.container.state !== 'running') return drop;
  // The rules recreatePods and remakeOutdatedPods make a Pod again if it has ended, or if it cannot start with outdated settings.
  const stuck = isOutdated(slot) && pod?.container.state !== 'running';
  if (stuck && memory) return drop;
  if (pod !== undefined && (isTerminal(pod) || stuck)) return undefined;
  // etcd learns a member's name when the member joins. A member without a name may have the wrong member list in its
  // configuration: an old one, or after a blackout only itself. With that list it would never join, so it gets the present one.
  const neverJoined = pod?.container.id === undefined || (pod.container.state !== 'running' && entry.name === '');
  if (pod === undefined || (neverJoined && !pod.deleting)) {
    const refused = refusedSpec([slot]) ?? refusedBesideOld(s, slot);
    if (refused !== undefined) return refused;
    const config = joiningConfig(s, slot, incarnation);
    if (config === undefined)
      return wait('Adding', `${target} can join once etcd's member list has the names of all other members`, RETRY_MS);
    if (pod === undefined) {
      return {
        do: 'BringUp',
        why: `${target} joins as a learner`,
        places: [placement(slot, incarnation, config, !memory && !begun)],
      };
    }
    if (pod.config !== config.text) {
      return {
        do: 'Configure',
        why: 'it has not joined yet and needs the present member list',
        pods: [{ ...named(pod), config: config.text }],
      };
    }
    return wait('Adding', `${target} has not started yet`, RETRY_MS);
  }
  // A Pod that is ending cannot get its locked configuration any more. If the member were promoted now, it would be a voter that
  // is down.
  if (pod.deleting) return wait('Adding', `the Pod of ${target} is ending`, RETRY_MS);
  if (pod.container.state === 'running' && slot.identity.is === 'proven') {
    // Once the member votes, it must never start on an empty volume. The locked configuration prevents that.
    const locking = locked(s, slot);
    if (locking !== undefined)
      return { do: 'Configure', why: 'once it votes, it must not start without its data', pods: [locking] };
    return { do: 'Promote', target, memberID: entry.id };
  }
  const why = awaitsEntry(pod)
    ? " (it has its data, and answers clients some seconds after the next entry of etcd's log)"
    : slot.identity.is === 'unknown'
      ? ` (${slot.identity.why})`
      : '';
  const isYoung = s.observed.now - (pod.container.startedAt ?? 0) < YOUNG_MS;
  return wait('Adding', `${target} is starting as a learner${why}`, isYoung ? YOUNG_RECHECK_MS : STARTING_RECHECK_MS);
};

/** A Pod stays ready for some seconds after the alarm CORRUPT, until its probe has failed often enough. That proves nothing. */
const hasHealed = (s: ClusterState, slot: Slot | undefined, cause: string): boolean =>
  slot?.serving === true && !(cause === 'DataDiffers' && hasCorruptAlarm(s));

const removing = (
  s: ClusterState,
  slot: Slot | undefined,
  operation: { kind: 'RemoveMember' | 'ReplaceMember'; memberID?: string; target: string; cause?: string },
): Step | undefined => {
  const { membership } = s.observed;
  if (!membership.known) return undefined;
  const { target, kind } = operation;
  const { members } = membership.value;
  const entry = members.find(({ id }) => id === operation.memberID);
  if (entry !== undefined) {
    // The member is still listed. So the runtime can give up the removal if it is no longer needed or no longer safe.
    const isUnneeded =
      kind === 'RemoveMember'
        ? s.occupied.length <= wantedSize(s)
        : operation.cause !== undefined && hasHealed(s, slot, operation.cause);
    if (isUnneeded || (!entry.isLearner && !safeWithout(s, entry.id))) {
      return endOf(kind, target, 'abandoned');
    }
    if (entry.id === s.leaderID) {
      const successor =
        s.occupied.find((other) => other.memberID !== entry.id && isHealthyVoter(other))?.memberID ??
        oldMembersIn(s).find(({ id }) => healthyOldMember(s, id) !== undefined)?.id;
      if (successor !== undefined) return { do: 'MoveLeader', from: entry.id, to: successor };
    }
    return { do: 'RemoveMember', target, memberID: entry.id };
  }
  // Do not wait until Pods and volumes are gone. The next incarnation has another name, and a Pod on a dead node may never be
  // gone.
  const pods = slot === undefined ? [] : leftovers(s, slot.member, slot.member.pods);
  const volumes = slot === undefined ? [] : leftovers(s, slot.member, slot.member.volumes);
  const mayBeLookedAt = isWorthKeeping(operation.cause) && slot?.member.spec.storage.retention === 'Retain';
  // The runtime refused this data, which may belong to another cluster. It keeps the volume unless a person deletes the
  // EtcdMember.
  const keep = mayBeLookedAt || (slot !== undefined && !slot.member.deleting && refusalOf(slot) !== undefined);
  if (keep && pods.length + volumes.length > 0) {
    return { do: 'Retire', target, pods: pods.map(named), volumes: volumes.map(named), keep };
  }
  return {
    do: 'EndOperation',
    kind,
    target,
    outcome: kind === 'RemoveMember' ? 'removed' : 'emptied',
    pods: pods.map(named),
    volumes: volumes.map(named),
  };
};

/**
 * What the runtime does for the other members while a learner waits, for example hours for a node. It makes their missing Pods
 * again, and opens restarted members to clients. If etcd requires passwords, the learner needs that, too. The runtime can query
 * it only with a token, and only a voter that serves issues one.
 */
const meanwhile = (s: Bootstrapped, target: string): Step | undefined => {
  const revived = recreatePods.answer(s);
  const others = revived?.do !== 'BringUp' || revived.places.every(({ member }) => member.name !== target);
  return (others ? revived : undefined) ?? lockConfig.answer(s) ?? openToClients.answer(s);
};

export const continueChange: Rule<Bootstrapped> = {
  answer: (s) => {
    const inFlight = s.quorum.status.operation;
    if (inFlight === undefined) return undefined;
    const { target, kind } = inFlight;
    const slot = s.slots.find(({ member }) => member.name === target);
    if (target !== undefined && kind === 'AddMember') {
      const step = adding(s, slot, { ...inFlight, target });
      return (step?.do === 'Wait' ? (meanwhile(s, target) ?? makeVolumeEarly(s, slot)) : undefined) ?? step;
    }
    if (target !== undefined && (kind === 'RemoveMember' || kind === 'ReplaceMember')) {
      return removing(s, slot, { ...inFlight, kind, target });
    }
    if (target !== undefined && kind === 'RemoveOldMember' && s.observed.membership.known)
      return removingOldMember(s, { ...inFlight, target });
    if (target !== undefined && kind === 'RemoveOrphan') return removingOrphan(s, { ...inFlight, target });
    return {
      do: 'AskHuman',
      reason: 'OperationUnknown',
      message: `${kind} of ${target ?? 'nothing'} is in flight, and this version of the runtime does not know that operation: run the version that began it`,
    };
  },
};

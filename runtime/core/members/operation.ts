/** Drives the membership change that is recorded in the EtcdQuorum until it completes or is abandoned. */

import { hasPeerURL, incarnationName, peerURL } from '../../../api/names.ts';
import type { EtcdMember } from '../../ports/etcd.ts';
import { wait } from '../cluster/hold.ts';
import { chooseLeader } from '../cluster/maintenance.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { type Bootstrapped, type ClusterState, isHealthyVoter, isListed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { activeSurge } from '../cluster/surge.ts';
import { hasSuspectLeader } from '../hash-check/hash-verdicts.ts';
import { joiningConfig, peerScheme } from '../pods/member-config.ts';
import {
  checkMemberSpecs,
  checkOldMemberVersions,
  hasLostData,
  hasQuorumWithout,
  isPodless,
  isRefused,
  isTerminal,
  isVerifiedStart,
  isVolumeHeldByPod,
  leftovers,
  placement,
  refusalOf,
  waitForOldMembers,
  waitForVoters,
  wasBegun,
} from '../pods/member-predicates.ts';
import { needsReplacementToServe, needsRolloutToServe } from '../pods/outdated.ts';
import { divergedVoters, hasCorruptAlarm } from '../repair/corrupt.ts';
import { damagedVoters, damageOf, isDamagedLearner, isWorthKeeping } from '../repair/damaged-data.ts';
import { isLostWithNode, votersOnLostNodes } from '../repair/lost-nodes.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { continueOldMemberRemoval } from '../takeover/remove-members.ts';
import { desiredSize, healthyOldMember, listedOldMembers } from '../takeover/state/old-members.ts';
import { awaitsEntry } from './commit-entry.ts';
import { cannotReachEarlyVolume, provisionVolumeEarly } from './early-volume.ts';
import { endOperation } from './end-operation.ts';
import { pendingConfig } from './identity.ts';
import { continueOrphanRemoval } from './orphans.ts';
import { hasSchemeOf } from './peer-protocol.ts';
import { canUseStandIn, isDown, isRedundant } from './stand-in.ts';

/**
 * Most learners respond within this time after starting. No watch reports that, so the controller polls quickly until
 * then.
 */
const FAST_POLL_WINDOW_MS = 4_000;
const FAST_POLL_MS = 100;

/**
 * Whether a voter must be replaced before another member is added, because it cannot return and etcd rejects additions
 * while a voter is unreachable.
 */
const mustBeReplacedFirst = (s: ClusterState, slot: Slot): boolean => {
  const { entry } = slot;
  if (!entry.known) return false;
  if (
    [...votersOnLostNodes(s), ...damagedVoters(s), ...divergedVoters(s)].some(
      (voter) => voter.slot === slot && voter.safe,
    )
  )
    return true;
  // The user has deleted the member or its volume, and the member is unhealthy.
  const isDeletedAndUnhealthy = (slot.member.deleting || isVolumeHeldByPod(slot)) && isDown(slot);
  const cannotReturn =
    entry.value === undefined ||
    (!entry.value.isLearner && (hasLostData(slot) || isDeletedAndUnhealthy || needsReplacementToServe(slot)));
  return cannotReturn && hasQuorumWithout(s, entry.value?.id);
};

/** An addition whose slot exists and is still wanted. */
type Addition = { readonly slot: Slot; readonly target: string; readonly incarnation: string };

/** Whether a voter has to be replaced before this addition can end. */
const isRepairUrgent = (s: ClusterState, target: string): boolean =>
  s.occupied.some((other) => other.member.name !== target && mustBeReplacedFirst(s, other));

const addLearner = (s: Listed, { slot, target, incarnation }: Addition): Step => {
  const { membership, cluster, namespace } = s.observed;
  // A Pod is only created after etcd lists its member, so a member that was started and is not listed has been removed,
  // and its token must not be reused. Later rules delete its Pod and volume, and a new operation generates a new token.
  const isTokenUsed = wasBegun(slot, incarnation);
  if (isTokenUsed || isRepairUrgent(s, target) || membership.value.members.some(({ isLearner }) => isLearner))
    return endOperation('AddMember', target, 'abandoned');
  // etcd rejects adding a member while a voter is disconnected.
  const unhealthy = s.occupied.filter((other) => other.member.name !== target && !isHealthyVoter(other));
  if (unhealthy.length > 0) return waitForVoters(`${target} will be added`, unhealthy);
  const url = peerURL(cluster, namespace, incarnationName(target, incarnation), peerScheme(s, slot));
  return waitForOldMembers(s) ?? { do: 'AddLearner', target, peerURL: url };
};

/**
 * Whether the addition of a member that has been promoted is over. The rules for a running cluster handle its later
 * failures, but only once no operation is recorded.
 */
const hasJoined = (s: ClusterState, { slot, target }: Addition): boolean => {
  // The kubelet reports the Pod as ready about a second later, which the next addition need not wait for. After the
  // last addition, the operation ends when the member is serving, or when only a rollout can make it serve.
  const isAdmitted = slot.pod?.voterRole === true && isVerifiedStart(slot.pod) && isHealthyVoter(slot);
  if (slot.serving || (isAdmitted && (s.occupied.length < desiredSize(s) || needsRolloutToServe(slot)))) return true;
  return (
    isRepairUrgent(s, target) ||
    hasLostData(slot) ||
    isVolumeHeldByPod(slot) ||
    isLostWithNode(s, slot) ||
    damageOf(slot) !== undefined ||
    needsReplacementToServe(slot)
  );
};

/** Whether the Pod cannot start with the settings that it was created with, which are no longer the member's. */
const isStuck = (slot: Slot): boolean => isOutdated(slot) && slot.pod?.container.state !== 'running';

/** A learner is never repaired. It is removed, and a new operation adds another member. */
const mustDropLearner = (s: ClusterState, { slot, target, incarnation }: Addition, entry: EtcdMember): boolean => {
  const { pod, volume, wantsMemoryStorage } = slot;
  // Its settings have changed since it was listed, and etcd does not join under another URL.
  if (entry.name === '' && !entry.peerURLs.some((url) => hasSchemeOf(s, slot, url))) return true;
  const isBegun = wasBegun(slot, incarnation);
  if (isBegun && (wantsMemoryStorage ? isPodless(slot) : volume === undefined || volume.deleting)) return true;
  // Rejected data waits for the user, unless a voter must be replaced first. The learner's volume is kept then.
  if (isRefused(slot)) return isRepairUrgent(s, target);
  if (isBegun && (isLostWithNode(s, slot) || isDamagedLearner(slot) || cannotReachEarlyVolume(s, slot))) return true;
  return (pod?.container.state !== 'running' && isRepairUrgent(s, target)) || (wantsMemoryStorage && isStuck(slot));
};

const startLearner = (s: ClusterState, { slot, target, incarnation }: Addition): Step => {
  const refused = checkMemberSpecs([slot]) ?? checkOldMemberVersions(s, slot);
  if (refused !== undefined) return refused;
  const config = joiningConfig(s, slot, incarnation);
  if (config === undefined)
    return wait('Adding', `${target} can join once etcd's member list has the names of all other members`, RETRY_MS);
  const { pod } = slot;
  if (pod === undefined) {
    const createVolume = !slot.wantsMemoryStorage && !wasBegun(slot, incarnation);
    const placements = [placement(slot, incarnation, config, createVolume)];
    return { do: 'BringUp', why: `${target} is joining as a learner`, placements };
  }
  if (pod.config === config.text) return wait('Adding', `${target} has not started yet`, RETRY_MS);
  const why = 'it has not joined yet and needs the current member list';
  return { do: 'Configure', why, pods: [{ ...named(pod), config: config.text }] };
};

const promoteLearner = (s: ClusterState, { slot, target }: Addition, pod: ObservedPod, memberID: string): Step => {
  // A terminating Pod can no longer receive its locked configuration, and promoting it would add a voter that is down.
  if (pod.deleting) return wait('Adding', `the Pod of ${target} is terminating`, RETRY_MS);
  if (pod.container.state === 'running' && slot.identity.is === 'verified') {
    // A voter must never start on an empty volume, which the locked configuration prevents.
    const locking = pendingConfig(s, slot);
    return locking === undefined
      ? { do: 'Promote', target, memberID }
      : { do: 'Configure', why: 'as a voter, it must not start without its data', pods: [locking] };
  }
  const why = awaitsEntry(pod)
    ? ' (it has its data and will respond to clients a few seconds after the next Raft entry)'
    : slot.identity.is === 'unknown'
      ? ` (${slot.identity.why})`
      : '';
  const hasJustStarted = s.observed.now - (pod.container.startedAt ?? 0) < FAST_POLL_WINDOW_MS;
  return wait(
    'Adding',
    `${target} is starting as a learner${why}`,
    hasJustStarted ? FAST_POLL_MS : STARTING_RECHECK_MS,
  );
};

const continueLearner = (s: ClusterState, addition: Addition, entry: EtcdMember): Step | undefined => {
  const { slot, target } = addition;
  const { pod } = slot;
  if (mustDropLearner(s, addition, entry)) return { do: 'RemoveMember', target, memberID: entry.id };
  if (isRefused(slot)) return undefined;
  if (pod === undefined) return startLearner(s, addition);
  // recreatePods and replaceOutdatedPods delete these Pods.
  if (isTerminal(pod) || isStuck(slot)) return undefined;
  // etcd lists a member's name once it has joined. A member without a name may have the wrong member list in its
  // configuration (a stale one, or only itself after a full outage) and would never join with it, so it gets the
  // current one.
  const neverJoined = pod.container.id === undefined || (pod.container.state !== 'running' && entry.name === '');
  return neverJoined && !pod.deleting ? startLearner(s, addition) : promoteLearner(s, addition, pod, entry.id);
};

const continueAddition = (
  s: Listed,
  slot: Slot | undefined,
  target: string,
  incarnation?: string,
): Step | undefined => {
  const { membership, cluster, namespace } = s.observed;
  if (incarnation === undefined) return endOperation('AddMember', target, 'abandoned');
  const name = incarnationName(target, incarnation);
  const entry = membership.value.members.find(({ peerURLs }) => hasPeerURL(peerURLs, cluster, namespace, name));
  if (slot === undefined || slot.member.deleting || s.occupied.length > desiredSize(s) || hasSuspectLeader(s)) {
    if (entry?.isLearner === true) return { do: 'RemoveMember', target, memberID: entry.id };
    return endOperation('AddMember', target, entry === undefined ? 'abandoned' : 'joined');
  }
  const addition = { slot, target, incarnation };
  if (entry === undefined) return addLearner(s, addition);
  if (entry.isLearner) return continueLearner(s, addition, entry);
  return hasJoined(s, addition) ? endOperation('AddMember', target, 'joined') : undefined;
};

/**
 * Readiness means nothing during a CORRUPT alarm, because a Pod stays ready until its probe reaches the failure
 * threshold.
 */
const hasRecovered = (s: ClusterState, slot: Slot | undefined, cause: string): boolean =>
  slot?.serving === true && !(cause === 'DataDiffers' && hasCorruptAlarm(s));

const continueRemoval = (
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
    // The member is still listed, so the removal can be abandoned if it is no longer needed or no longer safe.
    const isUnneeded =
      kind === 'RemoveMember'
        ? s.occupied.length <= desiredSize(s)
        : operation.cause !== undefined && hasRecovered(s, slot, operation.cause);
    const hasLostCover =
      kind === 'ReplaceMember' &&
      activeSurge(s) !== undefined &&
      canUseStandIn(s) &&
      slot?.serving === true &&
      isHealthyVoter(slot) &&
      !isRedundant(s, slot);
    if (isUnneeded || hasLostCover || (!entry.isLearner && !hasQuorumWithout(s, entry.id))) {
      return endOperation(kind, target, 'abandoned');
    }
    if (entry.id === s.leaderID) {
      const successor =
        chooseLeader(s, { isForced: true })?.memberID ??
        listedOldMembers(s).find(({ id }) => healthyOldMember(s, id) !== undefined)?.id;
      if (successor !== undefined) return { do: 'MoveLeader', from: entry.id, to: successor };
    }
    return { do: 'RemoveMember', target, memberID: entry.id };
  }
  // Do not wait for the Pods and volumes to disappear. The next incarnation has another name, and a Pod on a dead node
  // may never finish terminating.
  const pods = slot === undefined ? [] : leftovers(s, slot.member, slot.member.pods);
  const volumes = slot === undefined ? [] : leftovers(s, slot.member, slot.member.volumes);
  const keepForInspection = slot !== undefined && isWorthKeeping(operation.cause, slot.member.spec.storage);
  // Rejected data may belong to another cluster, so the volume is kept unless the user deletes the EtcdMember.
  const keep = keepForInspection || (slot !== undefined && !slot.member.deleting && refusalOf(slot) !== undefined);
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

export const continueChange: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const inFlight = s.quorum.status.operation;
    if (inFlight === undefined) return undefined;
    const { target, kind } = inFlight;
    const slot = s.slots.find(({ member }) => member.name === target);
    if (target !== undefined && kind === 'AddMember') {
      const step = isListed(s) ? continueAddition(s, slot, target, inFlight.incarnation) : undefined;
      return (step?.do === 'Wait' ? provisionVolumeEarly(s, slot) : undefined) ?? step;
    }
    if (target !== undefined && (kind === 'RemoveMember' || kind === 'ReplaceMember')) {
      return continueRemoval(s, slot, { ...inFlight, kind, target });
    }
    if (target !== undefined && kind === 'RemoveOldMember')
      return isListed(s) ? continueOldMemberRemoval(s, { ...inFlight, target }) : undefined;
    if (target !== undefined && kind === 'RemoveOrphan') return continueOrphanRemoval(s, { ...inFlight, target });
    return {
      do: 'AskHuman',
      reason: 'OperationUnknown',
      message: `${kind} of ${target ?? 'nothing'} is in progress, but this operator version does not support that operation: run the version that started it`,
    };
  },
};

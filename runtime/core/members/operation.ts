/** Drives the membership change that is recorded in the EtcdQuorum until it completes or is abandoned. */

import { hasPeerURL, incarnationName, peerURL } from '../../../api/names.ts';
import { chooseLeader } from '../cluster/maintenance.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isHealthyVoter, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { activeSurge, withoutStandIn } from '../cluster/surge.ts';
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
import { isOutdated, needsReplacementToServe, needsRolloutToServe } from '../pods/outdated.ts';
import { divergedVoters, hasCorruptAlarm } from '../repair/corrupt.ts';
import { damagedVoters, damageOf, isDamagedLearner, isWorthKeeping } from '../repair/damaged-data.ts';
import { isLostWithNode, votersOnLostNodes } from '../repair/lost-nodes.ts';
import { continueOldMemberRemoval } from '../takeover/remove-members.ts';
import { desiredSize, healthyOldMember, listedOldMembers } from '../takeover/state/old-members.ts';
import { awaitsEntry } from './commit-entry.ts';
import { adjustBudget } from './disruption-budget.ts';
import { cannotReachEarlyVolume, provisionVolumeEarly } from './early-volume.ts';
import { endOperation } from './end-operation.ts';
import { lockConfig, openToClients, pendingConfig } from './identity.ts';
import { continueOrphanRemoval } from './orphans.ts';
import { hasSchemeOf } from './peer-protocol.ts';
import { recreatePods } from './restart.ts';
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
  if ([...votersOnLostNodes(s), ...damagedVoters(s), ...divergedVoters(s)].some((one) => one.slot === slot && one.safe))
    return true;
  // The user has deleted the member or its volume, and the member is unhealthy.
  const isDeletedAndUnhealthy = (slot.member.deleting || isVolumeHeldByPod(slot)) && isDown(slot);
  const cannotReturn =
    entry.value === undefined ||
    (!entry.value.isLearner && (hasLostData(slot) || isDeletedAndUnhealthy || needsReplacementToServe(slot)));
  return cannotReturn && hasQuorumWithout(s, entry.value?.id);
};

const continueAddition = (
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
    slot === undefined ||
    slot.member.deleting ||
    incarnation === undefined ||
    s.occupied.length > desiredSize(s) ||
    hasSuspectLeader(s);
  const urgent = others.some((other) => mustBeReplacedFirst(s, other));

  if (entry === undefined) {
    // A Pod is only created after etcd lists its member, so a member that was started and is not listed has been
    // removed, and its token must not be reused. Later rules delete its Pod and volume, and a new operation generates a
    // new token. If no Pod was ever created, the token is still usable.
    const isTokenUsed = slot !== undefined && wasBegun(slot, incarnation ?? '');
    if (unwanted || urgent || isTokenUsed || own === undefined || members.some(({ isLearner }) => isLearner)) {
      return endOperation('AddMember', target, 'abandoned');
    }
    // etcd rejects adding a member while a voter is disconnected.
    const unhealthy = others.filter((other) => !isHealthyVoter(other));
    if (unhealthy.length > 0) return waitForVoters(`${target} will be added`, unhealthy);
    const away = waitForOldMembers(s);
    if (away !== undefined) return away;
    return { do: 'AddLearner', target, peerURL: peerURL(cluster, namespace, own, peerScheme(slot)) };
  }
  // The change is complete once the member is a voter. Later failures are handled by the rules for a running cluster,
  // which wait until no operation is recorded.
  if (!entry.isLearner) {
    // The kubelet reports the Pod as ready about a second later, which the next addition need not wait for. After the
    // last addition, the operation ends when the member is serving, or when only a rollout can make it serve.
    const more = s.occupied.length < desiredSize(s);
    const admitted = slot?.pod?.voterRole === true && isVerifiedStart(slot.pod) && isHealthyVoter(slot);
    const isUnrecoverable = (of: Slot): boolean =>
      hasLostData(of) ||
      isVolumeHeldByPod(of) ||
      isLostWithNode(s, of) ||
      damageOf(of) !== undefined ||
      needsReplacementToServe(of);
    return unwanted ||
      urgent ||
      slot.serving ||
      (admitted && (more || needsRolloutToServe(slot))) ||
      isUnrecoverable(slot)
      ? endOperation('AddMember', target, 'joined')
      : undefined;
  }

  const drop: Step = { do: 'RemoveMember', target, memberID: entry.id };
  if (unwanted) return drop;
  // Its settings have changed since it was listed, and etcd does not join under another URL.
  if (entry.name === '' && !entry.peerURLs.some((url) => hasSchemeOf(slot, url))) return drop;
  const { pod, volume, wantsMemoryStorage } = slot;
  // A learner that lost its data before promotion is not repaired, but removed and added again as a new member.
  const begun = wasBegun(slot, incarnation);
  if (begun && (wantsMemoryStorage ? isPodless(slot) : volume === undefined || volume.deleting)) return drop;
  // This learner's data was rejected, which requires manual action. If a voter must be replaced first, the learner is
  // removed without waiting for the user, and its volume is kept.
  if (isRefused(slot)) return urgent ? drop : undefined;
  if (begun && (isLostWithNode(s, slot) || isDamagedLearner(slot) || cannotReachEarlyVolume(s, slot))) return drop;
  if (urgent && pod?.container.state !== 'running') return drop;
  // recreatePods and remakeOutdatedPods recreate a Pod that has terminated or cannot start with outdated settings.
  const stuck = isOutdated(slot) && pod?.container.state !== 'running';
  if (stuck && wantsMemoryStorage) return drop;
  if (pod !== undefined && (isTerminal(pod) || stuck)) return undefined;
  // etcd lists a member's name once it has joined. A member without a name may have the wrong member list in its
  // configuration (a stale one, or only itself after a full outage) and would never join with it, so it gets the
  // current one.
  const neverJoined = pod?.container.id === undefined || (pod.container.state !== 'running' && entry.name === '');
  if (pod === undefined || (neverJoined && !pod.deleting)) {
    const refused = checkMemberSpecs([slot]) ?? checkOldMemberVersions(s, slot);
    if (refused !== undefined) return refused;
    const config = joiningConfig(s, slot, incarnation);
    if (config === undefined)
      return wait('Adding', `${target} can join once etcd's member list has the names of all other members`, RETRY_MS);
    if (pod === undefined) {
      return {
        do: 'BringUp',
        why: `${target} is joining as a learner`,
        placements: [placement(slot, incarnation, config, !wantsMemoryStorage && !begun)],
      };
    }
    if (pod.config !== config.text) {
      return {
        do: 'Configure',
        why: 'it has not joined yet and needs the current member list',
        pods: [{ ...named(pod), config: config.text }],
      };
    }
    return wait('Adding', `${target} has not started yet`, RETRY_MS);
  }
  // A terminating Pod can no longer receive its locked configuration, and promoting it would add a voter that is down.
  if (pod.deleting) return wait('Adding', `the Pod of ${target} is terminating`, RETRY_MS);
  if (pod.container.state === 'running' && slot.identity.is === 'verified') {
    // A voter must never start on an empty volume, which the locked configuration prevents.
    const locking = pendingConfig(s, slot);
    if (locking !== undefined)
      return { do: 'Configure', why: 'as a voter, it must not start without its data', pods: [locking] };
    return { do: 'Promote', target, memberID: entry.id };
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
      // The stand-in comes last, because it leaves soon.
      const others = [...withoutStandIn(s).occupied, ...s.occupied].filter(({ memberID }) => memberID !== entry.id);
      const successor =
        chooseLeader(s, others)?.memberID ??
        listedOldMembers(s).find(({ id }) => healthyOldMember(s, id) !== undefined)?.id;
      if (successor !== undefined) return { do: 'MoveLeader', from: entry.id, to: successor };
    }
    return { do: 'RemoveMember', target, memberID: entry.id };
  }
  // Do not wait for the Pods and volumes to disappear. The next incarnation has another name, and a Pod on a dead node
  // may never finish terminating.
  const pods = slot === undefined ? [] : leftovers(s, slot.member, slot.member.pods);
  const volumes = slot === undefined ? [] : leftovers(s, slot.member, slot.member.volumes);
  const keepForInspection = isWorthKeeping(operation.cause) && slot?.member.spec.storage.retention === 'Retain';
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

/**
 * Keeps the other members running while a learner waits, possibly for hours if it is unschedulable: recreates their
 * missing Pods and reopens restarted members to clients. With authentication enabled, the learner depends on this too,
 * because querying it requires an auth token, which only a serving voter issues.
 */
const maintainOtherMembers = (s: Bootstrapped, target: string): Step | undefined => {
  const recreation = recreatePods.evaluate(s);
  const others = recreation?.do !== 'BringUp' || recreation.placements.every(({ member }) => member.name !== target);
  return (others ? recreation : undefined) ?? lockConfig.evaluate(s) ?? openToClients.evaluate(s) ?? adjustBudget(s);
};

export const continueChange: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const inFlight = s.quorum.status.operation;
    if (inFlight === undefined) return undefined;
    const { target, kind } = inFlight;
    const slot = s.slots.find(({ member }) => member.name === target);
    if (target !== undefined && kind === 'AddMember') {
      const step = continueAddition(s, slot, { ...inFlight, target });
      return (
        (step?.do === 'Wait' ? (maintainOtherMembers(s, target) ?? provisionVolumeEarly(s, slot)) : undefined) ?? step
      );
    }
    if (target !== undefined && (kind === 'RemoveMember' || kind === 'ReplaceMember')) {
      return continueRemoval(s, slot, { ...inFlight, kind, target });
    }
    if (target !== undefined && kind === 'RemoveOldMember' && s.observed.membership.known)
      return continueOldMemberRemoval(s, { ...inFlight, target });
    if (target !== undefined && kind === 'RemoveOrphan') return continueOrphanRemoval(s, { ...inFlight, target });
    return {
      do: 'AskHuman',
      reason: 'OperationUnknown',
      message: `${kind} of ${target ?? 'nothing'} is in progress, but this operator version does not support that operation: run the version that started it`,
    };
  },
};

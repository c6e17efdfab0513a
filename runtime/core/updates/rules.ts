/** The rules that apply spec changes to members. */

import { compareMinors, minorOf } from '../../../api/upgrade-path.ts';
import { mustNotLead, waitForFollowers } from '../cluster/maintenance.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import { type Bootstrapped, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { ObjectName, Step } from '../cluster/steps.ts';
import { moveMember, reportNoRoom } from '../members/stand-in.ts';
import { hasObsoleteGatewayCertificate } from '../pods/json-gateway.ts';
import { isRefused, isVolumeHeldByPod, refusalOf } from '../pods/member-predicates.ts';
import { isOutdated, needsRolloutToServe } from '../pods/outdated.ts';
import { refusedToStart } from '../quorum-loss/quorum.ts';
import {
  deleteStoppedOutdatedPods,
  hasOutdatedTrust,
  isMigrating,
  isPreparedFor,
  metadataToWrite,
  nextToRoll,
  rolloutRefusal,
} from './rollout.ts';
import { beforeRestart } from './trial.ts';
import { volumeShortfall } from './volume-replacement.ts';

/** Gives a stopped member the settings that it should have now, without waiting for the kubelet's back-off. */
export const remakeOutdatedPods: Rule<Bootstrapped> = { whileSuspended: 'skip', evaluate: deleteStoppedOutdatedPods };

/** Writes labels and annotations in place. No Pod restarts, so this rule does not wait for unhealthy members. */
export const writeMetadata: Rule<Listed> = { whileSuspended: 'skip', evaluate: metadataToWrite };

/**
 * Transfers leadership before the leader restarts. A terminating etcd first waits about ten seconds for its open client streams and
 * remains the leader meanwhile, after which watches that require a leader are cancelled.
 */
const transferLeadership = (s: Listed, slot: Slot, restarts: ObjectName): Step | undefined => {
  const next = s.occupied.find((other) => other !== slot && other.serving && !mustNotLead(s, other));
  if (!isLeader(s, slot) || slot.memberID === undefined || next?.memberID === undefined) return undefined;
  const why = `${slot.member.name} is about to restart, so leadership moves to ${next.member.name}`;
  return { do: 'MoveLeader', from: slot.memberID, to: next.memberID, why, restarts };
};

/**
 * Restarts a member only while all are serving, so the rollout stops if the first updated member does not come back.
 */
export const rollOut: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (s.quorum.status.operation !== undefined || s.occupied.length === 0) return undefined;
    // A Pod can be ready and labelled as a voter yet unresponsive, in which case its vote may be missing.
    if (!s.occupied.every((slot) => isHealthyVoter(slot) && !isVolumeHeldByPod(slot))) return undefined;
    if (!s.occupied.every((slot) => slot.serving || needsRolloutToServe(slot))) return undefined;
    const slot = nextToRoll(s);
    if (slot?.pod === undefined) return undefined;
    // The lower quota that comes with smaller volumes would make etcd reject all writes. moveMembers reports this.
    if (isOutdated(slot) && volumeShortfall(s) !== undefined) return undefined;
    const refusal = rolloutRefusal(s);
    if (refusal !== undefined) return { do: 'AskHuman', reason: 'UpgradeRefused', message: refusal };
    const { name, spec } = slot.member;
    const runs = slot.pod.etcd.known ? slot.pod.etcd.value.version : spec.version;
    if (compareMinors(spec.version, runs) < 0 && !isPreparedFor(s, spec.version)) {
      return wait('Downgrading', `etcd ${spec.version} cannot start on the data of ${name} yet`, STARTING_RECHECK_MS);
    }
    if (isMigrating(s, spec.version)) {
      return wait('RollingOut', `etcd has not finished the upgrade to ${minorOf(runs)} yet`, STARTING_RECHECK_MS);
    }
    const first = waitForFollowers(s, 'RollingOut') ?? beforeRestart(s, slot);
    if (first !== undefined) return first;
    // After a switch to in-memory storage, the next Pod would not mount the volume.
    if (!slot.hasMemoryStorage && !slot.wantsMemoryStorage) {
      const why =
        hasOutdatedTrust(s, slot) && !hasObsoleteGatewayCertificate(s, slot.pod)
          ? `${name} restarts to update its trusted CAs`
          : `${name} restarts with its new settings`;
      const pod = named(slot.pod);
      return transferLeadership(s, slot, pod) ?? { do: 'DeletePods', reason: 'RollingOut', why, pods: [pod] };
    }
    const why = 'its settings changed and its data would not survive a restart';
    // Losing the stand-in of a single member costs the quorum, and an in-memory survivor cannot be recovered from.
    const isHeld = s.occupied.length === 1;
    return (
      (isHeld ? undefined : moveMember(s, { slot, purpose: 'Rollout', why })) ??
      reportNoRoom(s) ?? {
        do: 'AskHuman',
        reason: 'RolloutHeld',
        message: `${name} keeps its data in memory, so a restart would lose data or quorum: raise replicas to 3 first`,
      }
    );
  },
};

export const waitForMembers: Rule<Listed> = {
  whileSuspended: 'report',
  about: 'StartingMembers',
  evaluate: (s) => {
    const late = s.occupied.filter((slot) => !slot.serving);
    if (late.length === 0) return undefined;
    const refused = refusedToStart(s);
    if (refused !== undefined) return refused;
    const refusal = late
      .map((slot) => (isRefused(slot) ? refusalOf(slot) : undefined))
      .find((one) => one !== undefined);
    return wait(
      refusal ?? 'Starting',
      `${late.map(({ member, identity }) => `${member.name} (${identity.is === 'verified' ? 'not ready' : identity.why})`).join(', ')}`,
      // Poll quickly only if a member can become ready soon, which it cannot on an unavailable node.
      late.some(({ pod }) => pod?.container.state === 'running' && (pod.host?.is ?? 'ready') === 'ready')
        ? STARTING_RECHECK_MS
        : RETRY_MS,
    );
  },
};

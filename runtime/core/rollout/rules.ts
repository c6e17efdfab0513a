/** The rules that apply spec changes to members. */

import { quotaOf } from '../../../api/default-quota.ts';
import { compareMinors, minorOf } from '../../../api/upgrade-path.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { CPU_WINDOW_MS } from '../cluster/cpu-use.ts';
import type { Instant } from '../cluster/fact.ts';
import { CHANGES, wait } from '../cluster/hold.ts';
import { chooseLeader, waitForFollowers } from '../cluster/maintenance.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import { type Bootstrapped, isHealthyVoter, isLeader, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { moveMember, reportNoRoom } from '../members/stand-in.ts';
import { hasObsoleteGatewayCertificate } from '../pods/json-gateway.ts';
import { isRefused, isVolumeHeldByPod, refusalOf } from '../pods/member-predicates.ts';
import { needsRolloutToServe } from '../pods/outdated.ts';
import { refusedToStart } from '../quorum-loss/quorum.ts';
import { volumeShortfall } from '../updates/volume-replacement.ts';
import { beforeUpdate } from './canary.ts';
import { hasOutdatedAccess } from './enforcement.ts';
import {
  deleteStoppedOutdatedPods,
  hasOutdatedTrust,
  isMigrating,
  isPreparedFor,
  mayNeedRollout,
  nextToRoll,
  rolloutRefusal,
} from './restarts.ts';
import { exceededCpuLimit } from './state/cpu-limit.ts';
import { findWatched } from './state/experiment.ts';
import { isOutdated } from './state/revision.ts';
import { exceedsQuota, soaksUntil } from './state/rollout.ts';
import { servedLongEnoughAt, soakMs } from './state/soak.ts';

/** Gives a stopped member the settings that it should have now, without waiting for the kubelet's back-off. */
export const replaceOutdatedPods: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: deleteStoppedOutdatedPods,
};

/** New CAs, or another demand for client certificates, need a restart but are no revision. They are never rolled back. */
const trustSoaksUntil = (s: Listed): Instant | undefined => {
  const restarted = s.occupied.filter((slot) => slot.serving && !hasOutdatedTrust(s, slot) && !isOutdated(slot));
  if (restarted.length === 0 || !s.occupied.some((slot) => hasOutdatedTrust(s, slot)) || mayNeedRollout(s))
    return undefined;
  const until = Math.min(...restarted.map((slot) => servedLongEnoughAt(slot, 0, s.observed)));
  return until > s.observed.now ? until : undefined;
};

/** Just above the shortest window in which the members' latencies are compared. */
const SOAK_RECHECK_MS = 8_500;

export const waitForCanary: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { rollout, occupied, observed } = s;
    const until = soaksUntil(rollout) ?? trustSoaksUntil(s);
    if (until === undefined) return undefined;
    const message = `the first member with the new settings has to stay healthy for ${soakMs(observed) / 1_000} seconds`;
    // A canary that is down may need maintenance, such as a larger volume.
    const isDown = rollout !== undefined && findWatched(rollout, 'update', occupied)?.serving === false;
    const recheckMs = Math.min(until - observed.now, SOAK_RECHECK_MS);
    return { ...wait('RollingOut', message, recheckMs), holdsBack: isDown ? ['Rollout'] : CHANGES };
  },
};

/** Why the next member cannot restart with this version yet. */
const holdForVersion = (s: Listed, { member, pod }: Slot): Step | undefined => {
  const refusal = rolloutRefusal(s);
  if (refusal !== undefined) return { do: 'AskHuman', reason: 'UpgradeRefused', message: refusal };
  const { version } = member.spec;
  const runs = pod?.etcd.known === true ? pod.etcd.value.version : version;
  if (compareMinors(version, runs) < 0 && !isPreparedFor(s, version)) {
    const message = `etcd ${version} cannot start on the data of ${member.name} yet`;
    return { ...wait('Downgrading', message, STARTING_RECHECK_MS), report: 'Progress' };
  }
  return isMigrating(s, version)
    ? wait('RollingOut', `etcd has not finished the upgrade to ${minorOf(runs)} yet`, STARTING_RECHECK_MS)
    : undefined;
};

const purposeOf = (s: Listed, slot: Slot, pod: ObservedPod): string => {
  if (hasOutdatedTrust(s, slot) && !hasObsoleteGatewayCertificate(s, pod)) return 'to update its trusted CAs';
  return !isOutdated(slot) && hasOutdatedAccess(s, slot)
    ? "to enforce its users' permissions"
    : 'with its new settings';
};

/**
 * Transfers leadership before the leader restarts. A terminating etcd first waits about ten seconds for its open client
 * streams and remains the leader meanwhile, after which watches that require a leader are cancelled.
 */
const restart = (s: Listed, slot: Slot, pod: ObservedPod): Step => {
  const { name } = slot.member;
  const next = isLeader(s, slot) ? chooseLeader(s) : undefined;
  if (slot.memberID !== undefined && next?.memberID !== undefined) {
    const why = `${name} is about to restart, so leadership moves to ${next.member.name}`;
    return { do: 'MoveLeader', from: slot.memberID, to: next.memberID, why, restarts: named(pod) };
  }
  return {
    do: 'DeletePods',
    reason: 'RollingOut',
    why: `${name} restarts ${purposeOf(s, slot, pod)}`,
    pods: [named(pod)],
  };
};

const replaceInMemory = (s: Listed, slot: Slot): Step => {
  const cause = isOutdated(slot) || !hasOutdatedAccess(s, slot) ? 'its settings changed' : 'permissions were revoked';
  const why = `${cause} and its data would not survive a restart`;
  // Losing the stand-in of a single member costs the quorum, and an in-memory survivor cannot be recovered from.
  const move = s.occupied.length === 1 ? undefined : moveMember(s, { slot, purpose: 'Rollout', why });
  const message = `${slot.member.name} keeps its data in memory, so a restart would lose data or quorum: raise replicas to 3 first`;
  return move ?? reportNoRoom(s) ?? { do: 'AskHuman', reason: 'RolloutHeld', message };
};

const updateNextMember = (s: Listed): Step | undefined => {
  if (s.quorum.status.operation !== undefined) return undefined;
  // A Pod can be ready and labelled as a voter yet unresponsive, in which case its vote may be missing.
  if (!s.occupied.every((slot) => isHealthyVoter(slot) && !isVolumeHeldByPod(slot))) return undefined;
  if (!s.occupied.every((slot) => slot.serving || needsRolloutToServe(slot))) return undefined;
  const slot = nextToRoll(s);
  if (slot?.pod === undefined) return undefined;
  // The lower quota that comes with smaller volumes would make etcd reject all writes. moveMembers reports this.
  if (isOutdated(slot) && volumeShortfall(s) !== undefined) return undefined;
  const first = holdForVersion(s, slot) ?? waitForFollowers(s, 'RollingOut') ?? beforeUpdate(s, slot);
  if (first !== undefined) return first;
  // After a switch to in-memory storage, the next Pod would not mount the volume.
  return slot.hasMemoryStorage || slot.wantsMemoryStorage ? replaceInMemory(s, slot) : restart(s, slot, slot.pod);
};

/** moveMembers reports a quota that comes with smaller volumes. */
const refuseQuota = (s: Listed): Step | undefined => {
  const { rollout, occupied } = s;
  if (rollout?.state !== 'Blocked' || !exceedsQuota(rollout, occupied) || volumeShortfall(s) !== undefined)
    return undefined;
  const quota = formatBytes(BigInt(quotaOf(rollout.update.spec)));
  const message = `the members keep their previous settings, because the database exceeds 80% of the new quota of ${quota}, at which etcd would reject all writes: raise spec.options.quotaBackendBytes, or compact and defragment the database first`;
  return { do: 'AskHuman', reason: 'OptionsRefused', message };
};

const refuseCpuLimit = ({ observed }: Listed): Step | undefined => {
  const exceeded = exceededCpuLimit(observed);
  if (exceeded === undefined) return undefined;
  const limit = `the new CPU limit of ${Math.round(exceeded.limit * 1_000)}m`;
  if (!exceeded.isConfirmed) return wait('RollingOut', `measuring whether the members fit ${limit}`, CPU_WINDOW_MS);
  const message = `the members keep their previous settings, because one of them uses more than ${limit}, at which its requests would queue: raise spec.resources.limits.cpu`;
  return { do: 'AskHuman', reason: 'RolloutFailed', message, recheckMs: CPU_WINDOW_MS };
};

/**
 * Restarts a member only while all are serving, so the rollout stops if the first updated member does not come back.
 * While the update revision is rejected, members still restart with the current one, for example to trust a new CA.
 */
export const rollOut: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const rejection = s.observed.rejected?.update;
    return (
      updateNextMember(s) ?? (rejection && { do: 'AskHuman', ...rejection }) ?? refuseQuota(s) ?? refuseCpuLimit(s)
    );
  },
};

export const waitForMembers: Rule<Listed> = {
  traits: () => ({ report: 'Symptom' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    const late = s.occupied.filter((slot) => !slot.serving);
    if (late.length === 0) return undefined;
    const refused = refusedToStart(s);
    if (refused !== undefined) return refused;
    const refusal = late
      .map((slot) => (isRefused(slot) ? refusalOf(slot) : undefined))
      .find((found) => found !== undefined);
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

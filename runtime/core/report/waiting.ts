/** Determines whether a cluster matches its spec and, if not, why. */

import { hasTrait } from '../../../api/reason-traits.ts';
import { currentCaRotation, describeCaRotation } from '../certificates/ca-change.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import type { ActiveHold } from '../cluster/hold.ts';
import { holdsBackWork } from '../cluster/hold.ts';
import { isBeingDefragmented } from '../cluster/maintenance.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isSuspended } from '../cluster/state.ts';
import { activeSurge, mayRemoveFirst, withoutStandIn } from '../cluster/surge.ts';
import { SUSPENDED } from '../cluster/suspension.ts';
import { expiredInUse } from '../cluster/trust.ts';
import { findSearchProblem, isCheckingVolumes } from '../lineage/compare-volumes.ts';
import { hasOutdatedAccess } from '../rollout/enforcement.ts';
import { awaitsRestart } from '../rollout/restarts.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { isHalted, soaksUntil } from '../rollout/state/rollout.ts';
import { waitForFirstSnapshot } from '../takeover/first-snapshot.ts';
import { oldMemberProblem } from '../takeover/report.ts';
import {
  hasOldMembers,
  isAdopted,
  isTakeoverConfirmed,
  isTakeoverRolledBack,
  oldMemberStatuses,
} from '../takeover/state/old-members.ts';
import { haveSpecMetadata } from '../updates/metadata.ts';
import { smallestUnexpandedSize } from '../updates/volume-expansion.ts';
import { volumesToReplace } from '../updates/volume-replacement.ts';
import { failedChange } from './failed-settings.ts';
import { waitsAfterDrain } from './planned.ts';
import { authNotEnforced } from './security.ts';
import {
  byUrgency,
  type Cause,
  findQuestion,
  findRestoreBlocker,
  type Phase,
  type StatusInput,
  summarizeProblems,
} from './status-input.ts';

const SLOW_JOIN_MS = 30_000;

/** The phases in which all members serve, except those that the controller has stopped on purpose. */
const SERVING_PHASES = new Set<Phase>(['Running', 'Updating', 'Moving', 'Growing', 'Shrinking', 'Restoring']);

/** What a joining member is waiting for. Most members join within seconds, so a slow join justifies a status write. */
const describeSlowJoin = ({ s, holds }: StatusInput): string => {
  const since = s.quorum?.status.operation?.since;
  const isSlow = since !== undefined && s.observed.now - Date.parse(since) > SLOW_JOIN_MS;
  const hold = holds.find(({ holdsBack }) => holdsBackWork(holdsBack, 'Rollout'));
  return isSlow && hold !== undefined ? `; now: ${hold.message}` : '';
};

/**
 * The progress of a takeover. Undefined if there is none, or if the user has chosen to keep the old members for now.
 */
const takeoverProgress = (input: StatusInput): Cause | undefined => {
  const { s, replicas, holds } = input;
  if (!hasOldMembers(s)) return undefined;
  const problem = oldMemberProblem(s);
  if (problem !== undefined) return problem;
  // The user may have to start an old member.
  const hold = holds.find(({ reason }) => reason === 'TakingOver' || reason === 'Removing');
  if (hold !== undefined) return hold;
  const { takingOver: { oldMembers = [], size = 0, clusterID = '' } = {} } = s.quorum?.status ?? {};
  const reason = 'TakingOver';
  if (isAdopted(s)) {
    if (s.occupied.length > 0)
      return { reason, message: 'the adopted members match the spec again, so the new members are being removed' };
    const isComplete = input.serving === replicas && waitForFirstSnapshot(s) === undefined;
    return isComplete ? undefined : { reason, message: 'the existing members are being adopted in place' };
  }
  if (isTakeoverRolledBack(s)) {
    return { reason, message: 'the takeover is no longer confirmed in the spec, so the new members are being removed' };
  }
  if (!isTakeoverConfirmed(s)) {
    const message = `${size - oldMembers.length} of ${size} old members have been removed, so the takeover cannot be undone; set spec.takeover.clusterID to "${clusterID}" again to complete it`;
    return { reason: 'TakeoverConsent', message, details: { clusterID } };
  }
  const keepsOldMembers = s.quorum?.spec.takeover?.keepOldMembers === true;
  if (keepsOldMembers && s.occupied.length >= replicas) return undefined;
  return {
    reason,
    message: `new members are joining the existing cluster${keepsOldMembers ? '' : ', after which its old members will be removed'}${describeSlowJoin(input)}`,
  };
};

/** A message suffix that explains why members are replaced without a stand-in. */
const describeFallback = (s: ClusterState): string => {
  const surge = s.quorum?.status.surge;
  return surge?.noRoom !== undefined && mayRemoveFirst(s, surge)
    ? `; each member leaves before its successor joins, because there is no room for a stand-in: ${surge.noRoom}`
    : '';
};

const moveProgress = (input: StatusInput): Cause | undefined => {
  const { s } = input;
  const surge = activeSurge(s);
  const fallback = describeFallback(s);
  if (fallback !== '') return { reason: 'Replacing', message: `replacing members${fallback}` };
  if (surge === undefined) return undefined;
  const what = surge.purpose === 'Volume' ? 'the volumes are' : `${surge.member} is`;
  return {
    reason: 'Replacing',
    message: `${what} being replaced, with a stand-in as an extra member${describeSlowJoin(input)}`,
    details: { members: [surge.member] },
  };
};

/**
 * The message stays constant during scaling, because every condition change counts against Crossplane's circuit-breaker
 * budget (see docs/design/crossplane.md#circuit-breaker-and-write-budget). Other status fields show the member count
 * and the next member.
 */
const membershipChangeProgress = (input: StatusInput): Cause | undefined => {
  const { s, phase, replicas } = input;
  const { kind, target } = s.quorum?.status.operation ?? {};
  const takeover = takeoverProgress(input);
  if (takeover !== undefined || isAdopted(s)) return takeover;
  const missing = s.clusterID !== undefined && SERVING_PHASES.has(phase) ? replicas - s.occupied.length : 0;
  if (kind === 'RemoveOrphan') {
    const message = `etcd still lists ${target}, which no longer exists; removing it from the member list`;
    return { reason: 'MemberListOrphan', message };
  }
  const move = moveProgress(input);
  if (move !== undefined) return move;
  if (kind === 'ReplaceMember')
    return {
      reason: 'Replacing',
      message: `${target} is being replaced`,
      details: { members: target === undefined ? [] : [target] },
    };
  if (kind === 'AddMember' || missing > 0) {
    return { reason: 'Adding', message: `scaling up to ${replicas} members${describeSlowJoin(input)}` };
  }
  if (kind === 'RemoveMember' || missing < 0) {
    return { reason: 'Removing', message: `scaling down to ${replicas} ${replicas === 1 ? 'member' : 'members'}` };
  }
  return undefined;
};

/** The message stays constant during the restore. */
const restoreProgress = ({ s }: StatusInput): Cause | undefined => {
  const { operation, restoring } = s.quorum?.status ?? {};
  const message = `EtcdRestore ${restoring?.restore ?? '?'} is replacing this cluster's data with a snapshot; delete it to return to the previous data`;
  return operation?.kind === 'RestoreInPlace' ? { reason: 'Restoring', message } : undefined;
};

/** Whether mutual TLS was toggled after the Pod was created, which does not change the Pod template. */
const hasOtherClientAuth = ({ pod, member }: Slot): boolean =>
  pod?.deleting === false && (pod.trust?.client !== undefined) !== (member.spec.tls?.client?.mutual === true);

/**
 * Counts the members that do not match the spec. Crossplane updates the EtcdQuorum and the EtcdMembers one after
 * another, and in a downgrade the members get the lower minor version only later.
 */
const countOutdated = ({ quorum, occupied }: ClusterState): number =>
  occupied.filter(
    (slot) =>
      isOutdated(slot) ||
      hasOtherClientAuth(slot) ||
      (quorum !== undefined && slot.member.spec.version !== quorum.spec.version),
  ).length;

/**
 * Reports rollout progress. A member counts once it serves again, so the message changes once per member. For a
 * restarting member, the recorded version shows what it ran before.
 */
const rolloutProgress = (s: ClusterState): Cause => {
  const { occupied, quorum } = withoutStandIn(s);
  const restarting = occupied.find((slot) => isBeingDefragmented(s, slot))?.member.name;
  if (countOutdated(s) === 0) {
    if (restarting !== undefined)
      return { reason: 'Defragmenting', message: `${restarting} is out of service for its defragmentation` };
    const change = currentCaRotation(s);
    if (change !== undefined) return { reason: 'CaChanging', message: describeCaRotation(change) };
    if (occupied.some((slot) => hasOutdatedAccess(s, slot)))
      return { reason: 'RollingOut', message: "restarting the members to enforce the users' permissions" };
    // While the last member restarts, the rotation is no longer visible on any running member.
    const before = quorum?.status.conditions?.find(({ type }) => type === 'Progressing');
    if (before?.reason === 'CaChanging') return { reason: 'CaChanging', message: before.message ?? '' };
  }
  const version = quorum?.spec.version;
  const isDone = (slot: Slot): boolean =>
    slot.serving && !awaitsRestart(s, slot) && slot.member.spec.version === version;
  const runningVersion = ({ pod, serving, member }: Slot): string | undefined =>
    serving && pod?.etcd.known === true ? pod.etcd.value.version : member.status.version;
  const isUpgrade = occupied.some((slot) => runningVersion(slot) !== undefined && runningVersion(slot) !== version);
  // In-memory members leave and join during their rollout.
  const size = quorum?.spec.medium === 'Memory' ? quorum.spec.replicas : occupied.length;
  const what = isUpgrade ? `etcd ${version}` : 'the current spec';
  const isLastWait = occupied.every(isDone) && soaksUntil(s.rollout) !== undefined;
  const suffix = isLastWait ? ', which has to stay healthy for a while' : describeFallback(s);
  return {
    reason: 'RollingOut',
    message: `${Math.min(size, occupied.filter(isDone).length)} of ${size} members run ${what}${suffix}`,
    details: { steadyMessage: `updating the members to ${what}${suffix}` },
  };
};

/** Alarms cannot be read while no member responds, so Ready keeps its last value. */
const hasNoAlarm = (s: ClusterState): boolean =>
  s.occupied.some(({ pod }) => pod?.etcd.known === true) ||
  oldMemberStatuses(s).some(({ answer }) => answer !== undefined)
    ? activeAlarms(s).length === 0
    : s.quorum?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

/** Why a new client cannot connect with the security settings in the spec, even if all members serve. */
const accessProblem = (s: ClusterState): Cause | undefined =>
  expiredInUse(s.observed.certificates, s.observed.now) ?? handshakeFailure(s) ?? authNotEnforced(s);

/** An outage that is part of a planned restart is nothing to report. */
const holdOfRank =
  (rank: ActiveHold['rank']) =>
  ({ holds, phase }: StatusInput): Cause | undefined =>
    byUrgency(holds).find((hold) => hold.rank === rank && (hold.isOutage !== true || phase === 'QuorumLost'));

const memberProblems = ({ phase, problems, unscheduled }: StatusInput): Cause | undefined => {
  const reason = problems[0]?.report.reason;
  if (reason !== undefined && !(phase === 'QuorumLost' && hasTrait(reason, 'memberUnreachable')))
    return summarizeProblems(problems, reason);
  return unscheduled.length > 0 && phase !== 'Degraded' && phase !== 'QuorumLost'
    ? summarizeProblems(unscheduled, 'Unschedulable')
    : undefined;
};

const waitAfterDrain = ({ s }: StatusInput): Cause | undefined => {
  const name = s.occupied.find((slot) => waitsAfterDrain(s, slot))?.member.name;
  const message = `${name} is waiting for a node after a drain; if its volume is on the drained node, it will start when you uncordon that node`;
  return name === undefined ? undefined : { reason: 'Unschedulable', message, details: { members: [name] } };
};

/** The messages omit the number of started members, because every change would cost a status write. */
const phaseProgress = (input: StatusInput): Cause | undefined => {
  const members = input.replicas === 1 ? 'the member is' : `${input.replicas} members are`;
  switch (input.phase) {
    case 'Updating':
      return rolloutProgress(input.s);
    case 'Moving':
      return waitAfterDrain(input);
    case 'Resuming': {
      const data = `${input.replicas === 1 ? 'its' : 'their'} existing data`;
      return { reason: 'Starting', message: `${members} restarting with ${data}` };
    }
    case 'Pending':
    case 'Bootstrapping':
      return { reason: 'Bootstrapping', message: `${members} starting for the first time` };
    default:
      return undefined;
  }
};

/** A member list that is briefly unavailable, because of an election or a slow call, says less than the member count. */
const anyHold = ({ s, holds, serving }: StatusInput): Cause | undefined =>
  byUrgency(holds).find(({ rank }) => rank !== 'symptom' || s.observed.membership.known || serving === 0);

/** Why the cluster may not match the spec, in order of importance. Only the first cause that applies is reported. */
const NOT_READY_CAUSES: readonly ((input: StatusInput) => Cause | undefined)[] = [
  findQuestion,
  ({ holds }) => holds.find(({ isRefusal }) => isRefusal),
  findRestoreBlocker,
  restoreProgress,
  holdOfRank('cause'),
  // The steps of a repeated search keep reporting the last result, so that conditions and alerts do not flap.
  ({ s }) => (isCheckingVolumes(s) ? findSearchProblem(s) : undefined),
  ({ s, phase }) => (phase === 'QuorumLost' ? undefined : failedChange(s)),
  memberProblems,
  ({ s, phase }) => (isSuspended(s) && SERVING_PHASES.has(phase) ? (accessProblem(s) ?? SUSPENDED) : undefined),
  (input) => (input.phase === 'QuorumLost' ? undefined : holdOfRank('progress')(input)),
  phaseProgress,
  (input) => (input.phase === 'QuorumLost' ? undefined : membershipChangeProgress(input)),
  ({ s, serving, replicas }) => (serving === replicas ? accessProblem(s) : undefined),
  anyHold,
];

const findNotReadyCause = (input: StatusInput): Cause => {
  for (const find of NOT_READY_CAUSES) {
    const cause = find(input);
    if (cause !== undefined) return cause;
  }
  return { reason: 'Starting', message: `${input.serving} of ${input.replicas} members are serving` };
};

export type Progress = {
  /** Whether the cluster matches the spec. */
  readonly isReconciled: boolean;
  /** The membership change that is in progress or comes next. */
  readonly membershipChange: Cause | undefined;
  /** Why the cluster does not match the spec. */
  readonly notReadyCause: Cause;
};

export const evaluateProgress = (input: StatusInput): Progress => {
  const { s, phase, serving, replicas, holds } = input;
  const isReconciled =
    SERVING_PHASES.has(phase) &&
    (s.occupied.length === replicas || isAdopted(s)) &&
    serving === replicas &&
    s.quorum?.status.operation === undefined &&
    countOutdated(s) === 0 &&
    !s.occupied.some((slot) => hasOutdatedAccess(s, slot)) &&
    haveSpecMetadata(s) &&
    !isHalted(s.rollout) &&
    soaksUntil(s.rollout) === undefined &&
    !holds.some(({ isUnapplied }) => isUnapplied) &&
    moveProgress(input) === undefined &&
    volumesToReplace(s).length === 0 &&
    smallestUnexpandedSize(s) === undefined &&
    takeoverProgress(input) === undefined &&
    hasNoAlarm(s) &&
    accessProblem(s) === undefined;
  return { isReconciled, membershipChange: membershipChangeProgress(input), notReadyCause: findNotReadyCause(input) };
};

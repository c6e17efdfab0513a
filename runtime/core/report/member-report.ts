/** Computes a member's state and its EtcdMember status. Like report.ts, it avoids unnecessary status writes. */

import type { MemberDetails } from '../../../api/conditions.ts';
import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import {
  activeAlarms,
  compareHashes,
  hasHeadroom,
  isNearQuota,
  type Space,
  spaceOf,
  volumeBytes,
} from '../cluster/alarms.ts';
import { buildConditions, toConditionStatus } from '../cluster/conditions.ts';
import { handshakeMessage } from '../cluster/handshakes.ts';
import { currentSeeding } from '../cluster/seeding-view.ts';
import { currentSlowness, describeSlowness } from '../cluster/slow-members.ts';
import { type ClusterState, isLeader, isSuspended, type Slot } from '../cluster/state.ts';
import { currentDifference, describeDifference } from '../hash-check/hash-verdicts.ts';
import { copiedFrom, copyWarning } from '../members/copied-volumes.ts';
import { REMOVED, SYNCED } from '../members/end-operation.ts';
import { containerProblem, isWaitingForDns, withoutReplacement } from '../pods/container-problems.ts';
import { isPodless, isSpare, isVerifiedStart, refusalOf, refusalRemedy } from '../pods/member-predicates.ts';
import { nodeLoss, seedNodeLoss } from '../repair/lost-nodes.ts';
import { bootstrapSourceURI } from '../store/sources.ts';
import { isAdopted, isPaused } from '../takeover/state/old-members.ts';
import { expansionFailure } from '../updates/volume-expansion.ts';
import { lowMemoryWarning } from './memory.ts';
import { isOfReplacedCluster, waitsAfterDrain, waitsForNewNode } from './planned.ts';

/** Grace period for the scheduler and provisioner, during which a Pod without a node or volume is not a problem. */
const SCHEDULING_GRACE_MS = 4_000;

export type MemberReport = {
  readonly phase: NonNullable<EtcdMemberStatus['phase']>;
  readonly reason: Reason;
  readonly message: string;
  /** True if the user may have to act, and false for a transient state. */
  readonly isProblem: boolean;
  /** Undefined if the message was carried over from a status that had no details. */
  readonly details: MemberDetails | undefined;
};

const report = (
  phase: MemberReport['phase'],
  reason: Reason,
  message: string,
  isProblem = false,
  details: MemberDetails = {},
): MemberReport => ({
  phase,
  reason,
  message,
  isProblem,
  details,
});

/**
 * Reports a problem with the member's node, or undefined if the node is ready. A member that is being restored is not
 * replaced in the usual way, so its message comes from the operation.
 */
const nodeReport = (s: ClusterState, slot: Slot, phase: MemberReport['phase']): MemberReport | undefined => {
  const seeding = currentSeeding(s.quorum?.status);
  const isRestoring = seeding?.target === slot.member.name && seeding.incarnation === slot.incarnation;
  const loss = isRestoring ? seedNodeLoss(s, slot.pod, slot.volume) : nodeLoss(s, slot);
  if (loss === undefined) return undefined;
  const message = isRestoring ? loss.why : loss.message;
  return report(phase, 'NodeLost', message, true, {
    ...omitUndefined({ node: loss.node }),
    etcdReachable: loss.etcdReachable === true,
    ...withoutReplacement(message, loss.at === undefined || loss.confirmed ? message : loss.why),
  });
};

const startingReport = (s: ClusterState, slot: Slot, restarting: boolean): MemberReport => {
  const { pod, volume } = slot;
  const phase = restarting ? 'Restarting' : 'Provisioning';
  if (pod === undefined && isSuspended(s))
    return report(phase, 'ClusterSuspended', 'its Pod is missing, and is not created while spec.suspend is true', true);
  if (pod === undefined) return report(phase, restarting ? 'Restarting' : 'Starting', 'creating its Pod');
  if (waitsAfterDrain(s, slot))
    return report(phase, 'Restarting', `Pod ${pod.name} is waiting for a node after a drain`);
  const nodeProblem = nodeReport(s, slot, phase);
  if (nodeProblem !== undefined) return nodeProblem;
  if (pod.deleting) return report(phase, 'Restarting', `Pod ${pod.name} is terminating`);
  const isInGracePeriod = s.observed.now - pod.createdAt < SCHEDULING_GRACE_MS;
  if (volume?.problem !== undefined && !isInGracePeriod) {
    return report(phase, 'VolumeNotProvisioned', `volume ${volume.name}: ${volume.problem}`, true);
  }
  if (pod.unschedulable !== undefined && !isInGracePeriod) {
    return report(phase, 'Unschedulable', `Pod ${pod.name}: ${pod.unschedulable}`, !waitsForNewNode(s, slot));
  }
  const problem = containerProblem(s, slot, pod, !restarting);
  if (problem !== undefined) return report(phase, problem.reason, problem.message, true, problem.details);
  if (!restarting && isWaitingForDns(s, pod)) {
    return report(
      phase,
      'Starting',
      `Pod ${pod.name} is restarting because the other members could not resolve its DNS name yet`,
    );
  }
  return report(
    phase,
    restarting ? 'Restarting' : 'Starting',
    pod.container.state === 'running'
      ? `etcd is running in Pod ${pod.name} but is not ready yet`
      : `Pod ${pod.name} is starting`,
  );
};

/**
 * Warns at 80% of the quota, or of the volume's usable size if that is smaller, because a full volume crashes etcd
 * without raising an alarm.
 */
const lowSpaceWarning = (slot: Slot, space: Space): string | undefined => {
  const volume = volumeBytes(slot);
  const limit = volume === undefined ? space.quota : BigInt(databaseLimitOfVolume(volume));
  const quota = formatBytes(space.quota);
  if (volume === undefined || limit >= space.quota) {
    return isNearQuota(space) ? `its database uses more than 80% of its quota of ${quota}` : undefined;
  }
  return isNearQuota({ ...space, quota: limit })
    ? `its database uses more than 80% of the ${formatBytes(limit)} that a volume of ${formatBytes(BigInt(Math.floor(volume)))} can hold after allowing for the write-ahead log and defragmentation, and the quota of ${quota} does not protect it: increase spec.storage.size`
    : undefined;
};

/**
 * Reports the effect of etcd's alarms on this member. Messages omit changing sizes, because every new message costs a
 * status write.
 */
const alarmReport = (s: ClusterState, slot: Slot): MemberReport | undefined => {
  const { entry, pod, memberID } = slot;
  if (!entry.known || entry.value?.isLearner !== false || pod?.container.state !== 'running') return undefined;
  const alarms = activeAlarms(s);
  if (alarms.some(({ alarm }) => alarm === 'CORRUPT')) {
    const reported = compareHashes(s)?.reported.find((one) => one.slot === slot)?.reported;
    const differs =
      compareHashes(s)?.differing.includes(slot) === true ? ', but the majority has a different hash' : '';
    return report(
      'Voter',
      'CorruptAlarm',
      `etcd rejects all writes because the members' data differs${reported === undefined ? '' : `; hash of ${reported}${differs}`}`,
      true,
    );
  }
  const difference = describeDifference(s, slot);
  if (difference !== undefined) return report('Voter', 'DataDiffers', difference, true);
  const space = spaceOf(slot);
  if (space === undefined) return undefined;
  const quota = formatBytes(space.quota);
  const full = alarms.filter(({ alarm }) => alarm === 'NOSPACE');
  if (full.some(({ memberId }) => memberId === memberID) || (full.length > 0 && !hasHeadroom(space))) {
    return report(
      'Voter',
      'SpaceExhausted',
      `etcd rejects all writes until every member's database has free space below its quota, which is ${quota} for this member`,
      true,
    );
  }
  const low = slot.serving && full.length === 0 ? lowSpaceWarning(slot, space) : undefined;
  return low === undefined ? undefined : report('Voter', 'SpaceLow', low, true);
};

/** Whether a volume that is not in the cache may only have lost its labels, which labelAgain finds out and repairs. */
const mayBeUnlabelled = ({ observed: { unlabelled } }: ClusterState, { member }: Slot, incarnation: string): boolean =>
  unlabelled !== undefined &&
  (!unlabelled.known ||
    unlabelled.value.some(({ kind, name }) => kind === 'volume' && name === incarnationName(member.name, incarnation)));

/** The state of one slot. */
export const memberReport = (s: ClusterState, slot: Slot): MemberReport => {
  const { member, incarnation, pod, volume, wantsMemoryStorage, identity, entry } = slot;
  const operation = s.quorum?.status.operation;
  const leaving =
    operation?.target === member.name && (operation.kind === 'RemoveMember' || operation.kind === 'ReplaceMember');
  if (incarnation === undefined) {
    if (isAdopted(s) && s.slots.indexOf(slot) < (s.quorum?.status.takingOver?.size ?? 0))
      return report('Pending', 'AdoptedInPlace', 'this slot stays empty until the adopted members are replaced');
    return member.status.phase === 'Removed' || isSpare(s, slot)
      ? report('Removed', REMOVED.reason, REMOVED.message)
      : report('Pending', 'Creating', 'no member has been started in this slot yet');
  }
  // The new member's cluster ID differs from the recorded one until the controller records the new ID.
  const isNew = operation?.target === member.name && operation.incarnation === incarnation;
  if (operation?.kind === 'RestoreInPlace' && (pod?.voterRole !== true || isNew)) {
    return report('Restarting', 'Restoring', "replacing the cluster's data with a snapshot");
  }
  if (operation?.kind === 'RecoverQuorum' && isNew && identity.is === 'foreign') {
    return report(
      'Restarting',
      'Recovering',
      'serving the recovered data; the operator is recording the new cluster ID',
    );
  }
  const origin = operation?.kind === 'RecoverQuorum' ? undefined : copiedFrom(s, slot);
  if (origin !== undefined) {
    const remedy = s.observed.membership.known ? `: delete EtcdMember ${member.name} to replace it` : '';
    return report('Failed', 'VolumeCopied', `its volume was ${copyWarning(origin)}${remedy}`, true);
  }
  const isReplaced = isOfReplacedCluster(s, slot) && !slot.serving;
  if (identity.is === 'foreign' && !(isReplaced && pod?.deleting === true)) {
    const describe = (isOnlyMember: boolean): string =>
      `${identity.why}; ${wantsMemoryStorage ? 'its Pod is stopped' : `its volume is kept: ${refusalRemedy(member.name, isOnlyMember)}`}`;
    const message = describe(s.occupied.length === 1);
    return report('Failed', identity.reason, message, true, withoutReplacement(message, describe(true)));
  }
  const refusal = refusalOf(slot);
  if (refusal !== undefined && !member.requests.includes('retry') && pod?.deleting !== false) {
    const reported = member.status.conditions?.find(({ type }) => type === 'Ready')?.message;
    return { ...report('Failed', refusal, reported ?? '', true), details: member.status.readyDetails };
  }
  if (leaving) {
    return operation.kind === 'ReplaceMember'
      ? report('Leaving', 'Replacing', 'this member is being replaced')
      : report('Leaving', 'Leaving', 'this member is being removed');
  }
  if (isReplaced && isPodless(slot)) {
    return report('Leaving', 'Replacing', "the cluster's data was replaced, so a new member will take over this slot");
  }
  if (isPaused(s) && s.clusterID !== undefined) {
    return report('Paused', 'Paused', 'replicas is 0: identity and volume are kept');
  }
  const hasStarted = member.recordedPod === incarnationName(member.name, incarnation);
  const isVolumeGone =
    !wantsMemoryStorage && (volume === undefined ? !mayBeUnlabelled(s, slot, incarnation) : volume.deleting);
  if (slot.serving && isVolumeGone) {
    return report(
      'Voter',
      'VolumeLost',
      'its volume was deleted, so its data will be lost when its Pod terminates',
      true,
    );
  }
  if (s.clusterID !== undefined && hasStarted && wantsMemoryStorage && isPodless(slot)) {
    return report('Failed', 'MemoryLost', 'its Pod is gone, so its in-memory data is lost', true);
  }
  if (s.clusterID !== undefined && hasStarted && isVolumeGone) {
    return report('Failed', 'VolumeLost', `volume ${incarnationName(member.name, incarnation)} is gone`, true);
  }
  if (pod?.tlsFailure !== undefined) {
    const phase = slot.serving ? 'Voter' : slot.volume?.memberID === undefined ? 'Provisioning' : 'Restarting';
    return report(phase, 'TLSHandshakeFailed', handshakeMessage(pod), true);
  }
  const alarmed = alarmReport(s, slot);
  const notGrown = slot.serving ? expansionFailure(s, slot) : undefined;
  // A lack of space must not hide that the expansion which was meant to end it has failed.
  if (alarmed !== undefined)
    return notGrown === undefined ? alarmed : { ...alarmed, message: `${alarmed.message}; ${notGrown}` };
  if (notGrown !== undefined) return report('Voter', 'VolumeNotGrown', notGrown, true);
  // A member whose disk hangs is not ready.
  const slow = pod !== undefined && !pod.deleting && isVerifiedStart(pod) ? describeSlowness(s, slot) : undefined;
  const explainsIt = pod?.etcd.known === true || member.status.slowness?.cause === 'Hung';
  if (slow !== undefined && (slot.serving || (explainsIt && nodeLoss(s, slot) === undefined))) {
    const diverted = pod?.diverted === true ? '; it gets no new clients from the client Service' : '';
    return report('Voter', 'MemberSlow', `${slow}${diverted}`, true);
  }
  const low = slot.serving ? lowMemoryWarning(slot) : undefined;
  if (low !== undefined) return report('Voter', 'MemoryLow', low.message, low.isLimit);
  if (slot.serving) return report('Voter', 'Serving', 'serving clients');
  const joined =
    member.status.phase === 'Voter' || member.status.phase === 'Restarting' || slot.volume?.memberID !== undefined;
  if (entry.known && entry.value?.isLearner === true && pod?.container.state === 'running') {
    return report('Learner', 'Learner', 'catching up with the leader');
  }
  // A learner that has not published its name has never started, whatever phase was written for its slot before.
  const isJoining = entry.known && entry.value?.isLearner === true && entry.value.name === '';
  return startingReport(s, slot, s.clusterID !== undefined && joined && !isJoining);
};

/** The status to write, or undefined if no write is needed. */
export const memberStatus = (s: ClusterState, slot: Slot): EtcdMemberStatus | undefined => {
  const { member, pod, incarnation } = slot;
  const before = member.status;
  const reported = memberReport(s, slot);
  const ready = slot.serving && pod?.tlsFailure === undefined;
  const old = before.conditions?.find(({ type }) => type === 'Ready');
  if (incarnation === undefined && before.phase === undefined && reported.reason === 'Creating') return undefined;
  // While a member is starting or restarting, only problems and the wait for a node justify a write.
  const dataDifference = currentDifference(s, slot);
  const isTransient =
    dataDifference === before.dataDifference &&
    !ready &&
    !reported.isProblem &&
    reported.reason !== 'Unschedulable' &&
    (reported.phase === 'Provisioning' || reported.phase === 'Restarting' || reported.phase === 'Learner');
  if (isTransient && before.phase === undefined) return undefined;
  const wasProblem = old !== undefined && old.status === 'False' && hasTrait(old.reason, 'memberProblem');
  if (isTransient && old?.status === 'False' && !wasProblem && before.phase !== 'Paused' && before.phase !== 'Pending')
    return undefined;

  const clusterUID = s.quorum?.controllerUID ?? before.clusterUID ?? member.firstClusterUID;
  const name = incarnation === undefined ? undefined : incarnationName(member.name, incarnation);
  const etcdStatus = pod?.etcd.known === true ? pod.etcd.value : undefined;
  const isVoter = slot.entry.known ? slot.entry.value?.isLearner === false : (before.isVoter ?? false);
  const version = etcdStatus?.version ?? (incarnation === before.incarnation ? before.version : undefined);
  // Record the member ID only after identity verification, because until then the response may come from another
  // cluster.
  const memberID =
    slot.identity.is === 'verified' || slot.volume?.memberID !== undefined || before.memberID !== undefined
      ? slot.memberID
      : undefined;
  const clusterID = s.clusterID !== undefined && slot.identity.is === 'verified' ? s.clusterID : before.clusterID;
  // The EtcdQuorum is gone, or is that of a reapplied EtcdCluster, by the time that the volume is retained.
  const bootstrapSource =
    s.quorum === undefined || member.deleting ? before.bootstrapSource : bootstrapSourceURI(s.quorum.spec);
  const isOccupied = incarnation !== undefined;
  // This replaces the whole status, so the compiler asks for every field.
  // `emptiedStatus` lists those that outlive a member.
  const next: EtcdMemberStatus = omitUndefined({
    phase: reported.phase,
    incarnation,
    memberID: isOccupied ? memberID : undefined,
    clusterID,
    clusterUID,
    podName: name,
    podUID: pod?.uid,
    pvcName: slot.wantsMemoryStorage ? undefined : name,
    isVoter: isOccupied ? isVoter : undefined,
    isLeader: isOccupied ? isLeader(s, slot) : undefined,
    version: isOccupied ? version : undefined,
    readyDetails: reported.details,
    dataDifference,
    slowness: currentSlowness(s, slot),
    bootstrapSource,
    observedGeneration: member.generation,
    conditions: buildConditions(before.conditions, s.observed.now, member.generation, {
      Ready: { status: toConditionStatus(ready), reason: reported.reason, message: reported.message },
      Synced: SYNCED,
    }),
  } satisfies Record<keyof EtcdMemberStatus, unknown>);
  // Absent details equal empty ones, so that an operator upgrade does not rewrite the status of healthy members.
  return equalJson({ readyDetails: {}, ...next }, { readyDetails: {}, ...before }) ? undefined : next;
};

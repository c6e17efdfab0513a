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
import { isUnderWay } from '../rollout/state/rollout.ts';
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

const state = (phase: MemberReport['phase'], reason: Reason, message: string): MemberReport => ({
  phase,
  reason,
  message,
  isProblem: false,
  details: {},
});

const problem = (phase: MemberReport['phase'], reason: Reason, message: string, details: MemberDetails = {}) => ({
  ...state(phase, reason, message),
  isProblem: true,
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
  return problem(phase, 'NodeLost', message, {
    ...omitUndefined({ node: loss.node }),
    etcdReachable: loss.etcdReachable === true,
    ...withoutReplacement(message, loss.at === undefined || loss.confirmed ? message : loss.why),
  });
};

const startingReport = (s: ClusterState, slot: Slot, restarting: boolean): MemberReport => {
  const { pod, volume } = slot;
  const phase = restarting ? 'Restarting' : 'Provisioning';
  if (pod === undefined && isSuspended(s))
    return problem(phase, 'ClusterSuspended', 'its Pod is missing, and is not created while spec.suspend is true');
  if (pod === undefined) return state(phase, restarting ? 'Restarting' : 'Starting', 'creating its Pod');
  if (waitsAfterDrain(s, slot))
    return state(phase, 'Restarting', `Pod ${pod.name} is waiting for a node after a drain`);
  const nodeProblem = nodeReport(s, slot, phase);
  if (nodeProblem !== undefined) return nodeProblem;
  if (pod.deleting) return state(phase, 'Restarting', `Pod ${pod.name} is terminating`);
  const isInGracePeriod = s.observed.now - pod.createdAt < SCHEDULING_GRACE_MS;
  if (volume?.problem !== undefined && !isInGracePeriod) {
    return problem(phase, 'VolumeNotProvisioned', `volume ${volume.name}: ${volume.problem}`);
  }
  if (pod.unschedulable !== undefined && !isInGracePeriod) {
    return (waitsForNewNode(s, slot) ? state : problem)(
      phase,
      'Unschedulable',
      `Pod ${pod.name}: ${pod.unschedulable}`,
    );
  }
  const failure = containerProblem(s, slot, pod, !restarting);
  if (failure !== undefined) return problem(phase, failure.reason, failure.message, failure.details);
  if (!restarting && isWaitingForDns(s, pod)) {
    return state(
      phase,
      'Starting',
      `Pod ${pod.name} is restarting because the other members could not resolve its DNS name yet`,
    );
  }
  return state(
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
const lowSpaceReport = (slot: Slot, space: Space): MemberReport | undefined => {
  const volume = volumeBytes(slot);
  const limit = volume === undefined ? space.quota : BigInt(databaseLimitOfVolume(volume));
  const volumeIsLimit = volume !== undefined && limit < space.quota;
  if (!isNearQuota(volumeIsLimit ? { ...space, quota: limit } : space)) return undefined;
  const quota = formatBytes(space.quota);
  const finding = volumeIsLimit
    ? `its database uses more than 80% of the ${formatBytes(limit)} that a volume of ${formatBytes(BigInt(Math.floor(volume)))} can hold after allowing for the write-ahead log and defragmentation, and the quota of ${quota} does not protect it: increase spec.storage.size`
    : `its database uses more than 80% of its quota of ${quota}`;
  const mostlyFree = space.inUse * 2n < space.size;
  const message = mostlyFree ? `${finding}; most of the file is free space, which a defragmentation reclaims` : finding;
  return problem('Voter', 'SpaceLow', message, { volumeIsLimit, mostlyFree });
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
    const reported = compareHashes(s)?.reported.find((entry) => entry.slot === slot)?.reported;
    const differs =
      compareHashes(s)?.differing.includes(slot) === true ? ', but the majority has a different hash' : '';
    return problem(
      'Voter',
      'CorruptAlarm',
      `etcd rejects all writes because the members' data differs${reported === undefined ? '' : `; hash of ${reported}${differs}`}`,
    );
  }
  const difference = describeDifference(s, slot);
  if (difference !== undefined) return problem('Voter', 'DataDiffers', difference);
  const space = spaceOf(slot);
  if (space === undefined) return undefined;
  const quota = formatBytes(space.quota);
  const full = alarms.filter(({ alarm }) => alarm === 'NOSPACE');
  if (full.some(({ memberId }) => memberId === memberID) || (full.length > 0 && !hasHeadroom(space))) {
    return problem(
      'Voter',
      'SpaceExhausted',
      `etcd rejects all writes until every member's database has free space below its quota, which is ${quota} for this member`,
    );
  }
  return slot.serving && full.length === 0 ? lowSpaceReport(slot, space) : undefined;
};

/** Whether a volume that is not in the cache may only have lost its labels, which labelAgain finds out and repairs. */
const mayBeUnlabelled = ({ observed: { unlabelled } }: ClusterState, { member }: Slot, incarnation: string): boolean =>
  unlabelled !== undefined &&
  (!unlabelled.known ||
    unlabelled.value.some(({ kind, name }) => kind === 'volume' && name === incarnationName(member.name, incarnation)));

type Check = (s: ClusterState, slot: Slot, incarnation: string) => MemberReport | undefined;

const emptySlotReport = (s: ClusterState, slot: Slot): MemberReport => {
  if (isAdopted(s) && s.slots.indexOf(slot) < (s.quorum?.status.takingOver?.size ?? 0))
    return state('Pending', 'AdoptedInPlace', 'this slot stays empty until the adopted members are replaced');
  return slot.member.status.phase === 'Removed' || isSpare(s, slot)
    ? state('Removed', REMOVED.reason, REMOVED.message)
    : state('Pending', 'Creating', 'no member has been started in this slot yet');
};

/** The restored member's cluster ID differs from the recorded one until the controller records the new ID. */
const replacingData: Check = (s, { member, pod, identity }, incarnation) => {
  const operation = s.quorum?.status.operation;
  const isNew = operation?.target === member.name && operation.incarnation === incarnation;
  if (operation?.kind === 'RestoreInPlace' && (pod?.voterRole !== true || isNew))
    return state('Restarting', 'Restoring', "replacing the cluster's data with a snapshot");
  return operation?.kind === 'RecoverQuorum' && isNew && identity.is === 'foreign'
    ? state('Restarting', 'Recovering', 'serving the recovered data; the operator is recording the new cluster ID')
    : undefined;
};

const copiedVolume: Check = (s, slot) => {
  const origin = s.quorum?.status.operation?.kind === 'RecoverQuorum' ? undefined : copiedFrom(s, slot);
  if (origin === undefined) return undefined;
  const remedy = s.observed.membership.known ? `: delete EtcdMember ${slot.member.name} to replace it` : '';
  return problem('Failed', 'VolumeCopied', `its volume was ${copyWarning(origin)}${remedy}`);
};

const isReplaced = (s: ClusterState, slot: Slot): boolean => isOfReplacedCluster(s, slot) && !slot.serving;

const foreignIdentity: Check = (s, slot) => {
  const { member, pod, identity, wantsMemoryStorage } = slot;
  if (identity.is !== 'foreign' || (isReplaced(s, slot) && pod?.deleting === true)) return undefined;
  const describe = (isOnlyMember: boolean): string =>
    `${identity.why}; ${wantsMemoryStorage ? 'its Pod is stopped' : `its volume is kept: ${refusalRemedy(member.name, isOnlyMember)}`}`;
  const message = describe(s.occupied.length === 1);
  return problem('Failed', identity.reason, message, withoutReplacement(message, describe(true)));
};

/** Once the Pod with the wrong data has stopped, only the member's own status remembers why. */
const rejectedData: Check = (_, slot) => {
  const { member, pod } = slot;
  const refusal = refusalOf(slot);
  if (refusal === undefined || member.requests.includes('retry') || pod?.deleting === false) return undefined;
  const reported = member.status.conditions?.find(({ type }) => type === 'Ready')?.message;
  return { ...problem('Failed', refusal, reported ?? ''), details: member.status.readyDetails };
};

const leaving: Check = (s, slot) => {
  const { kind, target } = s.quorum?.status.operation ?? {};
  const isTarget = target === slot.member.name;
  if (isTarget && kind === 'ReplaceMember') return state('Leaving', 'Replacing', 'this member is being replaced');
  if (isTarget && kind === 'RemoveMember') return state('Leaving', 'Leaving', 'this member is being removed');
  return isReplaced(s, slot) && isPodless(slot)
    ? state('Leaving', 'Replacing', "the cluster's data was replaced, so a new member will take over this slot")
    : undefined;
};

const paused: Check = (s) =>
  isPaused(s) && s.clusterID !== undefined
    ? state('Paused', 'Paused', 'replicas is 0: identity and volume are kept')
    : undefined;

const lostData: Check = (s, slot, incarnation) => {
  const { member, volume, wantsMemoryStorage } = slot;
  const name = incarnationName(member.name, incarnation);
  const hasStarted = s.clusterID !== undefined && member.recordedPod === name;
  if (wantsMemoryStorage) {
    const message = 'its Pod is gone, so its in-memory data is lost';
    return hasStarted && isPodless(slot) ? problem('Failed', 'MemoryLost', message) : undefined;
  }
  if (volume === undefined ? mayBeUnlabelled(s, slot, incarnation) : !volume.deleting) return undefined;
  if (slot.serving)
    return problem('Voter', 'VolumeLost', 'its volume was deleted, so its data will be lost when its Pod terminates');
  return hasStarted ? problem('Failed', 'VolumeLost', `volume ${name} is gone`) : undefined;
};

const failedHandshake: Check = (_, { pod, serving, volume }) => {
  const phase = serving ? 'Voter' : volume?.memberID === undefined ? 'Provisioning' : 'Restarting';
  return pod?.tlsFailure === undefined ? undefined : problem(phase, 'TLSHandshakeFailed', handshakeMessage(pod));
};

/** A lack of space must not hide that the expansion which was meant to end it has failed. */
const alarmOrSpace: Check = (s, slot) => {
  const alarmed = alarmReport(s, slot);
  const notGrown = slot.serving ? expansionFailure(s, slot) : undefined;
  if (notGrown === undefined) return alarmed;
  return alarmed === undefined
    ? problem('Voter', 'VolumeNotGrown', notGrown)
    : { ...alarmed, message: `${alarmed.message}; ${notGrown}` };
};

/** A member whose disk hangs is not ready, so slowness can also explain why a member does not serve. */
const slowness: Check = (s, slot) => {
  const { pod, member } = slot;
  const slow = pod !== undefined && !pod.deleting && isVerifiedStart(pod) ? describeSlowness(s, slot) : undefined;
  const explainsIt = pod?.etcd.known === true || member.status.slowness?.cause === 'Hung';
  if (slow === undefined || !(slot.serving || (explainsIt && nodeLoss(s, slot) === undefined))) return undefined;
  const diverted = pod?.diverted === true ? '; it gets no new clients from the client Service' : '';
  return problem('Voter', 'MemberSlow', `${slow}${diverted}`);
};

const serving: Check = (_, slot) => {
  if (!slot.serving) return undefined;
  const low = lowMemoryWarning(slot);
  if (low === undefined) return state('Voter', 'Serving', 'serving clients');
  return (low.isLimit ? problem : state)('Voter', 'MemoryLow', low.message);
};

/** The first check that applies describes the member. One to which none applies is starting. */
const CHECKS: readonly Check[] = [
  replacingData,
  copiedVolume,
  foreignIdentity,
  rejectedData,
  leaving,
  paused,
  lostData,
  failedHandshake,
  alarmOrSpace,
  slowness,
  serving,
];

/** The state of one slot. */
export const memberReport = (s: ClusterState, slot: Slot): MemberReport => {
  const { member, incarnation, pod, volume, entry } = slot;
  if (incarnation === undefined) return emptySlotReport(s, slot);
  for (const check of CHECKS) {
    const found = check(s, slot, incarnation);
    if (found !== undefined) return found;
  }
  const learner = entry.known && entry.value?.isLearner === true ? entry.value : undefined;
  if (learner !== undefined && pod?.container.state === 'running')
    return state('Learner', 'Learner', 'catching up with the leader');
  const hasJoined = ['Voter', 'Restarting'].includes(member.status.phase ?? '') || volume?.memberID !== undefined;
  // A learner that has not published its name has never started, whatever phase was written for its slot before.
  return startingReport(s, slot, s.clusterID !== undefined && hasJoined && learner?.name !== '');
};

const withoutGeneration = ({ observedGeneration: _, conditions = [], ...status }: EtcdMemberStatus): object => ({
  ...status,
  conditions: conditions.map(({ observedGeneration: __, ...condition }) => condition),
});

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
  const comparable = (status: EtcdMemberStatus) => ({
    readyDetails: {},
    // One write of the EtcdQuorum's `memberGenerations` saves a write for each member here.
    ...(isUnderWay(s.rollout) ? withoutGeneration(status) : status),
  });
  return equalJson(comparable(next), comparable(before)) ? undefined : next;
};

/**
 * Predicates and steps that several rules share, such as whether a slot has data, was rejected, is spare, or is needed
 * for quorum.
 */

import { ANNOTATIONS, hasPeerURL, incarnationName } from '../../../api/names.ts';
import type { ReasonWith } from '../../../api/reason-traits.ts';
import { reasonsWith } from '../../../api/reason-traits.ts';
import { minorOf, validateVersionChange } from '../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedMember, ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS } from '../cluster/rule.ts';
import { type ClusterState, majority, type Slot } from '../cluster/state.ts';
import type { MemoryFill, Placement, Step } from '../cluster/steps.ts';
import { surgeSize } from '../cluster/surge.ts';
import { isAdopted, isHealthy, listedOldMembers, oldMemberStatuses } from '../takeover/state/old-members.ts';
import { findConfigProblem } from './etcd-config.ts';
import type { MemberConfig } from './member-config.ts';

export const isTerminal = (pod: ObservedPod): boolean => pod.phase === 'Failed' || pod.phase === 'Succeeded';

/** Whether the slot has a Pod or volume, which would be leaked if the EtcdMember were deleted without a finalizer. */
export const hasPodOrVolume = ({ pod, volume }: Slot): boolean => pod !== undefined || volume !== undefined;

export const allPods = (s: ClusterState): readonly ObservedPod[] => s.slots.flatMap(({ member }) => member.pods);

export const allVolumes = (s: ClusterState) => s.slots.flatMap(({ member }) => member.volumes);

const podName = (slot: Slot, incarnation: string): string => incarnationName(slot.member.name, incarnation);

/**
 * Whether the controller has begun creating this incarnation. It first writes the Pod's name to the EtcdMember, so the
 * Pod and volume may exist or have existed.
 */
export const wasBegun = (slot: Slot, incarnation: string): boolean =>
  slot.member.recordedPod === podName(slot, incarnation);

/** Why the data of this slot was rejected, if it was. Its Pod stays down until the user intervenes. */
export const refusalOf = ({ member, incarnation }: Slot): ReasonWith<'dataRefused'> | undefined =>
  // The slot may have returned to other data since, as after a restore that was undone.
  member.status.phase === 'Failed' && (incarnation === undefined || incarnation === member.status.incarnation)
    ? reasonsWith('dataRefused').find((refusal) =>
        (member.status.conditions ?? []).some(({ type, reason }) => type === 'Ready' && reason === refusal),
      )
    : undefined;

export const isRefused = (slot: Slot): boolean =>
  refusalOf(slot) !== undefined && !slot.member.requests.includes('retry');

/** The advice for a member whose data was rejected, for use in a message. */
export const refusalRemedy = (member: string, isOnlyMember = false): string => {
  const putBack = `put the correct volume back and annotate EtcdMember ${member} with ${ANNOTATIONS.retry}=`;
  // A sole member cannot be replaced, because no other member has the data.
  return isOnlyMember
    ? putBack
    : `${putBack}, or delete that EtcdMember: the member is then replaced and the rejected volume deleted`;
};

/**
 * Waits because etcd rejects additions while a voter is unreachable. A voter whose data was rejected stays down until
 * the user intervenes, so the message then includes the advice.
 */
export const waitForVoters = (what: string, unhealthy: readonly Slot[]): Step => {
  const message = `${what} once ${unhealthy.map(({ member }) => member.name).join(', ')} can vote`;
  const refused = unhealthy.find(isRefused);
  const reason = refused === undefined ? undefined : refusalOf(refused);
  return refused === undefined || reason === undefined
    ? wait('Adding', message, RETRY_MS)
    : wait(
        reason,
        `${message}; the data of ${refused.member.name} was rejected: ${refusalRemedy(refused.member.name)}`,
        RETRY_MS,
      );
};

export const isPodless = ({ pod }: Slot): boolean => pod === undefined || isTerminal(pod);

const isVolumeless = ({ volume }: Slot): boolean => volume === undefined || volume.deleting;

/** Whether the slot has lost its data, which is on its volume or, for an in-memory member, in its Pod. */
export const hasLostData = (slot: Slot): boolean =>
  slot.hasMemoryStorage
    ? isPodless(slot) || isStranded(slot)
    : (slot.pod === undefined || isStranded(slot)) && isVolumeless(slot);

/** Whether a Pod has neither a node nor a volume, so that it has never run and never will. */
const isStranded = (slot: Slot): boolean =>
  !slot.wantsMemoryStorage && slot.pod !== undefined && slot.pod.node === undefined && isVolumeless(slot);

/**
 * Whether the volume was deleted and exists only as long as its Pod. A terminated Pod also keeps it, but no new Pod can
 * start on such a volume.
 */
export const isVolumeHeldByPod = ({ pod, volume }: Slot): boolean =>
  pod !== undefined && !pod.deleting && volume?.deleting === true;

/** Whether the identity was verified for the current container start. */
export const isVerifiedStart = ({ container, verifiedContainer }: ObservedPod): boolean =>
  container.state === 'running' && container.id !== undefined && container.id === verifiedContainer;

/**
 * Whether etcd may list this incarnation. A match on its name, peer URL, or the member ID of its volume or etcd is
 * enough, because any one record can be wrong. True if the member list is unknown.
 */
const etcdLists = ({ observed }: ClusterState, { pods, volumes }: ObservedMember, incarnation: string): boolean => {
  const { membership, cluster, namespace } = observed;
  if (!membership.known) return true;
  const { clusterId, members } = membership.value;
  const ids = [
    ...volumes.filter((volume) => volume.incarnation === incarnation).map(({ memberID }) => memberID),
    ...pods
      .filter((pod) => pod.incarnation === incarnation)
      .map(({ etcd }) => (etcd.known && etcd.value.clusterId === clusterId ? etcd.value.memberId : undefined)),
  ];
  return [...pods, ...volumes]
    .filter((object) => object.incarnation === incarnation)
    .some(({ name: own }) =>
      members.some(
        ({ id, name, peerURLs }) => name === own || hasPeerURL(peerURLs, cluster, namespace, own) || ids.includes(id),
      ),
    );
};

/**
 * Whether a volume is annotated with another cluster's ID, so that this member list cannot show whether it is in use.
 */
const belongsToOtherCluster = ({ clusterID }: ClusterState, object: ObservedPod | ObservedVolume): boolean =>
  'clusterID' in object && object.clusterID !== undefined && clusterID !== undefined && object.clusterID !== clusterID;

/** The Pods or volumes of a slot that etcd no longer lists and that are not being deleted yet. */
export const leftovers = <T extends ObservedPod | ObservedVolume>(
  s: ClusterState,
  member: ObservedMember,
  objects: readonly T[],
): T[] =>
  objects.filter(
    (object) => !object.deleting && !belongsToOtherCluster(s, object) && !etcdLists(s, member, object.incarnation),
  );

/** Whether the voters still have a healthy majority after `leaving` is gone. One or two remaining voters must all be healthy. */
export const hasQuorumWithout = (s: ClusterState, leaving: string | undefined): boolean => {
  if (!s.observed.membership.known) return false;
  const voters = s.observed.membership.value.members.filter(({ isLearner }) => !isLearner);
  const remaining = voters.filter(({ id }) => id !== leaving);
  const healthy = remaining.filter(({ id }) => isHealthy(s, id));
  return remaining.length > 0 && healthy.length >= majority(remaining.length);
};

/** The first slot that can take a new member. */
export const freeSlot = (s: ClusterState): Slot | undefined =>
  s.slots.find(
    ({ member, incarnation }) =>
      incarnation === undefined &&
      !member.deleting &&
      [...member.pods, ...member.volumes].every(({ deleting }) => deleting),
  );

/** When scaling up, Crossplane creates the EtcdMembers before it writes the new size to the EtcdQuorum. */
const SPARE_AFTER_MS = 5_000;

/** Milliseconds until an unused empty slot counts as spare. */
export const spareInMs = (s: ClusterState, { member, incarnation }: Slot): number =>
  incarnation !== undefined || member.status.phase !== undefined || member.createdAt === undefined
    ? 0
    : Math.max(0, member.createdAt + SPARE_AFTER_MS - s.observed.now);

/**
 * Whether the EtcdMember is empty and can be removed, because the scale-up or the member that it was created for was
 * abandoned.
 */
export const isSpare = (s: ClusterState, slot: Slot): boolean => isUnwanted(s, slot) && spareInMs(s, slot) === 0;

/** Whether the cluster has all its members without this slot. */
export const isUnwanted = (s: ClusterState, { member }: Slot): boolean =>
  s.clusterID !== undefined &&
  s.quorum !== undefined &&
  s.quorum.status.operation === undefined &&
  !isAdopted(s) &&
  s.occupied.length >= s.quorum.spec.replicas + surgeSize(s) &&
  !member.deleting &&
  [...member.pods, ...member.volumes].every(({ deleting }) => deleting);

export const checkMemberSpecs = (slots: readonly Slot[]): Step | undefined => {
  const [problem] = slots.flatMap(({ member }) => findConfigProblem(member.spec) ?? []);
  return problem && { do: 'AskHuman', ...problem };
};

/**
 * Waits while an old member of a takeover is unavailable. etcd would reject the addition without naming that member.
 */
export const waitForOldMembers = (s: ClusterState): Step | undefined => {
  const away = listedOldMembers(s).find(({ id }) => !isHealthy(s, id));
  return away === undefined
    ? undefined
    : wait(
        'TakingOver',
        `a new member joins once old member ${away.name} responds. Start it and make sure that the Service of spec.takeover routes to it. If it is permanently lost, run "etcdctl member remove ${away.id}"`,
        RETRY_MS,
      );
};

/** Blocks a member whose version is so high that it would crash the old members of a takeover. */
export const checkOldMemberVersions = (s: ClusterState, { member }: Slot): Step | undefined => {
  const { version } = member.spec;
  // Once a member of the desired minor version has joined, the upgrade is under way and must be finished.
  const hasJoined = s.occupied.some(
    ({ pod }) => pod?.etcd.known === true && minorOf(pod.etcd.value.version) === minorOf(version),
  );
  const [message] = oldMemberStatuses(s).flatMap(({ answer }) =>
    answer === undefined
      ? []
      : (validateVersionChange(hasJoined ? `${answer.version}-${version}` : answer.version, version) ?? []),
  );
  return message === undefined ? undefined : { do: 'AskHuman', reason: 'UpgradeRefused', message };
};

export const placement = (
  slot: Slot,
  incarnation: string,
  config: MemberConfig,
  createVolume: boolean,
  fill?: MemoryFill,
): Placement => ({
  member: named(slot.member),
  incarnation,
  config: config.text,
  ...omitUndefined({ trust: config.trust }),
  initialState: config.initialState,
  createVolume,
  ...omitUndefined({ fill }),
});

/** Since when the member's status has reported it as not ready. */
export const unreadySince = ({ member }: Slot): number | undefined => {
  const down = member.status.conditions?.find(({ type, status }) => type === 'Ready' && status === 'False');
  return down && Date.parse(down.lastTransitionTime);
};

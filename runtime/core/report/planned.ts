/**
 * Distinguishes planned downtime, caused by the controller or requested by the user, from failures. During planned
 * downtime the phase names the change, and the cluster is not Degraded.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Instant } from '../cluster/fact.ts';
import { isBeingDefragmented } from '../cluster/maintenance.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import {
  type ClusterState,
  isBootstrapped,
  isCordoned,
  isHealthyVoter,
  isSuspended,
  type Slot,
} from '../cluster/state.ts';
import { activeSurge } from '../cluster/surge.ts';
import { returningVolumes } from '../members/older-data.ts';
import { isRegainingMembers } from '../members/regaining.ts';
import { isTerminal, unreadySince } from '../pods/member-predicates.ts';
import { NEW_NODE_TIMEOUT_MS } from '../pods/settings-failure.ts';
import { awaitsRestart } from '../rollout/restarts.ts';
import { failureOf, isHalted, soaksUntil } from '../rollout/state/rollout.ts';
import { desiredSize, hasOldMembers, isAdopted } from '../takeover/state/old-members.ts';

type Phase = NonNullable<EtcdQuorumStatus['phase']>;

/** How long a member's planned restart may take before the member counts as failed. */
const RESTART_TIMEOUT_MS = 300_000;

/** Phases with planned member downtime. Once the old Pod is gone, the phase is the only record that it was planned. */
const PLANNED_PHASES = new Set<Phase | undefined>(['Updating', 'Moving', 'Restoring', 'Resuming'] satisfies Phase[]);

const previousPhase = (s: ClusterState): Phase | undefined => s.quorum?.status.phase;

/** Whether the member does not match the spec or has to restart for another cause. */
const needsRestart = (s: ClusterState, slot: Slot): boolean =>
  awaitsRestart(s, slot) ||
  (s.quorum !== undefined && !isHalted(s.rollout) && slot.member.spec.version !== s.quorum.spec.version);

/** Whether the member needed a restart when its Pod started terminating. */
const neededRestart = (s: ClusterState, slot: Slot): boolean =>
  slot.pod !== undefined && needsRestart(s, { ...slot, pod: { ...slot.pod, deleting: false } });

/** IDs of the clusters whose data was replaced by a recovery or restore. */
const replacedClusters = ({ quorum, clusterID }: ClusterState): readonly string[] => {
  const { recovered = [], pastRestores = [] } = quorum?.status ?? {};
  return [...recovered, ...pastRestores.filter(({ outcome }) => outcome === 'Complete')].flatMap(({ lostClusterID }) =>
    lostClusterID === undefined || lostClusterID === clusterID ? [] : [lostClusterID],
  );
};

/**
 * Whether the member belongs to a cluster whose data was replaced. Its Pod has terminated, and the controller creates a
 * new member in its slot.
 */
export const isOfReplacedCluster = (s: ClusterState, { member: { status }, incarnation }: Slot): boolean =>
  status.clusterID !== undefined &&
  incarnation !== undefined &&
  status.incarnation === incarnation &&
  replacedClusters(s).includes(status.clusterID);

/** The members were stopped on purpose: for a pause, or until the user had decided about newer data. */
const isResuming = (s: ClusterState): boolean =>
  previousPhase(s) === 'Paused' ||
  previousPhase(s) === 'Resuming' ||
  (previousPhase(s) === 'Failed' && isBootstrapped(s) && returningVolumes(s).length > 0);

/** When the member went down. If its Pod has been recreated, the Pod's creation time is used instead. */
const downSince = (s: ClusterState, slot: Slot): Instant => {
  const { pod } = slot;
  if (pod !== undefined && !pod.deleting) return pod.createdAt;
  // After a pause, the Ready condition's transition time would be the start of the pause.
  if (isResuming(s)) return s.observed.now;
  return unreadySince(slot) ?? s.observed.now;
};

const isRestartOverdue = (s: ClusterState, slot: Slot): boolean =>
  s.observed.now - downSince(s, slot) > RESTART_TIMEOUT_MS;

/**
 * Whether the member was evicted by a drain and cannot be scheduled yet. This is normal, because a member with a local
 * volume waits until its node is uncordoned, possibly after a reboot. In a single-member cluster it is a problem,
 * because clients have to wait too.
 */
export const waitsAfterDrain = (s: ClusterState, slot: Slot): boolean =>
  previousPhase(s) === 'Moving' &&
  s.occupied.length > 1 &&
  slot.pod?.unschedulable !== undefined &&
  !isRestartOverdue(s, slot);

/** Whether the Pod is unschedulable, but an autoscaler, which acts only on such Pods, may still add a node for it. */
export const mayGetNewNode = (s: ClusterState, pod: ObservedPod | undefined): boolean =>
  pod?.unschedulable !== undefined && s.observed.now - pod.createdAt <= NEW_NODE_TIMEOUT_MS;

/**
 * Whether the member waits for a new node as part of a bootstrap, scale-up, rollout or resumption. After a failure the
 * same wait is a problem at once, because the cluster has lost redundancy, and so is a wait that clients have to share.
 */
export const waitsForNewNode = (s: ClusterState, slot: Slot): boolean => {
  if (!mayGetNewNode(s, slot.pod)) return false;
  const { kind, target } = s.quorum?.status.operation ?? {};
  if (kind === 'AddMember' && target === slot.member.name) return !isRegainingMembers(s);
  const before = previousPhase(s);
  if (s.clusterID === undefined || before === 'Bootstrapping' || before === 'Resuming') return true;
  return before === 'Updating' && s.occupied.length > 1 && failureOf(s.rollout) === undefined;
};

/**
 * Whether the member is voting again after its restart in a rollout. On a busy node, a new Pod's readiness can flap
 * briefly while the next member is already restarting, which would look like two members being down.
 */
const hasRejoined = (s: ClusterState, slot: Slot): boolean =>
  previousPhase(s) === 'Updating' && isHealthyVoter(slot) && !needsRestart(s, slot) && !isRestartOverdue(s, slot);

/** The phase that explains a single member's downtime, or undefined if it was not planned. */
const plannedPhaseFor = (s: ClusterState, slot: Slot): Phase | undefined => {
  const { pod } = slot;
  if (isBeingDefragmented(s, slot)) return 'Updating';
  if (pod?.deleting === true) {
    if (neededRestart(s, slot)) return 'Updating';
    // A drain cordons the node first. Any other terminating Pod was deleted by a user or evicted under node pressure.
    return isCordoned(slot) ? 'Moving' : undefined;
  }
  if (pod !== undefined && isTerminal(pod)) return undefined;
  const before = previousPhase(s);
  return PLANNED_PHASES.has(before) ? before : undefined;
};

/**
 * The phase of a cluster that has no quorum because all members are restarting as planned, either after a pause or
 * because it has only one member. Undefined otherwise, which means that quorum is lost.
 */
export const plannedOutage = (s: ClusterState, problemMembers: ReadonlySet<string>): Phase | undefined => {
  const isOnTime = s.occupied.every(
    (slot) => slot.serving || (!problemMembers.has(slot.member.name) && !isRestartOverdue(s, slot)),
  );
  if (!isOnTime || isSuspended(s) || s.quorum?.status.operation !== undefined) return undefined;
  if (isResuming(s)) return 'Resuming';
  const [first, second] = s.occupied;
  return first === undefined || second !== undefined ? undefined : plannedPhaseFor(s, first);
};

/** The phase while all members that are expected to serve do so. */
const phaseOfCurrentChange = (s: ClusterState): Phase => {
  const { operation } = s.quorum?.status ?? {};
  const missing = desiredSize(s) - s.occupied.length;
  const isJoining = operation?.kind === 'AddMember' || missing > 0;
  const before = previousPhase(s);
  if (isJoining && (before === 'Restoring' || s.occupied.some((slot) => isOfReplacedCluster(s, slot))))
    return 'Restoring';
  // In-memory members are updated by replacement, so members leave and join.
  const isReplacing = operation !== undefined || missing > 0;
  const isWatching = soaksUntil(s.rollout) !== undefined || s.rollout?.state === 'Comparing';
  if (isWatching || s.occupied.some((slot) => needsRestart(s, slot))) return 'Updating';
  if (before === 'Updating' && s.quorum?.spec.medium === 'Memory' && isReplacing) return 'Updating';
  if (isJoining || activeSurge(s) !== undefined) return 'Growing';
  return operation?.kind === 'RemoveMember' || missing < 0 ? 'Shrinking' : 'Running';
};

/**
 * The phase of a bootstrapped cluster with quorum. `down` lists the members that should serve but do not, and the last
 * argument names the members that report a problem.
 */
export const phaseInService = (s: ClusterState, down: readonly Slot[], problemMembers: ReadonlySet<string>): Phase => {
  const { operation } = s.quorum?.status ?? {};
  if (s.occupied.length === 0 && (isAdopted(s) || (isSuspended(s) && hasOldMembers(s)))) return 'Running';
  // Crossplane recreates the missing EtcdMembers. During a takeover, the old members are serving.
  if (s.occupied.length === 0) return hasOldMembers(s) ? 'Growing' : 'Degraded';
  if (down.some(({ member }) => problemMembers.has(member.name))) return 'Degraded';
  if (isSuspended(s)) return down.length === 0 ? 'Running' : 'Degraded';
  if (operation?.kind === 'RestoreInPlace') return 'Restoring';
  const others = down.filter((slot) => !isOfReplacedCluster(s, slot));
  if (others.length < down.length && others.length === 0) return 'Restoring';
  if (others.length === 0) return phaseOfCurrentChange(s);
  const outage = plannedOutage(s, problemMembers);
  if (outage !== undefined) return outage;
  const [first, second] = others.length > 1 ? others.filter((slot) => !hasRejoined(s, slot)) : others;
  if (first === undefined || second !== undefined || isRestartOverdue(s, first)) return 'Degraded';
  // A rollout replaces in-memory members too, but only a repair records a cause.
  if (operation?.kind === 'ReplaceMember' && operation.target === first.member.name) {
    const isUpdate = previousPhase(s) === 'Updating' || neededRestart(s, first);
    return operation.cause === undefined && isUpdate ? 'Updating' : 'Degraded';
  }
  return plannedPhaseFor(s, first) ?? 'Degraded';
};

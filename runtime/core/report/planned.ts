/**
 * Tells whether the members that do not serve are down because the runtime itself changes them, or because a person asked for it. Then
 * the phase names the change, and the cluster is not degraded.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { Instant } from '../cluster/fact.ts';
import { hasOldMembers, wantedSize } from '../cluster/old-members.ts';
import { type ClusterState, isCordoned, isHealthyVoter, type Slot } from '../cluster/state.ts';
import { isTerminal } from '../pods/member-predicates.ts';
import { isOutdated } from '../pods/outdated.ts';
import { trustsOthers } from '../updates/rollout.ts';

type Phase = NonNullable<EtcdQuorumStatus['phase']>;

/** How long a planned restart of one member may take. After that, the member counts as failed. */
const RESTART_MS = 300_000;

/** The phases in which a member is down as planned. The phase is the record of that after the member's old Pod is gone. */
const PLANNED = new Set<Phase | undefined>(['Updating', 'Moving', 'Restoring', 'Resuming'] satisfies Phase[]);

const phaseBefore = (s: ClusterState): Phase | undefined => s.quorum?.status.phase;

/** Whether the member does not run what the claim asks for, or trusts other CAs than it should. */
const needsRestart = (s: ClusterState, slot: Slot): boolean =>
  isOutdated(slot) ||
  trustsOthers(s, slot) ||
  (s.quorum !== undefined && slot.member.spec.version !== s.quorum.spec.version);

/** Whether the member needed a restart when its Pod began to end. */
const neededRestart = (s: ClusterState, slot: Slot): boolean =>
  slot.pod !== undefined && needsRestart(s, { ...slot, pod: { ...slot.pod, deleting: false } });

/** IDs of the clusters whose data a recovery or a restore has replaced. */
const replacedClusters = ({ quorum, clusterID }: ClusterState): readonly string[] => {
  const { recovered = [], pastRestores = [] } = quorum?.status ?? {};
  return [...recovered, ...pastRestores.filter(({ outcome }) => outcome === 'Complete')].flatMap(({ lostClusterID }) =>
    lostClusterID === undefined || lostClusterID === clusterID ? [] : [lostClusterID],
  );
};

/**
 * Whether the member belongs to a cluster whose data was replaced. Its Pod has ended, and the runtime makes another member in its
 * place.
 */
export const isOfReplacedCluster = (s: ClusterState, { member: { status }, incarnation }: Slot): boolean =>
  status.clusterID !== undefined &&
  incarnation !== undefined &&
  status.incarnation === incarnation &&
  replacedClusters(s).includes(status.clusterID);

/** Since when the member has been down. Its Pod is newer than that if the runtime has made it again. */
const downSince = (s: ClusterState, { member, pod }: Slot): Instant => {
  if (pod !== undefined && !pod.deleting) return pod.createdAt;
  // After a pause this is the time of the pause.
  if (phaseBefore(s) === 'Paused' || phaseBefore(s) === 'Resuming') return s.observed.now;
  const ready = member.status.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'False' ? Date.parse(ready.lastTransitionTime) : s.observed.now;
};

const isLate = (s: ClusterState, slot: Slot): boolean => s.observed.now - downSince(s, slot) > RESTART_MS;

/**
 * Whether a drain has evicted the member, and no node takes it yet. That is part of a drain: a member on a local disk waits until its
 * node is uncordoned, perhaps after a reboot. For an only member it is trouble, because its clients wait, too.
 */
export const waitsAfterDrain = (s: ClusterState, slot: Slot): boolean =>
  phaseBefore(s) === 'Moving' && s.occupied.length > 1 && slot.pod?.unschedulable !== undefined && !isLate(s, slot);

/**
 * Whether the member votes again after its restart in a rollout. On a busy node, a new Pod can be ready and then not ready for a second.
 * The next member restarts by then, and two would seem to be down.
 */
const isBackAlready = (s: ClusterState, slot: Slot): boolean =>
  phaseBefore(s) === 'Updating' && isHealthyVoter(slot) && !needsRestart(s, slot) && !isLate(s, slot);

/** Why a single member is down, if that was planned. */
const plannedFor = (s: ClusterState, slot: Slot): Phase | undefined => {
  const { pod } = slot;
  if (pod?.deleting === true) {
    if (neededRestart(s, slot)) return 'Updating';
    // A drain cordons the node first. Any other Pod that ends was deleted by a person, or evicted for lack of resources.
    return isCordoned(slot) ? 'Moving' : undefined;
  }
  if (pod !== undefined && isTerminal(pod)) return undefined;
  const before = phaseBefore(s);
  return PLANNED.has(before) ? before : undefined;
};

/**
 * The phase of a cluster without a quorum whose members all start again as planned: after a pause, or because its only member
 * restarts. Otherwise undefined, since such a quorum is lost.
 */
export const plannedOutage = (s: ClusterState, troubled: ReadonlySet<string>): Phase | undefined => {
  const isOnTime = s.occupied.every((slot) => slot.serving || (!troubled.has(slot.member.name) && !isLate(s, slot)));
  if (!isOnTime || s.quorum?.status.operation !== undefined) return undefined;
  if (phaseBefore(s) === 'Paused' || phaseBefore(s) === 'Resuming') return 'Resuming';
  const [first, second] = s.occupied;
  return first === undefined || second !== undefined ? undefined : plannedFor(s, first);
};

/** The phase while every member serves that should. */
const changeUnderWay = (s: ClusterState): Phase => {
  const { operation } = s.quorum?.status ?? {};
  const missing = wantedSize(s) - s.occupied.length;
  const isJoining = operation?.kind === 'AddMember' || missing > 0;
  const before = phaseBefore(s);
  if (isJoining && (before === 'Restoring' || s.occupied.some((slot) => isOfReplacedCluster(s, slot))))
    return 'Restoring';
  // Members in memory are replaced for a change, so members leave and join.
  const isReplacing = operation !== undefined || missing > 0;
  if (s.occupied.some((slot) => needsRestart(s, slot))) return 'Updating';
  if (before === 'Updating' && s.quorum?.spec.medium === 'Memory' && isReplacing) return 'Updating';
  if (isJoining) return 'Growing';
  return operation?.kind === 'RemoveMember' || missing < 0 ? 'Shrinking' : 'Running';
};

/**
 * The phase of a cluster that has formed and has its quorum. `down` are the members that should serve and do not, `troubled` the
 * names of members with a trouble.
 */
export const phaseInService = (s: ClusterState, down: readonly Slot[], troubled: ReadonlySet<string>): Phase => {
  const { operation } = s.quorum?.status ?? {};
  // Crossplane makes the lost EtcdMembers again. During a takeover, the old members serve.
  if (s.occupied.length === 0) return hasOldMembers(s) ? 'Growing' : 'Degraded';
  if (down.some(({ member }) => troubled.has(member.name))) return 'Degraded';
  if (operation?.kind === 'RestoreInPlace') return 'Restoring';
  const others = down.filter((slot) => !isOfReplacedCluster(s, slot));
  if (others.length < down.length && others.length === 0) return 'Restoring';
  if (others.length === 0) return changeUnderWay(s);
  const outage = plannedOutage(s, troubled);
  if (outage !== undefined) return outage;
  const [first, second] = others.length > 1 ? others.filter((slot) => !isBackAlready(s, slot)) : others;
  if (first === undefined || second !== undefined || isLate(s, first)) return 'Degraded';
  // A rollout replaces members in memory. Only a repair has a cause.
  if (operation?.kind === 'ReplaceMember' && operation.target === first.member.name) {
    const isUpdate = phaseBefore(s) === 'Updating' || neededRestart(s, first);
    return operation.cause === undefined && isUpdate ? 'Updating' : 'Degraded';
  }
  return plannedFor(s, first) ?? 'Degraded';
};

/**
 * Lists the objects that must be created after a step has stopped healthy members. The controller submits them in a
 * server-side dry run before it executes the step, so that no member is stopped if the namespace would reject them.
 */

import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, incarnationName } from '../../api/names.ts';
import { hasBeenFalseFor } from './cluster/conditions.ts';
import type { Hold } from './cluster/hold.ts';
import type { Observed, ObservedMember, PodRejection } from './cluster/observed.ts';
import { isReplacingData } from './cluster/seeding-view.ts';
import type { ClusterState, Slot } from './cluster/state.ts';
import type { ObjectName, Step, StepOf } from './cluster/steps.ts';
import { mayRemoveFirst, withNoRoom } from './cluster/surge.ts';
import { closesConnections } from './members/close-connections.ts';
import { isRedundant } from './members/stand-in.ts';
import { restartConfig } from './pods/member-config.ts';
import { memberPod, memberVolume, type VolumeInput } from './pods/member-pod.ts';
import { allPods } from './pods/member-predicates.ts';
import { isQuotaExceeded } from './pods/resource-quota.ts';
import { refuseCutOver } from './restore/in-place.ts';
import { REVISION_BUMP, seedPod } from './restore/seeding.ts';
import { isOutdated, runsRevision, withCurrentRevision } from './rollout/state/revision.ts';
import { isUnderWay } from './rollout/state/rollout.ts';
import { metadataRecord } from './rollout/state/template-metadata.ts';
import type { Installation } from './store/installation.ts';
import { desiredSize } from './takeover/state/old-members.ts';

export type Successors = {
  readonly namespace: string;
  /** Name of the EtcdMember that they belong to. */
  readonly member: string;
  /** Set if they belong to a stand-in. The replacement goes ahead without an optional one that exceeds a quota. */
  readonly standIn?: 'optional' | 'required';
  /** Set if a stand-in has joined for the member, and stays for as long as they find no node. */
  readonly isCovered?: boolean;
  readonly pods: readonly Pod[];
  readonly volumes: readonly PersistentVolumeClaim[];
  /** Names of the objects that will be gone by then and no longer count against a ResourceQuota. */
  readonly replaced: { readonly pods: readonly string[]; readonly volumes: readonly string[] };
};

export type Refusal = PodRejection & {
  /** An admission webhook is down, or the nodes take no new Pods, which may end by itself. */
  readonly isTransient?: boolean;
  /** The Pod that the member last served with is refused in the same way, so no change is the cause. */
  readonly isUnrelated?: boolean;
};

/** Placeholder for the token that the operation generates when it begins. */
const FUTURE_TOKEN = '00000';

const names = (objects: readonly { readonly name: string }[]): readonly string[] => objects.map(({ name }) => name);

const incarnation = ({ observed, quorum }: ClusterState, { member }: Slot, token: string): VolumeInput => ({
  namespace: observed.namespace,
  member: member.name,
  spec: member.spec,
  token,
  clusterUID: quorum?.controllerUID,
});

/** Builds the member's Pod for this token, and its volume if the token is new. */
const buildSuccessors = (s: ClusterState, slot: Slot, token: string, replaced: Successors['replaced']): Successors => {
  const of = incarnation(s, slot, token);
  const { templateHash, restartHash } = slot.member;
  const { text = '', trust } = restartConfig(s, slot, token) ?? {};
  const volume = token === FUTURE_TOKEN ? memberVolume(of) : undefined;
  return {
    namespace: of.namespace,
    member: of.member,
    pods: [memberPod({ ...of, templateHash, restartHash, config: text, trust })],
    volumes: volume === undefined ? [] : [volume],
    replaced,
  };
};

const findSlot = (s: ClusterState, name: string | undefined): Slot | undefined =>
  s.slots.find(({ member }) => member.name === name);

/** A restore or recovery starts one member after all others have stopped. Their volumes are kept. */
export const successorsOfCluster = (
  s: ClusterState,
  target: string | undefined,
  token: string | undefined,
): Successors | undefined => {
  const slot = findSlot(s, target);
  const replaced = { pods: names(allPods(s)), volumes: [] };
  return slot === undefined || token === undefined ? undefined : buildSuccessors(s, slot, token, replaced);
};

const successorsOfSlot = (s: ClusterState, slot: Slot): Successors | undefined => {
  if (slot.incarnation === undefined) return undefined;
  const replaced = { pods: slot.pod === undefined ? [] : [slot.pod.name], volumes: [] };
  const start = buildSuccessors(s, slot, slot.incarnation, replaced);
  // Its own name would be rejected with `AlreadyExists`.
  const name = incarnationName(slot.member.name, FUTURE_TOKEN);
  return { ...start, pods: start.pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, name } })) };
};

export const successorsOfRestart = (s: ClusterState, old: ObjectName | undefined): Successors | undefined => {
  const slot = old && s.occupied.find(({ pod }) => pod?.uid === old.uid);
  return slot && successorsOfSlot(s, slot);
};

/** A Pod that is down and makes way for the update revision. If that is refused, the same Pod would come back, forever. */
export const replacedForUpdate = (
  { occupied, rollout, quorum }: ClusterState,
  step: StepOf<'DeletePods' | 'RemoveMember'>,
): ObjectName | undefined => {
  const isReplaced = ({ member, pod }: Slot): boolean =>
    step.do === 'RemoveMember'
      ? member.name === step.target && quorum?.status.operation?.kind === 'AddMember'
      : step.reason === 'Restarting' && step.pods.some(({ uid }) => uid === pod?.uid);
  return occupied.find(
    (slot) => isReplaced(slot) && isOutdated(slot) && slot.member.restartHash === rollout?.update.restartHash,
  )?.pod;
};

const asWritten = ({ observed }: ClusterState, { member }: Slot): ObservedMember =>
  observed.members.find(({ name }) => name === member.name) ?? member;

/** The slot of a canary that joins has the current revision until it is recorded. */
export const successorsOfTrial = (s: ClusterState, { starts }: StepOf<'RecordTrial'>): Successors | undefined => {
  const slot = findSlot(s, starts);
  return slot && successorsOfSlot(s, { ...slot, member: asWritten(s, slot) });
};

export const successorsOfMetadata = (s: ClusterState, { starts }: StepOf<'WriteMetadata'>): Successors | undefined => {
  const slot = findSlot(s, starts);
  if (slot === undefined) return undefined;
  const { spec } = slot.member;
  const template = { ...spec.template, metadata: asWritten(s, slot).spec.template.metadata };
  return successorsOfSlot(s, { ...slot, member: { ...slot.member, spec: { ...spec, template } } });
};

/** A start stops no member. Its Pod is checked only if there is another revision to try if it is rejected. */
export const successorsOfStart = (s: ClusterState, { placements }: StepOf<'BringUp'>): Successors | undefined => {
  const slot = findSlot(s, placements[0]?.member.name);
  if (slot === undefined || isReplacingData(s.quorum?.status)) return undefined;
  const [assigned, written] = [slot.member, asWritten(s, slot)].map(({ spec }) =>
    metadataRecord(spec.template.metadata),
  );
  return s.rollout === undefined && assigned === written ? undefined : successorsOfSlot(s, slot);
};

/**
 * Repairs are not checked, because removing a broken member from etcd helps the quorum even without a successor.
 * Neither are members of a cluster that is scaling down, which get no successor.
 */
export const successorsOfReplacement = (
  s: ClusterState,
  { kind, target, cause }: StepOf<'BeginOperation'>,
): Successors | undefined => {
  const slot = findSlot(s, target);
  if (kind !== 'ReplaceMember' || cause !== undefined || slot?.serving !== true || s.occupied.length > desiredSize(s))
    return undefined;
  const replaced = { pods: names(slot.member.pods), volumes: names(slot.member.volumes) };
  return { ...buildSuccessors(s, slot, FUTURE_TOKEN, replaced), isCovered: isRedundant(s, slot) };
};

/** A stand-in is built like the member that it stands in for, but has to fit beside it. */
export const successorsOfSurge = (
  s: ClusterState,
  { records: { surge } }: StepOf<'RecordSurge'>,
): Successors | undefined => {
  const slot = surge?.noRoom === undefined ? findSlot(s, surge?.member) : undefined;
  if (surge === undefined || slot === undefined) return undefined;
  const standIn = mayRemoveFirst(s, surge) ? 'optional' : 'required';
  return { ...buildSuccessors(s, slot, FUTURE_TOKEN, { pods: [], volumes: [] }), standIn };
};

/** The survivor has to stop before the Pod that copies its data can be created. */
export const successorsOfRecovery = (s: ClusterState, step: StepOf<'BeginRecovery'>, installation: Installation) => {
  const slot = findSlot(s, step.target);
  const start = successorsOfCluster(s, step.target, FUTURE_TOKEN);
  if (slot === undefined || start === undefined) return undefined;
  const seed = seedPod({
    ...incarnation(s, slot, FUTURE_TOKEN),
    source: { from: 'survivor', volume: step.source, clusterID: step.clusterID },
    clusterToken: step.clusterID,
    bump: REVISION_BUMP,
    credentials: undefined,
    agentImage: s.observed.agentImage ?? '',
    installation,
  });
  return { ...start, pods: [seed, ...start.pods] };
};

/**
 * The same successors with the member's current revision and no new volume, which show whether a change has caused a
 * refusal. A stand-in is a change in itself if it exceeds a quota.
 */
export const withoutChange = (s: ClusterState, successors: Successors, refusal: Refusal): Successors | undefined => {
  const slot = findSlot(s, successors.member);
  const served = s.quorum?.status.servedSettings;
  if (slot === undefined || served === undefined) return undefined;
  if (successors.standIn !== undefined && isQuotaExceeded(refusal.message)) return undefined;
  const unchanged = successorsOfSlot(s, { ...slot, member: withCurrentRevision(s.observed, slot, served) });
  return unchanged && { ...unchanged, replaced: successors.replaced };
};

/** The nodes of the members that keep running beside the successors. */
export const neighboursOf = (s: ClusterState, { replaced }: Successors): readonly string[] =>
  s.occupied.flatMap(({ pod }) => (pod?.node === undefined || replaced.pods.includes(pod.name) ? [] : [pod.node]));

/** How long a change may be overdue before its deferral needs the user. */
const DEFERRAL_NEEDS_USER_MS = 1_800_000;
const DEFERRAL_RECHECK_MS = 15_000;

const isDeferral = ({ isTransient, isUnrelated }: Refusal): boolean => isTransient === true || isUnrelated === true;

/** Waits for a cause that lies outside the spec. It may last for days, so it holds back no maintenance. */
const deferral = ({ observed, quorum }: ClusterState, member: string, { message }: Refusal): Hold => ({
  do: 'Wait',
  reason: 'RestartDeferred',
  message: `${member} keeps running until a new Pod could start: ${message}`,
  recheckMs: DEFERRAL_RECHECK_MS,
  holdsBack: ['Rollout'],
  report: 'Unapplied',
  needsUser:
    quorum?.status.conditions?.some(({ reason }) => reason === 'DeadlineExceeded') === true &&
    hasBeenFalseFor(observed, 'Progressing', DEFERRAL_NEEDS_USER_MS),
});

/** The message of a rollout or replacement that is held. */
export const heldMessage = (member: string, { reason, message }: Refusal): string =>
  `${member} keeps running, because its new Pod could not start: ${message}${
    reason === 'Unschedulable'
      ? `. Undo the change. Only if another node satisfies it, delete EtcdMember ${member} to replace the member there`
      : ''
  }`;

export const proceedsWithoutStandIn = ({ standIn }: Successors, { message }: Refusal): boolean =>
  standIn === 'optional' && isQuotaExceeded(message);

/** The next reconcile plans the following operation separately, and reports why it cannot begin. */
export const withoutNext = ({ next: _, ...end }: StepOf<'EndOperation'>): Step => end;

/** The step to execute instead of one whose successors were rejected. */
export const stepAfterRefusal = (s: ClusterState, step: Step, successors: Successors, refusal: Refusal): Step => {
  const surge = step.do === 'RecordSurge' ? step.records.surge : undefined;
  if (surge !== undefined && (surge.purpose === 'Rebalance' || proceedsWithoutStandIn(successors, refusal))) {
    const records = { surge: withNoRoom(s, surge, refusal.message) };
    return { do: 'RecordSurge', why: `there is no room for one more member: ${refusal.message}`, records };
  }
  if (step.do === 'DeletePods' && closesConnections(step)) return { do: 'DivertClients', pods: step.pods, away: true };
  switch (step.do) {
    // The other members of the step may be admitted, and the real attempt reports the rejection.
    case 'BringUp':
      return step;
    case 'EndOperation':
      return withoutNext(step);
    case 'BeginRecovery':
    case 'AdvanceRecovery': {
      const message = `the recovery has not stopped any member and continues once its Pods can start: ${refusal.message}`;
      return { do: 'AskHuman', reason: 'RecoveryRefused', message };
    }
    case 'BeginCutOver':
      if (refusal.isTransient === true) return deferral(s, successors.member, refusal);
      return refuseCutOver(s, refusal.reason, `the restored member could not start: ${refusal.message}`);
    default:
      return isDeferral(refusal)
        ? deferral(s, successors.member, refusal)
        : { do: 'AskHuman', reason: refusal.reason, message: heldMessage(successors.member, refusal) };
  }
};

/**
 * The observation with this rejection, if the planner can make use of it by choosing the other revision. It cannot for a
 * restore or recovery, whose data needs the spec's settings.
 */
export const withRejection = (
  { observed, rollout, quorum, occupied }: ClusterState,
  step: Step,
  { member, pods }: Successors,
  refusal: Refusal,
): Observed | undefined => {
  const isUpdate = pods[0]?.metadata?.annotations?.[ANNOTATIONS.restart] === rollout?.update.restartHash;
  const revision = isUpdate ? 'update' : 'current';
  const isStart = step.do === 'BringUp';
  if (!isStart && isDeferral(refusal)) return undefined;
  // A rollout that has reached a member only pauses, and keeps its stand-in.
  const canBlock = isUnderWay(rollout) && (isStart || !occupied.some((slot) => runsRevision(slot, rollout.update)));
  // A webhook that is down says nothing about the current revision, and must not get untried settings to every member.
  const hasChoice = isUpdate ? canBlock : isStart && refusal.isTransient !== true;
  const replacesData = isReplacingData(quorum?.status) || step.do === 'BeginRecovery' || step.do === 'BeginCutOver';
  if (!hasChoice || replacesData || observed.rejected?.[revision] !== undefined) return undefined;
  const rejection = { reason: refusal.reason, message: heldMessage(member, refusal) };
  return { ...observed, rejected: { ...observed.rejected, [revision]: rejection } };
};

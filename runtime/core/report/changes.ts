/**
 * Identifies the cluster change that a reconcile belongs to. The ID is deterministic, so one trace covers the whole
 * change across reconciles and controller restarts.
 *
 * A bootstrap or membership change is recorded in EtcdQuorum.status before it starts. A member restart is not recorded,
 * so its ID is the UID of the old Pod, which stays in the member's status until the new Pod serves.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { ObjectName } from '../cluster/steps.ts';
import type { Decision } from '../plan.ts';
import { failureOf } from '../rollout/state/rollout.ts';

export type ChangeTarget = { readonly member: string; readonly incarnation: string | undefined };

export type Change = {
  readonly id: string;
  /** The kind of the recorded operation, or `Bootstrap`, `Restart`, `Rollout`, `Upgrade`, `Defragment`, `Pause`, `Resume`, `Deletion`. */
  readonly kind: string;
  readonly since: Instant;
  readonly targets: readonly ChangeTarget[];
  /** The running and the desired version, if they differ. */
  readonly versions?: { readonly from: string; readonly to: string };
};

/** The change recorded in the EtcdQuorum's status. */
export const recordedChange = (status: EtcdQuorumStatus | undefined): Change | undefined => {
  const { operation, bootstrap, clusterID, phase } = status ?? {};
  if (operation !== undefined) {
    const { id, kind, target, incarnation, since } = operation;
    return {
      id,
      kind,
      since: Date.parse(since),
      targets: target === undefined ? [] : [{ member: target, incarnation }],
    };
  }
  if (status?.caChange?.since !== undefined) {
    const { since } = status.caChange;
    return { id: `ca/${status.clusterUID ?? ''}/${since}`, kind: 'CaChange', since: Date.parse(since), targets: [] };
  }
  // The cluster ID is assigned early in a bootstrap, so only the phase shows whether all members have served.
  if (bootstrap === undefined || (clusterID !== undefined && phase !== 'Bootstrapping')) return undefined;
  return {
    id: bootstrap.token,
    kind: 'Bootstrap',
    since: Date.parse(bootstrap.startedAt),
    targets: bootstrap.members.map(({ name, incarnation }) => ({ member: name, incarnation })),
  };
};

/**
 * Since when the change counts as unfinished. A CA rotation restarts every member twice, which behind a load balancer
 * takes longer than any other change may, so its time starts again whenever the cluster's readiness changes.
 */
export const unfinishedSince = ({ kind, since }: Change, status: EtcdQuorumStatus | undefined): number => {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return kind === 'CaChange' && ready !== undefined ? Math.max(since, Date.parse(ready.lastTransitionTime)) : since;
};

const unreadySince = ({ member }: Slot): string | undefined => {
  const ready = (member.status.conditions ?? []).find(({ type }) => type === 'Ready');
  return ready?.status === 'False' ? ready.lastTransitionTime : undefined;
};

/** Identifies a restart by the UID of the old Pod or, if that is no longer known, by when the member became unready. */
const restartID = (slot: Slot): string =>
  slot.member.status.podUID ?? `${slot.member.uid}/${slot.incarnation ?? ''}/${unreadySince(slot) ?? ''}`;

const versionsOf = ({ member }: Slot): Change['versions'] => {
  const { version } = member.status;
  return version === undefined || version === member.spec.version
    ? undefined
    : { from: version, to: member.spec.version };
};

const restartChange = (
  s: ClusterState,
  slots: readonly Slot[],
  kind: string,
  sameContainer: boolean,
): Change | undefined => {
  const [first] = slots;
  if (first === undefined) return undefined;
  const versions = versionsOf(first);
  const unreadyAt = unreadySince(first);
  const container = sameContainer ? `/${first.pod?.container.restarts}` : '';
  return {
    id: `pod/${restartID(first)}${container}`,
    kind: kind === 'Restart' && versions !== undefined ? 'Upgrade' : kind,
    since:
      kind === 'Pause' || unreadyAt === undefined ? s.observed.now : Math.min(s.observed.now, Date.parse(unreadyAt)),
    targets: slots.map(({ member, incarnation }) => ({ member: member.name, incarnation })),
    ...omitUndefined({ versions }),
  };
};

/** The change that this step starts or continues, if none is recorded in the status. */
export const changeStartedBy = ({ clusterState: s, step }: Decision): Change | undefined => {
  const withPods = (pods: readonly ObjectName[]): readonly Slot[] =>
    s.occupied.filter(({ pod }) => pods.some(({ uid }) => uid === pod?.uid));
  if (step.do === 'Teardown' && step.of === 'cluster') {
    const [first] = s.slots;
    const etcdCluster = first?.member.firstClusterUID ?? s.quorum?.controllerUID;
    return etcdCluster === undefined
      ? undefined
      : { id: `deletion/${etcdCluster}`, kind: 'Deletion', since: s.observed.now, targets: [] };
  }
  if (s.clusterID === undefined) return undefined;
  switch (step.do) {
    case 'DeletePods': {
      const slots = withPods(step.pods);
      if (step.reason === 'Paused') return restartChange(s, slots, 'Pause', false);
      const upgrade = slots.some((slot) => versionsOf(slot) !== undefined);
      const kind = step.reason === 'RollingOut' ? (upgrade ? 'Upgrade' : 'Rollout') : 'Restart';
      return restartChange(s, slots, kind, false);
    }
    case 'BringUp': {
      const slots = s.occupied.filter(({ member }) => step.placements.some((place) => place.member.uid === member.uid));
      return restartChange(s, slots, s.quorum?.status.phase === 'Paused' ? 'Resume' : 'Restart', false);
    }
    // Settings that fail before any member restarts still get a trace. Without targets, it ends as abandoned.
    case 'RecordTrial': {
      const id = `settings/${s.quorum?.uid}/${step.trial?.failure?.time}`;
      return step.reason === undefined ? undefined : { id, kind: 'Rollout', since: s.observed.now, targets: [] };
    }
    case 'DefragmentAsked': {
      const targets = withPods([step.pod]).map(({ member, incarnation }) => ({ member: member.name, incarnation }));
      return { id: `defrag/${step.defrag.uid}/${step.target}`, kind: 'Defragment', since: s.observed.now, targets };
    }
    case 'CloseToClients':
    case 'OpenToClients': {
      const slots = withPods(step.pods).filter(({ member }) => member.status.memberID !== undefined);
      return restartChange(s, slots, 'Restart', slots[0]?.pod?.uid === slots[0]?.member.status.podUID);
    }
    default:
      return undefined;
  }
};

export type ChangeOutcome =
  | 'joined'
  | 'removed'
  | 'emptied'
  | 'abandoned'
  | 'formed'
  | 'serving'
  | 'recovered'
  | 'restored'
  | 'exchanged'
  | 'stopped'
  | 'deleted';

/** The outcome of an unrecorded change, or undefined while it is in progress. */
export const observedOutcome = ({ kind, targets, since }: Change, s: ClusterState): ChangeOutcome | undefined => {
  if (kind === 'Deletion') return undefined;
  const replicas = s.quorum?.spec.replicas;
  if (kind === 'Pause') {
    if (replicas !== 0) return 'abandoned';
    return s.slots.every(({ member }) => member.pods.length === 0) ? 'stopped' : undefined;
  }
  if (replicas === 0) return 'abandoned';
  const { member: failed, time = '' } = failureOf(s.rollout) ?? {};
  if (Date.parse(time) > since && targets.some(({ member }) => member === failed)) return 'abandoned';
  const present = targets.flatMap(({ member, incarnation }) => {
    const slot = s.occupied.find((slot) => slot.member.name === member && slot.incarnation === incarnation);
    return slot === undefined || s.quorum?.status.operation?.target === member ? [] : [slot];
  });
  if (present.length === 0) return 'abandoned';
  return present.every(({ serving }) => serving) ? 'serving' : undefined;
};

/** The outcome of a recorded change, derived from the executed step and the resulting status. */
export const recordedOutcome = (
  change: Change,
  { step }: Decision,
  after: EtcdQuorumStatus | undefined,
): ChangeOutcome => {
  if (step.do === 'EndOperation') return step.outcome;
  if (step.do === 'CompleteRecovery') return 'recovered';
  if (step.do === 'CompleteRestore' || step.do === 'CompleteRestoreInPlace') return 'restored';
  if (change.kind === 'CaChange' && after?.caChange === undefined) return 'exchanged';
  return change.kind === 'Bootstrap' && after?.clusterID !== undefined ? 'formed' : 'abandoned';
};

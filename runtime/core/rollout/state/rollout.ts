/**
 * Derives the state of a rollout from `status.servedSettings`, `status.trial` and the Pods. The table of transitions is
 * in docs/design/rollouts.md#the-states-of-a-rollout.
 */

import type { EtcdQuorumStatus } from '../../../../api/generated/etcdquorum.gen.ts';
import { compareMinors } from '../../../../api/upgrade-path.ts';
import { equalJson } from '../../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import { compare } from '../../../../api/util/quantity.ts';
import type { Instant } from '../../cluster/fact.ts';
import type { Observed, ObservedMember } from '../../cluster/observed.ts';
import { lacksNewInput } from './inputs.ts';
import type { RevisionSlot } from './revision.ts';
import { etcdContainer, otherContainers, runsRevision, usesTlsAlike, withCurrentRevision } from './revision.ts';

export type Trial = NonNullable<EtcdQuorumStatus['trial']>;

/** A member that gets the update revision before it is promoted, and its state when it was chosen. */
export type Canary = Trial['members'][number];

type RolloutState =
  /** A Secret of the update revision is unusable, or the API server rejects its Pod. No member gets it. */
  | { readonly state: 'Blocked' }
  /** No canary has been chosen. */
  | { readonly state: 'Pending' }
  /** A canary has been chosen, but no member serves with the update revision. */
  | { readonly state: 'Canary' }
  /** A member serves with an update revision of a kind that tends to fail only after a successful start. */
  | { readonly state: 'Soaking'; readonly until: Instant }
  /** A member serves with the update revision, so the others get it, one at a time. */
  | { readonly state: 'Promoted' }
  /** The update revision has failed, and all members return to the current one. */
  | { readonly state: 'RolledBack'; readonly failure: NonNullable<Trial['failure']> }
  /** The current revision would no longer work, because etcd has migrated its data or the members use TLS. */
  | { readonly state: 'Irreversible'; readonly until?: Instant };

/** Exists from a change that needs new Pods until all members serve with it, or it is reverted. */
export type Rollout = RolloutState & {
  /** The first member whose spec differs, with the current revision. */
  readonly current: ObservedMember;
  /** That member as it is. */
  readonly update: ObservedMember;
  readonly canaries: readonly Canary[];
};

type Revisions = Pick<Rollout, 'current' | 'update'>;

/** How long a member has to serve in the state `Soaking`. */
const SOAK_MS = 30_000;

export const lowersMemoryLimit = ({ current, update }: Revisions): boolean => {
  const [from, to] = [current, update].map(({ spec }) => etcdContainer(spec)?.resources?.limits?.memory);
  return to !== undefined && (from === undefined || compare(to, from) < 0);
};

/** When the update revision has served for long enough. Undefined while no member serves with it. */
const soakEnd = (revisions: Revisions, slots: readonly RevisionSlot[], now: Instant): Instant | undefined => {
  const { current, update } = revisions;
  const serving = slots.filter((slot) => slot.serving && runsRevision(slot, update));
  if (serving.length === 0) return undefined;
  const mayFailLate =
    lowersMemoryLimit(revisions) || !equalJson(otherContainers(current.spec), otherContainers(update.spec));
  return mayFailLate ? Math.min(...serving.map(({ pod }) => pod?.readySince ?? 0)) + SOAK_MS : now;
};

/**
 * Whether the member is known not to have run a higher minor version than the current revision's. A container that has
 * started with another revision may have done so without ever being seen to respond.
 */
const isOnCurrentMinor = ({ member: { status }, pod }: RevisionSlot, current: ObservedMember, clusterID: string) => {
  const mayHaveRunAnother = pod?.container.id !== undefined && pod.restartHash !== current.restartHash;
  const version = pod?.etcd.known === true ? pod.etcd.value.version : mayHaveRunAnother ? undefined : status.version;
  return status.clusterID === clusterID && version !== undefined && compareMinors(version, current.spec.version) <= 0;
};

/** etcd migrates its data once all members have run a higher minor version. */
const mayHaveMigrated = ({ current, update }: Revisions, slots: readonly RevisionSlot[], clusterID: string): boolean =>
  compareMinors(update.spec.version, current.spec.version) > 0 &&
  !slots.some((slot) => isOnCurrentMinor(slot, current, clusterID));

/** The first state that applies. */
const findState = (
  observed: Observed,
  revisions: Revisions,
  trial: Trial | undefined,
  slots: readonly RevisionSlot[],
  clusterID: string,
): RolloutState => {
  const { current, update } = revisions;
  const until = soakEnd(revisions, slots, observed.now);
  const hasSoaked = until !== undefined && until <= observed.now;
  if (mayHaveMigrated(revisions, slots, clusterID))
    return { state: 'Irreversible', ...(hasSoaked ? {} : omitUndefined({ until })) };
  if (trial?.failure !== undefined) return { state: 'RolledBack', failure: trial.failure };
  // Once the members switch to TLS, one without it can no longer reach them.
  if (hasSoaked && !usesTlsAlike(current.spec, update.spec)) return { state: 'Irreversible' };
  if (observed.rejected?.update !== undefined || lacksNewInput(observed)) return { state: 'Blocked' };
  if (until !== undefined) return hasSoaked ? { state: 'Promoted' } : { state: 'Soaking', until };
  const hasCanary = (trial?.members.length ?? 0) > 0 || slots.some((slot) => runsRevision(slot, update));
  return { state: hasCanary ? 'Canary' : 'Pending' };
};

export const findRollout = (
  observed: Observed,
  slots: readonly RevisionSlot[],
  clusterID: string | undefined,
): Rollout | undefined => {
  const { servedSettings: served, trial: recorded } = observed.quorum?.status ?? {};
  const changed = slots.find(({ member }) => !member.deleting && member.restartHash !== served?.restartHash);
  if (served === undefined || changed === undefined || clusterID === undefined) return undefined;
  const revisions = { current: withCurrentRevision(observed, changed, served), update: changed.member };
  // The record is about one update revision, so any edit starts again from Pending.
  const trial = recorded?.restartHash === changed.member.restartHash ? recorded : undefined;
  return { ...revisions, canaries: trial?.members ?? [], ...findState(observed, revisions, trial, slots, clusterID) };
};

/** Whether the update revision may still be given to more members, and may still be rolled back. */
export const isUnderWay = (rollout: Rollout | undefined): rollout is Rollout =>
  rollout !== undefined && ['Pending', 'Canary', 'Soaking', 'Promoted'].includes(rollout.state);

/** Whether the members stay on the current revision, or return to it, until something changes. */
export const isHalted = (rollout: Rollout | undefined): boolean =>
  rollout?.state === 'Blocked' || rollout?.state === 'RolledBack';

/** When the members that serve with the update revision have done so for long enough, if that is yet to come. */
export const soaksUntil = (rollout: Rollout): Instant | undefined => ('until' in rollout ? rollout.until : undefined);

/** The member's state when it was chosen as a canary, or undefined if it is none. */
export const canaryState = ({ canaries }: Rollout, { member }: RevisionSlot): Canary['was'] | undefined =>
  canaries.find(({ name }) => name === member.name)?.was;

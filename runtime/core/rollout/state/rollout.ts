/**
 * Derives the state of a rollout from `status.servedSettings`, `status.trial` and the Pods. The table of transitions is
 * in docs/design/rollouts.md#the-states-of-a-rollout.
 */

import { fitsQuota, quotaOf } from '../../../../api/default-quota.ts';
import { compareMinors } from '../../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { Instant } from '../../cluster/fact.ts';
import type { Observed, ObservedMember } from '../../cluster/observed.ts';
import { exceededCpuLimit } from './cpu-limit.ts';
import { type Experiment, pendingSoakEnd, type Revisions, startExperiment, type Trial } from './experiment.ts';
import { lacksNewInput } from './inputs.ts';
import type { RevisionSlot } from './revision.ts';
import { runsRevision, usesTlsAlike, withCurrentRevision } from './revision.ts';

/** A member that gets the update revision before it is promoted, and its state when it was chosen. */
export type Canary = Trial['members'][number];

export type Failure = NonNullable<Trial['failure']>;

type RolloutState =
  /** The update revision is known not to work: a Secret is unusable, its Pod is rejected, or it gives etcd too little. */
  | { readonly state: 'Blocked' }
  /** No canary has been chosen. */
  | { readonly state: 'Pending' }
  /** A canary has been chosen, but no member serves with the update revision. */
  | { readonly state: 'Canary' }
  /** A member has begun to serve with the update revision, and has to stay healthy for a while. */
  | { readonly state: 'Soaking'; readonly until: Instant }
  /** It has stayed healthy, so the others get the update revision, one at a time. */
  | { readonly state: 'Promoted' }
  /** A member has failed with the update revision, and returns to the current one to show whether that was the cause. */
  | { readonly state: 'Comparing'; readonly failure: NonNullable<Trial['suspicion']> }
  /** The update revision was the cause, and all members return to the current one. */
  | { readonly state: 'RolledBack'; readonly failure: Failure }
  /** The current revision would no longer work, because etcd has migrated its data or the members use TLS. */
  | { readonly state: 'Irreversible'; readonly until?: Instant };

/** Exists from a change that needs new Pods until all members serve with it, or it is reverted. */
export type Rollout = RolloutState & Experiment;

export const lowersQuota = ({ current, update }: Revisions): boolean => quotaOf(update.spec) < quotaOf(current.spec);

/** Whether a member with the update revision would soon make etcd reject all writes. */
export const exceedsQuota = (revisions: Revisions, slots: readonly RevisionSlot[]): boolean =>
  lowersQuota(revisions) &&
  slots.some(
    ({ pod }) => pod?.etcd.known === true && !fitsQuota(Number(pod.etcd.value.dbSize), quotaOf(revisions.update.spec)),
  );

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
export const mayHaveMigrated = (
  { current, update }: Revisions,
  slots: readonly RevisionSlot[],
  clusterID: string,
): boolean =>
  compareMinors(update.spec.version, current.spec.version) > 0 &&
  !slots.some((slot) => isOnCurrentMinor(slot, current, clusterID));

/** Whether a member that is down now has served with the update revision, and with it switched to TLS. */
const hasServedWithTls = ({ current, trial }: Experiment, slots: readonly RevisionSlot[]): boolean =>
  trial.soak?.passed === true ||
  (current.spec.tls?.peer === undefined && slots.some(({ member }) => member.volumes.some(({ peerTls }) => peerTls)));

/** The first state that applies. */
export const findState = (
  observed: Observed,
  experiment: Experiment,
  slots: readonly RevisionSlot[],
  clusterID: string,
): RolloutState => {
  const { current, update, trial } = experiment;
  const until = pendingSoakEnd(experiment, slots, observed);
  const updated = slots.filter((slot) => runsRevision(slot, update));
  const isServed = updated.some(({ serving }) => serving);
  if (mayHaveMigrated(experiment, slots, clusterID)) return { state: 'Irreversible', ...omitUndefined({ until }) };
  if (trial.failure !== undefined) return { state: 'RolledBack', failure: trial.failure };
  if (trial.suspicion !== undefined) return { state: 'Comparing', failure: trial.suspicion };
  // Once the members switch to TLS, one without it can no longer reach them.
  if ((isServed || hasServedWithTls(experiment, slots)) && !usesTlsAlike(current.spec, update.spec))
    return { state: 'Irreversible', ...omitUndefined({ until }) };
  const isTooSmall = exceedsQuota(experiment, slots) || exceededCpuLimit(observed) !== undefined;
  if (observed.rejected?.update !== undefined || lacksNewInput(observed) || isTooSmall) return { state: 'Blocked' };
  if (until !== undefined) return { state: 'Soaking', until };
  if (isServed) return { state: 'Promoted' };
  return { state: trial.members.length + updated.length > 0 ? 'Canary' : 'Pending' };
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
  const experiment = startExperiment(revisions, 'trial', recorded);
  return { ...experiment, ...findState(observed, experiment, slots, clusterID) };
};

/** Whether the update revision may still be given to more members, and may still be rolled back. */
export const isUnderWay = (rollout: Rollout | undefined): rollout is Rollout =>
  rollout !== undefined && ['Pending', 'Canary', 'Soaking', 'Promoted'].includes(rollout.state);

/** The failure because of which members return to the current revision. */
export const failureOf = (rollout: Rollout | undefined): Failure | undefined =>
  rollout !== undefined && 'failure' in rollout ? rollout.failure : undefined;

/** Whether the members stay on the current revision, or return to it, until something changes. */
export const isHalted = (rollout: Rollout | undefined): boolean =>
  rollout?.state === 'Blocked' || failureOf(rollout) !== undefined;

/** When the first member with the update revision will have served for long enough, if that is yet to come. */
export const soaksUntil = (rollout: Rollout | undefined): Instant | undefined =>
  rollout !== undefined && 'until' in rollout ? rollout.until : undefined;

/** The member's state when it was chosen as a canary, or undefined if it is none. */
export const canaryState = ({ trial }: Rollout, { member }: RevisionSlot): Canary['was'] | undefined =>
  trial.members.find(({ name }) => name === member.name)?.was;

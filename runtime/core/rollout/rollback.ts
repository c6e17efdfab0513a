/**
 * Records that a member has failed with the update revision, and then whether that revision was the cause. The record
 * changes which revision the members get, which makes them outdated, and the ordinary rules take them back.
 */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import { NOTHING, wait } from '../cluster/hold.ts';
import type { Rule } from '../cluster/rule.ts';
import { named, RETRY_MS } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import { isAction, type Step, type StepOf } from '../cluster/steps.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { evidenceFor, isExcused } from './blame.ts';
import { findHarms, type Harm } from './harm.ts';
import { type Experiment, hasSide, otherHalfOf, type Trial } from './state/experiment.ts';
import {
  isCreatedWithUpdate,
  type MetadataChange,
  needsPodWithPrevious,
  START_FAILURES,
} from './state/metadata-change.ts';
import { runsRevision } from './state/revision.ts';
import type { Failure, Rollout } from './state/rollout.ts';
import { canaryState } from './state/rollout.ts';
import { isWatched, soakEnd } from './state/soak.ts';

const MAX_CAUSE_LENGTH = 600;

type Suspicion = NonNullable<Trial['suspicion']>;

export const buildFailure = (s: ClusterState, member: string, { reason, message }: Harm): Failure => ({
  member,
  reason,
  message: truncateMessage(message, MAX_CAUSE_LENGTH),
  time: new Date(s.observed.now).toISOString(),
});

/** Replaces the canaries and their soak, and keeps what holds for every attempt. */
const recordAttempt = ({ field, trial }: Experiment, why: string, fields: Partial<Trial>): StepOf<'RecordTrial'> => {
  const { restartHash, problemsBefore, earlierFailures } = trial;
  const kept = omitUndefined({ problemsBefore, earlierFailures });
  return { do: 'RecordTrial', why, field, trial: { restartHash, members: [], ...kept, ...fields } };
};

export const recordFailure = (experiment: Experiment, failure: Failure): Step => ({
  ...recordAttempt(experiment, `the new settings failed on ${failure.member}: ${failure.message}`, { failure }),
  reason: 'RolloutFailed',
});

/** Starts the rollout again. A failed image check stopped no member, so it does not count as an attempt. */
export const tryAgain = (experiment: Experiment, { reason, inImageCheck }: Failure, why: string): Step => {
  const earlierFailures = [...(experiment.trial.earlierFailures ?? []), reason];
  return recordAttempt(experiment, why, inImageCheck === true ? {} : { earlierFailures });
};

/** What has happened to a member that has the update revision, or is being resized to it. */
const harmsOfRollout = (s: ClusterState, rollout: Rollout, slot: Slot): readonly Harm[] => {
  const hasUpdate = runsRevision(slot, rollout.update) || slot.pod?.resources?.requestedAt !== undefined;
  const isJudged =
    hasUpdate && canaryState(rollout, slot) !== 'Failing' && !needsPodWithPrevious(s.metadataChange, slot);
  return isJudged ? findHarms(s, slot, rollout.trial) : [];
};

/**
 * A Pod that a rollout has created has both changes. If it cannot start, it first goes without the metadata, and any
 * other harm counts against the update revision.
 */
const harmsOfMetadata = (s: ClusterState, change: MetadataChange, slot: Slot): readonly Harm[] => {
  const { trial, state } = change;
  const hasUpdate = s.rollout !== undefined && runsRevision(slot, s.rollout.update);
  // A label reaches neither the disk nor the database.
  if (state === 'Soaking' && isWatched(trial.soak, slot) && !hasUpdate)
    return findHarms(s, slot, trial).filter(({ lingers }) => !lingers);
  const harms = isCreatedWithUpdate(change, slot) ? findHarms(s, slot, {}) : [];
  return harms.filter(({ reason }) => START_FAILURES.includes(reason) && !(hasUpdate && slot.pod?.verifiedContainer));
};

const suspect = (
  s: ClusterState,
  experiment: Experiment,
  harmsOf: (slot: Slot) => readonly Harm[],
): Step | undefined => {
  const isSuspicious = ({ reason, isUncertain }: Harm): boolean => {
    const { canCause, isEnough, isLate } = evidenceFor(reason);
    // Members get a lower memory limit only with a new Pod, so any kill that it shows is recent.
    return canCause(experiment) && (isUncertain !== true || (isLate === true && isEnough(experiment)));
  };
  for (const slot of s.occupied) {
    const harm = harmsOf(slot).find(isSuspicious);
    if (harm === undefined) continue;
    const suspicion = buildFailure(s, slot.member.name, harm);
    const why = `${suspicion.member} returns to the previous settings: ${harm.message}`;
    return recordAttempt(experiment, why, { suspicion });
  }
  return undefined;
};

const conclude = (experiment: Experiment, suspicion: Suspicion): Step => {
  const { withBothRevisions: _, ...failure } = suspicion;
  const metadata = START_FAILURES.includes(failure.reason) ? otherHalfOf(experiment) : undefined;
  return isExcused(experiment, suspicion)
    ? tryAgain(experiment, failure, `the new settings may not have caused ${failure.reason} on ${failure.member}`)
    : recordFailure(experiment, { ...failure, ...omitUndefined({ metadata }) });
};

/** Watches the failed member with its previous settings until it is healthy again, or cannot run with them at all. */
const compare = (s: ClusterState, experiment: Experiment, suspicion: Suspicion): Step => {
  const { field, trial } = experiment;
  const { member, reason, message } = suspicion;
  const slot = s.occupied.find((candidate) => candidate.member.name === member);
  // A stand-in is removed instead, so there is nothing to compare.
  if (slot === undefined) return conclude(experiment, suspicion);
  const isBack = hasSide(experiment, 'current', slot);
  const same = isBack ? findHarms(s, slot, trial).find((harm) => harm.reason === reason) : undefined;
  if (same !== undefined && !same.lingers && !suspicion.withBothRevisions) {
    const why = `${member} also fails with ${reason} under the previous settings`;
    return { do: 'RecordTrial', why, field, trial: { ...trial, suspicion: { ...suspicion, withBothRevisions: true } } };
  }
  const isCurrentBroken = isBack
    ? same === undefined && settingsFailure(s, slot)?.isLasting
    : slot.pod === undefined && s.observed.rejected?.current;
  if (field === 'trial' && isCurrentBroken) {
    const why = `${member} cannot run with the previous settings any more`;
    return recordAttempt(experiment, why, { members: [{ name: member, was: 'Failing' }] });
  }
  const hasServed = evidenceFor(reason).isLate ? soakEnd(trial, slot, s.observed) <= s.observed.now : slot.serving;
  if (isBack && hasServed && !same?.lingers) return conclude(experiment, suspicion);
  const waitsFor = `${member} failed with ${reason} after the change, which waits until that member is healthy with its previous settings: ${message}`;
  return { ...wait('RollingOut', waitsFor, RETRY_MS), holdsBack: NOTHING, report: 'Unapplied' };
};

/** Only `retry` on a serving member starts the change again. On a failed member, it resets the repair budget. */
const retryOnRequest = (s: ClusterState, { field }: Experiment): Step | undefined => {
  const asked = s.occupied.find(({ member, serving }) => serving && member.requests.includes('retry'))?.member;
  return asked && { do: 'RecordTrial', why: 'a retry was requested', field, trial: undefined, askedBy: named(asked) };
};

const evaluateExperiment = (s: ClusterState, experiment: Experiment, harmsOf: (slot: Slot) => readonly Harm[]) => {
  const { failure, suspicion } = experiment.trial;
  if (failure === undefined && suspicion === undefined) return suspect(s, experiment, harmsOf);
  return retryOnRequest(s, experiment) ?? (suspicion && compare(s, experiment, suspicion));
};

export const revertFailedChange: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { rollout, metadataChange: change } = s;
    const isReversible = rollout !== undefined && rollout.state !== 'Irreversible';
    const results = [
      change && evaluateExperiment(s, change, (slot) => harmsOfMetadata(s, change, slot)),
      isReversible ? evaluateExperiment(s, rollout, (slot) => harmsOfRollout(s, rollout, slot)) : undefined,
    ].filter((result) => result !== undefined);
    return results.find(isAction) ?? results[0];
  },
};

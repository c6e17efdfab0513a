/**
 * What a rollout and a change of the Pods' labels or annotations have in common: one member tries it first, and returns
 * to what it had if it does worse.
 */

import type { EtcdQuorumStatus } from '../../../../api/generated/etcdquorum.gen.ts';
import type { Instant } from '../../cluster/fact.ts';
import type { Observed, ObservedMember } from '../../cluster/observed.ts';
import { type RevisionSlot, runsRevision } from './revision.ts';
import { isWatched, soakEnd } from './soak.ts';
import { forMember, metadataHash, metadataRecord } from './template-metadata.ts';

export type Trial = NonNullable<EtcdQuorumStatus['trial']>;

export type Revisions = {
  /** The first member whose spec differs, with the current revision. */
  readonly current: ObservedMember;
  /** That member as it is. */
  readonly update: ObservedMember;
};

export type Experiment = Revisions & {
  /** The status field that records it. */
  readonly field: 'trial' | 'metadataTrial';
  /** The record of this update revision. It is empty until something has been recorded. */
  readonly trial: Trial;
};

/** Identifies the part of the member's spec that the experiment is not about, but that a new Pod gets too. */
export const otherHalfOf = ({ field, update }: Pick<Experiment, 'field' | 'update'>): string =>
  field === 'trial' ? metadataHash(update) : update.restartHash;

/**
 * A record is about one update, so any edit starts again with an empty one. So does an edit of the other half, if that may
 * have caused the failure.
 */
export const startExperiment = (revisions: Revisions, field: Experiment['field'], recorded?: Trial): Experiment => {
  const { update } = revisions;
  const restartHash = field === 'trial' ? update.restartHash : metadataHash(update);
  const blamed = recorded?.failure?.metadata;
  const isCurrent =
    recorded?.restartHash === restartHash && (blamed === undefined || blamed === otherHalfOf({ field, update }));
  return { ...revisions, field, trial: isCurrent ? recorded : { restartHash, members: [] } };
};

type Side = keyof Revisions;

/** Whether the slot's Pod has what the experiment changes from, or what it changes to. */
export const hasSide = (experiment: Experiment, side: Side, slot: RevisionSlot): boolean => {
  if (experiment.field === 'trial') return runsRevision(slot, experiment[side]);
  const { metadata } = experiment[side].spec.template;
  return slot.pod?.deleting === false && slot.pod.metadata === metadataRecord(forMember(metadata, slot.member));
};

/** The member that is being watched with this side, or else the first one that serves with it. */
export const findWatched = <S extends RevisionSlot>(
  experiment: Experiment,
  side: Side,
  slots: readonly S[],
): S | undefined => {
  const candidates = slots.filter((slot) => hasSide(experiment, side, slot));
  return candidates.find((slot) => isWatched(experiment.trial.soak, slot)) ?? candidates.find(({ serving }) => serving);
};

/** When the first member with the update will have served for long enough. Undefined if it has, or if there is none. */
export const pendingSoakEnd = (
  experiment: Experiment,
  slots: readonly RevisionSlot[],
  observed: Observed,
): Instant | undefined => {
  const { soak } = experiment.trial;
  const watched = soak?.passed === true ? undefined : findWatched(experiment, 'update', slots);
  const end = watched && soakEnd(experiment.trial, watched, observed);
  return end !== undefined && end > observed.now ? end : undefined;
};

/**
 * Derives the state of a change of the Pods' labels and annotations, which needs no new Pod. See
 * docs/design/rollouts.md#labels-and-annotations.
 */

import { servedMetadata } from '../../../../api/served-settings.ts';
import type { Observed, ObservedMember } from '../../cluster/observed.ts';
import { type Experiment, findWatched, hasSide, pendingSoakEnd, startExperiment, type Trial } from './experiment.ts';
import type { RevisionSlot } from './revision.ts';
import { forMember, type Metadata, metadataRecord } from './template-metadata.ts';

export type MetadataChange = Experiment & {
  /** `Promoted` lasts until a Pod has been created with the new metadata and serves, because some acts only then. */
  readonly state: 'Pending' | 'Soaking' | 'Promoted' | 'Comparing' | 'RolledBack';
};

/** The failures of a new Pod that its metadata can cause, through a webhook, the network plugin or a NetworkPolicy. */
export const START_FAILURES: readonly string[] = [
  'ContainerNotCreated',
  'OtherContainerFails',
  'NotAnswering',
  'Evicted',
];

const recordOf = ({ spec }: ObservedMember): string => metadataRecord(spec.template.metadata);

const findState = (
  experiment: Experiment,
  slots: readonly RevisionSlot[],
  observed: Observed,
): MetadataChange['state'] => {
  const { failure, suspicion, soak } = experiment.trial;
  if (failure !== undefined) return 'RolledBack';
  if (suspicion !== undefined) return 'Comparing';
  if (pendingSoakEnd(experiment, slots, observed) !== undefined) return 'Soaking';
  return soak?.passed === true || findWatched(experiment, 'update', slots) !== undefined ? 'Promoted' : 'Pending';
};

export const findMetadataChange = (observed: Observed, slots: readonly RevisionSlot[]): MetadataChange | undefined => {
  const { quorum, members } = observed;
  const { servedSettings: served, metadataTrial } = quorum?.status ?? {};
  if (served?.metadata === undefined) return undefined;
  // Crossplane updates the EtcdMembers one by one, so the first one that differs has the change.
  const compareWith = (metadata: typeof served.metadata) =>
    members.flatMap((update) => {
      const { template } = update.spec;
      const before = { ...template, metadata: servedMetadata(template, { ...served, metadata }) };
      const current = { ...update, spec: { ...update.spec, template: before } };
      return update.deleting || recordOf(current) === recordOf(update) ? [] : [{ current, update }];
    })[0];
  const revisions = compareWith(served.metadata) ?? (served.previousMetadata && compareWith(served.previousMetadata));
  if (revisions === undefined) return undefined;
  const experiment = startExperiment(revisions, 'metadataTrial', metadataTrial as Trial | undefined);
  return { ...experiment, state: findState(experiment, slots, observed) };
};

/** Whether the Pod was created with the new metadata, as opposed to getting it while it ran. */
export const isCreatedWithUpdate = (change: MetadataChange, slot: RevisionSlot): boolean =>
  hasSide(change, 'update', slot) && slot.pod?.wasRelabelled !== true;

/** Whether the member has to return to the previous metadata. */
export const returnsToPrevious = (
  { trial: { failure, suspicion } }: MetadataChange,
  { member }: RevisionSlot,
): boolean => failure !== undefined || suspicion?.member === member.name;

/** Whether the Pod cannot start with the new metadata, which no patch repairs. */
export const needsPodWithPrevious = (change: MetadataChange | undefined, slot: RevisionSlot): boolean => {
  const { reason = '' } = change?.trial.failure ?? change?.trial.suspicion ?? {};
  // A second Pod that is stuck could cost the quorum that the comparison needs.
  return (
    change !== undefined &&
    START_FAILURES.includes(reason) &&
    hasSide(change, 'update', slot) &&
    slot.pod?.verifiedContainer === undefined &&
    !slot.pod?.ready
  );
};

export const previousMetadataOf = ({ current }: MetadataChange, { member }: RevisionSlot): Metadata =>
  forMember(current.spec.template.metadata, member);

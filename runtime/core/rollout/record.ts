/** Computes the status fields from which the state of a rollout is derived. */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { parseMetadataRecord } from '../../../api/metadata-record.ts';
import { LABELS } from '../../../api/names.ts';
import type { ServedSettings } from '../../../api/served-settings.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { couldServe } from './harm.ts';
import { repairsOutage } from './restarts.ts';
import { type Experiment, findWatched, type Trial } from './state/experiment.ts';
import { unusedTls } from './state/inputs.ts';
import { isCreatedWithUpdate } from './state/metadata-change.ts';
import { runsRevision } from './state/revision.ts';
import type { Rollout } from './state/rollout.ts';
import { failureOf, isHalted, isUnderWay, soaksUntil } from './state/rollout.ts';
import { isWatched, soakOf } from './state/soak.ts';
import { type Metadata, metadataRecord } from './state/template-metadata.ts';

type RecordField = 'servedSettings' | 'trial' | 'trialSettings' | 'metadataTrial' | 'pendingTLS' | 'memberGenerations';

type Records = { readonly [Field in RecordField]: EtcdQuorumStatus[Field] | undefined };

type Served = { readonly [Field in 'metadata' | 'previousMetadata']: ServedSettings[Field] | undefined };

const pickMetadata = ({ metadata, previousMetadata }: Partial<ServedSettings> = {}): Served => ({
  metadata,
  previousMetadata,
});

const toServedSettings = (
  { spec, restartHash, fixedHash }: ObservedMember,
  before?: ServedSettings,
): ServedSettings => {
  const { version, options, derivedQuota, tls, jwt, template } = spec;
  const optional = omitUndefined({ fixedHash, options, derivedQuota, tls, jwt, ...pickMetadata(before) });
  return { restartHash, version, pod: template.spec, ...optional } as ServedSettings;
};

/** The labels and annotations that all these Pods have got from a spec. Undefined while they differ. */
const commonMetadata = (pods: readonly ObservedPod[]): object | undefined => {
  const [first, ...others] = pods.map(({ metadata }) => {
    const parsed = parseMetadataRecord(metadata);
    const { [LABELS.member]: _, ...labels } = parsed.labels;
    // The Pod may have no record, or one that was damaged by an edit.
    return metadataRecord(parsed) === metadata ? { ...parsed, labels } : undefined;
  });
  return others.every((other) => equalJson(other, first)) ? first : undefined;
};

/** New metadata becomes current once its canary has passed, and the previous is kept until a Pod has started with it. */
const nextMetadata = (
  { metadataChange: change, occupied }: ClusterState,
  served: ServedSettings,
  pods: readonly ObservedPod[],
): Served => {
  const { metadata, previousMetadata } = served;
  const common = commonMetadata(pods) ?? metadata;
  if (change === undefined) return { metadata: metadata ?? common, previousMetadata: undefined };
  if (change.state === 'Promoted') {
    const hasStarted = occupied.some((slot) => slot.serving && isCreatedWithUpdate(change, slot));
    const { annotations } = (previousMetadata ?? metadata ?? {}) as Metadata;
    const before = equalJson(common, metadata) ? previousMetadata : { ...metadata, annotations };
    return { metadata: common, previousMetadata: hasStarted ? undefined : before };
  }
  const { [LABELS.member]: _, ...labels } = change.current.spec.template.metadata.labels ?? {};
  const current = { annotations: {}, ...change.current.spec.template.metadata, labels };
  return { metadata: current, previousMetadata: equalJson(current, previousMetadata) ? undefined : previousMetadata };
};

/** Adds what changes without a new revision hash, as far as the members that have served show it to work. */
const withInPlaceChanges = (s: ClusterState, served: ServedSettings): ServedSettings => {
  const { observed, occupied } = s;
  const pods = occupied.flatMap((slot) =>
    runsRevision(slot, served) && slot.pod?.verifiedContainer !== undefined ? [slot.pod] : [],
  );
  const metadata = nextMetadata(s, served, pods);
  if (metadata.metadata === undefined) return served;
  const spec = observed.members.find((member) => !member.deleting && member.restartHash === served.restartHash)?.spec;
  if (spec === undefined) {
    // Helper Pods follow the spec until the metadata is recorded (see withServedSettings), so that is what they last had.
    const { helperTemplate } = served.metadata === undefined ? (observed.members[0]?.spec ?? {}) : served;
    return omitUndefined({ ...served, ...metadata, helperTemplate }) as ServedSettings;
  }
  const isMutual = spec.tls?.client?.mutual === true;
  const hasTls = pods.length > 0 && pods.every(({ trust }) => (trust?.client !== undefined) === isMutual);
  const tls = hasTls ? spec.tls : served.tls;
  return omitUndefined({ ...served, ...metadata, tls, helperTemplate: spec.helperTemplate }) as ServedSettings;
};

/** The revision with which all members serve, if it is not the recorded one. */
const completedRevision = ({ quorum, occupied, rollout }: ClusterState): ObservedMember | undefined => {
  if (failureOf(rollout) !== undefined || soaksUntil(rollout) !== undefined) return undefined;
  const update = rollout?.update ?? (quorum?.status.servedSettings === undefined ? occupied[0]?.member : undefined);
  const hasServed =
    occupied.length > 0 && occupied.every((slot) => slot.serving && update && runsRevision(slot, update));
  return hasServed ? update : undefined;
};

type Progress = 'Running' | 'Paused' | 'Passed';

/** Watches the first of these members that serves with the update or, in a comparison, the failed member. */
const withSoak = (
  s: ClusterState,
  experiment: Experiment,
  slots: readonly Slot[],
  progressOf: (slot: Slot) => Progress,
): Trial => {
  const { soak: recorded, ...trial } = experiment.trial;
  if (recorded?.passed === true || trial.failure !== undefined) return experiment.trial;
  const failed = slots.filter(({ member }) => member.name === trial.suspicion?.member);
  const slot = trial.suspicion ? findWatched(experiment, 'current', failed) : findWatched(experiment, 'update', slots);
  if (slot === undefined) return trial;
  const { since = new Date(s.observed.now).toISOString(), ...watched } = isWatched(recorded, slot)
    ? recorded
    : soakOf(slot);
  const soaks = { Running: { ...watched, since }, Paused: watched, Passed: { ...watched, since, passed: true } };
  return { ...trial, soak: soaks[progressOf(slot)] };
};

export const currentTrial = (s: ClusterState, rollout: Rollout): Trial =>
  withSoak(s, rollout, rollout.state === 'Blocked' ? [] : s.occupied, (slot) => {
    const isOver = soaksUntil(rollout) === undefined || repairsOutage(s, rollout);
    if (isOver && rollout.trial.suspicion === undefined) return 'Passed';
    // An outage of the other members must not count against one that responds, so its time starts again afterwards.
    return couldServe(s, slot) || !slot.pod?.etcd.known ? 'Running' : 'Paused';
  });

/** This soak goes on without quorum, because a label may be what has cut the member off. */
const nextMetadataTrial = (s: ClusterState): EtcdQuorumStatus['metadataTrial'] => {
  const { metadataChange: change, observed, quorum } = s;
  if (change === undefined) return observed.members.length === 0 ? quorum?.status.metadataTrial : undefined;
  const trial = withSoak(s, change, s.occupied, () => (change.state === 'Promoted' ? 'Passed' : 'Running'));
  return equalJson(trial, { restartHash: trial.restartHash, members: [] }) ? undefined : trial;
};

/** A record without a rollout stays while the EtcdMembers are missing, which Crossplane may have yet to recreate. */
const nextTrial = (s: ClusterState): Trial | undefined => {
  const { observed, rollout, quorum } = s;
  const recorded = quorum?.status.trial;
  const isOfSpec =
    observed.members.length === 0 || observed.members.some(({ restartHash }) => restartHash === recorded?.restartHash);
  const trial = rollout && currentTrial(s, rollout);
  if (trial !== undefined && (trial.restartHash === recorded?.restartHash || trial.soak !== undefined)) return trial;
  return isOfSpec ? recorded : undefined;
};

export const rolloutRecords = (s: ClusterState): Records => {
  const { observed, rollout } = s;
  const { servedSettings, trialSettings } = s.quorum?.status ?? {};
  const completed = completedRevision(s);
  const trial = completed === undefined ? nextTrial(s) : undefined;
  const served = completed === undefined ? servedSettings : toServedSettings(completed, servedSettings);
  const pendingTLS =
    rollout === undefined || rollout.state === 'Pending' || isHalted(rollout) ? unusedTls(observed) : [];
  return {
    servedSettings: served && withInPlaceChanges(s, served),
    trial,
    trialSettings:
      trial && (rollout?.update.restartHash === trial.restartHash ? toServedSettings(rollout.update) : trialSettings),
    metadataTrial: nextMetadataTrial(s),
    pendingTLS: pendingTLS.length === 0 ? undefined : pendingTLS,
    memberGenerations:
      isUnderWay(rollout) && completed === undefined
        ? Object.fromEntries(s.slots.map(({ member }) => [member.name, member.generation]))
        : undefined,
  };
};

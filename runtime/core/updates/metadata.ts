/** Updates labels and annotations on Pods and volumes in place, including the operator's own records on them. */

import { ANNOTATIONS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Hold, wait } from '../cluster/hold.ts';
import type { Rule } from '../cluster/rule.ts';
import { named, RETRY_MS } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isLeader, type Slot } from '../cluster/state.ts';
import type { MetadataPatch, ObjectName } from '../cluster/steps.ts';
import { hasSide, pendingSoakEnd } from '../rollout/state/experiment.ts';
import { type MetadataChange, previousMetadataOf, returnsToPrevious } from '../rollout/state/metadata-change.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { soakMs } from '../rollout/state/soak.ts';
import type { Metadata } from '../rollout/state/template-metadata.ts';
import { metadataPatch, metadataRecord } from '../rollout/state/template-metadata.ts';

type Patch = ObjectName & MetadataPatch;

/** The slot has the metadata of the current revision, which follows the spec only once the Pods have accepted that. */
const specMetadata = ({ observed }: ClusterState, { member }: Slot): Metadata =>
  (observed.members.find(({ name }) => name === member.name) ?? member).spec.template.metadata;

export const haveSpecMetadata = (s: ClusterState): boolean =>
  s.occupied.every(
    (slot) => slot.pod?.metadata === undefined || slot.pod.metadata === metadataRecord(specMetadata(s, slot)),
  );

const isUpToDate = (slot: Slot): boolean => slot.pod?.deleting === false && !isOutdated(slot);

/** One follower gets new metadata first. If no member serves, all get it, because it may be meant to repair them. */
const mayGetUpdate = (s: ClusterState, change: MetadataChange, slot: Slot): boolean => {
  if (change.state !== 'Pending') return change.state === 'Promoted' || hasSide(change, 'update', slot);
  const serving = s.occupied.filter((candidate) => candidate.serving);
  if (serving.length === 0) return true;
  if (s.occupied.some((other) => hasSide(change, 'update', other))) return hasSide(change, 'update', slot);
  const candidates = serving.filter(isUpToDate);
  return slot === (candidates.findLast((other) => !isLeader(s, other)) ?? candidates[0]);
};

/** Undefined if the Pod keeps what it has for now. */
const wantedMetadata = (s: ClusterState, slot: Slot): Metadata | undefined => {
  const { metadataChange: change } = s;
  if (change !== undefined && returnsToPrevious(change, slot)) return previousMetadataOf(change, slot);
  return change === undefined || mayGetUpdate(s, change, slot) ? specMetadata(s, slot) : undefined;
};

const podPatch = (s: ClusterState, slot: Slot): readonly Patch[] => {
  const { pod, member } = slot;
  const metadata = wantedMetadata(s, slot);
  if (pod === undefined || metadata === undefined || !isUpToDate(slot)) return [];
  const hasCurrentHashes =
    pod.templateHash === member.templateHash &&
    pod.restartHash === member.restartHash &&
    pod.fixedHash === member.fixedHash;
  if (hasCurrentHashes && pod.metadata === metadataRecord(metadata)) return [];
  const { labels, annotations } = metadataPatch(pod.metadata, metadata);
  const hashes = {
    [ANNOTATIONS.template]: member.templateHash,
    [ANNOTATIONS.restart]: member.restartHash,
    ...omitUndefined({ [ANNOTATIONS.fixed]: member.fixedHash }),
  };
  const isChange = pod.metadata !== undefined && pod.metadata !== metadataRecord(metadata);
  const mark = isChange ? { [ANNOTATIONS.relabelled]: 'true' } : {};
  return [{ ...named(pod), labels, annotations: { ...annotations, ...hashes, ...mark } }];
};

const getsSpecMetadata = (s: ClusterState, slot: Slot): boolean => {
  const record = metadataRecord(specMetadata(s, slot));
  return slot.pod?.metadata !== record && podPatch(s, slot)[0]?.annotations[ANNOTATIONS.metadata] === record;
};

const volumePatch = (s: ClusterState, { volume, member, serving }: Slot): readonly Patch[] => {
  const wanted = member.spec.volumeClaimTemplate?.metadata;
  if (volume === undefined || volume.deleting || wanted === undefined) return [];
  const missing = omitUndefined({
    [ANNOTATIONS.namespace]: serving && volume.namespace === undefined ? s.observed.namespace : undefined,
    [ANNOTATIONS.servedUID]: serving && volume.unserved !== undefined ? volume.uid : undefined,
    [ANNOTATIONS.stoppedAt]: serving && volume.stoppedAt !== undefined ? null : undefined,
  });
  if (Object.keys(missing).length === 0 && volume.metadata === metadataRecord(wanted)) return [];
  const { labels, annotations } = metadataPatch(volume.metadata, wanted);
  return [{ ...named(volume), labels, annotations: { ...annotations, ...missing } }];
};

const waitForSoak = ({ metadataChange: change, occupied, observed }: ClusterState): Hold | undefined => {
  const until = change?.state === 'Soaking' ? pendingSoakEnd(change, occupied, observed) : undefined;
  if (until === undefined) return undefined;
  const message = `the first member with the new labels and annotations has to stay healthy for ${soakMs(observed) / 1_000} seconds`;
  return { ...wait('RollingOut', message, Math.min(until - observed.now, RETRY_MS)), report: 'Unapplied' };
};

/** No Pod restarts, so this rule does not wait for unhealthy members. */
export const writeMetadata: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const pods = s.occupied.flatMap((slot) => podPatch(s, slot));
    const volumes = s.occupied.flatMap((slot) => volumePatch(s, slot));
    if (pods.length + volumes.length === 0) return waitForSoak(s);
    // What the Pods accept becomes part of the current revision, but admission may check only new Pods.
    const starts = s.occupied.find((slot) => getsSpecMetadata(s, slot))?.member.name;
    return { do: 'WriteMetadata', pods, volumes, ...omitUndefined({ starts }) };
  },
};

/**
 * Updates labels and annotations on Pods and volumes in place. Also backfills what older operator versions did not
 * write: the hashes of an up-to-date Pod, and the namespace of a volume whose member is serving.
 */

import { ANNOTATIONS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { NOTHING } from '../cluster/hold.ts';
import type { Rule } from '../cluster/rule.ts';
import { named } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import type { MetadataPatch, ObjectName } from '../cluster/steps.ts';
import type { Metadata } from '../pods/template-metadata.ts';
import { metadataPatch, metadataRecord } from '../pods/template-metadata.ts';
import { isOutdated } from '../rollout/state/revision.ts';

type Patch = ObjectName & MetadataPatch;

/** The slot has the metadata of the current revision, which follows the spec only once the Pods have accepted that. */
const specMetadata = ({ observed }: ClusterState, { member }: Slot): Metadata =>
  (observed.members.find(({ name }) => name === member.name) ?? member).spec.template.metadata;

const podPatch = (s: ClusterState, slot: Slot): readonly Patch[] => {
  const { pod, member } = slot;
  if (pod === undefined || pod.deleting || isOutdated(slot)) return [];
  const metadata = specMetadata(s, slot);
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
  return [{ ...named(pod), labels, annotations: { ...annotations, ...hashes } }];
};

const volumePatch = (s: ClusterState, { volume, member, serving }: Slot): readonly Patch[] => {
  const wanted = member.spec.volumeClaimTemplate?.metadata;
  if (volume === undefined || volume.deleting || wanted === undefined) return [];
  const missing = omitUndefined({
    [ANNOTATIONS.namespace]: serving && volume.namespace === undefined ? s.observed.namespace : undefined,
    [ANNOTATIONS.servedUID]: serving && volume.unserved !== undefined ? volume.uid : undefined,
  });
  if (Object.keys(missing).length === 0 && volume.metadata === metadataRecord(wanted)) return [];
  const { labels, annotations } = metadataPatch(volume.metadata, wanted);
  return [{ ...named(volume), labels, annotations: { ...annotations, ...missing } }];
};

/** No Pod restarts, so this rule does not wait for unhealthy members. */
export const writeMetadata: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  holdsBack: NOTHING,
  evaluate: (s) => {
    const pods = s.occupied.flatMap((slot) => podPatch(s, slot));
    const volumes = s.occupied.flatMap((slot) => volumePatch(s, slot));
    if (pods.length + volumes.length === 0) return undefined;
    // What the Pods accept becomes part of the current revision, but admission may check only new Pods.
    const starts = s.occupied.find(
      (slot) =>
        pods.some(({ uid }) => uid === slot.pod?.uid) && slot.pod?.metadata !== metadataRecord(specMetadata(s, slot)),
    )?.member.name;
    return { do: 'WriteMetadata', pods, volumes, ...omitUndefined({ starts }) };
  },
};

/** Propagates labels and annotations from the spec to Pods, volumes and the PodDisruptionBudget, without a restart. */

import { parseMetadataRecord } from '../../../../api/metadata-record.ts';
import { ANNOTATIONS, GROUP, LABELS } from '../../../../api/names.ts';
import { fingerprint } from '../../../../api/util/fingerprint.ts';
import type { ObservedMember } from '../../cluster/observed.ts';

type StringMap = Readonly<Record<string, string>>;
export type Metadata = { readonly labels?: StringMap | undefined; readonly annotations?: StringMap | undefined };

const sorted = (map: StringMap | undefined): StringMap =>
  Object.fromEntries(Object.entries(map ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/**
 * Whether only the controller may set this key. These keys open a verified Pod to clients, which no template may do.
 */
const isReservedKey = (key: string): boolean => key === LABELS.role || key === ANNOTATIONS.verifiedContainer;
const withoutReservedKeys = (map: StringMap | undefined): StringMap =>
  Object.fromEntries(Object.entries(sorted(map)).filter(([key]) => !isReservedKey(key)));

/**
 * A canonical record of the metadata from the spec, which is stored on the object. Without it, a label that was removed
 * from the spec could not be distinguished from one that the user set directly.
 */
export const metadataRecord = ({ labels, annotations }: Metadata): string =>
  JSON.stringify({ labels: withoutReservedKeys(labels), annotations: withoutReservedKeys(annotations) });

/** Another member's metadata as this one would have it. Only the label that names the member differs. */
export const forMember = (metadata: Metadata, { name }: { readonly name: string }): Metadata =>
  metadata.labels?.[LABELS.member] === undefined
    ? metadata
    : { ...metadata, labels: { ...metadata.labels, [LABELS.member]: name } };

type Patch = Readonly<Record<string, string | null>>;

/**
 * Removes the keys that came from an earlier template and are not in this one. The operator's own keys are never
 * removed.
 */
const difference = (before: StringMap, now: StringMap): Patch => ({
  ...Object.fromEntries(
    Object.keys(before)
      .filter((key) => !key.startsWith(`${GROUP}/`))
      .map((key): [string, null] => [key, null]),
  ),
  ...now,
});

/** The merge patch from the metadata in `record` to the desired metadata. */
export const metadataPatch = (
  record: string | undefined,
  wanted: Metadata,
): { readonly labels: Patch; readonly annotations: Patch } => {
  const before = parseMetadataRecord(record);
  return {
    labels: difference(before.labels, withoutReservedKeys(wanted.labels)),
    annotations: {
      ...difference(before.annotations, withoutReservedKeys(wanted.annotations)),
      [ANNOTATIONS.metadata]: metadataRecord(wanted),
    },
  };
};

/** The same for all members of a cluster. */
export const metadataHash = ({ spec }: Pick<ObservedMember, 'spec'>): string =>
  fingerprint(metadataRecord(forMember(spec.template.metadata, { name: '' })));

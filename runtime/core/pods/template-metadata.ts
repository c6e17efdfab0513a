/** Labels and annotations from the claim, on Pods, volumes and the disruption budget. The runtime changes them without a restart. */

import { ANNOTATIONS, GROUP, LABELS } from '../../../api/names.ts';

type Text = Readonly<Record<string, string>>;
export type Metadata = { readonly labels?: Text | undefined; readonly annotations?: Text | undefined };

const sorted = (map: Text | undefined): Text =>
  Object.fromEntries(Object.entries(map ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/**
 * Whether only the runtime may set this key. It opens a Pod to clients once the identity is proven, and no template may do that.
 */
const isOwn = (key: string): boolean => key === LABELS.role || key === ANNOTATIONS.verifiedContainer;
const without = (map: Text | undefined): Text =>
  Object.fromEntries(Object.entries(sorted(map)).filter(([key]) => !isOwn(key)));

/**
 * The record of the claim's metadata, which the runtime stores on the object. It shows which labels came from the claim. Without
 * it, the runtime could not remove a label that the claim no longer has, because a person may have set it. Equal metadata gives
 * equal records.
 */
export const metadataRecord = ({ labels, annotations }: Metadata): string =>
  JSON.stringify({ labels: without(labels), annotations: without(annotations) });

const keysOf = (
  record: string | undefined,
): { readonly labels: readonly string[]; readonly annotations: readonly string[] } => {
  try {
    const { labels, annotations } = JSON.parse(record ?? '{}') as { labels?: object; annotations?: object };
    return { labels: Object.keys(labels ?? {}), annotations: Object.keys(annotations ?? {}) };
  } catch {
    // A person has changed the record. The runtime then does not know which labels came from the claim, so it removes none.
    return { labels: [], annotations: [] };
  }
};

type Patch = Readonly<Record<string, string | null>>;

/**
 * Removes keys that came from an earlier template and are not in this one. Keys of this operator stay, even if the record has
 * them.
 */
const difference = (before: readonly string[], now: Text): Patch => ({
  ...Object.fromEntries(
    before.filter((key) => !(key in now) && !key.startsWith(`${GROUP}/`)).map((key): [string, null] => [key, null]),
  ),
  ...now,
});

/** The merge patch that changes an object with the metadata in `record` to the wanted metadata. */
export const metadataPatch = (
  record: string | undefined,
  wanted: Metadata,
): { readonly labels: Patch; readonly annotations: Patch } => {
  const before = keysOf(record);
  return {
    labels: difference(before.labels, without(wanted.labels)),
    annotations: {
      ...difference(before.annotations, without(wanted.annotations)),
      [ANNOTATIONS.metadata]: metadataRecord(wanted),
    },
  };
};

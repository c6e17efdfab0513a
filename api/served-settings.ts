/** Reads the current revision, which `status.servedSettings` of the EtcdQuorum records. */

import type { EtcdMemberSpec, EtcdMemberTemplate } from './generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from './generated/etcdquorum.gen.ts';
import { LABELS } from './names.ts';
import { equalJson } from './util/equal-json.ts';
import { omitUndefined } from './util/omit-undefined.ts';

export type ServedSettings = NonNullable<EtcdQuorumStatus['servedSettings']>;

/** The Pod's labels and annotations. The spec's apply until they have been recorded. */
export const servedMetadata = (
  { metadata }: EtcdMemberTemplate,
  served: ServedSettings,
): EtcdMemberTemplate['metadata'] => {
  const recorded = served.metadata as EtcdMemberTemplate['metadata'] | undefined;
  const member = omitUndefined({ [LABELS.member]: metadata.labels?.[LABELS.member] });
  if (recorded === undefined) return metadata;
  const restored = { ...recorded, labels: { ...recorded.labels, ...member } };
  // The template's hash tells an absent map from an empty one.
  return equalJson(restored, { labels: {}, annotations: {}, ...metadata }) ? metadata : restored;
};

/** A member's spec with the current revision. Its storage follows the spec, because no Pod is made from that. */
export const withServedSettings = (spec: EtcdMemberSpec, served: ServedSettings): EtcdMemberSpec => {
  const { options: _options, derivedQuota: _quota, tls: _tls, jwt: _jwt, helperTemplate, ...rest } = spec;
  const { restartHash: _restart, fixedHash: _fixed, pod, metadata, previousMetadata: _previous, ...settings } = served;
  return {
    ...rest,
    ...(metadata === undefined ? omitUndefined({ helperTemplate }) : {}),
    ...(settings as Pick<EtcdMemberSpec, 'version' | 'options' | 'derivedQuota' | 'tls' | 'jwt' | 'helperTemplate'>),
    template: { metadata: servedMetadata(spec.template, served), spec: pod as unknown as EtcdMemberTemplate['spec'] },
  };
};

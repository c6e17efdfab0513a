/** Converts the reference of an etcd image to the fields of the spec that select it. */
import { DEFAULT_IMAGE_REPOSITORY } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Warn } from './manifest.ts';
import { type Json, nonEmpty } from './reader.ts';

const UPSTREAM_FORM = /^(.+):v(\d+\.\d+\.\d+)([-_a-zA-Z][-.\w]*)?(?:@(sha256:[0-9a-f]{64}))?$/;

/**
 * `version` is that of the new members. Undefined unless the tag has upstream's form, such as `v3.6.16` or
 * `v3.6.16-fips`, because only such an image can be assumed to have upstream's programs.
 */
export const convertImageReference = (
  reference: string,
  version: string,
  path: string,
  warn: Warn,
): Json | undefined => {
  const [, repository, tagged, suffix, digest] = UPSTREAM_FORM.exec(reference) ?? [];
  if (repository === undefined) return undefined;
  const isPinned = digest !== undefined && tagged === version;
  if (digest !== undefined && !isPinned)
    warn(path, `has the digest of etcd ${tagged}, which was dropped. Set that of ${version} in spec.image.digests`);
  const image = nonEmpty({
    repository: repository === DEFAULT_IMAGE_REPOSITORY ? undefined : repository,
    digests: isPinned ? { [`v${version}${suffix ?? ''}`]: digest } : undefined,
  });
  return omitUndefined({ imageTagSuffix: suffix, image });
};

/** Builds the reference of the members' image from an EtcdCluster's spec, and takes it apart again. */

import type { EtcdClusterSpec } from './generated/etcdcluster.gen.ts';
import { DEFAULT_IMAGE_REPOSITORY } from './names.ts';

/** Moves `imageRepository`, the field of `cozystack/etcd-operator`, to `image.repository`. */
export const withImageRepository = ({ imageRepository, ...spec }: EtcdClusterSpec): EtcdClusterSpec =>
  imageRepository === undefined ? spec : { ...spec, image: { repository: imageRepository, ...spec.image } };

/**
 * Digests are listed by tag, so that a new version never runs under the digest of the old one. `version` differs from
 * the spec's while a downgrade is being prepared.
 */
export const imageReference = (
  { image, imageTagSuffix = '' }: EtcdClusterSpec,
  version: string,
  defaultRepository: string = DEFAULT_IMAGE_REPOSITORY,
): string => {
  const tag = `v${version}${imageTagSuffix}`;
  const digest = image?.digests?.[tag];
  return `${image?.repository ?? defaultRepository}:${tag}${digest === undefined ? '' : `@${digest}`}`;
};

/** The parts of a reference by the field of the spec that sets them, to find out which one has changed. */
export const imageFields = (
  reference: string | undefined,
  version: string,
): { image: string; imageTagSuffix: string } => {
  const [tagged = '', digest = ''] = reference?.split('@') ?? [];
  const [repository = '', imageTagSuffix = ''] = tagged.split(`:v${version}`);
  return { image: `${repository}@${digest}`, imageTagSuffix };
};

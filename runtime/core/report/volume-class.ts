/** Reports that a change of the storage class has not taken effect, so that it can be reverted. */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { ClusterState } from '../cluster/state.ts';
import { hasRecordedClass, recordedClass } from '../cluster/volume-record.ts';

/**
 * The class that all volumes with data were requested with, while the spec has another. A volume on which no member has
 * started does not count, because a stand-in gets one even if its class does not exist.
 */
export const unchangedVolumeClass = ({ occupied }: ClusterState): EtcdQuorumStatus['volumeClass'] => {
  const withData = occupied.filter(({ volume }) => volume?.memberID !== undefined);
  const [first, ...others] = withData.map(({ volume }) => recordedClass(volume?.createdWith));
  const isUniform = first !== undefined && others.every((other) => other !== undefined && other.name === first.name);
  const isChanged = withData.some(({ volume, member }) => !hasRecordedClass(volume?.createdWith, member.spec));
  return isUniform && isChanged ? first : undefined;
};

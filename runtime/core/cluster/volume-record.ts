import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { canonicalQuantity } from '../../../api/quantity.ts';

/**
 * Records the class and size that a volume is created with. They cannot be read back from the PersistentVolumeClaim,
 * because Kubernetes fills in the default class.
 */
export const volumeRecord = ({ volumeClaimTemplate }: EtcdMemberSpec): string | undefined => {
  if (volumeClaimTemplate === undefined) return undefined;
  const { storageClassName = null, resources } = volumeClaimTemplate.spec;
  return JSON.stringify([storageClassName, canonicalQuantity(resources?.requests?.storage ?? '')]);
};

import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { canonicalQuantity } from '../../../api/util/quantity.ts';

/**
 * Records the class and size that a volume is created with. They cannot be read back from the PersistentVolumeClaim,
 * because Kubernetes fills in the default class.
 */
export const volumeRecord = ({ volumeClaimTemplate }: EtcdMemberSpec): string | undefined => {
  if (volumeClaimTemplate === undefined) return undefined;
  const { storageClassName = null, resources } = volumeClaimTemplate.spec;
  return JSON.stringify([storageClassName, canonicalQuantity(resources?.requests?.storage ?? '')]);
};

/** Whether a {@link volumeRecord} names the class in the spec. False for a volume without a record. */
export const hasRecordedClass = (record: string | undefined, { volumeClaimTemplate }: EtcdMemberSpec): boolean =>
  record?.startsWith(`[${JSON.stringify(volumeClaimTemplate?.spec.storageClassName ?? null)},`) === true;

/** The class in a {@link volumeRecord}, which has no name if it is the default. Undefined without a readable record. */
export const recordedClass = (record: string | undefined): { readonly name?: string } | undefined => {
  const match = /^\[(?:null|"([^"]*)"),/.exec(record ?? '');
  return match === null ? undefined : omitUndefined({ name: match[1] });
};

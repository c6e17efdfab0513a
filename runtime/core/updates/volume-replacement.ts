/** Finds the volumes that `storage.replaceVolumes` applies to, and checks that the data fits on their successors. */

import { databaseLimitOfVolume, fitsQuota, quotaOf } from '../../../api/default-quota.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { compare, quantityToNumber } from '../../../api/util/quantity.ts';
import { spaceOf } from '../cluster/alarms.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { withoutStandIn } from '../cluster/surge.ts';
import { hasRecordedClass, volumeRecord } from '../cluster/volume-record.ts';

const requestedSize = ({ member }: Slot): string | undefined =>
  member.spec.volumeClaimTemplate?.spec.resources?.requests?.storage;

const isLargerThanSpec = (slot: Slot): boolean => {
  const [actual, size] = [slot.volume?.requested, requestedSize(slot)];
  return actual !== undefined && size !== undefined && compare(actual, size) > 0;
};

/**
 * Goes by what the controller requested, because a webhook or volume autoscaler that changes every new volume would
 * otherwise cause endless replacements.
 */
export const needsNewVolume = (s: ClusterState, slot: Slot): boolean => {
  const { volume, member } = slot;
  if (s.quorum?.spec.replaceVolumes !== true || volume === undefined || slot.wantsMemoryStorage) return false;
  const isAsRequested = volume.createdWith === volumeRecord(member.spec) && volume.resizeRequestedAt === undefined;
  return !hasRecordedClass(volume.createdWith, member.spec) || (isLargerThanSpec(slot) && !isAsRequested);
};

export const volumesToReplace = (s: ClusterState): readonly Slot[] =>
  withoutStandIn(s).occupied.filter((slot) => needsNewVolume(s, slot));

/** Why the database does not fit on smaller volumes. A new member receives the whole file, including its free pages. */
export const volumeShortfall = (s: ClusterState): string | undefined => {
  const slot = volumesToReplace(s).find(isLargerThanSpec);
  const bytes = slot && quantityToNumber(requestedSize(slot) ?? '');
  if (slot === undefined || bytes === undefined) return undefined;
  // The members keep a higher quota for as long as the data does not fit the new one.
  const quota = quotaOf((s.rollout?.update ?? slot.member).spec);
  const limit = Math.min(quota, databaseLimitOfVolume(bytes));
  return s.occupied.flatMap((slot) => spaceOf(slot) ?? []).every(({ size }) => fitsQuota(Number(size), limit))
    ? undefined
    : `the volumes are not replaced, because the database exceeds 80% of the ${formatBytes(BigInt(limit))} that the quota and volumes of ${requestedSize(slot)} allow: compact and defragment it, or raise spec.storage.size and the quota`;
};

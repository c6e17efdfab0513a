/**
 * Decides whether a member has enough reclaimable space to justify a defragmentation, during which it does not respond.
 */
import type { EtcdDefragRule } from '../../../api/generated/etcddefrag.gen.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import type { Space } from '../cluster/alarms.ts';

const FREE_SPACE_ABOVE = '200Mi';
const MIN_RECLAIM = '32Mi';

/** The API server has validated these quantities. An invalid one becomes a threshold that no member reaches. */
const bytesOf = (quantity: string | number): number => quantityToNumber(quantity) ?? Number.POSITIVE_INFINITY;

const isAboveShare = (share: string | undefined, { size, quota }: Space): boolean =>
  share !== undefined && Number(size) * 100 > Number(quota) * Number.parseInt(share, 10);

export const exceedsThreshold = (rule: EtcdDefragRule | undefined, space: Space): boolean => {
  const { all = false, freeSpaceAbove = FREE_SPACE_ABOVE, quotaUsageAbove, minReclaim = MIN_RECLAIM } = rule ?? {};
  const free = Number(space.size - space.inUse);
  return all || free > bytesOf(freeSpaceAbove) || (isAboveShare(quotaUsageAbove, space) && free >= bytesOf(minReclaim));
};

/** Up to this size, a defragmentation blocks a member so briefly that moving its clients would cost them more. */
export const MAX_QUICK_DEFRAG_BYTES = 32n * 2n ** 20n;

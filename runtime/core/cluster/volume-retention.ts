/**
 * Decides how long a volume that may have the last copy of some data outlives its member. It expires only if a final
 * snapshot has that data, or if the spec gives the data up. See docs/design/deletion.md#retained-volumes.
 */

import type { EtcdMemberStorage } from '../../../api/generated/etcdmember.gen.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
import type { Instant } from './fact.ts';
import type { Retention } from './steps.ts';

const retainMs = ({ retainFor }: EtcdMemberStorage): number => parseAgeMs(retainFor) ?? 0;

/** Whether a volume whose data no snapshot has is kept until the user deletes it. */
export const keepsUnsavedData = (storage: EtcdMemberStorage): boolean =>
  storage.medium !== 'Memory' &&
  (storage.retention === 'Retain' || (retainMs(storage) > 0 && storage.alwaysExpires !== true));

/**
 * Undefined if the volume is deleted at once.
 * @param finalSnapshot the URI of a snapshot that has all of the volume's data
 */
export const retentionFor = (
  storage: EtcdMemberStorage,
  now: Instant,
  finalSnapshot?: string,
): Omit<Retention, 'of'> | undefined => {
  if (storage.retention === 'Retain' || (finalSnapshot === undefined && keepsUnsavedData(storage)))
    return { until: undefined, finalSnapshot };
  return retainMs(storage) === 0 ? undefined : { until: now + retainMs(storage), finalSnapshot };
};

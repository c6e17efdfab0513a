/** Reports the size of the database coarsely, because every status write counts against Crossplane's budget. */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { spaceOf } from '../cluster/alarms.ts';
import type { ClusterState } from '../cluster/state.ts';

type Database = NonNullable<EtcdQuorumStatus['database']>;

const MIN_INTERVAL_MS = 60_000;
const MIN_STEP_BYTES = 4 * 2 ** 20;

/** The size has to move by a hundredth of the quota, or a small database has to double. A tenth is always enough. */
const hasMoved = ({ sizeBytes, quotaBytes }: Database, size: number, quota: number): boolean =>
  quota !== quotaBytes ||
  Math.abs(size - sizeBytes) >= Math.max(Math.min(MIN_STEP_BYTES, quota / 10), Math.min(sizeBytes, quota / 100));

/** The member that is closest to its quota, because one is enough to make etcd reject all writes. */
export const databaseStatus = (s: ClusterState, recorded: Database | undefined): Database | undefined => {
  const [fullest] = s.occupied
    .flatMap((slot) => (slot.identity.is === 'verified' ? (spaceOf(slot) ?? []) : []))
    .map(({ size, quota }) => ({ size: Number(size), quota: Number(quota) }))
    .toSorted((a, b) => b.size / b.quota - a.size / a.quota);
  if (fullest === undefined) return recorded;
  const { size, quota } = fullest;
  const { now } = s.observed;
  if (recorded && (now - Date.parse(recorded.time) < MIN_INTERVAL_MS || !hasMoved(recorded, size, quota)))
    return recorded;
  const used = `${Math.floor((100 * size) / quota)}%`;
  return { sizeBytes: size, quotaBytes: quota, used, time: new Date(now).toISOString() };
};

/** The default of `options.quotaBackendBytes` for a cluster that starts empty. */

const MIB = 1 << 20;

/** The quota that etcd uses if none or 0 is set. */
export const ETCD_DEFAULT_QUOTA = 2048 * MIB;

/** The quota with which a member of this spec runs. */
export const quotaOf = (spec: { readonly options?: { readonly quotaBackendBytes?: number } } | undefined): number =>
  spec?.options?.quotaBackendBytes || ETCD_DEFAULT_QUOTA;

/** The largest quota that etcd recommends. */
export const MAX_GROWN_QUOTA = 8192 * MIB;

const WAL_SEGMENT = 64_000_000;
/** File systems reserve about 5%. */
const USABLE = 0.95;

/**
 * The largest quota at which etcd raises its NOSPACE alarm before a volume of this size is full, at most `max`. The
 * volume also holds a second copy of the database (during a defragmentation, or as a snapshot from the leader) and the write-ahead
 * log. The log keeps five segments and preallocates a sixth. Between two raft snapshots it is never truncated, so it grows as fast
 * as a database that is being filled.
 */
export const quotaForVolume = (volumeBytes: number, max: number = ETCD_DEFAULT_QUOTA): number => {
  const usable = volumeBytes * USABLE;
  const fitting = Math.min((usable - 6 * WAL_SEGMENT) / 2, (usable - 2 * WAL_SEGMENT) / 3);
  // Below 400 MB the WAL alone can fill the volume, whatever the quota. Such clusters are short-lived but must still
  // accept writes.
  const quota = Math.max(fitting, volumeBytes / 10, MIB);
  return Math.min(Math.floor(quota / MIB) * MIB, max);
};

/** The inverse of {@link quotaForVolume}. */
export const volumeForQuota = (quota: number): number =>
  Math.max(2 * quota + 6 * WAL_SEGMENT, 3 * quota + 2 * WAL_SEGMENT) / USABLE;

/**
 * The largest database that fits on a volume alongside the WAL and a defragmentation's temporary copy. It is never
 * below the volume's default quota, so a cluster with that default is always warned about its quota.
 */
export const databaseLimitOfVolume = (volumeBytes: number): number =>
  Math.floor(Math.max(quotaForVolume(volumeBytes), (volumeBytes - 6 * WAL_SEGMENT) / 2));

/**
 * Whether a restored snapshot leaves a fifth of the quota free, the threshold for `SpaceLow`. False if its size is
 * unknown.
 */
export const fitsQuota = (snapshotBytes: number | undefined, quota: number): boolean =>
  snapshotBytes !== undefined && snapshotBytes * 5 < quota * 4;

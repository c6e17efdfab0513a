/**
 * Estimates how much of a database is history that nothing compacts. etcd reports only the total size, and counting
 * revisions would mistake a few large keys beside a frequent heartbeat for history. The estimate therefore adds up the
 * growth that was observed while writes replaced or deleted keys instead of adding them.
 */

import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { spaceOf, volumeBytes } from './alarms.ts';
import type { Instant } from './fact.ts';
import type { CompactionSample, CompactionStats } from './observed.ts';
import type { ClusterState, Slot } from './state.ts';

const MIB = 1n << 20n;
export const SAMPLE_INTERVAL_MS = 5 * 60_000;
/** Twice the longest interval of etcd's periodic compaction. kube-apiserver compacts every five minutes. */
const COMPACTION_OVERDUE_MS = 2 * 3_600_000;

/** Whether to take a sample. A database that changes quickly is sampled more often, and a nearly empty one never. */
export const needsSample = (history: CompactionStats | undefined, inUse: bigint, now: Instant): boolean => {
  if (history === undefined) return inUse >= MIB;
  const { last } = history;
  const change = inUse > last.inUse ? inUse - last.inUse : last.inUse - inUse;
  return now - last.at >= SAMPLE_INTERVAL_MS || (change >= MIB && change * 20n >= last.inUse);
};

export const addSample = (history: CompactionStats | undefined, sample: CompactionSample): CompactionStats => {
  if (history?.last.clusterID !== sample.clusterID || history.last.compactRevision !== sample.compactRevision)
    return { last: sample, since: sample.at, bytes: 0n, wasReset: history !== undefined };
  const { last } = history;
  const writes = sample.revision - last.revision;
  const isHistory = writes > 0n && (sample.keys - last.keys) * 10n <= writes;
  const bytes = history.bytes + (isHistory ? sample.inUse - last.inUse : 0n);
  // The database still shrinks for a while after a compaction has started.
  return { ...history, last: sample, bytes: bytes > 0n ? bytes : 0n };
};

/** The lower of the quota and what the volume can hold, if the member uses at least half of that. */
const halfUsedLimit = (slot: Slot): bigint | undefined => {
  const space = slot.serving ? spaceOf(slot) : undefined;
  if (space === undefined) return undefined;
  const volume = volumeBytes(slot);
  const fits = volume === undefined ? space.quota : BigInt(databaseLimitOfVolume(volume));
  const limit = fits < space.quota ? fits : space.quota;
  return space.inUse * 2n >= limit ? limit : undefined;
};

const isGrowing = ({ last, since, bytes }: CompactionStats, limit: bigint): boolean =>
  bytes * 10n >= limit && (last.compactRevision === 0n || last.at - since >= COMPACTION_OVERDUE_MS);

/**
 * Warns once the database is half full and uncompacted history has added a tenth of its limit. The samples do not
 * survive a restart of the controller, so a warning in the status stands until a compaction is observed.
 */
export const historyWarning = ({ observed: { history }, occupied, quorum }: ClusterState): string | undefined => {
  const limit = occupied.map(halfUsedLimit).find((limit) => limit !== undefined);
  if (limit === undefined) return undefined;
  const isReported = quorum?.status.conditions?.some(({ reason }) => reason === 'HistoryGrowing') === true;
  const stands = isReported && history?.wasReset !== true;
  if (!stands && (history === undefined || !isGrowing(history, limit))) return undefined;
  const retention = occupied[0]?.member.spec.options?.autoCompactionRetention ?? '0';
  const remedy =
    retention === '0'
      ? 'set spec.options.autoCompactionRetention, for example to 1h'
      : `wait for etcd's next automatic compaction, or lower spec.options.autoCompactionRetention from ${retention}`;
  return `the database uses more than half of its limit of ${formatBytes(limit)}, and grows with old revisions that nothing compacts: ${remedy}`;
};

/** The part of the database that is reported as uncompacted history. After a restart, any part may be. */
export const uncompactedBytes = (s: ClusterState): bigint => {
  if (historyWarning(s) === undefined) return 0n;
  const { history } = s.observed;
  const limit = s.occupied.map(halfUsedLimit).find((limit) => limit !== undefined) ?? 0n;
  return history !== undefined && isGrowing(history, limit) ? history.bytes : limit;
};

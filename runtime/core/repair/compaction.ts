/**
 * Discards old revisions before they fill the database. Each step discards the older half of the history, and the steps
 * end as soon as the database is small enough, so that the rest is kept. See docs/design/repair.md#compaction.
 */

import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { activeAlarms, isFragmented, isNearQuota, volumeBytes } from '../cluster/alarms.ts';
import { maxOf, minOf } from '../cluster/bigints.ts';
import type { History } from '../cluster/history.ts';
import { wait } from '../cluster/hold.ts';
import { isBusy } from '../cluster/maintenance.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods } from '../pods/member-predicates.ts';
import { archivedRevisions, isArchiving } from '../store/sources.ts';
import {
  defragmentForSpace,
  isCompactionForbidden,
  type Measured,
  measureHealthy,
  measureVoters,
  retentions,
} from './space.ts';

/** The share of its limit from which a database is compacted. The rest has to absorb the writes until then. */
const COMPACT_AT = 0.7;
/** The share from which `storage.growUpTo` raises the limit. The rest has to last through an expansion and a rollout. */
export const GROW_AT = 0.6;
/** From this share on, writes matter more than revisions that the archiver has not stored yet. */
const OVERTAKE_ARCHIVE_AT = 0.85;
/** While etcd rejects writes, an archiver that works at all catches up in this time. */
const ARCHIVER_GRACE_MS = 30_000;

/** The lower of the quota and what the volume can hold. */
const limitOf = ({ slot, space: { quota } }: Measured): bigint => {
  const volume = volumeBytes(slot);
  const fitting = volume === undefined ? quota : BigInt(databaseLimitOfVolume(volume));
  return fitting < quota ? fitting : quota;
};

const usedShare = (member: Measured): number => Number(member.space.inUse) / Number(limitOf(member));

type Compaction = { readonly history: History; readonly fullest: Measured; readonly revision: bigint };

/**
 * The compaction that the size calls for. It spares the recent revisions unless etcd cannot accept writes otherwise, so
 * the clients of a database that is filled with live keys can still resume their watches.
 */
const neededCompaction = (s: Listed): Compaction | undefined => {
  const { history } = s.observed;
  const members = measureHealthy(s);
  const [fullest] = members.toSorted((a, b) => usedShare(b) - usedShare(a));
  if (history === undefined || fullest === undefined || isCompactionForbidden(s)) return undefined;
  // Volumes never shrink, so they grow only for history that the spec asks for.
  const threshold = s.quorum.spec.growUpTo !== undefined && retentions(s).length === 0 ? GROW_AT : COMPACT_AT;
  if (usedShare(fullest) < threshold) return undefined;
  const { compacted, recentFrom, fullSince } = history;
  const current = maxOf(members.map(({ revision }) => revision));
  const middle = (compacted + current + 1n) / 2n;
  const revision = fullSince !== undefined && !isFragmented(fullest.space) ? middle : minOf([middle, recentFrom]);
  return revision > compacted ? { history, fullest, revision } : undefined;
};

/** Whether the size in use still includes old revisions that the controller is going to discard. */
export const awaitsCompaction = (s: Listed): boolean => neededCompaction(s) !== undefined;

const compactUpTo = ({ fullest }: Compaction, revision: bigint): Step => ({
  do: 'Compact',
  revision,
  inUse: fullest.space.inUse,
  why: `the database used ${formatBytes(fullest.space.inUse)} of its limit of ${formatBytes(limitOf(fullest))}`,
});

/** Compacting revisions that the archiver has not read leaves a gap in the archive, so those go last. */
const compactBehindArchiver = (s: Listed, compaction: Compaction): Step | undefined => {
  const { archive, now } = s.observed;
  const { history, fullest, revision } = compaction;
  const stored = minOf([revision, ...archivedRevisions(archive, s.clusterID).slice(0, 1)]);
  if (stored > history.compacted) return compactUpTo(compaction, stored);
  if (history.fullSince === undefined)
    return usedShare(fullest) < OVERTAKE_ARCHIVE_AT ? undefined : compactUpTo(compaction, revision);
  if (!isArchiving(archive?.status, s.clusterID) || now - history.fullSince >= ARCHIVER_GRACE_MS)
    return compactUpTo(compaction, revision);
  const message = 'etcd rejects writes until old revisions are compacted, which waits for the archiver to store them';
  return { ...wait('SpaceExhausted', message, RETRY_MS), holdsBack: ['Maintenance'], report: 'Cause' };
};

export const compactHistory: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    // An open snapshot keeps the freed pages in use, so every step would seem to have freed nothing.
    if (s.observed.snapshotting !== undefined) return undefined;
    // etcd refuses compactions during a CORRUPT alarm, which is also how writes are blocked to close an archive.
    const isBlocked = allPods(s).some(({ etcd }) => etcd.known && etcd.value.writesBlocked === true);
    if (isBlocked || activeAlarms(s).some(({ alarm }) => alarm === 'CORRUPT')) return undefined;
    const compaction = neededCompaction(s);
    return compaction && compactBehindArchiver(s, compaction);
  },
};

/** Shrinks a file that a burst of writes had taken close to its limit before the controller compacted it. */
export const defragmentCompacted: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if ((s.observed.history?.compacted ?? 0n) === 0n || isBusy(s.observed) || activeAlarms(s).length > 0)
      return undefined;
    const bloated = measureVoters(s)?.find(
      (member) => isNearQuota({ ...member.space, quota: limitOf(member) }) && usedShare(member) < COMPACT_AT,
    );
    return bloated && defragmentForSpace(s, bloated, 'SpaceLow');
  },
};

/**
 * Finds the revision for a point in time. etcd records no times, so this is the last revision that had reached the
 * archiver by then, which guarantees that nothing written later is restored.
 */
import { type Chain, describePosition, formatTime, type Position } from '../../core/archive/windows.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import type { ArchiveStore } from './archive-store.ts';
import type { LogRecord } from './records.ts';

/**
 * How much older than the target the data may be. Revisions that the archiver catches up on all arrive at once, so a
 * time at which it was disconnected would otherwise silently stand for the start of that outage.
 */
const MAX_UNCERTAINTY_MS = 5_000;
/** For how long an old archiver may run beside its successor. */
const MAX_OVERLAP_MS = 120_000;

/** Returns the revision, and the time up to which it is known to include every acknowledged write. */
export const resolveTime = async (
  archive: ArchiveStore,
  { base, segments }: Chain,
  target: Instant,
): Promise<Position> => {
  const near = segments.findIndex(({ time }) => time >= target - MAX_UNCERTAINTY_MS);
  const marks: Position[] = [base];
  let reached = base.revision;
  /** The first revision that arrived after the target. */
  let later: Position | undefined;
  const visit = (record: LogRecord): void => {
    if (record.type === 'mark') marks.push(record);
    else if (record.type === 'revision' && record.time > target && record.revision > reached) later = record;
  };
  let skipped: Error | undefined;
  for (const segment of segments.slice(near < 0 ? -1 : Math.max(0, near - 1))) {
    skipped = undefined;
    await archive.scan([segment], visit, (error) => (skipped = error));
    if (skipped === undefined) reached = Math.max(reached, segment.last);
    // Beyond this, the segment is not just a second copy of what the others have.
    else if (segment.time > target + MAX_OVERLAP_MS) break;
    if (later !== undefined || marks.some(({ time }) => time >= target)) break;
  }
  if (skipped !== undefined) throw skipped;
  const revision = later === undefined ? reached : later.revision - 1;
  const time = marks.reduce((newest, mark) => (mark.revision <= revision ? Math.max(newest, mark.time) : newest), 0);
  if (target - time <= MAX_UNCERTAINTY_MS) return { revision, time: Math.min(time, target) };
  const [next] = marks.filter((mark) => mark.time > target).toSorted((a, b) => a.time - b.time);
  const nearest = [{ revision, time }, next ?? later].flatMap((position) =>
    position === undefined ? [] : describePosition(position),
  );
  throw new Unrestorable(
    'ArchiveTargetUnavailable',
    `the revision at ${formatTime(target)} is unknown, because the archiver was not up to date then: restore to a revision instead; the nearest known ones are ${nearest.join(' and ')}`,
  );
};

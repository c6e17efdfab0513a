/** Computes `status.archive` from the archiver's report and the restore tests, and decides when it is worth a write. */
import { type ArchiveStatus, MAX_REPORTED } from '../../../api/backup/archive.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Instant } from '../cluster/fact.ts';
import type { ObservedArchiver } from './plan.ts';

/** The last restorable revision before each gap, which stays the same when a base snapshot closes the gap. */
export const gapStarts = ({ windows = [], needsBase }: Partial<ArchiveStatus> = {}): readonly string[] =>
  (needsBase === true ? windows : windows.slice(0, -1)).map(({ toRevision }) => toRevision);

/** One message for each gap that `before` does not have. */
export const describeNewGaps = (before: ArchiveStatus | undefined, after: ArchiveStatus | undefined): string[] =>
  gapStarts(after).flatMap((start, index) => {
    if (gapStarts(before).includes(start)) return [];
    const [last, next] = after?.windows?.slice(index) ?? [];
    const end = next === undefined ? 'the next base snapshot' : `revision ${next.fromRevision} (${next.from})`;
    return [`nothing between revision ${start} (${last?.to}) and ${end} can be restored from the archive`];
  });

/** Whether the archive reaches back less far than before, and than retention would leave it. */
const hasLostData = (
  { windows: before = [] }: ArchiveStatus,
  { windows = [] }: ArchiveStatus,
  horizon: Instant,
): boolean => {
  const [from, former] = [windows, before].map(([first]) => (first === undefined ? Infinity : Date.parse(first.from)));
  return windows.length < MAX_REPORTED && (from ?? 0) > Math.max(former ?? 0, horizon);
};

export const describeLoss = ({ uri, lastLossTime }: ArchiveStatus): string =>
  `backups that should have been kept were found missing or unusable in ${uri} at ${lastLossTime}; check who deletes objects there, such as a lifecycle rule`;

const withDamaged = ({ damaged: _, ...status }: ArchiveStatus, names: readonly string[]): ArchiveStatus =>
  names.length === 0 ? status : { ...status, damaged: [...new Set(names)].slice(-MAX_REPORTED) };

/** Without a report, the last known values stay, except for the lag. */
export const withReport = (
  { lagSeconds: _, ...before }: ArchiveStatus,
  archiver: Pick<ObservedArchiver, 'report' | 'damaged'> | undefined,
  now: Instant,
  keepForMs: number,
): ArchiveStatus => {
  if (archiver?.report?.archive === undefined) return before;
  const { lagMs, windows, damaged, keyIDs, missingKeyIDs, ...reported } = archiver.report.archive;
  const { archivedRevision: __, finalRevision: ___, keyIDs: ____, missingKeyIDs: lacked, failure, ...kept } = before;
  const known = before.damaged ?? [];
  // A name that the archiver was given and does not report has left the archive.
  const remaining = known.filter((name) => damaged.includes(name) || !archiver.damaged.includes(name));
  const found = damaged.filter((name) => !known.includes(name) && !archiver.damaged.includes(name));
  const next = withDamaged({ ...kept, ...reported, windows: [...windows] }, [...found, ...remaining]);
  const isNew = found.some((name) => next.damaged?.includes(name));
  const message = `the archiver cannot use ${found.join(', ')}`;
  // Nothing has been deleted if a key is missing, which has a reason of its own.
  const isLoss = (missingKeyIDs ?? lacked) === undefined && hasLostData(before, next, now - keepForMs);
  const hasExpired = failure?.snapshot === undefined && next.damaged === undefined;
  return {
    ...next,
    ...omitUndefined({
      keyIDs: keyIDs && [...keyIDs],
      missingKeyIDs: missingKeyIDs && [...missingKeyIDs],
      lagSeconds: lagMs === undefined ? undefined : Math.floor(lagMs / 1_000),
      lastGapTime: isLoss || describeNewGaps(before, next).length > 0 ? new Date(now).toISOString() : undefined,
      lastLossTime: isLoss ? new Date(now).toISOString() : undefined,
      failure: isNew ? { reason: 'ArchiveDamaged' as const, message } : hasExpired ? undefined : failure,
    }),
  };
};

/**
 * The archiver learns of a change of the Secret late, and a paused cluster has none. Only it can tell which windows are
 * left without a key, so none is offered until it has.
 * @param available the IDs of the keys in the Secret, if they are known
 */
export const withAvailableKeys = (status: ArchiveStatus, available: readonly string[] | undefined): ArchiveStatus =>
  status.keyIDs?.some((id) => available?.includes(id) === false) ? { ...status, windows: [] } : status;

const TEST_FAILURES = { Damaged: 'ArchiveDamaged', Different: 'ArchiveDiffers' } as const;

const testedAt = ({ status }: EtcdSnapshot): Instant => Date.parse(status?.proof?.time ?? '');

const withTest = (before: ArchiveStatus, { metadata, status }: EtcdSnapshot): ArchiveStatus => {
  if (status?.proof?.archive === undefined) return before;
  const { result, revision, message, damaged = [] } = status.proof.archive;
  const { failure, ...rest } = before;
  const isFurther = revision !== undefined && BigInt(revision) > BigInt(before.testedRevision ?? 0);
  const next = {
    ...withDamaged(rest, [...(before.damaged ?? []), ...damaged]),
    ...(isFurther ? { testedRevision: revision } : {}),
    lastTestTime: status.proof.time,
  };
  if (result === 'Equal') return next;
  if (result === 'NotCompared') return { ...next, ...omitUndefined({ failure }) };
  return { ...next, failure: { reason: TEST_FAILURES[result], message, snapshot: metadata.name ?? '' } };
};

/** Applies each restore test once. `snapshots` are those in the archive's destination. */
export const withTests = (before: ArchiveStatus, snapshots: readonly EtcdSnapshot[]): ArchiveStatus => {
  const since = before.lastTestTime === undefined ? 0 : Date.parse(before.lastTestTime);
  return snapshots
    .filter((snapshot) => snapshot.status?.clusterID === before.clusterID && testedAt(snapshot) > since)
    .toSorted((a, b) => testedAt(a) - testedAt(b))
    .reduce(withTest, before);
};

/** Each write uses up some of Crossplane's budget for the EtcdCluster. */
export const PROGRESS_WRITE_MS = 60_000;
const QUIET_WRITE_MS = 900_000;

const withoutProgress = (status: ArchiveStatus): object => ({
  ...status,
  archivedRevision: null,
  archivedUntil: null,
  sizeBytes: null,
  lagSeconds: status.lagSeconds !== undefined,
  windows: status.windows?.map(({ fromRevision }) => fromRevision) ?? null,
});

export const isWorthWriting = (
  before: ArchiveStatus,
  after: ArchiveStatus,
  { serving, sinceWriteMs }: { readonly serving: boolean; readonly sinceWriteMs: number },
): boolean => {
  if (!equalJson(withoutProgress(before), withoutProgress(after))) return true;
  if (before.archivedRevision === after.archivedRevision) return sinceWriteMs >= QUIET_WRITE_MS;
  // After a loss of quorum, the user chooses a recovery by this revision.
  return !serving || sinceWriteMs >= PROGRESS_WRITE_MS;
};

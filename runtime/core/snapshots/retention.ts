/**
 * Decides which of a schedule's stored snapshots to delete. It relies only on manifests, not on object names or the
 * store's clock, and never deletes snapshots of another schedule or cluster.
 */

export type StoredSnapshot = {
  /** Key of the database. */
  readonly key: string;
  readonly clusterUID: string;
  /** Name of the schedule that created it, or undefined for a manual snapshot. */
  readonly schedule: string | undefined;
  /** Milliseconds since the epoch, from the manifest. */
  readonly takenAt: number;
  readonly sizeBytes: bigint;
  /** False if the database is missing or its size differs from the manifest. */
  readonly complete: boolean;
  /** Whether its encryption key is missing from the Secret. */
  readonly locked?: boolean;
};

export type RetentionRules = {
  /** How many of the newest snapshots to keep. */
  readonly keepLast?: number | undefined;
  /** Number of days (UTC) for which the newest snapshot is kept. Days without a snapshot do not count. */
  readonly keepDaily?: number | undefined;
  /** Number of ISO weeks (UTC) for which the newest snapshot is kept. */
  readonly keepWeekly?: number | undefined;
  /** Older snapshots are deleted even if another rule would keep them. */
  readonly maxAgeMs?: number | undefined;
  /** Maximum total size of the kept snapshots. The oldest are deleted first. */
  readonly maxTotalBytes?: bigint | undefined;
};

/** Both lists are sorted newest first. */
export type RetentionResult<T extends StoredSnapshot> = { readonly keep: readonly T[]; readonly remove: readonly T[] };

const DAY_MS = 86_400_000;

const dayOf = ({ takenAt }: StoredSnapshot): number => Math.floor(takenAt / DAY_MS);
/** ISO weeks start on Monday, and the epoch was a Thursday. */
const weekOf = (snapshot: StoredSnapshot): number => Math.floor((dayOf(snapshot) + 3) / 7);

/** The newest snapshot of each group, for the `count` latest groups. */
const newestOfEach = (
  newestFirst: readonly StoredSnapshot[],
  groupOf: (snapshot: StoredSnapshot) => number,
  count: number | undefined,
): readonly StoredSnapshot[] => {
  const groups = new Map<number, StoredSnapshot>();
  for (const snapshot of newestFirst) {
    const group = groupOf(snapshot);
    if (!groups.has(group)) groups.set(group, snapshot);
  }
  return [...groups.values()].slice(0, count ?? 0);
};

const newerFirst = (a: StoredSnapshot, b: StoredSnapshot): number => b.takenAt - a.takenAt || (a.key < b.key ? 1 : -1);

/**
 * Snapshots of another schedule or cluster are in neither list and are left alone. The newest complete snapshot is
 * always kept, so that no rule can delete the last backup. A manifest without its database is deleted, unless there is
 * no complete snapshot at all. One whose key is missing is kept as usual, in case the key is put back, but it never
 * takes the place of one that can be restored.
 */
export const selectRetained = <T extends StoredSnapshot>(
  stored: readonly T[],
  of: { readonly schedule: string; readonly clusterUID: string },
  rules: RetentionRules,
  now: number,
): RetentionResult<T> => {
  const own = stored
    .filter(({ schedule, clusterUID }) => schedule === of.schedule && clusterUID === of.clusterUID)
    .toSorted(newerFirst);
  const complete = own.filter((snapshot) => snapshot.complete);
  const readable = complete.filter(({ locked }) => locked !== true);
  const [newest, ...others] = [...readable, ...complete.filter(({ locked }) => locked === true)];
  if (newest === undefined) return { keep: [], remove: [] };

  const { keepLast, keepDaily, keepWeekly, maxAgeMs, maxTotalBytes } = rules;
  const selective = keepLast !== undefined || keepDaily !== undefined || keepWeekly !== undefined;
  const wanted = new Set<StoredSnapshot>(
    selective
      ? [complete, readable].flatMap((some) => [
          ...some.slice(0, keepLast ?? 0),
          ...newestOfEach(some, dayOf, keepDaily),
          ...newestOfEach(some, weekOf, keepWeekly),
        ])
      : complete,
  );
  const keep = [newest];
  let total = newest.sizeBytes;
  let full = false;
  for (const snapshot of others) {
    if (!wanted.has(snapshot)) continue;
    // If the clock was set back, the age is negative and the snapshot counts as new.
    if (maxAgeMs !== undefined && now - snapshot.takenAt > maxAgeMs) continue;
    // Once a snapshot does not fit, delete all older ones too, even small ones, so that the history has no gaps.
    full ||= maxTotalBytes !== undefined && total + snapshot.sizeBytes > maxTotalBytes;
    if (full) continue;
    total += snapshot.sizeBytes;
    keep.push(snapshot);
  }
  const kept = new Set(keep);
  return { keep: keep.toSorted(newerFirst), remove: own.filter((snapshot) => !kept.has(snapshot)) };
};

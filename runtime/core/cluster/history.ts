/**
 * Tracks which revisions of a database are recent. etcd does not report how much space old revisions take, so the
 * controller relates the growth that it observes to the revisions that were written meanwhile.
 */

import type { Instant } from './fact.ts';

/** What this process knows about the old revisions of one cluster. */
export type History = {
  /** A revision up to which the database is known to be compacted. etcd or a client may have compacted further. */
  readonly compacted: bigint;
  /** The revision since which the database has made its last step of growth. */
  readonly recentFrom: bigint;
  /** When this process saw that step. */
  readonly grewAt?: Instant | undefined;
  /** When this process first saw the current NOSPACE alarm. */
  readonly fullSince?: Instant | undefined;
};

export type HistorySample = {
  readonly clusterID: string;
  readonly at: Instant;
  readonly revision: bigint;
  readonly inUse: bigint;
  readonly isFull: boolean;
};

export type TrackedHistory = {
  readonly history: History;
  /** The sample from which the next step of growth is measured. */
  readonly base: Pick<HistorySample, 'clusterID' | 'revision' | 'inUse'>;
};

/** A step of growth is this fraction of the size in use. */
const STEPS = 20n;
/** Smaller changes are noise from etcd's page allocation. */
const MIN_STEP_BYTES = 256n << 10n;
const MIN_POLL_MS = 1_000;

/** Without earlier samples, all revisions are assumed to have contributed equally to the size. */
const untracked = (clusterID: string): TrackedHistory => ({
  history: { compacted: 0n, recentFrom: 0n },
  base: { clusterID, revision: 0n, inUse: 0n },
});

export const trackHistory = (before: TrackedHistory | undefined, sample: HistorySample): TrackedHistory => {
  const { clusterID, at, revision, inUse, isFull } = sample;
  // Volumes from a backup tool have the same cluster ID, but lower revisions.
  const isSameData = before?.base.clusterID === clusterID && before.history.compacted <= revision;
  const { history, base } = isSameData ? before : untracked(clusterID);
  const step = inUse / STEPS > MIN_STEP_BYTES ? inUse / STEPS : MIN_STEP_BYTES;
  const growth = inUse - base.inUse;
  const hasGrown = growth >= step;
  return {
    history: {
      compacted: history.compacted,
      recentFrom: hasGrown ? revision - ((revision - base.revision) * step) / growth : history.recentFrom,
      grewAt: hasGrown && isSameData ? at : history.grewAt,
      fullSince: isFull ? (history.fullSince ?? at) : undefined,
    },
    base: hasGrown || growth < 0n ? { clusterID, revision, inUse } : base,
  };
};

/**
 * When to look at the size again. A growing database could fill up between two ordinary polls, so the polls start fast
 * after each step of growth and slow down from there.
 */
export const sizeRecheckMs = ({
  history,
  now,
}: {
  readonly history?: History | undefined;
  readonly now: Instant;
}): number => Math.max(MIN_POLL_MS, now - (history?.grewAt ?? -Infinity));

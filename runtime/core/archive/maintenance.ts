/** Decides when the archiver takes a base snapshot, which segments it merges, and what it deletes. */
import type { Instant } from '../cluster/fact.ts';
import { type ArchiveObject, type Base, inLogOrder, isBase, isSegment, lastRevision, type Segment } from './layout.ts';
import { findHead, findWindows, precedes, withoutReplaced } from './windows.ts';

const HOUR_MS = 3_600_000;
const MAX_BASE_AGE_MS = 24 * HOUR_MS;
/** Keeps the log that a restore has to read to about half a minute's work. */
const MAX_REVISIONS_PER_BASE = 2_000_000;

/**
 * The average rates at which base snapshots may read from the cluster. Without them, frequent gaps or changes of users
 * would keep a member streaming its database.
 */
const BYTES_PER_MS = { gap: 10_000, change: 1_000 };
const MIN_CHANGE_INTERVAL_MS = 10_000;

export type ArchiveState = {
  readonly now: Instant;
  readonly keepForMs: number;
  readonly usable: readonly ArchiveObject[];
  /** Objects that failed verification. */
  readonly damaged: readonly ArchiveObject[];
};

export type BaseCause = 'start' | 'gap' | 'damage' | 'change' | 'age' | 'length';

/** Why a base snapshot is due, if one is. `state` is the cluster's current {@link Base.state}. */
export const findBaseCause = (
  { now, keepForMs, usable, damaged }: ArchiveState,
  state: string,
): BaseCause | undefined => {
  const head = findHead([...usable, ...damaged]);
  // The log has to start first, or it might not reach back to the snapshot.
  if (head === undefined) return undefined;
  const window = findWindows(usable).at(-1);
  const base = window?.bases.at(-1);
  if (window === undefined || base === undefined) return 'start';
  // A snapshot from a node whose clock was ahead must not hold back the next one.
  const age = Math.abs(now - base.time);
  if (age < base.sizeBytes / BYTES_PER_MS.gap) return undefined;
  if (window.to.revision < head) return 'gap';
  if (damaged.some((object) => isBase(object) && !precedes(object, base))) return 'damage';
  if (age >= Math.min(MAX_BASE_AGE_MS, keepForMs)) return 'age';
  if (age < Math.max(MIN_CHANGE_INTERVAL_MS, base.sizeBytes / BYTES_PER_MS.change)) return undefined;
  if (base.state !== state) return 'change';
  return age >= HOUR_MS && head - base.revision >= MAX_REVISIONS_PER_BASE ? 'length' : undefined;
};

/** The archiver holds a few copies of a segment in memory while it writes it. */
export const TARGET_SEGMENT_BYTES = 2 * 1024 * 1024;

/** Groups small segments that follow each other exactly. Each group becomes one pack. */
export const planPacks = (usable: readonly ArchiveObject[]): readonly (readonly Segment[])[] => {
  type Group = { readonly segments: Segment[]; sizeBytes: number };
  const groups: Group[] = [];
  /** By last revision. Two archivers produce interleaved groups. */
  const open = new Map<number, Group>();
  for (const segment of withoutReplaced(usable.filter(isSegment)).toSorted(inLogOrder)) {
    if (segment.kind === 'pack') continue;
    let group = open.get(segment.after);
    open.delete(segment.after);
    if (group === undefined || group.sizeBytes + segment.sizeBytes > TARGET_SEGMENT_BYTES) {
      group = { segments: [], sizeBytes: 0 };
      groups.push(group);
    }
    group.segments.push(segment);
    group.sizeBytes += segment.sizeBytes;
    open.set(segment.last, group);
  }
  return groups.map(({ segments }) => segments).filter((segments) => segments.length > 1);
};

/** Of the base snapshots that one window has from the same hour, the first few and the last are kept. */
const FIRST_BASES_PER_HOUR = 3;

const findSurplusBases = (bases: readonly Base[]): readonly Base[] =>
  [...Map.groupBy(bases, ({ time }) => Math.floor(time / HOUR_MS)).values()].flatMap((group) =>
    group.slice(FIRST_BASES_PER_HOUR, -1),
  );

/** The log gets an object at least every maintenance round while the archiver runs. */
const MAX_QUIET_MS = HOUR_MS;

/**
 * The time up to which the archive may be deleted. Long intervals without any object count only in part, because they
 * are either an outage or a jump of the clock, and a single wrong reading must not expire everything.
 */
export const findHorizon = ({ now, keepForMs, usable }: ArchiveState): Instant => {
  let [time, leftMs] = [now, keepForMs];
  for (const object of usable.toSorted(inLogOrder).reverse()) {
    const quietMs = Math.min(time - object.time, MAX_QUIET_MS, keepForMs / 2);
    if (quietMs >= leftMs) break;
    if (quietMs > 0) [time, leftMs] = [object.time, leftMs - quietMs];
  }
  return time - leftMs;
};

/**
 * The objects that no restore within `keepForMs` needs: mainly those before the newest base snapshot that is at least
 * that old. Base snapshots come first, so that an interrupted deletion leaves none whose log is missing.
 */
export const selectExpired = (state: ArchiveState): readonly ArchiveObject[] => {
  const { usable, damaged } = state;
  const horizon = findHorizon(state);
  const windows = findWindows(usable);
  const surplus = new Set<ArchiveObject>(windows.flatMap(({ bases }) => findSurplusBases(bases)));
  const kept = windows.flatMap(({ bases }) => bases).filter((base) => !surplus.has(base));
  // Stop at the first recent one, in case a later snapshot was taken on a node whose clock was behind.
  const recent = kept.findIndex(({ time }) => time > horizon);
  const oldest = recent < 0 ? kept.at(-1) : kept[recent - 1];
  // The end of the log tells a restarted archiver where to continue.
  const head = usable
    .filter(isSegment)
    .toSorted((a, b) => a.last - b.last || a.time - b.time)
    .at(-1);
  return [...usable, ...damaged]
    .filter((object) => surplus.has(object) || (oldest !== undefined && object !== head && precedes(object, oldest)))
    .toSorted((a, b) => Number(isBase(b)) - Number(isBase(a)) || lastRevision(a) - lastRevision(b));
};

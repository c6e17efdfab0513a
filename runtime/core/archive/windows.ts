/** Derives from the objects of one cluster ID what can be restored, and which objects a restore needs. */
import type { ArchiveWindow } from '../../../api/backup/archive.ts';
import type { Instant } from '../cluster/fact.ts';
import {
  type ArchiveObject,
  type Base,
  firstRevision,
  inLogOrder,
  isBase,
  isSegment,
  lastRevision,
  replaces,
  type Segment,
} from './layout.ts';

export type Position = { readonly revision: number; readonly time: Instant };

/** A base snapshot and the unbroken log that follows it. */
export type Window = {
  readonly from: Position;
  readonly to: Position;
  /** Oldest first. */
  readonly bases: readonly Base[];
  /** Oldest first. They overlap where an upload was repeated or two archivers ran at once. */
  readonly segments: readonly Segment[];
};

type Run = { readonly after: number; last: number; time: Instant; readonly objects: ArchiveObject[] };

/** Groups the objects into runs of consecutive revisions. */
const findRuns = (objects: readonly ArchiveObject[]): readonly Run[] => {
  const runs: Run[] = [];
  for (const object of objects.toSorted(inLogOrder)) {
    const run = runs.at(-1);
    if (run === undefined || firstRevision(object) > run.last) {
      runs.push({ after: firstRevision(object), last: lastRevision(object), time: object.time, objects: [object] });
    } else {
      run.last = Math.max(run.last, lastRevision(object));
      run.time = Math.max(run.time, object.time);
      run.objects.push(object);
    }
  }
  return runs;
};

/** Replaces each run of segments with one that has the same revisions, time and size, but that cannot be read. */
export const condense = (objects: readonly ArchiveObject[]): readonly ArchiveObject[] => [
  ...objects.filter(isBase),
  ...findRuns(objects.filter(isSegment)).map(({ objects: parts, ...range }): Segment => {
    const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0);
    return { kind: 'pack', name: '', ...range, starts: false, sizeBytes };
  }),
];

/** Maps each segment that a pack has replaced to that pack. */
export const findReplaced = (segments: readonly Segment[]): ReadonlyMap<Segment, Segment> => {
  const replaced = new Map<Segment, Segment>();
  const packsFirst = (a: Segment, b: Segment): number =>
    a.after - b.after || Number(b.kind === 'pack') - Number(a.kind === 'pack') || a.time - b.time;
  let packs: Segment[] = [];
  for (const segment of segments.toSorted(packsFirst)) {
    if ((packs[0]?.last ?? segment.after) < segment.after) packs = packs.filter(({ last }) => last >= segment.after);
    if (segment.kind === 'pack') packs.push(segment);
    else {
      const pack = packs.find((pack) => replaces(pack, segment));
      if (pack !== undefined) replaced.set(segment, pack);
    }
  }
  return replaced;
};

export const withoutReplaced = (segments: readonly Segment[]): readonly Segment[] => {
  const replaced = findReplaced(segments);
  return segments.filter((segment) => !replaced.has(segment));
};

/** Oldest first. */
export const findWindows = (objects: readonly ArchiveObject[]): readonly Window[] =>
  findRuns(objects).flatMap((run): Window[] => {
    const bases = run.objects.filter(isBase);
    const [from] = bases;
    if (from === undefined) return [];
    return [{ from, to: { revision: run.last, time: run.time }, bases, segments: run.objects.filter(isSegment) }];
  });

export type RevisionRange = { readonly after: number; readonly last: number };

/** The revisions that the archiver stored, but whose segments are gone. */
export const findMissing = (objects: readonly ArchiveObject[]): readonly RevisionRange[] => {
  // Retention deletes the log before the oldest base snapshot.
  const [oldest] = objects.filter(isBase).toSorted(inLogOrder);
  if (oldest === undefined) return [];
  const runs = findRuns([oldest, ...objects.filter(isSegment)]).filter(({ last }) => last >= oldest.revision);
  return runs.flatMap((run, index) => {
    const previous = runs[index - 1];
    const isGap = run.objects.some((object) => isSegment(object) && object.starts && object.after === run.after);
    return previous === undefined || isGap ? [] : [{ after: previous.last, last: run.after }];
  });
};

export const describeMissing = ({ after, last }: RevisionRange): string =>
  `the segment with revisions ${after + 1} to ${last} is missing`;

/** The last revision in the log, or undefined if there is no log. */
export const findHead = (objects: readonly ArchiveObject[]): number | undefined =>
  objects.filter(isSegment).reduce<number | undefined>((head, { last }) => Math.max(head ?? 0, last), undefined);

/** A restore target: a revision or a time. */
export type Target = { readonly by: keyof Position; readonly value: number };

/**
 * The last stored revision, even if a gap or a missing object makes it unreachable. The restore is then refused instead
 * of silently returning older data. Undefined if nothing is restorable.
 */
export const findLatest = (objects: readonly ArchiveObject[]): Target | undefined => {
  const end = findWindows(objects).at(-1)?.to.revision;
  return end === undefined ? undefined : { by: 'revision', value: Math.max(end, findHead(objects) ?? end) };
};

/** A base snapshot and the segments from there to the end of its window. */
export type Chain = { readonly base: Base; readonly segments: readonly Segment[] };

/** Starts from the newest base snapshot before the target, which also determines the restored users and roles. */
export const findChain = (windows: readonly Window[], { by, value }: Target): Chain | undefined => {
  const window = windows.findLast(({ from, to }) => from[by] <= value && value <= to[by]);
  const base = window?.bases.findLast((base) => base[by] <= value);
  if (window === undefined || base === undefined) return undefined;
  return { base, segments: withoutReplaced(window.segments.filter((segment) => !precedes(segment, base))) };
};

/** Whether a restore from this base snapshot has no use for the object. */
export const precedes = (object: ArchiveObject, base: Base): boolean =>
  lastRevision(object) < base.revision || (lastRevision(object) === base.revision && object.time < base.time);

export const formatTime = (time: Instant): string => new Date(time).toISOString();

export const describeTarget = ({ by, value }: Target): string =>
  by === 'revision' ? `revision ${value}` : formatTime(value);

export const describePosition = ({ revision, time }: Position): string => `revision ${revision} (${formatTime(time)})`;

/** Why a restore that needs a closed archive cannot start, and what the user can do. */
export const describeOpenArchive = (archive: string): string =>
  `${archive} has not been closed: pause its cluster with replicas: 0, or restore the latest revision instead`;

/** Names the restorable positions on both sides of a target that is in no window. */
export const describeNearest = (windows: readonly Window[], { by, value }: Target): string => {
  const before = windows.findLast(({ to }) => to[by] < value)?.to;
  const after = windows.find(({ from }) => from[by] > value)?.from;
  if (before !== undefined && after !== undefined)
    return `it is in a gap, and the nearest targets are ${describePosition(before)} and ${describePosition(after)}`;
  if (before !== undefined) return `the latest possible target is ${describePosition(before)}`;
  if (after !== undefined) return `the earliest possible target is ${describePosition(after)}`;
  return 'there is no usable base snapshot';
};

export const toArchiveWindow = ({ from, to }: Window): ArchiveWindow => ({
  fromRevision: String(from.revision),
  toRevision: String(to.revision),
  from: formatTime(from.time),
  to: formatTime(to.time),
});

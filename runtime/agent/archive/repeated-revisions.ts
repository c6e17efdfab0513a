/** Compares the revisions that several segments have. They differ only if two copies of a cluster wrote them. */
import { hash } from 'node:crypto';
import type { Segment } from '../../core/archive/layout.ts';
import type { RevisionRange } from '../../core/archive/windows.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { type ArchiveStore, isUnreadable } from './archive-store.ts';
import type { LogRecord, RevisionRecord } from './records.ts';

export class RepeatedRevisions {
  /** Only these are remembered, because a restore reads millions of revisions and few of them twice. */
  readonly #overlaps: RevisionRange[] = [];
  readonly #digests = new Map<number, string>();

  constructor(segments: readonly RevisionRange[]) {
    let covered = 0;
    for (const { after, last } of segments.toSorted((a, b) => a.after - b.after)) {
      const overlap = { after, last: Math.min(last, covered) };
      const previous = this.#overlaps.at(-1);
      if (previous !== undefined && after <= previous.last)
        this.#overlaps.splice(-1, 1, { after: previous.after, last: Math.max(previous.last, overlap.last) });
      else if (overlap.after < overlap.last) this.#overlaps.push(overlap);
      covered = Math.max(covered, last);
    }
  }

  /** Whether the record equals any earlier one of its revision. */
  agree({ revision, events }: RevisionRecord): boolean {
    if (!this.#overlaps.some(({ after, last }) => after < revision && revision <= last)) return true;
    const digest = hash('sha1', events, 'base64');
    const first = this.#digests.get(revision) ?? digest;
    this.#digests.set(revision, first);
    return first === digest;
  }
}

/** The first revision at which a pack differs from segments that it replaces. Those that cannot be read are skipped. */
export const findDifference = async (
  archive: ArchiveStore,
  pack: Segment,
  replaced: readonly Segment[],
): Promise<number | undefined> => {
  const segments = [pack, ...replaced.filter(({ after, last }) => after < last)];
  const repeated = new RepeatedRevisions(segments);
  let first: number | undefined;
  const visit = (record: LogRecord): void => {
    if (record.type === 'revision' && !repeated.agree(record))
      first = Math.min(first ?? record.revision, record.revision);
  };
  for (const segment of segments.length === 1 ? [] : segments) {
    await archive.scan([segment], visit).catch((error: unknown) => {
      if (!isUnreadable(error)) throw error;
    });
  }
  return first;
};

export const mixedLog = ({ uri }: ArchiveStore, revision: number): Unrestorable =>
  new Unrestorable(
    'ArchiveDamaged',
    `${uri} has two different versions of revision ${revision}, so two copies of the cluster have written to it: restore an earlier revision or a snapshot`,
  );

/**
 * Finds members that lack writes. Their hashes match up to their own revision, so they would pass for lagging. See
 * docs/design/repair.md#missing-writes.
 */
import type { HashVerdict } from '../cluster/observed.ts';

/** Revisions by member. */
export type Revisions = ReadonlyMap<string, bigint>;

/**
 * The members that were further before than this one is afterwards. That is no lag, provided that the later revision
 * was read linearizably. Nothing is concluded about a member that has none.
 */
export const membersAhead = (name: string, earlier: Revisions, later: Revisions): readonly string[] => {
  const own = later.get(name);
  return own === undefined ? [] : [...earlier].flatMap(([other, its]) => (other !== name && its > own ? [other] : []));
};

/** Evaluates two readings of all voters. Returns undefined if they leave the decision to the hashes. */
export const evaluateRevisions = (earlier: Revisions, later: Revisions): HashVerdict | undefined => {
  const compared = [...later.keys()].toSorted();
  const behind = compared.filter((name) => membersAhead(name, earlier, later).length > 0);
  const [first] = behind;
  if (first === undefined) return undefined;
  // Whichever members remain have reached the lowest revision, so their next agreement clears the record.
  const revision = [...later.values()].toSorted((a, b) => Number(a - b))[0] ?? 0n;
  // A member that is ahead of several others has either applied a write twice or holds its only copy.
  if (behind.length > 1 || compared.length < 3) return { revision, compared, differing: compared, noMajority: true };
  // Concurrent writes can hide that a second member is just as far behind.
  if (membersAhead(first, earlier, later).length < compared.length - 1) return undefined;
  return { revision, compared, differing: behind, noMajority: false };
};

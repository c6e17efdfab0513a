/** Orders the pending work for one cluster's users, so that no tenant's backlog delays the others. */

export type PendingWork = {
  readonly namespace: string;
  /** The account is to be removed. */
  readonly removes: boolean;
  /** When the work was first noticed. */
  readonly since: number;
};

/**
 * Chooses the next change. Namespaces take turns, starting with the one that has had the fewest. Removals come next,
 * and then the newest change, because someone is probably waiting for it, whereas the others are late already.
 */
export const nextChange = <T extends PendingWork>(
  pending: Iterable<T>,
  turns: ReadonlyMap<string, number>,
): T | undefined => {
  const compare = (a: T, b: T): number =>
    (turns.get(a.namespace) ?? 0) - (turns.get(b.namespace) ?? 0) ||
    Number(b.removes) - Number(a.removes) ||
    b.since - a.since;
  let best: T | undefined;
  for (const item of pending) if (best === undefined || compare(item, best) < 0) best = item;
  return best;
};

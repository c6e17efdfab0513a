/** Limits concurrent comparisons so that slow members in one namespace cannot keep other namespaces waiting. */

type Limits = {
  readonly total: number;
  readonly perNamespace: number;
  /** After a round, its namespace waits for this multiple of the round's duration. */
  readonly pauseFactor: number;
};

/** Returns the release function, or undefined if the round has to wait. */
type AcquirePermit = (namespace: string) => (() => void) | undefined;

export const createHashPermits = (
  elapsed: () => number,
  { total, perNamespace, pauseFactor }: Limits,
): AcquirePermit => {
  const holders: string[] = [];
  const pausedUntil = new Map<string, number>();
  return (namespace) => {
    const since = elapsed();
    for (const [paused, until] of pausedUntil) if (until <= since) pausedUntil.delete(paused);
    const held = holders.filter((holder) => holder === namespace).length;
    if (holders.length >= total || held >= perNamespace || pausedUntil.has(namespace)) return undefined;
    holders.push(namespace);
    return () => {
      holders.splice(holders.indexOf(namespace), 1);
      pausedUntil.set(namespace, elapsed() + (elapsed() - since) * pauseFactor);
    };
  };
};

/**
 * Remembers which unavailable nodes drop all packets, so that the loss of a zone costs one timeout for each node rather
 * than for each cluster. Being NotReady does not show that, because it may be only the kubelet that has failed.
 */

/** After this long, a member on the node gets its full deadline again. */
const SILENT_MS = 15_000;
/** Longer than the longest interval between two polls, so a member that keeps responding keeps its full deadline. */
const ALIVE_MS = 300_000;

export type SilentNodes = {
  isSilent(node: string, now: number): boolean;
  /** Records what a member on an unavailable node did. A timeout counts only if it had its full deadline. */
  record(node: string, outcome: 'responded' | 'timedOut', now: number): void;
};

export const createSilentNodes = (): SilentNodes => {
  const nodes = new Map<string, { readonly isSilent: boolean; readonly until: number }>();
  return {
    isSilent: (node, now) => {
      const known = nodes.get(node);
      return known?.isSilent === true && now < known.until;
    },
    record: (node, outcome, now) => {
      for (const [name, { until }] of nodes) if (until <= now) nodes.delete(name);
      if (outcome === 'responded') nodes.set(node, { isSilent: false, until: now + ALIVE_MS });
      else if (!nodes.has(node)) nodes.set(node, { isSilent: true, until: now + SILENT_MS });
    },
  };
};

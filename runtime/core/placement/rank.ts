/** Ranks members for removal by how well the others are spread over nodes and zones. */
import type { ClusterState, Slot } from '../cluster/state.ts';
import { countIn, faultTolerance, type Location, locate } from './domains.ts';

/** Larger than the number of pairs of members, so that a criterion only breaks the ties of the one before it. */
const WEIGHT = 1000;

/** In order of importance: a critical node, a critical zone, a shared node and a shared zone. */
const costOfKeeping = (kept: readonly Location[], { node, zone }: Location, limit: number): number => {
  const shared = [countIn(kept, 'node', node), countIn(kept, 'zone', zone)];
  return [...shared.map((count) => Number(count >= limit)), ...shared].reduce((cost, part) => cost * WEIGHT + part);
};

/**
 * The cost of the best `finalSize` members that can remain without this one, so the lowest rank is the best to remove.
 * Choosing them greedily is optimal, because nodes nest in zones and each further member of a domain costs more.
 */
export function placementRank(s: ClusterState, slot: Slot, finalSize: number): number {
  const candidates = s.occupied.filter(({ member }) => member.name !== slot.member.name).map(locate);
  const limit = Math.max(1, faultTolerance(finalSize));
  const kept: Location[] = [];
  let total = 0;
  while (kept.length < finalSize && candidates.length > 0) {
    const costs = candidates.map((candidate) => costOfKeeping(kept, candidate, limit));
    const lowest = Math.min(...costs);
    kept.push(...candidates.splice(costs.indexOf(lowest), 1));
    total += lowest;
  }
  return total;
}

/** Counts voters by failure domain, which is a node or a zone. */
import { ZONE_LABEL } from '../../../api/names.ts';
import type { Place } from '../cluster/observed.ts';
import { type ClusterState, majority, type Slot } from '../cluster/state.ts';

export type Level = 'node' | 'zone';

export const TOPOLOGY_KEYS = { node: 'kubernetes.io/hostname', zone: ZONE_LABEL } as const;

/** Where a member runs. Both parts are unknown while it has no scheduled Pod. */
export type Location = { readonly [L in Level]?: string | undefined };

export const locate = ({ pod }: Slot): Location => ({ node: pod?.node, zone: pod?.zone });

export const listVoters = (s: ClusterState): readonly Slot[] =>
  s.occupied.filter(({ entry }) => entry.known && entry.value?.isLearner === false);

/** How many voters a cluster of this size can lose. */
export const faultTolerance = (size: number): number => size - majority(size);

/** An unknown domain is shared with no other member. */
export const countIn = (voters: readonly Location[], level: Level, domain: string | undefined): number =>
  domain === undefined ? 0 : voters.filter((voter) => voter[level] === domain).length;

export const listDomains = (locations: readonly Location[], level: Level): readonly string[] =>
  [...new Set(locations.flatMap((location) => location[level] ?? []))].toSorted();

/** The domains whose loss would cost the quorum. */
export const criticalDomains = (voters: readonly Location[], level: Level): readonly string[] =>
  listDomains(voters, level).filter((domain) => countIn(voters, level, domain) > faultTolerance(voters.length));

/** Whether moving voters to these places can leave no critical domain. Three voters need three domains, for example. */
export const canSpread = (voters: readonly Location[], level: Level, places: readonly Place[]): boolean => {
  const limit = faultTolerance(voters.length);
  const open = new Set(listDomains(places, level));
  const capacity = (domain: string): number =>
    open.has(domain) ? limit : Math.min(limit, countIn(voters, level, domain));
  return listDomains([...voters, ...places], level).reduce((sum, domain) => sum + capacity(domain), 0) >= voters.length;
};

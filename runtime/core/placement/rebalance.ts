/** Decides which member to move off a node or zone that holds too many voters, and where its successor may run. */

import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import type { Place } from '../cluster/observed.ts';
import { type ClusterState, isLeader, type Slot } from '../cluster/state.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';
import {
  canSpread,
  countIn,
  criticalDomains,
  faultTolerance,
  type Level,
  listDomains,
  listVoters,
  locate,
  TOPOLOGY_KEYS,
} from './domains.ts';
import { placementRank } from './rank.ts';

/**
 * The nodes (by name) and zones (by {@link TOPOLOGY_KEYS}) that a successor must avoid. Exclusions stay short with any
 * number of nodes, and leave the scheduler and node autoscalers every other choice.
 */
export type BetterPlaces = { readonly avoidNodes: readonly string[]; readonly avoidZones: readonly string[] };

/** Whether required anti-affinity allows only one member in each domain. */
const isExclusive = ({ member }: Slot, level: Level): boolean => {
  const { metadata, spec } = member.spec.template;
  return (spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []).some(
    ({ topologyKey, labelSelector }) =>
      topologyKey === TOPOLOGY_KEYS[level] &&
      labelSelector !== undefined &&
      matchesSelector({ ...metadata.labels, [LABELS.role]: ROLE_VOTER }, labelSelector),
  );
};

const availablePlaces = (s: ClusterState): readonly Place[] =>
  (s.observed.places ?? []).filter(({ available }) => available);

/**
 * The restriction that keeps the successor of `leaving` from making a node or zone critical. It allows the present node
 * of `leaving` if that is a good place. Undefined if nothing needs to be avoided, or if no available node would remain.
 */
export function betterPlaces(s: ClusterState, leaving: Slot): BetterPlaces | undefined {
  const staying = listVoters(s)
    .filter(({ member }) => member.name !== leaving.member.name)
    .map(locate);
  const voters = [...staying, locate(leaving)];
  const places = availablePlaces(s);
  const full = (level: Level): readonly string[] => {
    const limit = isExclusive(leaving, level) ? 1 : faultTolerance(voters.length);
    return listDomains(staying, level).filter((domain) => countIn(staying, level, domain) >= limit);
  };
  const avoidNodes = full('node');
  const free = places.filter(({ node }) => !avoidNodes.includes(node));
  const fullZones = canSpread(voters, 'zone', places) ? full('zone') : [];
  const avoidZones = free.some(({ zone }) => zone !== undefined && !fullZones.includes(zone)) ? fullZones : [];
  return free.length === 0 || avoidNodes.length + avoidZones.length === 0 ? undefined : { avoidNodes, avoidZones };
}

/**
 * A member on a critical node, or else in a critical zone, if there are enough available nodes to leave none critical.
 * A move within {@link betterPlaces} never makes a node critical, so moves cannot undo each other. The caller checks
 * `spec.rebalance` and the health of the cluster.
 */
export function memberToRebalance(s: ClusterState): { readonly slot: Slot; readonly why: string } | undefined {
  const slots = listVoters(s);
  const voters = slots.map(locate);
  if (hasOldMembers(s) || voters.some(({ node }) => node === undefined)) return undefined;
  const rank = (slot: Slot): number => placementRank(s, slot, slots.length - 1);
  for (const level of ['node', 'zone'] as const) {
    const [domain] = criticalDomains(voters, level);
    if (domain === undefined || !canSpread(voters, level, availablePlaces(s))) continue;
    const slot = slots
      .filter((slot) => locate(slot)[level] === domain)
      .toSorted(
        (a, b) =>
          rank(a) - rank(b) || Number(isLeader(s, a)) - Number(isLeader(s, b)) || b.member.ordinal - a.member.ordinal,
      )
      .find((slot) => betterPlaces(s, slot)?.[level === 'node' ? 'avoidNodes' : 'avoidZones'].includes(domain));
    if (slot !== undefined) {
      return { slot, why: `${level} ${domain} holds ${countIn(voters, level, domain)} of ${voters.length} voters` };
    }
  }
  return undefined;
}

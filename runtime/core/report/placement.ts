/** Builds the PlacementHealthy condition. */
import type { Reason } from '../../../api/reasons.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { type ClusterState, isSuspended, type Slot } from '../cluster/state.ts';
import { canSpread, criticalDomains, faultTolerance, type Level, listVoters, locate } from '../placement/domains.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';
import type { StatusInput } from './status-input.ts';

const lastValue = ({ quorum }: ClusterState): ConditionValue | undefined => {
  const isPlacement = ({ type }: { readonly type: string }): boolean => type === 'PlacementHealthy';
  const condition = quorum?.status.conditions?.find(isPlacement);
  if (condition === undefined) return undefined;
  const { status, reason, message = '' } = condition;
  const members = quorum?.status.conditionDetails?.find(isPlacement)?.members;
  return { status, reason: reason as Reason, message, ...(members && { details: { members } }) };
};

/** Why the operator has not removed the risk, if it has tried. */
const describeRebalancing = ({ quorum }: ClusterState): string => {
  const { surge, rebalancing } = quorum?.status ?? {};
  if (surge?.purpose === 'Rebalance' && surge.noRoom !== undefined)
    return `; there is no room to move a member: ${surge.noRoom}`;
  return rebalancing !== undefined && rebalancing.attempts >= (quorum?.spec.replicas ?? 0)
    ? `; ${rebalancing.attempts} attempts to move a member have not changed that`
    : '';
};

const atRisk = (s: ClusterState, voters: readonly Slot[], level: Level, domain: string): ConditionValue => {
  const members = voters.filter((slot) => locate(slot)[level] === domain).map(({ member }) => member.name);
  return {
    status: 'False',
    reason: level === 'node' ? 'QuorumOnOneNode' : 'QuorumInOneZone',
    message: `${level} ${domain} holds ${members.length} of ${voters.length} voters (${members.join(', ')}), so losing it would cost the quorum${describeRebalancing(s)}`,
    details: { members },
  };
};

const spread = (message: string): ConditionValue => ({ status: 'True', reason: 'MembersSpread', message });

const evaluate = (s: ClusterState, voters: readonly Slot[]): ConditionValue => {
  const locations = voters.map(locate);
  const [node] = criticalDomains(locations, 'node');
  if (node !== undefined) return atRisk(s, voters, 'node', node);
  const survives = 'the quorum survives the loss of any one node';
  const [zone] = criticalDomains(locations, 'zone');
  if (zone === undefined)
    return spread(locations.every((location) => location.zone !== undefined) ? `${survives} or zone` : survives);
  // Unavailable nodes count too, so that a drain or reboot in another zone does not change the condition.
  return canSpread(locations, 'zone', s.observed.places ?? [])
    ? atRisk(s, voters, 'zone', zone)
    : spread(`${survives}, but not of zone ${zone}; there are too few zones to avoid that`);
};

/**
 * Absent if no placement could tolerate a failure, and while old members vote, whose nodes are not observed. It keeps
 * its value during restarts and membership changes, and is updated in the write that reports their end.
 */
export function placementCondition({ s, phase, replicas, problems }: StatusInput): ConditionValue | undefined {
  const size = isSuspended(s) ? s.occupied.length : replicas;
  if (faultTolerance(size) < 1 || phase === 'Paused' || hasOldMembers(s) || s.observed.places === undefined)
    return undefined;
  const voters = listVoters(s);
  const isChanging = s.quorum?.status.operation !== undefined || voters.length !== size;
  if (isChanging || (problems.length === 0 && voters.some(({ serving }) => !serving))) return lastValue(s);
  const unplaced = voters.find(({ pod }) => pod?.node === undefined || pod.host?.is === 'gone');
  return unplaced === undefined
    ? evaluate(s, voters)
    : { status: 'Unknown', reason: 'PlacementUnknown', message: `the node of ${unplaced.member.name} is not known` };
}

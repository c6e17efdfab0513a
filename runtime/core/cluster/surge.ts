/**
 * Queries about a surge, during which the cluster has one member more than `replicas`. That member, the stand-in, keeps
 * up the number of voters while others are replaced. See docs/design/rollouts.md#replacing-a-serving-member.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { failureOf } from '../rollout/state/rollout.ts';
import type { ClusterState, Slot } from './state.ts';

export type Surge = NonNullable<EtcdQuorumStatus['surge']>;

/** The status fields that a step writes for a surge. A field that is present but undefined is removed. */
export type SurgeRecords = { readonly [Field in 'surge' | 'rebalancing']?: EtcdQuorumStatus[Field] | undefined };

/** The surge, unless it found no room, the cluster is paused, or a recovery or restore has replaced the cluster. */
export const activeSurge = ({ quorum, clusterID }: ClusterState): Surge | undefined => {
  const surge = quorum?.status.surge;
  return surge?.noRoom === undefined && surge?.clusterID === clusterID && quorum?.spec.replicas !== 0
    ? surge
    : undefined;
};

/** The number of members that the cluster should have beyond `replicas`. */
export const surgeSize = (s: ClusterState): number => (activeSurge(s) === undefined ? 0 : 1);

export const findStandIn = (s: ClusterState): Slot | undefined =>
  s.occupied.find(({ member }) => member.name === activeSurge(s)?.standIn);

/** The cluster as it will be once the stand-in has left. */
export const withoutStandIn = (s: ClusterState): ClusterState => {
  const standIn = findStandIn(s);
  return { ...s, occupied: s.occupied.filter((slot) => slot !== standIn) };
};

/** Whether some node could take a member with the settings in the spec, if it were empty. */
export const hasNodeForMember = ({ observed }: ClusterState): boolean =>
  observed.places?.some(({ available }) => available) !== false;

/** Whether a member is removed before its successor joins if there is no room for a stand-in. */
export const mayRemoveFirst = (s: ClusterState, { purpose }: Pick<Surge, 'purpose'>): boolean =>
  (purpose === 'Deletion' || (purpose === 'Rollout' && (hasNodeForMember(s) || failureOf(s.rollout) !== undefined))) &&
  (s.quorum?.spec.replicas ?? 0) > 1 &&
  // The new storage class may be what the stand-in failed on, in which case the successor would fail too.
  s.quorum?.spec.replaceVolumes !== true;

export const withNoRoom = (s: ClusterState, { standIn: _, ...surge }: Surge, noRoom: string): Surge => ({
  ...surge,
  since: new Date(s.observed.now).toISOString(),
  noRoom,
});

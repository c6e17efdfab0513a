/** What must hold before a deleted cluster comes back, or before its volumes are deleted. */
import type { ObservedRetained } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { ObjectName } from '../cluster/steps.ts';
import { allPods, forSteps, type Invariant, stillExist } from './invariant.ts';

const retained = ({ observed }: ClusterState): readonly ObservedRetained[] =>
  observed.retained?.known === true ? observed.retained.value : [];

const notRetained = (s: ClusterState, volumes: readonly ObjectName[]): string | undefined => {
  const other = volumes.find(({ uid }) => !retained(s).some((one) => one.uid === uid));
  return other === undefined ? undefined : `${other.name} is no volume of a deleted cluster`;
};

/** A new cluster on volumes would keep the deleted one from coming back. */
const couldReturn = (s: ClusterState): string | undefined => {
  if (s.quorum?.spec.medium === 'Memory') return undefined;
  if (s.observed.retained?.known === false) return 'the volumes of a deleted cluster cannot be read';
  const one = retained(s).find(({ of, deleting }) => of !== undefined && !deleting);
  return one === undefined ? undefined : `${one.name} has data of a deleted cluster`;
};

/** The present cluster has lost its quorum, and a volume of one of its members is among those that wait. */
const isWithoutData = (s: ClusterState): boolean =>
  s.quorum !== undefined &&
  !s.observed.membership.known &&
  retained(s).some(
    ({ of, member }) =>
      of?.clusterID === s.clusterID &&
      !s.slots.some((slot) => slot.member.name === member && slot.volume !== undefined),
  );

export const returnedWhole: Invariant = {
  name: 'the volumes of a deleted cluster are given back to its own members, and deleted only if no EtcdCluster can continue on them',
  broken: forSteps({
    RecordAttempt: couldReturn,
    BeginRestore: couldReturn,
    BeginReturn: (s, { clusterID }) => {
      if (s.clusterID !== undefined && (s.clusterID !== clusterID || s.observed.membership.known)) {
        return `a cluster exists with cluster ID ${s.clusterID}`;
      }
      // Some volumes may be back already, if the record of their return was lost.
      if (s.clusterID !== undefined) return undefined;
      return stillExist([...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)]);
    },
    TakeBack: (s, { volumes }) => {
      const other = retained(s).find(
        ({ uid, of }) => volumes.some((volume) => volume.uid === uid) && of?.clusterID !== s.quorum?.status.clusterID,
      );
      return notRetained(s, volumes) ?? (other === undefined ? undefined : `${other.name} is of another cluster`);
    },
    DeleteExpired: (s, { volumes }) => {
      const { etcdCluster, now } = s.observed;
      const early = retained(s).find(
        ({ uid, until }) => volumes.some((volume) => volume.uid === uid) && (until === undefined || until > now),
      );
      if (early !== undefined) return `${early.name} has to stay`;
      const isOther = s.clusterID !== undefined && s.quorum?.status.returning === undefined && !isWithoutData(s);
      const isGone = etcdCluster.known && !etcdCluster.value.exists;
      return notRetained(s, volumes) ?? (isOther || isGone ? undefined : 'an EtcdCluster may continue on them');
    },
  }),
};

/** Invariants for resuming a deleted cluster from its retained volumes, and for deleting them. */
import type { RetainedVolume } from '../../../api/retained-volume.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { ObjectName } from '../cluster/steps.ts';
import { allPods, forSteps, type Invariant, stillExist } from './invariant.ts';

const retained = ({ observed }: ClusterState): readonly RetainedVolume[] =>
  observed.retained?.known === true ? observed.retained.value : [];

const notRetained = (s: ClusterState, volumes: readonly ObjectName[]): string | undefined => {
  const other = volumes.find(({ uid }) => !retained(s).some((volume) => volume.uid === uid));
  return other === undefined ? undefined : `${other.name} is not a retained volume`;
};

/** Bootstrapping a new persistent cluster would prevent the deleted one from resuming. */
const checkNothingToResume = (s: ClusterState): string | undefined => {
  if (s.quorum?.spec.medium === 'Memory') return undefined;
  if (s.observed.retained?.known === false) return 'the volumes of a deleted cluster cannot be read';
  const one = retained(s).find(({ of, deleting }) => of !== undefined && !deleting);
  return one === undefined ? undefined : `${one.name} has data of a deleted cluster`;
};

/** Whether the current cluster has no quorum and the volume of one of its members is still among the retained ones. */
const isWithoutData = (s: ClusterState): boolean =>
  s.quorum !== undefined &&
  !s.observed.membership.known &&
  retained(s).some(
    ({ of, member }) =>
      of?.clusterID === s.clusterID &&
      !s.slots.some((slot) => slot.member.name === member && slot.volume !== undefined),
  );

export const retainedVolumesKept: Invariant = {
  name: 'retained volumes are reassigned only to their own members, and deleted only if no EtcdCluster can resume from them',
  check: forSteps({
    RecordAttempt: checkNothingToResume,
    BeginRestore: checkNothingToResume,
    BeginReturn: (s, { clusterID }) => {
      if (s.clusterID !== undefined && (s.clusterID !== clusterID || s.observed.membership.known)) {
        return `a cluster exists with cluster ID ${s.clusterID}`;
      }
      // Some volumes may already be reassigned if `status.returning` was lost.
      if (s.clusterID !== undefined) return undefined;
      return stillExist([...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)]);
    },
    TakeBack: (s, { volumes }) => {
      const other = retained(s).find(
        ({ uid, of }) => volumes.some((volume) => volume.uid === uid) && of?.clusterID !== s.quorum?.status.clusterID,
      );
      return notRetained(s, volumes) ?? (other === undefined ? undefined : `${other.name} belongs to another cluster`);
    },
    DeleteExpired: (s, { volumes }) => {
      const { etcdCluster, now } = s.observed;
      const early = retained(s).find(
        ({ uid, until }) => volumes.some((volume) => volume.uid === uid) && (until === undefined || until > now),
      );
      if (early !== undefined) return `${early.name} has not expired`;
      const isOther = s.clusterID !== undefined && s.quorum?.status.returning === undefined && !isWithoutData(s);
      const isGone = etcdCluster.known && !etcdCluster.value.exists;
      return notRetained(s, volumes) ?? (isOther || isGone ? undefined : 'an EtcdCluster may resume from them');
    },
  }),
};

import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { firstSnapshotName } from '../../core/members/first-snapshot.ts';
import type { ClusterName, ControllerContext } from '../context.ts';

export const observedFirstSnapshot = (
  { caches }: ControllerContext,
  { namespace, name }: ClusterName,
  quorum: ObservedQuorum | undefined,
): Pick<Observed, 'firstSnapshot'> => {
  if (quorum?.status.takingOver === undefined) return {};
  const snapshot = caches.snapshots.get(namespace, firstSnapshotName(name, quorum));
  return snapshot === undefined ? {} : { firstSnapshot: snapshot.status ?? {} };
};

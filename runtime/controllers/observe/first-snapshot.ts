import type { Observed, SeenQuorum } from '../../core/cluster/observed.ts';
import { firstSnapshotName } from '../../core/members/first-snapshot.ts';
import type { ClusterName, World } from '../context.ts';

export const seenFirstSnapshot = (
  { caches }: World,
  { namespace, name }: ClusterName,
  quorum: SeenQuorum | undefined,
): Pick<Observed, 'firstSnapshot'> => {
  if (quorum?.status.takingOver === undefined) return {};
  const snapshot = caches.snapshots.get(namespace, firstSnapshotName(name, quorum));
  return snapshot === undefined ? {} : { firstSnapshot: snapshot.status ?? {} };
};

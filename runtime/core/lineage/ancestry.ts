/** Derives from an EtcdQuorum's status where the cluster's data comes from. */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Ancestry } from '../store/archive.ts';

export const ancestryOf = (status: EtcdQuorumStatus = {}): Ancestry => {
  const { backupSearch, restored, pastRestores = [], recovered = [], corruptMembers } = status;
  const replaced = [
    ...pastRestores.flatMap(({ outcome, lostClusterID, verified }) =>
      outcome === 'Complete' ? [lostClusterID, verified?.clusterID] : [],
    ),
    ...recovered.map(({ lostClusterID }) => lostClusterID),
  ].filter((id) => id !== undefined);
  const parents = [
    ...(backupSearch?.reason === undefined ? (backupSearch?.parents ?? []) : []),
    ...[...new Set(replaced)].map((clusterID) => ({ clusterID })),
  ];
  return omitUndefined({
    parents: parents.length === 0 ? undefined : parents,
    source: backupSearch?.source === undefined ? restored?.uri : undefined,
    corruptMembers,
  });
};

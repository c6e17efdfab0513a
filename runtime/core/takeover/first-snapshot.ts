/** Takes a snapshot of the old cluster of a takeover before the first new member joins. */

import { addressURL, MAX_SNAPSHOT_NAME_LENGTH, PORTS, withNameSuffix } from '../../../api/names.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { hasOldMembers, healthyOldMember, isAdopted, listedOldMembers } from './state/old-members.ts';

/** The name includes the UID, so that the snapshot of an earlier EtcdCluster with the same name is not reused. */
export const firstSnapshotName = (cluster: string, { uid }: ObservedQuorum): string =>
  withNameSuffix(cluster, `-takeover-${uid.slice(0, 8)}`, MAX_SNAPSHOT_NAME_LENGTH);

export const snapshotSources = (s: ClusterState): { member: string; url: string }[] =>
  listedOldMembers(s)
    .flatMap(({ id }) => healthyOldMember(s, id) ?? [])
    .map(({ name: member, ip, tlsName }) => ({
      member,
      url: addressURL(tlsName === undefined ? 'http' : 'https', tlsName ?? ip, PORTS.client),
    }));

export const waitForFirstSnapshot = (s: ClusterState): Step | undefined => {
  if (s.quorum?.spec.takeover?.snapshotFirst !== true || !hasOldMembers(s) || s.occupied.length > 0) return undefined;
  const { statefulSet, awaitsSnapshot } = s.quorum.status.takingOver ?? {};
  // Adopted members may be repaired long after that EtcdSnapshot was deleted, which must not depend on the store.
  if (statefulSet !== undefined && awaitsSnapshot !== true) return undefined;
  const { cluster, firstSnapshot } = s.observed;
  const name = firstSnapshotName(cluster, s.quorum);
  if (firstSnapshot === undefined) return { do: 'SnapshotOldMembers', name, sources: snapshotSources(s) };
  const { phase, conditions = [] } = firstSnapshot;
  if (phase === 'Complete') return undefined;
  const next = isAdopted(s) ? 'the adoption is complete' : 'new members join';
  if (phase !== 'Failed') return wait('TakingOver', `${next} once EtcdSnapshot ${name} is stored`, RETRY_MS);
  const why = conditions.find(({ type }) => type === 'Ready')?.message ?? 'its status reports no cause';
  return {
    do: 'AskHuman',
    reason: 'TakeoverBlocked',
    message: `the snapshot before the takeover failed: ${why}. To retry, delete EtcdSnapshot ${name}. To continue without one, remove spec.backup`,
  };
};

/** Invariants for taking over an existing cluster. */

import type { ClusterState } from '../cluster/state.ts';
import { findUnknownMembers } from '../cluster/unknown-members.ts';
import { isHealthy, listedOldMembers, mayOldMembersRun, oldMemberPod } from '../takeover/state/old-members.ts';
import { allPods, forSteps, type Invariant, MEMBER_LIST_UNKNOWN, stillExist } from './invariant.ts';

const consentTo = ({ quorum }: ClusterState): string | undefined => quorum?.spec.takeover?.clusterID;

export const takenOverWithConsent: Invariant = {
  name: 'new members join only the cluster that the user confirmed, and healthy old members are removed only while the new ones are serving',
  check: forSteps({
    BeginTakeover: (s, { clusterID }) => {
      if (consentTo(s) !== clusterID) return `the spec does not confirm the takeover of ${clusterID}`;
      if (s.clusterID !== undefined && s.clusterID !== clusterID)
        return `a cluster exists with cluster ID ${s.clusterID}`;
      // The record was lost, and new members have already joined that cluster.
      if (s.clusterID === clusterID || s.occupied.some(({ entry }) => entry.known && entry.value !== undefined))
        return undefined;
      return stillExist([...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)]);
    },
    BeginRecovery: (s) =>
      mayOldMembersRun(s) ? 'old members may keep running alongside the recovered cluster' : undefined,
    ScaleDownStatefulSet: (s, { pods }) => {
      if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
      if (findUnknownMembers(s).length > 0) return 'etcd lists a member that may run in one of its other Pods';
      const listed = listedOldMembers(s).find(({ id, name }) =>
        pods.some((pod) => pod.name === (oldMemberPod(s, id) ?? name)),
      );
      return listed === undefined ? undefined : `etcd still lists ${listed.name}`;
    },
    RemoveMember: (s, { target }) => {
      if (s.quorum?.status.operation?.kind !== 'RemoveOldMember') return undefined;
      if (consentTo(s) !== s.clusterID) return `the spec does not confirm the takeover of ${s.clusterID}`;
      if (s.quorum.status.takingOver?.statefulSet !== undefined && !isHealthy(s, target)) return undefined;
      const wanted = s.quorum.spec.replicas;
      const serving = s.occupied.filter((slot) => slot.serving).length;
      return serving < wanted
        ? `${target} would be removed while only ${serving} of ${wanted} new members are serving`
        : undefined;
    },
  }),
};

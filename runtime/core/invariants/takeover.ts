/** What must hold before a cluster that ran before is changed. */
import { mayOldMembersRun } from '../cluster/old-members.ts';
import type { ClusterState } from '../cluster/state.ts';
import { allPods, forSteps, type Invariant, stillExist } from './invariant.ts';

const consentTo = ({ quorum }: ClusterState): string | undefined => quorum?.spec.takeover?.clusterID;

export const takenOverWithConsent: Invariant = {
  name: 'the runtime joins the cluster that a person has named, and its old members leave only while the new ones serve',
  broken: forSteps({
    BeginTakeover: (s, { clusterID }) => {
      if (consentTo(s) !== clusterID) return `the claim does not consent to take over ${clusterID}`;
      if (s.clusterID !== undefined && s.clusterID !== clusterID)
        return `a cluster exists with cluster ID ${s.clusterID}`;
      // The record was lost, and new members are in that cluster already.
      if (s.clusterID === clusterID || s.occupied.some(({ entry }) => entry.known && entry.value !== undefined))
        return undefined;
      return stillExist([...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)]);
    },
    BeginRecovery: (s) => (mayOldMembersRun(s) ? 'old members may run on beside the recovered cluster' : undefined),
    RemoveMember: (s, { target }) => {
      if (s.quorum?.status.operation?.kind !== 'RemoveOldMember') return undefined;
      if (consentTo(s) !== s.clusterID) return `the claim does not consent to take over ${s.clusterID}`;
      const wanted = s.quorum.spec.replicas;
      const serving = s.occupied.filter((slot) => slot.serving).length;
      return serving < wanted ? `${target} leaves, but only ${serving} of ${wanted} new members serve` : undefined;
    },
  }),
};

import type { ClusterState } from '../cluster/state.ts';

/** Whether members are being added to make up for ones that the cluster has lost, rather than to scale it up. */
export const isRegainingMembers = ({ quorum }: ClusterState): boolean =>
  (quorum?.status.pastChanges ?? [])
    .filter(({ kind, target, outcome }, at, all) => {
      // Emptying the slot of a learner that never joined loses no member.
      const before = all[at - 1];
      const neverJoined = before?.kind === 'AddMember' && before.outcome === 'abandoned' && before.target === target;
      return outcome !== 'abandoned' && !(kind === 'ReplaceMember' && neverJoined);
    })
    .reduce((lost, { kind }) => {
      if (kind === 'AddMember') return Math.max(0, lost - 1);
      if (kind === 'ReplaceMember' || kind === 'RemoveOrphan') return lost + 1;
      return kind === 'RecoverQuorum' || kind === 'RestoreInPlace' ? (quorum?.spec.replicas ?? 1) - 1 : 0;
    }, 0) > 0;

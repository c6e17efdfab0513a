/** Removes orphans: members that etcd lists, that this operator added, and that have no Kubernetes objects left. */

import type { EtcdMember } from '../../ports/etcd.ts';
import { missingMembers, waitForEtcdMembers } from '../bootstrap/foreign-members.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findUnknownMembers, listedIncarnation } from '../cluster/unknown-members.ts';
import { hasQuorumWithout } from '../pods/member-predicates.ts';
import { isTakeoverRolledBack } from '../takeover/state/old-members.ts';
import { endOperation } from './end-operation.ts';

type Verdict =
  | { readonly is: 'orphan'; readonly name: string }
  | { readonly is: 'unclear' }
  /**
   * It may be user-managed or still alive. `why` is absent if its name or URL shows that this operator did not add it.
   */
  | { readonly is: 'kept'; readonly why?: string };

/**
 * Decides whether a member may be removed. Its peer URL in the confirmed member list must belong to this cluster, and
 * it must have no Pod, volume or record in Kubernetes. A member with any other URL may have been added by a user who is
 * about to start it.
 */
const classifyUnknownMember = (s: ClusterState, unknownMember: EtcdMember): Verdict => {
  const own = listedIncarnation(s.observed, unknownMember);
  if (own === undefined) return { is: 'kept' };
  const found = s.observed.unknownMembers?.find(({ id }) => id === unknownMember.id);
  if (found?.traces.known !== true) return { is: 'unclear' };
  const [trace] = found.traces.value;
  if (trace !== undefined) return { is: 'kept', why: `${trace} exists` };
  if (found.answers) return { is: 'kept', why: 'it still responds' };
  if (!hasQuorumWithout(s, unknownMember.id)) return { is: 'kept', why: 'the others would lose quorum' };
  return { is: 'orphan', name: own.name };
};

/** Whether an unknown member may belong to a takeover whose record was lost. */
const mayBeOldMember = ({ quorum: { spec, status } }: Listed): boolean =>
  spec.takeover !== undefined && status.takingOver === undefined;

/** The message suffix that explains how to finish or cancel such a takeover. */
const takeoverAdvice = (s: Listed): string =>
  mayBeOldMember(s)
    ? `. If it belongs to the cluster that is being taken over, set spec.takeover.clusterID to "${s.clusterID}" instead`
    : '';

/**
 * Blocks other membership changes while etcd lists a member without an EtcdMember, which counts towards quorum if it is
 * a voter.
 */
export const unknownMembers: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    // Rolling back a takeover only removes members, and must not be blocked by one that another EtcdCluster added.
    if (isTakeoverRolledBack(s)) return undefined;
    if (s.slots.length === 0) return wait('Creating', 'waiting for Crossplane to create the EtcdMembers', RETRY_MS);
    if (missingMembers(s).length > 0) return waitForEtcdMembers(s);
    const found = findUnknownMembers(s).map((unknownMember) => ({
      unknownMember,
      verdict: classifyUnknownMember(s, unknownMember),
    }));
    for (const { unknownMember, verdict } of found) {
      if (verdict.is !== 'orphan') continue;
      return {
        do: 'BeginOperation',
        kind: 'RemoveOrphan',
        target: verdict.name,
        why: `etcd lists it as ${unknownMember.id}, but it has no EtcdMember, Pod or volume`,
        memberID: unknownMember.id,
      };
    }
    const [first] = found;
    if (first === undefined) return undefined;
    const { unknownMember: listedMember, verdict } = first;
    if (verdict.is === 'unclear') {
      return wait(
        'MemberListOrphan',
        `cannot determine whether member ${listedMember.id} still has a Pod or volume`,
        RETRY_MS,
      );
    }
    const label = listedMember.name || listedMember.peerURLs.join(', ');
    const why = verdict.is === 'kept' && verdict.why !== undefined ? `. It is not removed because ${verdict.why}` : '';
    return {
      do: 'AskHuman',
      reason: 'MemberListUnknownMember',
      message: `etcd lists member ${listedMember.id} (${label}), which has no EtcdMember${why}. No other member is added or replaced meanwhile. If this member is not needed, run "etcdctl member remove ${listedMember.id}" once the other members are healthy${takeoverAdvice(s)}`,
      ...(mayBeOldMember(s) ? {} : { details: { unknownMemberID: listedMember.id } }),
    };
  },
};

/** Continues the removal, repeating all checks before the call to etcd because the member may have started since. */
export const continueOrphanRemoval = (
  s: ClusterState,
  { target, memberID }: { readonly target: string; readonly memberID?: string },
): Step | undefined => {
  if (!s.observed.membership.known) return undefined;
  const entry = s.observed.membership.value.members.find(({ id }) => id === memberID);
  if (entry === undefined) return endOperation('RemoveOrphan', target, 'removed');
  const unknownMember = findUnknownMembers(s).find(({ id }) => id === entry.id);
  if (unknownMember === undefined) return endOperation('RemoveOrphan', target, 'abandoned');
  const verdict = classifyUnknownMember(s, unknownMember);
  if (verdict.is === 'unclear') {
    return wait('MemberListOrphan', `cannot determine whether ${target} still has a Pod or volume`, RETRY_MS);
  }
  return verdict.is === 'orphan'
    ? { do: 'RemoveMember', target, memberID: entry.id }
    : endOperation('RemoveOrphan', target, 'abandoned');
};

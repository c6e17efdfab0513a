/** Reports the state of the old members that run in the StatefulSet of a takeover. */
import type { ConditionDetails } from '../../../api/conditions.ts';
import { knownOr } from '../cluster/fact.ts';
import type { ClusterState } from '../cluster/state.ts';
import { selectorProblem } from './selector.ts';
import { isAdopted } from './state/old-members.ts';
import { isOutOfMemory, oldStatefulSet, type StatefulSetMember, statefulSetMembers } from './state/old-pods.ts';

const describeProblem = (s: ClusterState, member: StatefulSetMember): string | undefined => {
  const { name, pod, hasWrongData, isPartitioned } = member;
  if (hasWrongData) return "it runs without the cluster's data";
  if (pod === undefined) return 'its Pod is missing';
  if (pod.deleting) return 'its Pod is terminating';
  if (isOutOfMemory(member)) return 'it ran out of memory; raise spec.resources.limits.memory';
  if (!pod.ready) return 'its Pod is not ready';
  if (isPartitioned) return 'it has no leader';
  const endpoint = knownOr(s.observed.oldMembers, []).find((oldMember) => oldMember.name === name);
  if (endpoint === undefined) return 'it is not an endpoint of the Service in spec.takeover';
  return endpoint.etcd.known ? undefined : `it does not respond to the operator (${endpoint.etcd.why})`;
};

/** Undefined if all of them are healthy, apart from one that is being removed. */
export const oldMemberProblem = (
  s: ClusterState,
): { readonly reason: 'OldMemberDown'; readonly message: string; readonly details?: ConditionDetails } | undefined => {
  const unselected = selectorProblem(s);
  if (unselected !== undefined) return { reason: 'OldMemberDown', ...unselected };
  const problems = statefulSetMembers(s).flatMap((member) => {
    const problem = member.id === s.quorum?.status.operation?.target ? undefined : describeProblem(s, member);
    return problem === undefined ? [] : [`${member.name}: ${problem}`];
  });
  return problems.length === 0 ? undefined : { reason: 'OldMemberDown', message: problems.join('; ') };
};

/** The number of members that serve clients. Old members make up for new ones that do not serve yet. */
export const countServing = (s: ClusterState): number => {
  const own = s.occupied.filter(({ serving }) => serving).length;
  const old = statefulSetMembers(s).filter(({ serving }) => serving).length;
  return isAdopted(s) ? old : Math.max(own, Math.min(own + old, s.quorum?.spec.replicas ?? 0));
};

/** The controller does not scale it down again, because Helm or a GitOps tool would keep reverting that. */
export const scaledUpWarning = (s: ClusterState): string | undefined => {
  const [record, { oldReplicas }] = [oldStatefulSet(s), s.observed];
  return record === undefined || oldReplicas === undefined || oldReplicas <= record.replicas
    ? undefined
    : `StatefulSet ${record.name} was scaled back up to ${oldReplicas}, so its removed members may start a second cluster under the old names: stop whatever manages it, and scale it to ${record.replicas}`;
};

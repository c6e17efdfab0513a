/**
 * Detects that the Service in `spec.takeover` has stopped selecting the old members, as after the upgrade of a chart that
 * still declares it. They find each other by its DNS names, so only their open connections keep them together.
 */
import type { ConditionDetails } from '../../../api/conditions.ts';
import type { ClusterState } from '../cluster/state.ts';
import { oldService } from './state/old-members.ts';
import { oldStatefulSet, statefulSetMembers } from './state/old-pods.ts';

export const selectorProblem = (
  s: ClusterState,
): { readonly message: string; readonly details: ConditionDetails } | undefined => {
  const { oldMembers: endpoints, cluster } = s.observed;
  const statefulSet = oldStatefulSet(s)?.name;
  if (s.quorum === undefined || statefulSet === undefined || endpoints?.known !== true) return undefined;
  const pods = statefulSetMembers(s).flatMap(({ pod }) => (pod?.deleting === false && pod.ips.length > 0 ? [pod] : []));
  // A Pod that has just started becomes an endpoint a moment after it has an address.
  const isConclusive = pods.length > 1 || pods.some(({ ready }) => ready);
  if (!isConclusive || pods.some(({ name }) => endpoints.value.some((endpoint) => endpoint.name === name)))
    return undefined;
  const service = oldService(s.quorum, cluster);
  return {
    message: `Service ${service} is missing or no longer selects the Pods of StatefulSet ${statefulSet}, so they have lost their DNS names. Restart none of them, because it could not rejoin. Give the Service the StatefulSet's selector again`,
    details: { unselectedBy: { service, statefulSet } },
  };
};

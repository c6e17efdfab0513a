/** Queries about the Pods of the StatefulSet that a takeover has been given in `spec.takeover.statefulSet`. */
import { parseOrdinal, ROLE_VOTER } from '../../../../api/names.ts';
import { knownOr } from '../../cluster/fact.ts';
import type { ObservedOldPod } from '../../cluster/observed.ts';
import type { ClusterState } from '../../cluster/state.ts';
import type { TakeoverRecord } from './adopted-spec.ts';
import { healthyOldMember, oldMemberPod } from './old-members.ts';

export type StatefulSetMember = {
  readonly id: string;
  /** Name of its Pod. If the member has never responded, its name in etcd. */
  readonly name: string;
  readonly ordinal: number | undefined;
  readonly pod: ObservedOldPod | undefined;
  readonly healthy: boolean;
  /** Whether its Pod responds, but not with the cluster's data. */
  readonly hasWrongData: boolean;
  /** Whether it responds without a leader while the others have one. Its Pod may have no probe that shows this. */
  readonly isPartitioned: boolean;
  /** Whether the client Service routes to it and it is not known to be unusable. */
  readonly serving: boolean;
  readonly downSince: string | undefined;
};

export const oldStatefulSet = (s: ClusterState): TakeoverRecord['statefulSet'] =>
  s.quorum?.status.takingOver?.statefulSet;

/** The old members that have not left, by ordinal. Empty if the takeover has no StatefulSet. */
export const statefulSetMembers = (s: ClusterState): readonly StatefulSetMember[] => {
  const { statefulSet, oldMembers = [] } = s.quorum?.status.takingOver ?? {};
  if (statefulSet === undefined) return [];
  const { membership, oldPods, oldMembers: endpoints } = s.observed;
  return oldMembers
    .filter(({ id }) => !membership.known || membership.value.members.some((listed) => listed.id === id))
    .map(({ id, downSince, ...recorded }): StatefulSetMember => {
      const name = oldMemberPod(s, id) ?? recorded.pod ?? recorded.name;
      const pod = oldPods?.find((oldPod) => oldPod.name === name);
      const endpoint = knownOr(endpoints, []).find((endpoint) => endpoint.name === name);
      const hasWrongData =
        endpoint?.hasLostData === true ||
        (endpoint?.etcd.known === true && endpoint.etcd.value.clusterId !== s.clusterID);
      const isPartitioned =
        membership.known && endpoint?.etcd.known === true && endpoint.etcd.value.leaderId === undefined;
      const serving =
        pod?.ready === true && !pod.deleting && pod.role === ROLE_VOTER && !hasWrongData && !isPartitioned;
      const healthy = healthyOldMember(s, id) !== undefined;
      return {
        id,
        name,
        ordinal: parseOrdinal(statefulSet.name, name),
        pod,
        healthy,
        hasWrongData,
        isPartitioned,
        serving,
        downSince,
      };
    })
    .toSorted((a, b) => (a.ordinal ?? 0) - (b.ordinal ?? 0));
};

/** An unresponsive member whose Pod is ready is not down, because it may only be cut off from the controller. */
export const isDown = ({ healthy, pod, hasWrongData, isPartitioned }: StatefulSetMember): boolean =>
  hasWrongData || isPartitioned || (!healthy && (pod?.ready !== true || pod.deleting));

export const isOutOfMemory = ({ pod }: StatefulSetMember): boolean =>
  pod?.containers.some(({ ready, lastExit }) => !ready && lastExit?.reason === 'OOMKilled') === true;

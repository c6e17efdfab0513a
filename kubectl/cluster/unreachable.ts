/**
 * Finds members that may have data the operator is currently unaware of. A member on an overloaded node responds only
 * intermittently, so the operator may offer a snapshot that has less data.
 */
import { LABELS } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { RecoveryChoice } from './details.ts';
import { isRunning } from './etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

const NODE_LOST: Reason = 'NodeLost';
const NOT_ANSWERING: Reason = 'NotAnswering';

type MemberReason = { readonly member: string; readonly reason: string };

/**
 * Members whose etcd is running but has reported no revision. Members on lost nodes are excluded, because Kubernetes
 * still shows their Pods as running.
 */
export const unresponsiveMembers = ({ pods, quorum }: ObservedCluster, troubles: readonly MemberReason[]): string[] => {
  const onLostNodes = troubles.filter(({ reason }) => reason === NODE_LOST).map(({ member }) => member);
  const responding = (ifKnown(quorum)?.status?.survivors ?? []).map(({ member }) => member);
  // A user who cannot list Pods, such as a tenant, needs the warning too.
  const running = pods.known
    ? pods.value.filter(isRunning).flatMap(({ metadata }) => metadata?.labels?.[LABELS.member] ?? [])
    : troubles.filter(({ reason }) => reason === NOT_ANSWERING).map(({ member }) => member);
  return running.filter((member) => !responding.includes(member) && !onLostNodes.includes(member));
};

/** Members to wait for before confirming a recovery from a snapshot. Empty if a survivor is offered. */
export const membersToWaitFor = (
  observed: ObservedCluster,
  troubles: readonly MemberReason[],
  [best]: readonly RecoveryChoice[],
): readonly string[] =>
  best !== undefined && best.survivor === undefined ? unresponsiveMembers(observed, troubles) : [];

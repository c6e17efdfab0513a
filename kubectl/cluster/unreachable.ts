/**
 * Finds members that may have data of which the operator does not know now. On a busy node, a member answers only now and then. The
 * operator then sometimes offers a snapshot that has less data.
 */
import { LABELS } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Consent } from './details.ts';
import { isRunning } from './etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

const NODE_LOST: Reason = 'NodeLost';

type Troubled = { readonly member: string; readonly reason: string };

/** Members whose etcd runs, but from which the operator has no revision. Kubernetes also calls the Pods of a lost node running. */
export const silentMembers = ({ pods, quorum }: ObservedCluster, troubles: readonly Troubled[]): string[] => {
  const away = troubles.filter(({ reason }) => reason === NODE_LOST).map(({ member }) => member);
  const heard = (ifKnown(quorum)?.status?.survivors ?? []).map(({ member }) => member);
  return (ifKnown(pods) ?? [])
    .filter(isRunning)
    .flatMap(({ metadata }) => metadata?.labels?.[LABELS.member] ?? [])
    .filter((member) => !heard.includes(member) && !away.includes(member));
};

/** Members to wait for before a person consents to go back to a snapshot. None if the cluster can continue with a member. */
export const unheardMembers = (
  observed: ObservedCluster,
  troubles: readonly Troubled[],
  [best]: readonly Consent[],
): readonly string[] => (best !== undefined && best.survivor === undefined ? silentMembers(observed, troubles) : []);

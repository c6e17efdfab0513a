/** Decides from the EtcdQuorum whether a cluster's users can be managed, and describes why not. */
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { NamespacedName } from '../../../api/users.ts';
import type { ConditionStatus, ConditionValue } from '../cluster/conditions.ts';

export type Unavailable = { readonly ready: ConditionValue; readonly isTransient: boolean };

/** The message has no details of the failure, because each change of it would rewrite the status of every user. */
const unavailable = (
  { namespace, name }: NamespacedName,
  reason: Reason,
  what: string,
  isTransient: boolean,
  status: ConditionStatus = 'False',
): Unavailable => ({
  ready: { status, reason, message: `spec.clusterRef names EtcdCluster ${namespace}/${name}, ${what}` },
  isTransient,
});

/** Why no request should be sent to etcd, or undefined if it is worth trying. */
export const findUnavailability = (
  cluster: NamespacedName,
  quorum: EtcdQuorum | undefined,
): Unavailable | undefined => {
  // Crossplane recreates a deleted EtcdQuorum within seconds, and the members keep running in the meantime.
  if (quorum === undefined || quorum.metadata?.deletionTimestamp !== undefined)
    return unavailable(cluster, 'ClusterNotFound', 'which does not exist or is being deleted', true);
  const { spec, status = {} } = quorum;
  if (spec.auth?.enabled !== true)
    return unavailable(cluster, 'AuthNotEnabled', 'which does not have spec.auth.enabled', false);
  if (spec.auth.allowPlaintext === true && spec.tls?.client === undefined)
    return unavailable(cluster, 'AuthNotEnabled', 'which does not have spec.tls.client, as EtcdUsers require', false);
  if (spec.replicas === 0) return unavailable(cluster, 'ClusterPaused', 'which is paused', false);
  if (spec.suspend === true) return unavailable(cluster, 'ClusterSuspended', 'which is suspended', true, 'Unknown');
  if (status.takingOver?.inPlace === true)
    return unavailable(
      cluster,
      'UserPending',
      'whose members are adopted in place; set spec.takeover.mode to Join',
      true,
    );
  // While the old members of a takeover remain, the users in etcd may belong to the EtcdUsers of the old cluster.
  if ((status.takingOver?.oldMembers.length ?? 0) > 0)
    return unavailable(cluster, 'UserPending', 'whose takeover has not finished', true);
  if (status.pendingTLS?.includes('Client'))
    return unavailable(cluster, 'UserPending', 'whose members do not use spec.tls.client yet', true);
  if (status.clusterID === undefined || status.clientCA === undefined || status.authEnabled !== true)
    return unavailable(cluster, 'UserPending', 'which does not enforce authentication yet', true);
  return undefined;
};

/** Describes a failed request. Applications may still reach a cluster that the controller cannot. */
export const unreachable = (cluster: NamespacedName, quorum: EtcdQuorum | undefined): Unavailable =>
  quorum?.status?.phase === 'QuorumLost'
    ? unavailable(cluster, 'QuorumLost', 'which has lost quorum', true)
    : unavailable(
        cluster,
        'ClusterUnreachable',
        'whose users the operator cannot read; see its conditions',
        true,
        'Unknown',
      );

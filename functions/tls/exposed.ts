/** The Exposed condition, which reports ways to reach a cluster's data without having been let in. */
import { supportsAllowedHostnames } from '../../api/allowed-names.ts';
import { networkPolicyName } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import type { Cluster } from '../composing/cluster.ts';
import { hasObservedGeneration, observedQuorum } from '../composing/cluster-state.ts';
import { findCondition, isConditionTrue } from '../composing/conditions.ts';
import { admitsEveryone, requiresLogin } from '../composing/network-access.ts';
import { withMemberTls } from '../composing/plaintext-clients.ts';
import type { Condition, RunFunctionRequest } from '../composing/protocol.ts';
import { type IssuerType, isExternalIssuer, isSharedIssuer } from '../composing/shared-issuer.ts';
import { resolveTls } from '../composing/transport-security.ts';

type Gap = {
  readonly reason: Reason;
  readonly message: string;
  /** Whether the gap depends on something that the operator cannot see, such as the scope of an external issuer. */
  readonly unconfirmed?: boolean;
};

const issuerName = (issuer: IssuerType & { readonly name: string }): string =>
  isExternalIssuer(issuer)
    ? `${issuer.kind ?? 'Issuer'} ${issuer.name} (an external issuer, which other namespaces may be able to use)`
    : `ClusterIssuer ${issuer.name}`;

const authenticatesClients = (cluster: Cluster): boolean =>
  cluster.spec.auth?.enabled === true || resolveTls(cluster)?.client?.mutual === true;

const whyOpen = ({ name, spec: { networkPolicy, takeover } }: Cluster): string => {
  if (networkPolicy !== undefined)
    return 'every namespace is admitted. List only the clients in spec.networkPolicy.clients';
  return takeover === undefined
    ? `NetworkPolicy ${networkPolicyName(name)} does not exist yet`
    : 'the operator adds no NetworkPolicy under spec.takeover, so that no client is cut off. List the clients in spec.networkPolicy.clients before you remove spec.takeover, because the default admits only this namespace';
};

/** Without authentication, a NetworkPolicy is all that protects the data, and its enforcement cannot be observed. */
const networkGap = (request: RunFunctionRequest, cluster: Cluster): Gap => {
  const reason = 'ClientsNotAuthenticated';
  const anonymous = 'Clients need neither a certificate nor a password';
  // A new cluster gets its policy together with its EtcdQuorum.
  if (observedQuorum(request) === undefined || requiresLogin(request, cluster) || !admitsEveryone(request)) {
    const message = `${anonymous}, so only NetworkPolicies keep others out, and the operator cannot verify that the network enforces them`;
    return { reason, message, unconfirmed: true };
  }
  return { reason, message: `${anonymous}, and ${whyOpen(cluster)}` };
};

/** The gaps that the spec leaves, most severe first. */
const findGaps = (cluster: Cluster): readonly Gap[] => {
  const { spec, version } = cluster;
  const { client, peer } = spec.tls ?? {};
  const { takeover } = spec;
  const clients = client?.certManager?.operatorClientIssuerRef;
  const peers = peer?.certManager?.issuerRef;
  return [
    ...(spec.auth?.enabled === true && client === undefined
      ? [
          {
            reason: 'PasswordsInPlaintext',
            message:
              'Passwords, tokens and data cross the network unencrypted, as spec.auth.allowPlaintext permits. ' +
              'spec.tls.client ends that, but locks out every client that still uses http',
          } as const,
        ]
      : []),
    ...((spec.auth?.enabled === true || client !== undefined) && peer === undefined && cluster.replicas > 0
      ? [
          {
            reason: 'PeersUnprotected',
            message:
              'Any process that can reach port 2380 of a member can act as a peer, and read and write data. Members switch to ' +
              `peer TLS once ${takeover === undefined ? 'all of them are serving' : 'no old member is left'}`,
          } as const,
        ]
      : []),
    ...(peers !== undefined && isSharedIssuer(peers) && !supportsAllowedHostnames(version)
      ? [
          {
            reason: 'IssuerShared',
            message:
              `etcd ${version} accepts members of other clusters with a certificate from ${issuerName(peers)}. Use an Issuer ` +
              'in this namespace for spec.tls.peer.certManager.issuerRef, or use etcd 3.5.15 or later',
            unconfirmed: isExternalIssuer(peers),
          } as const,
        ]
      : []),
    ...(clients !== undefined && isSharedIssuer(clients)
      ? [
          {
            reason: 'IssuerShared',
            message:
              `Members accept every client certificate from ${issuerName(clients)}, including those of other namespaces. Use an ` +
              'Issuer in this namespace for spec.tls.client.certManager.operatorClientIssuerRef',
            unconfirmed: isExternalIssuer(clients),
          } as const,
        ]
      : []),
  ];
};

/** Whether the controller has checked the members against this spec's TLS and authentication, and found no gap. */
const isVerified = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = observedQuorum(request);
  const isAuthPending =
    cluster.spec.auth?.enabled === true && cluster.replicas > 0 && quorum?.status?.authEnabled !== true;
  // An edit of any other field does not undo an earlier check.
  const isCurrent =
    hasObservedGeneration(quorum) ||
    findCondition(request.observed?.composite?.resource, 'Exposed')?.status === 'False';
  return (
    isConditionTrue(quorum, 'SecurityEnforced') &&
    quorum?.spec.tls?.peer !== undefined &&
    equalJson(quorum.spec.tls, resolveTls(cluster)) &&
    isCurrent &&
    !isAuthPending
  );
};

export const exposedCondition = (request: RunFunctionRequest, cluster: Cluster): Condition => {
  const quorum = observedQuorum(request);
  const enforced = findCondition(quorum, 'SecurityEnforced');
  // A cluster that is starting, perhaps on data that requires a login, has not shown anything yet.
  const isUnobserved =
    enforced?.reason === ('AuthNotEnforced' satisfies Reason) &&
    quorum?.status?.authEnabled !== true &&
    findCondition(quorum, 'Available')?.status === 'False';
  const served = withMemberTls(cluster);
  const gaps = [
    ...(authenticatesClients(served) ? [] : [networkGap(request, served)]),
    ...findGaps(served),
    ...(enforced?.status === 'False' && !isUnobserved ? [enforced] : []),
  ];
  const confirmed = gaps.find((gap) => !('unconfirmed' in gap && gap.unconfirmed));
  const worst = confirmed ?? gaps[0];
  if (worst !== undefined) {
    const message = gaps.map((gap) => gap.message).join('. ');
    return { type: 'Exposed', status: confirmed === undefined ? 'Unknown' : 'True', reason: worst.reason, message };
  }
  return isVerified(request, cluster)
    ? { type: 'Exposed', status: 'False', reason: 'NothingExposed' satisfies Reason }
    : {
        type: 'Exposed',
        status: 'Unknown',
        reason: 'NotReported' satisfies Reason,
        message: 'The operator has not verified that members enforce spec.tls and spec.auth.',
      };
};

/** The Exposed condition, which reports ways to bypass the TLS and authentication that the spec configures. */
import { supportsAllowedHostnames } from '../../api/allowed-names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Cluster } from '../composing/cluster.ts';
import { hasFinishedBootstrap, observedQuorum } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import type { Condition, RunFunctionRequest } from '../composing/protocol.ts';
import { type IssuerType, isExternalIssuer, isSharedIssuer } from '../composing/shared-issuer.ts';

type Gap = {
  readonly reason: Reason;
  readonly message: string;
  /** Whether the gap depends on an external issuer being shared, which the operator cannot see. */
  readonly unconfirmed?: boolean;
};

const issuerName = (issuer: IssuerType & { readonly name: string }): string =>
  isExternalIssuer(issuer)
    ? `${issuer.kind ?? 'Issuer'} ${issuer.name} (an external issuer, which other namespaces may be able to use)`
    : `ClusterIssuer ${issuer.name}`;

/** The gaps, most severe first. They are only reported, because such specs have always been accepted. */
const findGaps = ({ spec, version }: Cluster): readonly Gap[] => {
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
    ...(spec.auth?.enabled === true && peer === undefined
      ? [
          {
            reason: 'PeersUnprotected',
            message:
              'Clients must authenticate, but any process that can reach port 2380 of a member can act as a peer, write data and ' +
              `disable authentication. ${takeover === undefined ? 'Add' : 'Once no old member is left, add'} spec.tls.peer, which does not affect clients but cannot be removed again`,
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

/** Undefined if the spec has never requested any protection. Crossplane would keep the last value of the condition. */
export const exposedCondition = (request: RunFunctionRequest, cluster: Cluster): Condition | undefined => {
  const { tls, auth } = cluster.spec;
  if (tls?.client === undefined && tls?.peer === undefined && auth?.enabled !== true) {
    const wasReported = findCondition(request.observed?.composite?.resource, 'Exposed') !== undefined;
    const message = 'The spec requests neither TLS nor authentication.';
    return wasReported
      ? { type: 'Exposed', status: 'False', reason: 'NothingExposed' satisfies Reason, message }
      : undefined;
  }
  const quorum = observedQuorum(request);
  const enforced = findCondition(quorum, 'SecurityEnforced');
  // A cluster that is starting, perhaps on data that requires a login, has not shown anything yet.
  const isUnobserved =
    enforced?.reason === ('AuthNotEnforced' satisfies Reason) &&
    quorum?.status?.authEnabled !== true &&
    findCondition(quorum, 'Available')?.status === 'False';
  const gaps = [...findGaps(cluster), ...(enforced?.status === 'False' && !isUnobserved ? [enforced] : [])];
  const confirmed = gaps.find((gap) => !('unconfirmed' in gap && gap.unconfirmed));
  const worst = confirmed ?? gaps[0];
  if (worst !== undefined) {
    const message = gaps.map((gap) => gap.message).join('. ');
    return { type: 'Exposed', status: confirmed === undefined ? 'Unknown' : 'True', reason: worst.reason, message };
  }
  // The controller's status may be older than the spec. A cluster that has never run has no member without TLS.
  const isAuthPending =
    cluster.spec.auth?.enabled === true && cluster.replicas > 0 && quorum?.status?.authEnabled !== true;
  return isAuthPending || (enforced === undefined && hasFinishedBootstrap(quorum, cluster))
    ? {
        type: 'Exposed',
        status: 'Unknown',
        reason: 'NotReported' satisfies Reason,
        message: 'Waiting for the operator to verify that members enforce spec.tls and spec.auth.',
      }
    : { type: 'Exposed', status: 'False', reason: 'NothingExposed' satisfies Reason };
};

/** The condition Exposed: who can get around the TLS and the passwords that the claim asks for. */
import { checksNames } from '../../api/allowed-names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Cluster } from '../composing/cluster.ts';
import { conditionOf } from '../composing/conditions.ts';
import type { Condition, RunFunctionRequest } from '../composing/exchange.ts';
import { hasExisted, quorumOf } from '../composing/settling.ts';
import { isShared } from '../composing/shared-issuer.ts';

type Gap = { readonly reason: Reason; readonly message: string };

/** The gaps, the worst first. Nothing is refused for them, since such claims have always been accepted. */
const gapsOf = ({ spec, version }: Cluster): readonly Gap[] => {
  const { client, peer } = spec.tls ?? {};
  const clients = client?.certManager?.operatorClientIssuerRef;
  const peers = peer?.certManager?.issuerRef;
  return [
    ...(spec.auth?.enabled === true && peer === undefined
      ? [
          {
            reason: 'PeersUnprotected',
            message:
              'Clients must log in, but any process that reaches port 2380 of a member can act as a member, write data and ' +
              'turn the passwords off. Add spec.tls.peer',
          } as const,
        ]
      : []),
    ...(peers !== undefined && isShared(peers) && !checksNames(version)
      ? [
          {
            reason: 'IssuerShared',
            message:
              `etcd ${version} accepts members of other clusters with a certificate of ClusterIssuer ${peers.name}. Name an Issuer ` +
              'of this namespace in spec.tls.peer.certManager.issuerRef, or use etcd 3.5.15 or later',
          } as const,
        ]
      : []),
    ...(clients !== undefined && isShared(clients)
      ? [
          {
            reason: 'IssuerShared',
            message:
              `Members accept every client certificate of ClusterIssuer ${clients.name}, also those of other namespaces. Name an ` +
              'Issuer of this namespace in spec.tls.client.certManager.operatorClientIssuerRef',
          } as const,
        ]
      : []),
  ];
};

/** Undefined without TLS: such a claim asks for no protection. TLS is never removed again, so the condition cannot get stuck. */
export const exposed = (request: RunFunctionRequest, cluster: Cluster): Condition | undefined => {
  if (cluster.spec.tls?.client === undefined && cluster.spec.tls?.peer === undefined) return undefined;
  const quorum = quorumOf(request);
  const enforced = conditionOf(quorum, 'SecurityEnforced');
  const gaps = [...gapsOf(cluster), ...(enforced?.status === 'False' ? [enforced] : [])];
  const [worst] = gaps;
  if (worst !== undefined) {
    const message = gaps.map((gap) => gap.message).join('. ');
    return { type: 'Exposed', status: 'True', reason: worst.reason, message };
  }
  // The report of the runtime may be older than the spec. A cluster that has never run has no member without TLS.
  const isAuthPending =
    cluster.spec.auth?.enabled === true && cluster.replicas > 0 && quorum?.status?.authEnabled !== true;
  return isAuthPending || (enforced === undefined && hasExisted(quorum, cluster))
    ? {
        type: 'Exposed',
        status: 'Unknown',
        reason: 'NotReported' satisfies Reason,
        message: 'Waiting for the runtime to report that members enforce spec.tls and spec.auth.',
      }
    : { type: 'Exposed', status: 'False', reason: 'NothingExposed' satisfies Reason };
};

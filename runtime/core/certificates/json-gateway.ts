/**
 * etcd's JSON gateway forwards each request to its own member over gRPC. Under mutual TLS it presents the server
 * certificate as its client certificate, which etcd may reject, or take the user name from.
 */
import type { ClusterState } from '../cluster/state.ts';
import { inUseOf, type ObservedCA, type ObservedLeaf, trustedCAs } from '../cluster/trust.ts';

export type GatewayCertificate = {
  readonly secretName: string;
  readonly commonName: string | undefined;
  /** Why members certainly reject it from a client. Undefined if they accept it, or might. */
  readonly rejected: string | undefined;
};

const findRejection = (leaf: ObservedLeaf, clientCAs: readonly ObservedCA[]): string | undefined => {
  if (leaf.usages?.includes('clientAuth') === false) return 'lacks the extended key usage clientAuth';
  // Intermediate certificates may lead to a CA that is not in the server's own ca.crt.
  const mayBeTrusted = Boolean(leaf.intermediates) || clientCAs.some(({ subject }) => subject === leaf.issuer);
  return mayBeTrusted ? undefined : 'is not from a CA that members trust for clients';
};

/** The server certificate in use, as the gateway's client certificate. Undefined without mutual TLS, or if unknown. */
export const gatewayCertificate = ({ quorum, observed }: ClusterState): GatewayCertificate | undefined => {
  const { certificates = [] } = observed;
  const server = certificates.find(({ role }) => role === 'server');
  if (quorum?.spec.tls?.client?.mutual !== true || server === undefined) return undefined;
  const leaf = inUseOf(server)?.leaf;
  const clientCAs = certificates.filter(({ role }) => role === 'client' || role === 'consumer').flatMap(trustedCAs);
  if (leaf === undefined || clientCAs.length === 0) return undefined;
  return { secretName: server.secretName, commonName: leaf.commonName, rejected: findRejection(leaf, clientCAs) };
};

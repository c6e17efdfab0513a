/** What the CertificatesValid condition says about etcd's JSON gateway. */
import { ANNOTATIONS } from '../../../api/names.ts';
import type { ClusterState } from '../cluster/state.ts';
import { certificateProblem, inUseOf, type ObservedCertificate, trustedCAs } from '../cluster/trust.ts';
import {
  gatewayCertificate,
  hasForeignGatewayCA,
  hasGatewayCopy,
  membersWithoutGatewayCertificate,
  serverAsClient,
} from '../pods/json-gateway.ts';

/** Why the controller has no copy of the gateway's certificate. */
const whyNoGatewayCopy = (s: ClusterState, gateway: ObservedCertificate): string => {
  const { cluster, namespace, now } = s.observed;
  const { inUse, secretName } = gateway;
  const problem = certificateProblem(gateway, cluster, namespace, now);
  if (problem !== undefined) return problem.message;
  if (inUse.known && inUse.value?.ours === false)
    return `Secret ${inUse.value.name} was not created by the operator, which needs that name`;
  return hasForeignGatewayCA(s, gateway)
    ? `Secret ${secretName} has a CA that members do not trust yet: renew the operator's client certificate`
    : `the operator has not copied Secret ${secretName} yet`;
};

/** A CA rotation that left out the gateway's certificate would otherwise look complete. */
const retainedCARemark = ({ observed }: ClusterState, gateway: ObservedCertificate): string => {
  const others = (observed.certificates ?? []).filter(({ role }) => role === 'client').flatMap(trustedCAs);
  const retained = trustedCAs(gateway).find(({ pem }) => !others.some((ca) => ca.pem === pem));
  return retained === undefined
    ? ''
    : `; members also trust ${retained.subject} for clients, because Secret ${gateway.secretName} has another CA than the operator's client certificate: renew the older one`;
};

/** Not a warning, because many clusters have only gRPC clients. */
export const gatewayRemark = (s: ClusterState): string => {
  const [gateway, rejected] = [gatewayCertificate(s), serverAsClient(s)?.rejected];
  const state =
    rejected === undefined
      ? "; etcd's JSON gateway still uses the server certificate"
      : `; only gRPC clients can connect, because etcd's JSON gateway uses the server certificate, which ${rejected}`;
  if (gateway === undefined) {
    const isOwn = s.quorum?.spec.tls?.client?.source === 'Secret';
    return rejected === undefined ? '' : `${state}${isOwn ? ': set spec.tls.client.gatewayClientSecretRef' : ''}`;
  }
  const retained = retainedCARemark(s, gateway);
  if (membersWithoutGatewayCertificate(s).length === 0) return retained;
  return hasGatewayCopy(s)
    ? `${retained}${state}. It gets its own when members restart, which you can request with the annotation ${ANNOTATIONS.restartedAt}`
    : `${retained}${state}. ${whyNoGatewayCopy(s, gateway)}`;
};

/** The certificates whose problems make the condition False. The gateway's counts if the user named it or it is in use. */
export const requiredCertificates = ({ quorum, observed }: ClusterState): readonly ObservedCertificate[] =>
  (observed.certificates ?? []).filter(
    (certificate) =>
      certificate.role !== 'gateway' ||
      quorum?.spec.tls?.client?.source === 'Secret' ||
      inUseOf(certificate) !== undefined,
  );

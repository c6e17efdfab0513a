/**
 * Decides whether a cluster has a NetworkPolicy. Without `spec.networkPolicy`, it gets the default policy for as long as
 * its members let clients in without a certificate or a login. The `Network` step composes the policy itself.
 */
import type { NetworkPolicy, NetworkPolicyIngressRule } from 'kubernetes-types/networking/v1.js';
import { PORTS } from '../../api/names.ts';
import { PEER_KEY } from '../../api/peer-service.ts';
import type { Reason } from '../../api/reasons.ts';
import { toRequirements } from '../../api/selectors.ts';
import type { Cluster } from './cluster.ts';
import { hasObservedGeneration, observedQuorum } from './cluster-state.ts';
import { findCondition } from './conditions.ts';
import { withMemberTls } from './plaintext-clients.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { resolveTls } from './transport-security.ts';

export const POLICY_KEY = 'network-policy';

const observedNetworkPolicy = (request: RunFunctionRequest): NetworkPolicy | undefined =>
  request.observed?.resources?.[POLICY_KEY]?.resource as NetworkPolicy | undefined;

/** The controller's report on the current spec, if it has made one. */
const securityReport = (request: RunFunctionRequest): ReturnType<typeof findCondition> => {
  const quorum = observedQuorum(request);
  return hasObservedGeneration(quorum) ? findCondition(quorum, 'SecurityEnforced') : undefined;
};

/** Only `enabled: false` disables authentication. It stays enabled if the field is merely removed. */
export const requiresLogin = (request: RunFunctionRequest, { spec, status }: Cluster): boolean => {
  const quorum = observedQuorum(request);
  if (spec.auth?.enabled === false) return false;
  // After the loss of its status, the controller records `authEnabled` again only once all members are healthy.
  const isObserved = quorum?.spec?.auth?.enabled === true && securityReport(request)?.status === 'True';
  return (quorum?.status?.authEnabled ?? status.authEnabled ?? isObserved) === true;
};

/** The members of a new cluster require a certificate from their first start, and others once they have restarted. */
const requestsCertificate = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const quorum = observedQuorum(request);
  const wasRequested = quorum?.spec?.tls?.client?.mutual === true && quorum.spec.tls.plaintextClients !== true;
  return resolveTls(withMemberTls(cluster))?.client?.mutual === true && (quorum === undefined || wasRequested);
};

/**
 * Whether a cluster without `spec.networkPolicy` gets the default policy.
 * @param cluster with the accepted spec
 */
export const needsDefaultPolicy = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  // The clients of an etcd that is taken over may be anywhere.
  if (cluster.spec.networkPolicy !== undefined || cluster.spec.takeover !== undefined) return false;
  if (!requiresLogin(request, cluster) && !requestsCertificate(request, cluster)) return true;
  // An existing policy stays until every member has restarted with TLS, on the peer port too. A missing report never
  // creates one, because that would disconnect the clients of a protected cluster.
  const report = securityReport(request);
  const isRolledOut = report !== undefined && report.reason !== ('TLSNotEnforced' satisfies Reason);
  return observedNetworkPolicy(request) !== undefined && !isRolledOut;
};

/** Whether the default policy is due but missing. Without the peer Service, the Composition has no `Network` step. */
export const awaitsDefaultPolicy = (request: RunFunctionRequest, cluster: Cluster): boolean =>
  request.observed?.resources?.[PEER_KEY] !== undefined &&
  observedNetworkPolicy(request) === undefined &&
  needsDefaultPolicy(request, cluster);

/** A rule without sources, or one for all Pods of all namespaces. */
const isForEveryone = ({ from }: NetworkPolicyIngressRule): boolean =>
  from?.some(
    ({ namespaceSelector, podSelector = {} }) =>
      namespaceSelector !== undefined && [namespaceSelector, podSelector].flatMap(toRequirements).length === 0,
  ) ?? true;

/**
 * Whether the cluster's own NetworkPolicy, as it exists, lets the Pods of every namespace reach the client port. That is
 * also the case without one. Other policies can admit more sources, and the network plugin may enforce none of them.
 */
export const admitsEveryone = (request: RunFunctionRequest): boolean =>
  observedNetworkPolicy(request)?.spec?.ingress?.some(
    (rule) => isForEveryone(rule) && (rule.ports?.some(({ port }) => port === PORTS.client) ?? true),
  ) ?? true;

/** What several steps need to know about `spec.externalService`. The `Network` step composes the Service itself. */
import type { Service } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorumAuth } from '../../api/generated/etcdquorum.gen.ts';
import { isAddress, urlHost } from '../../api/hosts.ts';
import { LABELS, ROLE_NONE, ROLE_VOTER } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Cluster } from './cluster.ts';
import { observedQuorum } from './cluster-state.ts';
import { awaitsDefaultPolicy } from './network-access.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { describeSharedIssuer, isForeignAddress, isForeignName, isSharedIssuer } from './shared-issuer.ts';
import { resolveTls } from './transport-security.ts';

export const EXTERNAL_SERVICE_KEY = 'external-service';

export const observedExternalService = (request: RunFunctionRequest): Service | undefined =>
  request.observed?.resources?.[EXTERNAL_SERVICE_KEY]?.resource as Service | undefined;

/** Whether the Service routes to members. */
export const isOpen = (service: Service | undefined): boolean => service?.spec?.selector?.[LABELS.role] === ROLE_VOTER;

/** Whether the Service exists and is not closed. An edited selector may match members too. */
export const mayRoute = (service: Service | undefined): boolean =>
  service !== undefined && service.spec?.selector?.[LABELS.role] !== ROLE_NONE;

const wantsMutualTls = (cluster: Cluster): boolean => resolveTls(cluster)?.client?.mutual === true;

const wantsAuth = ({ spec }: Cluster): boolean => spec.auth?.enabled === true && spec.tls?.client !== undefined;

/**
 * Whether the members enforce a protection that the spec also keeps. While one replaces the other, there may be a moment
 * with neither. Undefined until the controller has reported.
 */
export const isProtected = (request: RunFunctionRequest, cluster: Cluster): boolean | undefined => {
  const enforced = observedQuorum(request)?.status?.externalAccess;
  if (enforced === undefined) return undefined;
  return (enforced.mutualTLS === true && wantsMutualTls(cluster)) || (enforced.auth === true && wantsAuth(cluster));
};

/**
 * The EtcdQuorum's current `auth`, while the spec disables it but the external Service is still open or the default
 * NetworkPolicy does not exist yet. The controller would disable it at once, whereas dropping mutual TLS takes a
 * restart, by which time both have closed.
 */
export const authUntilClosed = (request: RunFunctionRequest, cluster: Cluster): EtcdQuorumAuth | undefined => {
  const auth = observedQuorum(request)?.spec?.auth;
  const awaitsService =
    !wantsAuth(cluster) && mayRoute(observedExternalService(request)) && isProtected(request, cluster) === false;
  const awaitsPolicy = cluster.spec.auth?.enabled === false && awaitsDefaultPolicy(request, cluster);
  return auth?.enabled === true && (awaitsService || awaitsPolicy) ? auth : undefined;
};

export const UNPROTECTED = {
  reason: 'ExternalServiceRefused',
  message:
    'spec.externalService is ignored, because anyone who reaches it could read and write all keys. Enable spec.auth or ' +
    'mutual TLS in spec.tls.client, or remove it',
} as const;

type Accepted = {
  readonly etcdCluster: Cluster;
  readonly refusal?: { readonly reason: Reason; readonly message: string };
};

/**
 * Drops an external Service without protection, which the API server cannot reject if a policy's patch causes it.
 * Otherwise adds its names to those that cert-manager is asked for.
 */
export const acceptExternalService = (cluster: Cluster): Accepted => {
  const { externalService, ...spec } = cluster.spec;
  if (externalService === undefined) return { etcdCluster: cluster };
  if (!wantsMutualTls(cluster) && !wantsAuth(cluster))
    return { etcdCluster: { ...cluster, spec }, refusal: UNPROTECTED };
  const requested = spec.tls?.client?.certManager;
  if (requested === undefined) return { etcdCluster: cluster };
  const { serverIssuerRef: issuer, dnsNames = [], ipAddresses = [] } = requested;
  const isForeign = (host: string): boolean =>
    isSharedIssuer(issuer) && (isAddress(host) ? isForeignAddress(host) : isForeignName(host, cluster.namespace));
  const refused = externalService.names.filter(isForeign);
  const signed = externalService.names.filter((host) => !isForeign(host));
  const certManager = {
    ...requested,
    dnsNames: [...dnsNames, ...signed.filter((host) => !isAddress(host))],
    ipAddresses: [...ipAddresses, ...signed.filter(isAddress)],
  };
  const tls = { ...spec.tls, client: { ...spec.tls?.client, certManager } };
  const etcdCluster = { ...cluster, spec: { ...cluster.spec, tls } };
  if (refused.length === 0) return { etcdCluster };
  const message =
    `spec.externalService.names requests ${refused.join(', ')} from ${describeSharedIssuer(issuer)}. Other namespaces may ` +
    'trust its CA, so with these names the certificate could impersonate their Services. It is issued without them; use ' +
    'a DNS name with at least three labels, a public address, or an Issuer in this namespace';
  return { etcdCluster, refusal: { reason: 'NamesRefused', message } };
};

export const loadBalancerAddresses = (service: Service): string[] =>
  (service.status?.loadBalancer?.ingress ?? []).flatMap(({ hostname, ip }) => hostname ?? ip ?? []);

/**
 * The URL for external clients, once the Service has a node port or an address. It never uses the load balancer's own
 * address, which can change and is not in the certificate.
 */
export const externalEndpoint = (request: RunFunctionRequest, cluster: Cluster): string | undefined => {
  const service = observedExternalService(request);
  const [host] = cluster.spec.externalService?.names ?? [];
  if (service === undefined || host === undefined) return undefined;
  // A policy may have changed the port, or added others.
  const { type, ports = [] } = service.spec ?? {};
  const client = ports.find(({ name }) => name === 'client') ?? ports[0];
  const balancedPort = loadBalancerAddresses(service).length > 0 ? client?.port : undefined;
  const port = type === 'NodePort' ? client?.nodePort : balancedPort;
  return port === undefined ? undefined : `https://${urlHost(host)}:${port}`;
};

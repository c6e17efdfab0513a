/**
 * The subject alternative names in a cluster's certificates. They do not depend on individual members, so all members
 * share one certificate. With one per member, each new member would have to wait for issuance, and more certificates
 * could expire.
 */
import { clientServiceName, MAX_COMMON_NAME_LENGTH, peerServiceName } from '../../api/names.ts';

type ClusterLocation = {
  readonly cluster: string;
  readonly namespace: string;
  /** The DNS domains of the Kubernetes cluster, the configured one first. */
  readonly domains: readonly string[];
};

type Extra = { readonly dnsNames?: readonly string[]; readonly ipAddresses?: readonly string[] };

export type CertificateNames = { readonly dnsNames: string[]; readonly ipAddresses?: string[] };

const memberWildcards = ({ cluster, namespace, domains }: ClusterLocation): string[] => {
  const name = `*.${peerServiceName(cluster)}.${namespace}.svc`;
  return [name, ...domains.map((domain) => `${name}.${domain}`)];
};

/** The names that resolve to a Service from any namespace. */
const serviceNames = (service: string, { namespace, domains }: ClusterLocation): string[] => [
  `${service}.${namespace}.svc`,
  ...domains.map((domain) => `${service}.${namespace}.svc.${domain}`),
];

export const serverNames = (location: ClusterLocation, extra: Extra): CertificateNames => {
  const ofService = (service: string): string[] => [
    service,
    `${service}.${location.namespace}`,
    ...serviceNames(service, location),
  ];
  return {
    dnsNames: unique([
      ...memberWildcards(location),
      ...ofService(clientServiceName(location.cluster)),
      ...ofService(peerServiceName(location.cluster)),
      // For connections from inside the member's Pod or through `kubectl port-forward`.
      'localhost',
      ...(extra.dnsNames ?? []),
    ]),
    ipAddresses: unique(['127.0.0.1', '::1', ...(extra.ipAddresses ?? [])]),
  };
};

/**
 * When a peer connects, etcd verifies its IP address against the names in its certificate in two ways:
 * - It compares a reverse lookup of the address with the wildcard names. The result ends in the real cluster domain.
 * - It resolves each name without a wildcard. The headless Service resolves to all members whatever the domain is, so
 *   members can still connect if the configured domain is wrong.
 */
export const peerNames = (location: ClusterLocation): CertificateNames => ({
  dnsNames: unique([...memberWildcards(location), ...serviceNames(peerServiceName(location.cluster), location)]),
});

/**
 * A common name for the members' certificates. etcd's JSON gateway acts as the user of that name, so it must not be one
 * that anybody would give to a user, and never that of the applications. Some issuers copy it to the alternative names,
 * so it is one that the server certificate has anyway.
 */
export const memberCommonName = (location: ClusterLocation, consumer?: string): string =>
  [...memberWildcards(location), 'localhost'].find(
    (name) => name.length <= MAX_COMMON_NAME_LENGTH && name !== consumer,
  ) ?? '127.0.0.1';

/**
 * cert-manager requires some name in a certificate without a common name. This one resolves to nothing, and is not the
 * name that members require of their peers.
 */
export const anonymousClientNames = ({ cluster, namespace }: ClusterLocation): CertificateNames => ({
  dnsNames: [`consumer.${clientServiceName(cluster)}.${namespace}.svc`],
});

const unique = (values: readonly string[]): string[] => [...new Set(values)];

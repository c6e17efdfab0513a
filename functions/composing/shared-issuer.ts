/**
 * What a certificate of a ClusterIssuer must not contain. Its CA signs for every namespace, and clients and members in all of them
 * trust it. So a certificate with the name of another namespace's Service could stand for that Service.
 */
import type { EtcdClusterTlsClientCertManager } from '../../api/generated/etcdcluster.gen.ts';
import type { Cluster } from './cluster.ts';

/** An Issuer is in one namespace. Every other kind is taken to sign for all of them. */
export const isShared = (issuer: { readonly kind?: string } | undefined): boolean =>
  issuer !== undefined && (issuer.kind ?? 'Issuer') !== 'Issuer';

/**
 * Whether a Pod could reach a Service or a Pod of another namespace by this name. Names end in `<namespace>.svc` or
 * `<namespace>.pod`, and the DNS domain of the cluster may follow. Pods may also leave out all that follows the namespace, as in
 * `vault.prod`. So every name of two labels counts, even one like `example.com`, because `com` may be a namespace.
 */
export const isForeignName = (name: string, namespace: string): boolean => {
  const labels = name.toLowerCase().replace(/\.$/, '').split('.');
  if (labels.length === 2) return labels[1] !== namespace;
  const namespaces = labels.filter((_, i) => i > 0 && ['svc', 'pod'].includes(labels[i + 1] ?? ''));
  return namespaces.length > 0 && !namespaces.includes(namespace);
};

/**
 * The common name of a client's certificate, which etcd takes for its user. A certificate for root from a shared issuer would be
 * root in every cluster that trusts the CA, so it gets `otherwise` for its name.
 */
export const userName = (issuer: { readonly kind?: string }, wanted: string, otherwise: string): string =>
  isShared(issuer) && wanted === 'root' ? otherwise : wanted;

/** Public addresses and loopback. Services and Pods have private addresses, which do not tell whose they are. */
const HARMLESS = [
  /^(?!0|10\.|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|169\.254\.|172\.(1[6-9]|2\d|3[01])\.|192\.168\.)\d+\.\d+\.\d+\.\d+$/,
  // All public IPv6 addresses are in 2000::/3. This leaves out IPv4 addresses in the form of IPv6, such as ::ffff:10.0.0.1.
  /^[23][0-9a-f]{3}:/i,
  /^::1$/,
];

export const isForeignAddress = (address: string): boolean => !HARMLESS.some((pattern) => pattern.test(address));

type Asked = { readonly certManager: EtcdClusterTlsClientCertManager; readonly refused: readonly string[] };

/** The settings without what a shared issuer must not sign, and the fields and values that were taken out. */
const harmless = (asked: EtcdClusterTlsClientCertManager, namespace: string): Asked => {
  const { dnsNames = [], ipAddresses = [], consumer } = asked;
  const shared = isShared(asked.serverIssuerRef);
  const names = shared ? dnsNames.filter((name) => isForeignName(name, namespace)) : [];
  const addresses = shared ? ipAddresses.filter(isForeignAddress) : [];
  const isRoot = isShared(asked.operatorClientIssuerRef) && consumer?.commonName === 'root';
  return {
    certManager: {
      ...asked,
      ...(names.length > 0 ? { dnsNames: dnsNames.filter((name) => !names.includes(name)) } : {}),
      ...(addresses.length > 0 ? { ipAddresses: ipAddresses.filter((address) => !addresses.includes(address)) } : {}),
    },
    refused: [
      ...(names.length > 0 ? [`dnsNames ${names.join(', ')}`] : []),
      ...(addresses.length > 0 ? [`ipAddresses ${addresses.join(', ')}`] : []),
      ...(isRoot ? ['consumer.commonName root'] : []),
    ],
  };
};

/** The claim without the names that a ClusterIssuer must not sign. `refusal` says which it had, and what to do. */
export const withoutForeignNames = (cluster: Cluster): { readonly etcdCluster: Cluster; readonly refusal?: string } => {
  const { tls } = cluster.spec;
  const asked = tls?.client?.certManager;
  if (asked === undefined) return { etcdCluster: cluster };
  const { certManager, refused } = harmless(asked, cluster.namespace);
  if (refused.length === 0) return { etcdCluster: cluster };
  return {
    etcdCluster: { ...cluster, spec: { ...cluster.spec, tls: { ...tls, client: { ...tls?.client, certManager } } } },
    refusal:
      `spec.tls.client.certManager asks a ClusterIssuer for ${refused.join('; ')}. Other namespaces trust its CA, and with these ` +
      'names the certificate could stand for their Services or users. It is issued without them; remove them, or use an ' +
      'Issuer of this namespace',
  };
};

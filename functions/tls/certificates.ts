/**
 * Builds the EtcdCertificateSet that lists a cluster's cert-manager Certificates. The EtcdCluster does not compose them
 * directly, for two reasons: if cert-manager is removed, Crossplane fails to observe them and stops reconciling the
 * EtcdCluster, and each issued Certificate would use 13 tokens of its circuit-breaker budget.
 */

import type {
  EtcdCertificateSet,
  EtcdCertificateSetCertificate,
  EtcdCertificateSetCertificateSpec,
  EtcdCertificateSetCertificateSpecSecretTemplate,
  EtcdCertificateSetCertificateSpecUsage,
} from '../../api/generated/etcdcertificateset.gen.ts';
import type {
  EtcdClusterTlsClientCertManager,
  EtcdClusterTlsPeerCertManager,
} from '../../api/generated/etcdcluster.gen.ts';
import {
  API_VERSION,
  type CertificatePurpose,
  certificateName,
  certificateSecretName,
  clusterLabels,
  LABELS,
  withNameSuffix,
} from '../../api/names.ts';
import { omitUndefined } from '../../api/omit-undefined.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import { clientCommonName } from '../composing/shared-issuer.ts';
import { CERTIFICATE } from './cert-manager.ts';
import { peerNames, serverNames } from './certificate-names.ts';

/** Undefined if cert-manager has nothing to issue. The result is deterministic and does not change on renewal. */
export const renderCertificateSet = (cluster: Cluster, domain: string): EtcdCertificateSet | undefined => {
  const certificates = renderCertificates(cluster, domain);
  if (certificates.length === 0) return undefined;
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdCertificateSet',
    metadata: {
      name: cluster.name,
      namespace: cluster.namespace,
      ...buildMetadata(cluster, clusterLabels(cluster.name)),
    },
    spec: { certificates },
  };
};

const renderCertificates = (cluster: Cluster, domain: string): EtcdCertificateSetCertificate[] => {
  const certificates: EtcdCertificateSetCertificate[] = [];
  const add = (purpose: CertificatePurpose, spec: CertificateRequest): void => {
    certificates.push({
      name: certificateName(cluster.name, purpose),
      ...buildMetadata(cluster, clusterLabels(cluster.name)),
      spec: certificateSpec(cluster, purpose, spec),
    });
  };
  const location = { cluster: cluster.name, namespace: cluster.namespace, domain };
  const client = cluster.spec.tls?.client?.certManager;
  if (client !== undefined) {
    // No common name, because etcd with auth enabled treats it as the user name, and etcd's own gRPC gateway connects
    // as a client with this certificate.
    add('server', {
      options: client,
      issuer: client.serverIssuerRef,
      usages: SERVER_AND_CLIENT,
      ...serverNames(location, client),
    });
    const issuer = client.operatorClientIssuerRef;
    if (issuer !== undefined) {
      const addClient = (purpose: CertificatePurpose, user: string): void =>
        add(purpose, {
          options: client,
          issuer,
          usages: CLIENT,
          commonName: clientCommonName(
            issuer,
            user,
            withNameSuffix(cluster.name, `-${purpose}`, MAX_COMMON_NAME_LENGTH),
          ),
        });
      // This name authenticates the controller as root, so a wrong password in the Secret cannot lock it out.
      addClient('operator-client', 'root');
      if (client.consumer !== undefined) addClient('consumer', client.consumer.commonName ?? cluster.name);
    }
  }
  const peer = cluster.spec.tls?.peer?.certManager;
  if (peer !== undefined)
    add('peer', { options: peer, issuer: peer.issuerRef, usages: SERVER_AND_CLIENT, ...peerNames(location) });
  return certificates;
};

/** The X.509 limit, which cert-manager enforces. */
const MAX_COMMON_NAME_LENGTH = 64;

const CLIENT: EtcdCertificateSetCertificateSpecUsage[] = ['digital signature', 'key encipherment', 'client auth'];

/** A member also uses its certificate as a client, to connect to its peers and to itself through the gRPC gateway. */
const SERVER_AND_CLIENT: EtcdCertificateSetCertificateSpecUsage[] = [
  'digital signature',
  'key encipherment',
  'server auth',
  'client auth',
];

type CertificateOptions = Pick<
  EtcdClusterTlsClientCertManager | EtcdClusterTlsPeerCertManager,
  'duration' | 'renewBefore' | 'privateKey'
>;

type CertificateRequest = {
  readonly options: CertificateOptions;
  readonly issuer: { readonly name: string; readonly kind?: string };
  readonly usages: EtcdCertificateSetCertificateSpecUsage[];
  readonly commonName?: string;
  readonly dnsNames?: string[];
  readonly ipAddresses?: string[];
};

const certificateSpec = (
  cluster: Cluster,
  purpose: CertificatePurpose,
  { options, issuer, ...spec }: CertificateRequest,
): EtcdCertificateSetCertificateSpec => {
  const algorithm = options.privateKey?.algorithm ?? 'ECDSA';
  return {
    secretName: certificateSecretName(cluster.name, purpose),
    secretTemplate: secretTemplate(cluster, purpose),
    issuerRef: { group: CERTIFICATE.group, kind: issuer.kind ?? 'Issuer', name: issuer.name },
    ...spec,
    privateKey: {
      algorithm,
      size: options.privateKey?.size ?? (algorithm === 'RSA' ? 2048 : 256),
      // Clients in every language can read this encoding.
      encoding: 'PKCS8',
      rotationPolicy: 'Always',
    },
    ...omitUndefined({ duration: options.duration, renewBefore: options.renewBefore }),
    revisionHistoryLimit: 1,
  };
};

/** cert-manager does not delete the Secret with its Certificate, so the controller finds it by these labels. */
const secretTemplate = (
  cluster: Cluster,
  purpose: CertificatePurpose,
): EtcdCertificateSetCertificateSpecSecretTemplate => {
  const { labels, annotations = {} } = buildMetadata(cluster, {
    ...clusterLabels(cluster.name),
    [LABELS.certificate]: purpose,
  });
  // cert-manager rejects a secretTemplate that has annotations with its own prefix.
  const allowed = Object.entries(annotations).filter(([key]) => !key.includes(`${CERTIFICATE.group}/`));
  return { labels, ...(allowed.length > 0 ? { annotations: Object.fromEntries(allowed) } : {}) };
};

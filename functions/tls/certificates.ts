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
  nameEnding,
} from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import { userName } from '../composing/shared-issuer.ts';
import { CERTIFICATE } from './cert-manager.ts';
import { peerNames, serverNames } from './certificate-names.ts';

/** Undefined if cert-manager has nothing to issue. The result is deterministic and does not change on renewal. */
export const certificateSetOf = (cluster: Cluster, domain: string): EtcdCertificateSet | undefined => {
  const certificates = certificatesOf(cluster, domain);
  if (certificates.length === 0) return undefined;
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdCertificateSet',
    metadata: {
      name: cluster.name,
      namespace: cluster.namespace,
      ...metadataWith(cluster, clusterLabels(cluster.name)),
    },
    spec: { certificates },
  };
};

const certificatesOf = (cluster: Cluster, domain: string): EtcdCertificateSetCertificate[] => {
  const certificates: EtcdCertificateSetCertificate[] = [];
  const add = (purpose: CertificatePurpose, spec: Wanted): void => {
    certificates.push({
      name: certificateName(cluster.name, purpose),
      ...metadataWith(cluster, clusterLabels(cluster.name)),
      spec: certificateSpec(cluster, purpose, spec),
    });
  };
  const place = { cluster: cluster.name, namespace: cluster.namespace, domain };
  const client = cluster.spec.tls?.client?.certManager;
  if (client !== undefined) {
    // No common name, because etcd with auth enabled treats it as the user name, and etcd's own gRPC gateway connects
    // as a client with this certificate.
    add('server', { life: client, issuer: client.serverIssuerRef, usages: BOTH_SIDES, ...serverNames(place, client) });
    const issuer = client.operatorClientIssuerRef;
    if (issuer !== undefined) {
      const clientOf = (purpose: CertificatePurpose, user: string): void =>
        add(purpose, {
          life: client,
          issuer,
          usages: CLIENT,
          commonName: userName(issuer, user, nameEnding(cluster.name, `-${purpose}`, MAX_COMMON_NAME_LENGTH)),
        });
      // This name authenticates the controller as root, so a wrong password in the Secret cannot lock it out.
      clientOf('operator-client', 'root');
      if (client.consumer !== undefined) clientOf('consumer', client.consumer.commonName ?? cluster.name);
    }
  }
  const peer = cluster.spec.tls?.peer?.certManager;
  if (peer !== undefined) add('peer', { life: peer, issuer: peer.issuerRef, usages: BOTH_SIDES, ...peerNames(place) });
  return certificates;
};

/** The X.509 limit, which cert-manager enforces. */
const MAX_COMMON_NAME_LENGTH = 64;

const CLIENT: EtcdCertificateSetCertificateSpecUsage[] = ['digital signature', 'key encipherment', 'client auth'];

/** A member also uses its certificate as a client, to connect to its peers and to itself through the gRPC gateway. */
const BOTH_SIDES: EtcdCertificateSetCertificateSpecUsage[] = [
  'digital signature',
  'key encipherment',
  'server auth',
  'client auth',
];

type Life = Pick<
  EtcdClusterTlsClientCertManager | EtcdClusterTlsPeerCertManager,
  'duration' | 'renewBefore' | 'privateKey'
>;

type Wanted = {
  readonly life: Life;
  readonly issuer: { readonly name: string; readonly kind?: string };
  readonly usages: EtcdCertificateSetCertificateSpecUsage[];
  readonly commonName?: string;
  readonly dnsNames?: string[];
  readonly ipAddresses?: string[];
};

const certificateSpec = (
  cluster: Cluster,
  purpose: CertificatePurpose,
  { life, issuer, ...spec }: Wanted,
): EtcdCertificateSetCertificateSpec => {
  const algorithm = life.privateKey?.algorithm ?? 'ECDSA';
  return {
    secretName: certificateSecretName(cluster.name, purpose),
    secretTemplate: secretTemplate(cluster, purpose),
    issuerRef: { group: CERTIFICATE.group, kind: issuer.kind ?? 'Issuer', name: issuer.name },
    ...spec,
    privateKey: {
      algorithm,
      size: life.privateKey?.size ?? (algorithm === 'RSA' ? 2048 : 256),
      // Clients in every language can read this encoding.
      encoding: 'PKCS8',
      rotationPolicy: 'Always',
    },
    ...present({ duration: life.duration, renewBefore: life.renewBefore }),
    revisionHistoryLimit: 1,
  };
};

/** cert-manager does not delete the Secret with its Certificate, so the controller finds it by these labels. */
const secretTemplate = (
  cluster: Cluster,
  purpose: CertificatePurpose,
): EtcdCertificateSetCertificateSpecSecretTemplate => {
  const { labels, annotations = {} } = metadataWith(cluster, {
    ...clusterLabels(cluster.name),
    [LABELS.certificate]: purpose,
  });
  // cert-manager rejects a secretTemplate that has annotations with its own prefix.
  const allowed = Object.entries(annotations).filter(([key]) => !key.includes(`${CERTIFICATE.group}/`));
  return { labels, ...(allowed.length > 0 ? { annotations: Object.fromEntries(allowed) } : {}) };
};

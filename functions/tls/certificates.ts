/**
 * Puts the Certificates that cert-manager issues for a cluster into an EtcdCertificateSet. The EtcdCluster does not compose them
 * itself, for two reasons. When cert-manager is removed, Crossplane fails to look for them, and would do nothing else for the
 * EtcdCluster. And each Certificate that is issued costs thirteen tokens of the circuit breaker.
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

/** Undefined if cert-manager has nothing to issue. Equal claims give equal sets, and a renewal changes no set. */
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
    // No common name: with auth on, etcd takes a client's common name for its user. etcd's own gateway is such a client, and it
    // uses this certificate.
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
      // With auth on, this name makes the runtime root. So a wrong password in the Secret cannot lock it out.
      clientOf('operator-client', 'root');
      if (client.consumer !== undefined) clientOf('consumer', client.consumer.commonName ?? cluster.name);
    }
  }
  const peer = cluster.spec.tls?.peer?.certManager;
  if (peer !== undefined) add('peer', { life: peer, issuer: peer.issuerRef, usages: BOTH_SIDES, ...peerNames(place) });
  return certificates;
};

/** By X.509. cert-manager refuses longer ones. */
const MAX_COMMON_NAME_LENGTH = 64;

const CLIENT: EtcdCertificateSetCertificateSpecUsage[] = ['digital signature', 'key encipherment', 'client auth'];

/** A member uses its certificate also as a client: of other members, and of itself through etcd's gateway. */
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

/** cert-manager does not delete the Secret with its Certificate. The runtime finds it by these labels. */
const secretTemplate = (
  cluster: Cluster,
  purpose: CertificatePurpose,
): EtcdCertificateSetCertificateSpecSecretTemplate => {
  const { labels, annotations = {} } = metadataWith(cluster, {
    ...clusterLabels(cluster.name),
    [LABELS.certificate]: purpose,
  });
  // cert-manager refuses a Certificate that has an annotation with cert-manager's own prefix.
  const allowed = Object.entries(annotations).filter(([key]) => !key.includes(`${CERTIFICATE.group}/`));
  return { labels, ...(allowed.length > 0 ? { annotations: Object.fromEntries(allowed) } : {}) };
};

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
  MAX_COMMON_NAME_LENGTH,
  withNameSuffix,
} from '../../api/names.ts';
import { privateKeySpec } from '../../api/private-key.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import type { Cluster } from '../composing/cluster.ts';
import { clientCommonName, type IssuerType } from '../composing/shared-issuer.ts';
import { needsGatewayCertificate } from '../composing/transport-security.ts';
import { CERTIFICATE } from './cert-manager.ts';
import { anonymousClientNames, memberCommonName, peerNames, serverNames } from './certificate-names.ts';

/** Undefined if cert-manager has nothing to issue. The result is deterministic and does not change on renewal. */
export const renderCertificateSet = (cluster: Cluster, domains: readonly string[]): EtcdCertificateSet | undefined => {
  const certificates = renderCertificates(cluster, domains);
  if (certificates.length === 0) return undefined;
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdCertificateSet',
    metadata: {
      name: cluster.name,
      namespace: cluster.namespace,
      ...buildMetadata(cluster, clusterLabels(cluster.name)),
    },
    spec: { certificates, ...(cluster.spec.tls?.managed === true && { managedCAs: true }) },
  };
};

const renderCertificates = (cluster: Cluster, domains: readonly string[]): EtcdCertificateSetCertificate[] => {
  const certificates: EtcdCertificateSetCertificate[] = [];
  const add = (purpose: CertificatePurpose, spec: CertificateRequest): void => {
    certificates.push({
      name: certificateName(cluster.name, purpose),
      ...buildMetadata(cluster, clusterLabels(cluster.name)),
      spec: certificateSpec(cluster, purpose, spec),
    });
  };
  const location = { cluster: cluster.name, namespace: cluster.namespace, domains };
  const client = cluster.spec.tls?.client?.certManager;
  const consumer = client?.consumer === undefined ? undefined : (client.consumer.commonName ?? cluster.name);
  // Members have no common name by default, because etcd with auth enabled treats it as a user name, and their
  // certificates are also valid for clients.
  const subject = ({ includeCommonName }: CertificateOptions): Pick<CertificateRequest, 'commonName'> =>
    includeCommonName === true ? { commonName: memberCommonName(location, consumer) } : {};
  if (client !== undefined) {
    add('server', {
      options: client,
      issuer: client.serverIssuerRef,
      usages: SERVER_AND_CLIENT,
      ...subject(client),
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
      if (consumer === '') {
        add('consumer', { options: client, issuer, usages: CLIENT, ...anonymousClientNames(location) });
      } else if (consumer !== undefined) addClient('consumer', consumer);
      // Without a common name, the gateway has only the permissions of the login in each request.
      if (needsGatewayCertificate(client))
        add('json-gateway', { options: client, issuer, usages: CLIENT, ...anonymousClientNames(location) });
    }
  }
  const peer = cluster.spec.tls?.peer?.certManager;
  if (peer !== undefined)
    add('peer', {
      options: peer,
      issuer: peer.issuerRef,
      usages: SERVER_AND_CLIENT,
      ...subject(peer),
      ...peerNames(location),
    });
  return certificates;
};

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
  'duration' | 'renewBefore' | 'privateKey' | 'includeCommonName'
>;

type CertificateRequest = {
  readonly options: CertificateOptions;
  readonly issuer: IssuerType & { readonly name: string };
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
  return {
    secretName: certificateSecretName(cluster.name, purpose),
    secretTemplate: secretTemplate(cluster, purpose),
    issuerRef: { group: issuer.group ?? CERTIFICATE.group, kind: issuer.kind ?? 'Issuer', name: issuer.name },
    ...spec,
    privateKey: privateKeySpec(options.privateKey),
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

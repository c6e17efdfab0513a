/** Resolves `spec.tls` and `spec.auth` to Secret names, for both user-provided and cert-manager Secrets. */

import type { EtcdClusterTlsClientCertManager } from '../../api/generated/etcdcluster.gen.ts';
import type {
  EtcdQuorumAuth,
  EtcdQuorumTls,
  EtcdQuorumTlsClient,
  EtcdQuorumTlsPeer,
} from '../../api/generated/etcdquorum.gen.ts';
import { certificateSecretName, generatedPeerSecretName, generatedRootSecretName } from '../../api/names.ts';
import { withKeyDefaults } from '../../api/private-key.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Cluster } from './cluster.ts';
import { CERT_MANAGER_GROUP } from './shared-issuer.ts';

/** Undefined if the spec has no TLS. */
export const resolveTls = (cluster: Cluster): EtcdQuorumTls | undefined => {
  const client = clientTls(cluster);
  const peer = peerTls(cluster);
  if (client === undefined && peer === undefined) return undefined;
  const { managed, plaintextClients } = cluster.spec.tls ?? {};
  return omitUndefined({
    client,
    peer,
    managedCAs: managed || undefined,
    plaintextClients: (client !== undefined && plaintextClients) || undefined,
  });
};

/** The controller creates these Certificates itself, because the function does not see the EtcdUsers. */
const userCertificates = ({
  operatorClientIssuerRef: issuer,
  duration,
  renewBefore,
  privateKey,
}: EtcdClusterTlsClientCertManager): EtcdQuorumTlsClient['userCertificates'] =>
  issuer && {
    issuerRef: { group: issuer.group ?? CERT_MANAGER_GROUP, kind: issuer.kind ?? 'Issuer', name: issuer.name },
    privateKey: withKeyDefaults(privateKey),
    ...omitUndefined({ duration, renewBefore }),
  };

type IssuerRef = EtcdClusterTlsClientCertManager['serverIssuerRef'];

const issuerKey = ({ group, kind = 'Issuer', name }: IssuerRef): string =>
  `${group || CERT_MANAGER_GROUP}/${kind}/${name}`;

/** Whether members may reject the server certificate from their own JSON gateway, because clients have another issuer. */
export const needsGatewayCertificate = ({
  serverIssuerRef,
  operatorClientIssuerRef,
}: EtcdClusterTlsClientCertManager): boolean =>
  operatorClientIssuerRef !== undefined && issuerKey(operatorClientIssuerRef) !== issuerKey(serverIssuerRef);

const clientTls = (cluster: Cluster): EtcdQuorumTlsClient | undefined => {
  const { certManager, serverSecretRef, operatorClientSecretRef, gatewayClientSecretRef } =
    cluster.spec.tls?.client ?? {};
  if (certManager !== undefined) {
    const mutual = certManager.operatorClientIssuerRef !== undefined;
    const operatorClient = certificateSecretName(cluster.name, 'operator-client');
    return {
      source: 'CertManager',
      serverSecretName: certificateSecretName(cluster.name, 'server'),
      mutual,
      // Members verify clients with the client issuer's CA, which may differ from the server issuer's.
      ...(mutual ? { clientCASecretName: operatorClient, operatorClientSecretName: operatorClient } : {}),
      ...(mutual && certManager.consumer !== undefined
        ? { consumerSecretName: certificateSecretName(cluster.name, 'consumer') }
        : {}),
      ...omitUndefined({ userCertificates: userCertificates(certManager) }),
      ...(needsGatewayCertificate(certManager)
        ? { gatewayClientSecretName: certificateSecretName(cluster.name, 'json-gateway') }
        : {}),
    };
  }
  if (serverSecretRef === undefined) return undefined;
  return {
    source: 'Secret',
    serverSecretName: serverSecretRef.name,
    mutual: operatorClientSecretRef !== undefined,
    ...(operatorClientSecretRef === undefined
      ? {}
      : {
          clientCASecretName: serverSecretRef.name,
          operatorClientSecretName: operatorClientSecretRef.name,
          ...omitUndefined({ gatewayClientSecretName: gatewayClientSecretRef?.name }),
        }),
  };
};

const peerTls = (cluster: Cluster): EtcdQuorumTlsPeer | undefined => {
  const { certManager, secretRef } = cluster.spec.tls?.peer ?? {};
  if (certManager !== undefined)
    return { source: 'CertManager', secretName: certificateSecretName(cluster.name, 'peer') };
  if (secretRef === undefined) return undefined;
  const isGenerated = secretRef.name === generatedPeerSecretName(cluster.name);
  return { source: isGenerated ? 'Generated' : 'Secret', secretName: secretRef.name };
};

/** Nobody has kept the generated password that is in an old backup, so a restore replaces it by default. */
const generatedPassword = ({ name, spec }: Cluster): Partial<EtcdQuorumAuth> => {
  const { enabled, rootCredentialsSecretRef, rootWithoutPassword, resetRootPasswordOnRestore } = spec.auth ?? {};
  if (enabled !== true || rootCredentialsSecretRef !== undefined || rootWithoutPassword === true) return {};
  return {
    rootCredentialsSecretName: generatedRootSecretName(name),
    generatePassword: true,
    ...(resetRootPasswordOnRestore !== false && { resetRootPasswordOnRestore: true }),
  };
};

/** Undefined if the spec neither sets `auth.enabled` nor names a root password. */
export const resolveAuth = (cluster: Cluster): EtcdQuorumAuth | undefined => {
  const { enabled, rootCredentialsSecretRef, allowUsers, allowPlaintext, jwt, resetRootPasswordOnRestore } =
    cluster.spec.auth ?? {};
  if (enabled === undefined && rootCredentialsSecretRef === undefined) return undefined;
  return {
    ...omitUndefined({ enabled }),
    ...(allowUsers === undefined ? {} : { allowUsers }),
    ...(allowPlaintext === true ? { allowPlaintext } : {}),
    ...(jwt === undefined ? {} : { jwt: true }),
    ...(resetRootPasswordOnRestore === true ? { resetRootPasswordOnRestore } : {}),
    ...(rootCredentialsSecretRef === undefined ? {} : { rootCredentialsSecretName: rootCredentialsSecretRef.name }),
    ...generatedPassword(cluster),
  };
};

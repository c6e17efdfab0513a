/**
 * Preserves client TLS in a running cluster when the spec drops it, and mutual TLS when the spec omits it while changing
 * the certificate source. The API server rejects such edits, but it sees no edit when the policy that added TLS is removed.
 * TLS that has not taken effect is not preserved, so that a mistake in it can be reverted.
 */

import type {
  EtcdClusterTls,
  EtcdClusterTlsClient,
  EtcdClusterTlsClientCertManager,
} from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumTlsClient } from '../../api/generated/etcdquorum.gen.ts';
import { type CertificatePurpose, certificateName } from '../../api/names.ts';
import { asRecord, type Cluster, RenderError } from './cluster.ts';
import { CERTIFICATES_KEY, isNonEmptyString, isTlsPending, observedQuorum } from './cluster-state.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers } from './slots.ts';
import { resolveTls } from './transport-security.ts';

export type PreservedTls = { readonly tls: EtcdClusterTls; readonly refusal: string | undefined };

/**
 * Undefined if the spec has all the client TLS that the cluster uses. Otherwise throws {@link RenderError} if the EtcdQuorum
 * is lost or not yet adopted from an orphaned cluster, because only the EtcdQuorum names all the Secrets.
 */
export const preserveTls = (request: RunFunctionRequest, cluster: Cluster): PreservedTls | undefined => {
  const quorum = observedQuorum(request);
  const existing = asRecord(asRecord(quorum?.spec).tls);
  const desired = cluster.spec.tls ?? {};
  const usesTls = activeMembers(request, cluster).some(({ spec }) => asRecord(asRecord(spec).tls).client !== undefined);
  if (quorum === undefined && desired.client === undefined && usesTls) {
    throw new RenderError(
      "this cluster's members use TLS, but the EtcdCluster has no spec.tls.client, so data would be sent in plaintext. " +
        'Add the field back to the EtcdCluster or to the policy that provided it',
    );
  }
  // The settings and their pending parts both come from the EtcdQuorum. During a revert they are therefore consistent,
  // in whichever order the EtcdMembers and the EtcdCluster's status are updated.
  const usedClient = isTlsPending(request, 'Client') ? undefined : existing.client;
  const dropsMutual =
    !isTlsPending(request, 'Mutual') && losesMutualTls(asRecord(usedClient), resolveTls(cluster)?.client);
  const client = desired.client === undefined || dropsMutual ? recordedClient(request, cluster, usedClient) : undefined;
  if (client === undefined) return undefined;
  // The preserved certificates may come from the cluster's own CAs.
  const tls = { ...desired, client, ...(existing.managedCAs === true && { managed: true }) };
  if (dropsMutual) return { tls, refusal: MUTUAL_TLS_DROPPED };
  return { tls, refusal: desired.plaintextClients === true ? undefined : CLIENT_TLS_DROPPED };
};

const CLIENT_TLS_DROPPED =
  'spec.tls.client cannot be removed by omission once members use it, because data would be sent in plaintext. Add it ' +
  'back to the EtcdCluster or to the policy that provided it, or set spec.tls.plaintextClients to return clients to plaintext';

const MUTUAL_TLS_DROPPED =
  'spec.tls.client would disable mutual TLS and admit clients without a certificate, so members keep their current ' +
  'certificates. Set certManager.operatorClientIssuerRef for cert-manager, or operatorClientSecretRef with serverSecretRef. To ' +
  'disable mutual TLS, return to the previous source, remove only the field that enabled it, and then change the source';

/** Removing only the mutual TLS field is deliberate, but omitting it while changing the source is likely a mistake. */
const losesMutualTls = (existing: Partial<EtcdQuorumTlsClient>, desired: EtcdQuorumTlsClient | undefined): boolean =>
  desired !== undefined && existing.mutual === true && !desired.mutual && existing.source !== desired.source;

/** Reconstructs the `spec.tls.client` that would render the cluster's current TLS settings. */
const recordedClient = (
  request: RunFunctionRequest,
  cluster: Cluster,
  recorded: unknown,
): EtcdClusterTlsClient | undefined => {
  const { source, serverSecretName, operatorClientSecretName, gatewayClientSecretName } = asRecord(
    recorded,
  ) as Partial<EtcdQuorumTlsClient>;
  if (!isNonEmptyString(serverSecretName)) return undefined;
  const server = source === 'CertManager' ? findCertificate(request, cluster, 'server') : undefined;
  if (server === undefined) {
    return {
      serverSecretRef: { name: serverSecretName },
      ...(isNonEmptyString(operatorClientSecretName)
        ? { operatorClientSecretRef: { name: operatorClientSecretName } }
        : {}),
      ...(isNonEmptyString(gatewayClientSecretName)
        ? { gatewayClientSecretRef: { name: gatewayClientSecretName } }
        : {}),
    };
  }
  const operator = findCertificate(request, cluster, 'operator-client');
  const consumer = findCertificate(request, cluster, 'consumer');
  const commonName = consumer?.spec.commonName;
  return {
    certManager: {
      serverIssuerRef: issuerOf(server),
      ...certificateOptions(server),
      // These include the default names of every certificate. Rendering removes the duplicates.
      ...(Array.isArray(server.spec.dnsNames) ? { dnsNames: server.spec.dnsNames } : {}),
      ...(Array.isArray(server.spec.ipAddresses) ? { ipAddresses: server.spec.ipAddresses } : {}),
      ...(operator === undefined ? {} : { operatorClientIssuerRef: issuerOf(operator) }),
      ...(consumer === undefined ? {} : { consumer: { commonName: isNonEmptyString(commonName) ? commonName : '' } }),
    },
  };
};

type ObservedCertificate = { readonly name: string; readonly spec: { readonly [key: string]: unknown } };

export const findCertificate = (
  request: RunFunctionRequest,
  cluster: Cluster,
  purpose: CertificatePurpose,
): ObservedCertificate | undefined => {
  const set = asRecord(request.observed?.resources?.[CERTIFICATES_KEY]?.resource);
  const certificates = asRecord(set.spec).certificates;
  const name = certificateName(cluster.name, purpose);
  const found: unknown = Array.isArray(certificates)
    ? certificates.find((each) => asRecord(each).name === name)
    : undefined;
  return found === undefined ? undefined : { name, spec: asRecord(asRecord(found).spec) };
};

const issuerOf = ({ spec }: ObservedCertificate): EtcdClusterTlsClientCertManager['serverIssuerRef'] => {
  const { name, kind, group } = asRecord(spec.issuerRef);
  return {
    name: String(name),
    kind: isNonEmptyString(kind) ? kind : 'Issuer',
    ...(isNonEmptyString(group) ? { group } : {}),
  };
};

const certificateOptions = ({
  spec,
}: ObservedCertificate): Pick<
  EtcdClusterTlsClientCertManager,
  'duration' | 'renewBefore' | 'privateKey' | 'includeCommonName'
> => {
  const { algorithm, size } = asRecord(spec.privateKey);
  return {
    ...(isNonEmptyString(spec.duration) ? { duration: spec.duration } : {}),
    ...(isNonEmptyString(spec.renewBefore) ? { renewBefore: spec.renewBefore } : {}),
    ...(isNonEmptyString(spec.commonName) ? { includeCommonName: true } : {}),
    privateKey: {
      algorithm: algorithm === 'RSA' ? 'RSA' : 'ECDSA',
      ...(typeof size === 'number' ? { size } : {}),
    },
  };
};

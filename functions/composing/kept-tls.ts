/**
 * Preserves TLS in a running cluster when the spec drops it, and mutual TLS when the spec omits it while changing the
 * certificate source. The API server rejects such edits, but it sees no edit when the policy that added TLS is removed.
 */

import type {
  EtcdClusterTls,
  EtcdClusterTlsClient,
  EtcdClusterTlsClientCertManager,
  EtcdClusterTlsPeer,
} from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumTlsClient, EtcdQuorumTlsPeer } from '../../api/generated/etcdquorum.gen.ts';
import { type CertificatePurpose, certificateName } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { type Cluster, record, Unrenderable } from './cluster.ts';
import type { RunFunctionRequest } from './exchange.ts';
import { CERTIFICATES_KEY, isText, quorumOf } from './settling.ts';
import { standingMembers } from './slots.ts';
import { tlsOf } from './transport-security.ts';

export type KeptTls = { readonly tls: EtcdClusterTls; readonly refusal: string };

/**
 * Undefined if the spec has all the TLS that the cluster uses. Otherwise throws {@link Unrenderable} if the EtcdQuorum
 * is lost or not yet adopted from an orphaned cluster, because only the EtcdQuorum names all the Secrets.
 */
export const keptTls = (request: RunFunctionRequest, cluster: Cluster): KeptTls | undefined => {
  const quorum = quorumOf(request);
  const had = record(record(quorum?.spec).tls);
  const asked = cluster.spec.tls ?? {};
  const lost = quorum === undefined ? unrecorded(request, cluster) : [];
  if (lost.length > 0) {
    throw new Unrenderable(
      `this cluster's members use TLS, but the EtcdCluster has no ${lost.join(' and no ')}, and members without TLS could not reach the ` +
        'others. Add the field back to the EtcdCluster or to the policy that provided it',
    );
  }
  const forgetsMutual = losesMutualTls(record(had.client), tlsOf(cluster)?.client);
  const client = asked.client === undefined || forgetsMutual ? recordedClient(request, cluster, had.client) : undefined;
  const peer = asked.peer === undefined ? recordedPeer(request, cluster, had.peer) : undefined;
  if (client === undefined && peer === undefined) return undefined;
  if (forgetsMutual) return { tls: { ...asked, ...present({ client, peer }) }, refusal: MUTUAL_TLS_FORGOTTEN };
  const removed = [client === undefined ? [] : ['spec.tls.client'], peer === undefined ? [] : ['spec.tls.peer']].flat();
  return {
    tls: {
      ...asked,
      ...present({ client, peer }),
    },
    refusal:
      `${removed.join(' and ')} cannot be removed from a running cluster: clients that require TLS could no longer connect, and ` +
      'data would be sent in plaintext. Members keep their certificates. Add the field back to the EtcdCluster or to ' +
      'the policy that provided it, or restore a snapshot into a new EtcdCluster',
  };
};

const MUTUAL_TLS_FORGOTTEN =
  'spec.tls.client would disable mutual TLS and admit clients without a certificate, so members keep their current ' +
  'certificates. Set certManager.operatorClientIssuerRef for cert-manager, or operatorClientSecretRef with serverSecretRef. To ' +
  'disable mutual TLS, revert to the previous source, remove only the field that enabled it, and then change the source';

/** Removing only the mutual TLS field is deliberate, but omitting it while changing the source is likely a mistake. */
const losesMutualTls = (had: Partial<EtcdQuorumTlsClient>, asked: EtcdQuorumTlsClient | undefined): boolean =>
  asked !== undefined && had.mutual === true && !asked.mutual && had.source !== asked.source;

/** The TLS fields that an EtcdMember has but the spec lacks. */
const unrecorded = (request: RunFunctionRequest, cluster: Cluster): string[] =>
  (['client', 'peer'] as const).flatMap((field) =>
    cluster.spec.tls?.[field] === undefined &&
    standingMembers(request, cluster).some(({ spec }) => isText(record(record(record(spec).tls)[field]).secretName))
      ? [`spec.tls.${field}`]
      : [],
  );

/** Reconstructs the `spec.tls.client` that would render the cluster's current TLS settings. */
const recordedClient = (
  request: RunFunctionRequest,
  cluster: Cluster,
  recorded: unknown,
): EtcdClusterTlsClient | undefined => {
  const { source, serverSecretName, operatorClientSecretName } = record(recorded) as Partial<EtcdQuorumTlsClient>;
  if (!isText(serverSecretName)) return undefined;
  const server = source === 'CertManager' ? issued(request, cluster, 'server') : undefined;
  if (server === undefined) {
    return {
      serverSecretRef: { name: serverSecretName },
      ...(isText(operatorClientSecretName) ? { operatorClientSecretRef: { name: operatorClientSecretName } } : {}),
    };
  }
  const operator = issued(request, cluster, 'operator-client');
  const consumer = issued(request, cluster, 'consumer');
  const commonName = consumer?.spec.commonName;
  return {
    certManager: {
      serverIssuerRef: issuerOf(server),
      ...lifeOf(server),
      // These include the default names of every certificate. Rendering removes the duplicates.
      ...(Array.isArray(server.spec.dnsNames) ? { dnsNames: server.spec.dnsNames } : {}),
      ...(Array.isArray(server.spec.ipAddresses) ? { ipAddresses: server.spec.ipAddresses } : {}),
      ...(operator === undefined ? {} : { operatorClientIssuerRef: issuerOf(operator) }),
      ...(consumer === undefined ? {} : { consumer: isText(commonName) ? { commonName } : {} }),
    },
  };
};

const recordedPeer = (
  request: RunFunctionRequest,
  cluster: Cluster,
  recorded: unknown,
): EtcdClusterTlsPeer | undefined => {
  const { source, secretName } = record(recorded) as Partial<EtcdQuorumTlsPeer>;
  if (!isText(secretName)) return undefined;
  const peer = source === 'CertManager' ? issued(request, cluster, 'peer') : undefined;
  return peer === undefined
    ? { secretRef: { name: secretName } }
    : { certManager: { issuerRef: issuerOf(peer), ...lifeOf(peer) } };
};

type Issued = { readonly name: string; readonly spec: { readonly [key: string]: unknown } };

const issued = (request: RunFunctionRequest, cluster: Cluster, purpose: CertificatePurpose): Issued | undefined => {
  const set = record(request.observed?.resources?.[CERTIFICATES_KEY]?.resource);
  const certificates = record(set.spec).certificates;
  const name = certificateName(cluster.name, purpose);
  const found: unknown = Array.isArray(certificates)
    ? certificates.find((each) => record(each).name === name)
    : undefined;
  return found === undefined ? undefined : { name, spec: record(record(found).spec) };
};

const issuerOf = ({ spec }: Issued): EtcdClusterTlsClientCertManager['serverIssuerRef'] => {
  const { name, kind } = record(spec.issuerRef);
  return { name: String(name), kind: kind === 'ClusterIssuer' ? 'ClusterIssuer' : 'Issuer' };
};

const lifeOf = ({ spec }: Issued): Pick<EtcdClusterTlsClientCertManager, 'duration' | 'renewBefore' | 'privateKey'> => {
  const { algorithm, size } = record(spec.privateKey);
  return {
    ...(isText(spec.duration) ? { duration: spec.duration } : {}),
    ...(isText(spec.renewBefore) ? { renewBefore: spec.renewBefore } : {}),
    privateKey: {
      algorithm: algorithm === 'RSA' ? 'RSA' : 'ECDSA',
      ...(typeof size === 'number' ? { size } : {}),
    },
  };
};

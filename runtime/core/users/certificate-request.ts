/** Builds the cert-manager Certificates of EtcdUsers. deploy/runtime/certificate-policy.yaml admits only this form. */

import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { EtcdQuorumTlsClient } from '../../../api/generated/etcdquorum.gen.ts';
import { clientServiceName, clusterLabels, LABELS } from '../../../api/names.ts';
import { privateKeySpec } from '../../../api/private-key.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import { sortedJson } from '../../../api/util/sorted-json.ts';
import type { InUse } from '../certificates/in-use-secret.ts';
import { clusterOwners } from '../certificates/secret-owners.ts';

/** The parts of a cert-manager.io/v1 Certificate that the controller uses. */
export type Certificate = {
  apiVersion?: string;
  kind?: string;
  metadata?: ObjectMeta;
  spec?: Readonly<Record<string, unknown>>;
  status?: { conditions?: Partial<Condition>[] };
};

export type CertificateRequest = Pick<InUse, 'namespace' | 'cluster' | 'quorum'> & {
  readonly name: string;
  /** Undefined for the certificate that all password users share. */
  readonly commonName: string | undefined;
  readonly options: NonNullable<EtcdQuorumTlsClient['userCertificates']>;
  /** Fingerprint of the CA that signed the operator's latest client certificate. */
  readonly ca: string;
};

/** The labels that identify a cluster's user Certificates and their Secrets. */
export const userCertificateLabels = (cluster: string): Record<string, string> => ({
  [LABELS.cluster]: cluster,
  [LABELS.certificate]: 'user',
});

export const issuedSecretName = (certificate: string): string => `${certificate}-tls`;

export const userCertificate = ({ namespace, cluster, quorum, name, commonName, options, ca }: CertificateRequest) => {
  const labels = { ...clusterLabels(cluster), ...userCertificateLabels(cluster) };
  const { issuerRef, duration, renewBefore, privateKey } = options;
  return {
    apiVersion: 'cert-manager.io/v1',
    kind: 'Certificate',
    metadata: { name, namespace, labels, ownerReferences: clusterOwners(cluster, quorum) },
    spec: {
      secretName: issuedSecretName(name),
      secretTemplate: { labels },
      issuerRef,
      // cert-manager does not notice that an issuer has a new CA, but it reissues when a name changes. The name resolves
      // to nothing. Unlike a subject field, it is compared even if the CertificateRequest has been deleted.
      dnsNames: [`ca-${ca.slice(0, 16)}.users.${clientServiceName(cluster)}.${namespace}.svc`],
      usages: ['digital signature', 'key encipherment', 'client auth'],
      privateKey: privateKeySpec(privateKey),
      ...omitUndefined({ commonName, duration, renewBefore }),
      revisionHistoryLimit: 1,
    },
  } satisfies Certificate;
};

/** Ignores other fields, which an admission webhook or a later cert-manager may add. */
export const matchesRequest = (stored: Certificate, wanted: ReturnType<typeof userCertificate>): boolean => {
  const spec: Readonly<Record<string, unknown>> = wanted.spec;
  const fields = [...Object.keys(spec), 'commonName', 'duration', 'renewBefore'];
  return (
    fields.every((field) => sortedJson(stored.spec?.[field] ?? null) === sortedJson(spec[field] ?? null)) &&
    wanted.metadata.ownerReferences.every(({ uid }) =>
      stored.metadata?.ownerReferences?.some((owner) => owner.uid === uid),
    )
  );
};

/** Why cert-manager's last attempt failed. Only the Issuing condition has the cause. */
export const issuanceFailure = ({ status }: Certificate): string | undefined => {
  const issuing = status?.conditions?.find(({ type }) => type === 'Issuing');
  return issuing?.status === 'False' ? plainText(issuing.message || 'cert-manager gave no cause', 400) : undefined;
};

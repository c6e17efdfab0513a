/** The self-signed CAs of `spec.tls.managed` and their Issuers, which the `Certificates` step composes. */
import type { EtcdCertificateSetCertificate } from '../../api/generated/etcdcertificateset.gen.ts';
import {
  LABELS,
  MANAGED_CAS,
  MAX_COMMON_NAME_LENGTH,
  managedCAName,
  managedCASecretName,
  withNameSuffix,
} from '../../api/names.ts';
import { privateKeySpec } from '../../api/private-key.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord } from '../composing/cluster.ts';
import { isNonEmptyString } from '../composing/cluster-state.ts';
import { isConditionTrue } from '../composing/conditions.ts';
import { isSharedIssuer } from '../composing/shared-issuer.ts';
import { CERTIFICATE } from './cert-manager.ts';

/** cert-manager renews a CA after two thirds of this. Each renewal has a new key, and restarts every member twice. */
const CA_DURATION = '87600h';

/** A cert-manager object, before it is given its namespace. */
export type CertManagerObject = Omit<EtcdCertificateSetCertificate, 'spec'> & {
  readonly kind: 'Certificate' | 'Issuer';
  readonly spec: object;
};

const isIssuedBy = ({ spec: { issuerRef } }: EtcdCertificateSetCertificate, issuer: string): boolean =>
  issuerRef.name === issuer && !isSharedIssuer(issuerRef);

/** The CAs that these certificates refer to. They have the metadata of their first certificate. */
export const renderManagedCAs = (
  cluster: string,
  certificates: readonly EtcdCertificateSetCertificate[],
): CertManagerObject[] =>
  MANAGED_CAS.flatMap((role): CertManagerObject[] => {
    const name = managedCAName(cluster, role);
    const first = certificates.find((certificate) => isIssuedBy(certificate, name));
    if (first === undefined) return [];
    const { labels, annotations, spec } = first;
    const metadata = omitUndefined({ labels, annotations });
    const [selfSigned, secretName] = [`${name}-self-signed`, managedCASecretName(cluster, role)];
    const ca = {
      isCA: true,
      commonName: withNameSuffix(cluster, ` etcd ${role} CA`, MAX_COMMON_NAME_LENGTH),
      secretName,
      secretTemplate: {
        ...spec.secretTemplate,
        labels: { ...spec.secretTemplate?.labels, [LABELS.certificate]: `${role}-ca` },
      },
      issuerRef: { group: CERTIFICATE.group, kind: 'Issuer', name: selfSigned },
      duration: CA_DURATION,
      privateKey: privateKeySpec(undefined),
      revisionHistoryLimit: 1,
    };
    return [
      { kind: 'Issuer', name: selfSigned, ...metadata, spec: { selfSigned: {} } },
      { kind: 'Certificate', name, ...metadata, spec: ca },
      { kind: 'Issuer', name, ...metadata, spec: { ca: { secretName } } },
    ];
  });

/**
 * cert-manager does not reissue certificates when their CA changes, so the cluster would rotate to a renewed CA one
 * certificate at a time, over months. A URI that names the CA makes it reissue all of them at once.
 *
 * The subject alone would not: without the CertificateRequest, as after a restore of the namespace, cert-manager
 * compares only alternative names. A DNS name would do, but etcd resolves those of its peers.
 *
 * Undefined for a new certificate whose CA has not been issued yet.
 */
export const followManagedCA = (
  certificate: EtcdCertificateSetCertificate,
  cas: readonly CertManagerObject[],
  observedCertificate: (name: string) => object | undefined,
): CertManagerObject | undefined => {
  const own = { kind: CERTIFICATE.kind, ...certificate };
  const issuer = cas.find(({ kind, name }) => kind === CERTIFICATE.kind && isIssuedBy(certificate, name));
  if (issuer === undefined) return own;
  const [ca, existing] = [observedCertificate(issuer.name), observedCertificate(certificate.name)];
  const { notBefore } = asRecord(asRecord(ca).status);
  if (isConditionTrue(ca, 'Ready') && isNonEmptyString(notBefore)) {
    const subject = { organizationalUnits: [`CA of ${notBefore}`] };
    return { ...own, spec: { ...own.spec, subject, uris: [`urn:etcd-operator:ca:${notBefore}`] } };
  }
  // Any change would make cert-manager request a certificate that the CA cannot sign yet.
  return existing && { ...own, spec: asRecord(asRecord(existing).spec) };
};

/** Creates the certificate that members present to each other if the spec names none. */

// @peculiar/x509 does not load without it.
import 'reflect-metadata';
import { KeyObject } from 'node:crypto';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

export type PeerCertificateRequest = {
  readonly caName: string;
  readonly dnsNames: readonly string[];
  readonly notBefore: Date;
  readonly notAfter: Date;
};

/** The entries of a TLS Secret, from a new CA. Its key is discarded, so nobody can ever issue a second certificate. */
export const createPeerCertificate = async ({
  caName,
  dnsNames,
  notBefore,
  notAfter,
}: PeerCertificateRequest): Promise<Record<'tls.crt' | 'tls.key' | 'ca.crt', string>> => {
  const caKeys = await crypto.subtle.generateKey(ALGORITHM, false, ['sign', 'verify']);
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const common = { notBefore, notAfter, signingAlgorithm: ALGORITHM };
  const ca = await x509.X509CertificateGenerator.createSelfSigned({
    ...common,
    name: [{ CN: [caName] }],
    keys: caKeys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(caKeys.publicKey),
    ],
  });
  const certificate = await x509.X509CertificateGenerator.create({
    ...common,
    subject: [{ O: ['etcd'] }],
    issuer: ca.subjectName,
    publicKey: keys.publicKey,
    signingKey: caKeys.privateKey,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension(dnsNames.map((value) => ({ type: 'dns', value }))),
      // During a rotation, members trust two CAs with the same subject.
      await x509.AuthorityKeyIdentifierExtension.create(caKeys.publicKey),
    ],
  });
  return {
    'tls.crt': `${certificate.toString('pem')}\n`,
    'tls.key': KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString(),
    'ca.crt': `${ca.toString('pem')}\n`,
  };
};

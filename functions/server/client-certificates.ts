import { X509Certificate } from 'node:crypto';

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

/** Why the server rejected a client. Used as the metric's `reason` label. */
export type RejectionReason =
  'NoCertificate' | 'ForeignIssuer' | 'NotYetValid' | 'Expired' | 'AuthorityExpired' | 'NotForClients' | 'NoHttp2';

/** Parses the CA certificates in a PEM file. Throws if there are none or if any certificate is malformed. */
export const parseCACertificates = (pem: string): X509Certificate[] => {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const trustedCAs = blocks.map((block) => new X509Certificate(block)).filter(({ ca }) => ca);
  if (trustedCAs.length === 0) throw new Error('no CA certificate found');
  return trustedCAs;
};

/**
 * Verifies a client certificate against the trusted CAs, and returns undefined if it is valid.
 *
 * OpenSSL's own verification would reject Crossplane's client certificate as self-signed, because it has the same
 * subject as its CA and no key identifiers. This check does not follow chains, since Crossplane uses no intermediate
 * CAs.
 */
export const verifyClientCertificate = (
  certificate: X509Certificate | undefined,
  trustedCAs: readonly X509Certificate[],
  now: number,
): RejectionReason | undefined => {
  if (certificate === undefined) return 'NoCertificate';
  const issuers = trustedCAs.filter((ca) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey));
  if (issuers.length === 0) return 'ForeignIssuer';
  if (!issuers.some((ca) => isValidAt(ca, now))) return 'AuthorityExpired';
  if (now < Date.parse(certificate.validFrom)) return 'NotYetValid';
  if (now > Date.parse(certificate.validTo)) return 'Expired';
  // Node.js exposes extended key usages as `keyUsage`. The standard allows any usage if the extension is missing, but
  // this server requires an explicit client authentication usage.
  if (!(certificate.keyUsage as string[] | undefined)?.includes(CLIENT_AUTH)) return 'NotForClients';
  return undefined;
};

const isValidAt = (certificate: X509Certificate, now: number): boolean =>
  now >= Date.parse(certificate.validFrom) && now <= Date.parse(certificate.validTo);

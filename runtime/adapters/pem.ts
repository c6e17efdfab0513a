/**
 * Parses PEM certificates and keys from a tenant's Secret. One process manages all clusters and OpenSSL blocks its
 * event loop, so expensive input is rejected: a Secret with 790 deliberately slow keys would take 92 s.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { plainText } from '../../api/util/plain-text.ts';

/** The message states which limit was exceeded. */
export class LimitExceededError extends Error {
  override readonly name = 'LimitExceededError';
}

const BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The largest key size that CAs use. Verifying a signature with it takes about a millisecond. */
const MAX_RSA_BITS = 8_192;
/**
 * Also etcd's limit. Almost all keys use 65537, and the largest possible exponent makes verification 30 times slower.
 */
const MAX_EXPONENT = 2n ** 31n - 1n;
const CURVES = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1'];
const ALLOWED = `supported keys are RSA (up to ${MAX_RSA_BITS} bits, with a standard exponent such as 65537), ECDSA (P-224 to P-521) and Ed25519`;

/** Describes the key if it is unsupported, otherwise returns undefined. */
const keyProblem = ({ asymmetricKeyType: type, asymmetricKeyDetails: details = {} }: KeyObject): string | undefined => {
  const { modulusLength: bits = 0, publicExponent: exponent = 0n, namedCurve: curve = 'unnamed' } = details;
  if (type === 'ed25519') return undefined;
  if (type === 'ec') return CURVES.includes(curve) ? undefined : `an ECDSA key on the curve ${curve}`;
  if (type !== 'rsa' && type !== 'rsa-pss') return `a key of type ${type}`;
  if (bits > MAX_RSA_BITS) return `an RSA key of ${bits} bits`;
  return exponent > MAX_EXPONENT ? `an RSA key with an exponent of ${exponent.toString(2).length} bits` : undefined;
};

/** Throws {@link LimitExceededError}, or OpenSSL's error if a certificate cannot be parsed. */
export const parseCertificates = (pem: string, maxCount: number): X509Certificate[] => {
  const found: X509Certificate[] = [];
  for (const [block] of pem.matchAll(BLOCK)) {
    if (found.length === maxCount) throw new LimitExceededError(`it exceeds the limit of ${maxCount} certificates`);
    const certificate = new X509Certificate(block);
    const problem = keyProblem(certificate.publicKey);
    if (problem !== undefined) {
      const subject = plainText(certificate.subject ?? '', 100);
      throw new LimitExceededError(`certificate ${found.length + 1} (${subject}) has ${problem}; ${ALLOWED}`);
    }
    found.push(certificate);
  }
  return found;
};

/** Throws {@link LimitExceededError}, or OpenSSL's error, which could contain details of the key. */
export const parsePrivateKey = (pem: string): KeyObject => {
  const key = createPrivateKey(Buffer.from(pem, 'latin1'));
  const problem = keyProblem(key);
  if (problem !== undefined) throw new LimitExceededError(`it is ${problem}; ${ALLOWED}`);
  return key;
};

/**
 * Re-encodes the certificates without any surrounding text. Go skips a PEM block that shares a line with other text, as
 * happens when files without a final newline are concatenated.
 */
export const normalizeCertificates = (certificates: readonly X509Certificate[]): string =>
  certificates.map((certificate) => certificate.toString()).join('');

/**
 * Re-encodes the key without any surrounding text, preserving the format of `original` because applications may mount
 * it too.
 */
export const normalizePrivateKey = (key: KeyObject, original: string): string => {
  const { asymmetricKeyType: algorithm, asymmetricKeyDetails: details } = key;
  const isIn = (label: string): boolean => original.includes(`-----BEGIN ${label} PRIVATE KEY-----`);
  const type = algorithm === 'rsa' && isIn('RSA') ? 'pkcs1' : algorithm === 'ec' && isIn('EC') ? 'sec1' : 'pkcs8';
  // OpenSSL would preserve explicit curve parameters, which Go cannot parse. A JWK carries only the curve name, but has
  // none for P-224.
  const plain =
    algorithm === 'ec' && details?.namedCurve !== 'secp224r1'
      ? createPrivateKey({ key: key.export({ format: 'jwk' }), format: 'jwk' })
      : key;
  return plain.export({ type, format: 'pem' }).toString();
};

/**
 * Reads certificates and keys in PEM that a tenant has put into a Secret. One process looks after all clusters, and OpenSSL holds it
 * while it works. So this refuses what would take long: with 790 keys that are slow on purpose, a single Secret took 92 s.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { plainText } from '../../api/plain-text.ts';

/** The message says what is too large, and what is allowed. */
export class TooLarge extends Error {
  override readonly name = 'TooLarge';
}

const BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The largest keys that authorities use. Each check of a signature takes about a millisecond with them. */
const MAX_RSA_BITS = 8_192;
/** etcd accepts no larger one either. Almost all keys have 65537. With the largest possible, a check takes 30 times as long. */
const MAX_EXPONENT = 2n ** 31n - 1n;
const CURVES = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1'];
const ALLOWED = `allowed are RSA keys of up to ${MAX_RSA_BITS} bits with a usual exponent such as 65537, ECDSA keys (P-224 to P-521) and Ed25519`;

/** Why the key is not allowed, or undefined if it is. */
const keyProblem = ({ asymmetricKeyType: type, asymmetricKeyDetails: details = {} }: KeyObject): string | undefined => {
  const { modulusLength: bits = 0, publicExponent: exponent = 0n, namedCurve: curve = 'unnamed' } = details;
  if (type === 'ed25519') return undefined;
  if (type === 'ec') return CURVES.includes(curve) ? undefined : `an ECDSA key on the curve ${curve}`;
  if (type !== 'rsa' && type !== 'rsa-pss') return `a key of type ${type}`;
  if (bits > MAX_RSA_BITS) return `an RSA key of ${bits} bits`;
  return exponent > MAX_EXPONENT ? `an RSA key with an exponent of ${exponent.toString(2).length} bits` : undefined;
};

/** Throws {@link TooLarge}, or OpenSSL's error if a certificate cannot be read. */
export const certificatesIn = (pem: string, most: number): X509Certificate[] => {
  const found: X509Certificate[] = [];
  for (const [block] of pem.matchAll(BLOCK)) {
    if (found.length === most) throw new TooLarge(`it has more than ${most} certificates, which is the most allowed`);
    const certificate = new X509Certificate(block);
    const problem = keyProblem(certificate.publicKey);
    if (problem !== undefined) {
      const subject = plainText(certificate.subject ?? '', 100);
      throw new TooLarge(`certificate ${found.length + 1} (${subject}) has ${problem}; ${ALLOWED}`);
    }
    found.push(certificate);
  }
  return found;
};

/** Throws {@link TooLarge}, or OpenSSL's error, which could contain details of the key. */
export const privateKeyIn = (pem: string): KeyObject => {
  const key = createPrivateKey(Buffer.from(pem, 'latin1'));
  const problem = keyProblem(key);
  if (problem !== undefined) throw new TooLarge(`it is ${problem}; ${ALLOWED}`);
  return key;
};

/**
 * The certificates and nothing else, each on lines of its own. Go skips a block that shares a line with other text, such as after
 * `cat` of files without a final newline.
 */
export const normalizeCertificates = (certificates: readonly X509Certificate[]): string =>
  certificates.map((certificate) => certificate.toString()).join('');

/** The key and nothing else. It keeps the format that it has in `original`, because applications may mount it too. */
export const normalizePrivateKey = (key: KeyObject, original: string): string => {
  const { asymmetricKeyType: algorithm, asymmetricKeyDetails: details } = key;
  const isIn = (label: string): boolean => original.includes(`-----BEGIN ${label} PRIVATE KEY-----`);
  const type = algorithm === 'rsa' && isIn('RSA') ? 'pkcs1' : algorithm === 'ec' && isIn('EC') ? 'sec1' : 'pkcs8';
  // OpenSSL would keep explicit curve parameters, which Go cannot read. A JWK has only the name of the curve, and none for P-224.
  const plain =
    algorithm === 'ec' && details?.namedCurve !== 'secp224r1'
      ? createPrivateKey({ key: key.export({ format: 'jwk' }), format: 'jwk' })
      : key;
  return plain.export({ type, format: 'pem' }).toString();
};

/**
 * Creates X.509 certificates for tests, since Node.js has no API for that. Tests also need invalid certificates
 * (expired, or with the wrong usage) and ones like Crossplane's, which have their issuer's subject and no key
 * identifiers.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { isIPv4 } from 'node:net';

export const tlv = (tag: number, ...content: Uint8Array[]): Buffer => {
  const body = Buffer.concat(content);
  if (body.length < 128) return Buffer.concat([Buffer.from([tag, body.length]), body]);
  const length = body.length < 256 ? [0x81, body.length] : [0x82, body.length >> 8, body.length & 255];
  return Buffer.concat([Buffer.from([tag, ...length]), body]);
};
export const sequence = (...content: Uint8Array[]): Buffer => tlv(0x30, ...content);
const oid = (dotted: string): Buffer => {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number);
  const bytes = [first * 40 + second];
  for (const part of rest) {
    const groups = [part & 127];
    for (let more = part >>> 7; more > 0; more >>>= 7) groups.unshift((more & 127) | 128);
    bytes.push(...groups);
  }
  return tlv(0x06, Buffer.from(bytes));
};
const time = (at: number): Buffer =>
  tlv(0x18, Buffer.from(`${new Date(at).toISOString().replaceAll(/[-:T]/g, '').slice(0, 14)}Z`));
/** An empty organization gives an empty name, which cert-manager uses for certificates with only DNS names or IPs. */
const name = (organization: string, commonName?: string): Buffer =>
  sequence(
    ...(organization === '' ? [] : [tlv(0x31, sequence(oid('2.5.4.10'), tlv(0x0c, Buffer.from(organization))))]),
    ...(commonName === undefined ? [] : [tlv(0x31, sequence(oid('2.5.4.3'), tlv(0x0c, Buffer.from(commonName))))]),
  );
export const extension = (id: string, critical: boolean, value: Buffer): Buffer =>
  sequence(oid(id), ...(critical ? [tlv(0x01, Buffer.from([255]))] : []), tlv(0x04, value));

const ECDSA_SHA256 = sequence(oid('1.2.840.10045.4.3.2'));
const ECDSA_SHA1 = sequence(oid('1.2.840.10045.4.1'));
const RSA_SHA256 = sequence(oid('1.2.840.113549.1.1.11'), tlv(0x05));

/** An RSA public key without a private key. Its exponent determines how long signature verification takes. */
export type PublicRsa = { readonly bits: number; readonly exponent: Buffer };

const oddNumber = (bytes: number): Buffer => {
  const number = randomBytes(bytes);
  number[0] = 0xff;
  number[bytes - 1] = 0xff;
  return number;
};
const positive = (number: Buffer): Buffer => tlv(0x02, Buffer.concat([Buffer.from([0]), number]));
const rsaKey = ({ bits, exponent }: PublicRsa): Buffer =>
  sequence(
    sequence(oid('1.2.840.113549.1.1.1'), tlv(0x05)),
    tlv(0x03, Buffer.from([0]), sequence(positive(oddNumber(bits / 8)), positive(exponent))),
  );

export const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
export const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

export type Identity = { readonly certificate: string; readonly key: string };
export type CertificateAuthority = Identity & { readonly subject: string; readonly privateKey: KeyObject };

const HOUR = 3_600_000;

const altName = (host: string): Buffer =>
  isIPv4(host) ? tlv(0x87, Buffer.from(host.split('.').map(Number))) : tlv(0x82, Buffer.from(host));

export type CertificateOptions = {
  subject: string;
  /** With authentication enabled, etcd uses this as the user name. */
  commonName?: string;
  issuer?: CertificateAuthority;
  /** Extended key usages. If unset, the extension is omitted. */
  usages?: string[];
  /** May include IPv4 addresses. */
  dnsNames?: string[];
  /** Milliseconds relative to now. */
  notBefore?: number;
  notAfter?: number;
  isCA?: boolean;
  /** Gives the certificate such a public key and a fake RSA signature of the same size. */
  rsa?: PublicRsa;
  /** The maximum number of CAs that may follow this one in a chain. */
  pathLength?: number;
  /** Additional DER-encoded extensions. */
  extensions?: Buffer[];
  negativeSerial?: boolean;
  sha1?: boolean;
  /** Defaults to a new P-256 key. */
  privateKey?: KeyObject;
};

export const issue = (options: CertificateOptions): CertificateAuthority => {
  const { privateKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey } = options;
  const publicKey = createPublicKey(privateKey);
  const pathLength = options.pathLength === undefined ? [] : [tlv(0x02, Buffer.from([options.pathLength]))];
  const extensions = [
    ...(options.isCA === true
      ? [extension('2.5.29.19', true, sequence(tlv(0x01, Buffer.from([255])), ...pathLength))]
      : []),
    ...(options.extensions ?? []),
    ...(options.usages === undefined ? [] : [extension('2.5.29.37', false, sequence(...options.usages.map(oid)))]),
    ...(options.dnsNames === undefined
      ? []
      : [extension('2.5.29.17', false, sequence(...options.dnsNames.map(altName)))]),
  ];
  const now = Date.now();
  const algorithm = options.rsa !== undefined ? RSA_SHA256 : options.sha1 === true ? ECDSA_SHA1 : ECDSA_SHA256;
  const unsigned = sequence(
    tlv(0xa0, tlv(0x02, Buffer.from([2]))),
    tlv(0x02, Buffer.concat([Buffer.from([options.negativeSerial === true ? 0x81 : 1]), randomBytes(8)])),
    algorithm,
    name(options.issuer?.subject ?? options.subject),
    sequence(time(now + (options.notBefore ?? -HOUR)), time(now + (options.notAfter ?? HOUR))),
    name(options.subject, options.commonName),
    options.rsa === undefined ? publicKey.export({ type: 'spki', format: 'der' }) : rsaKey(options.rsa),
    ...(extensions.length > 0 ? [tlv(0xa3, sequence(...extensions))] : []),
  );
  const signature =
    options.rsa === undefined
      ? sign(options.sha1 === true ? 'sha1' : 'sha256', unsigned, options.issuer?.privateKey ?? privateKey)
      : Buffer.concat([Buffer.from([1]), randomBytes(options.rsa.bits / 8 - 1)]);
  // There must be no trailing empty line, even if the last line is full, because PEM parsers treat everything before an
  // empty line as headers.
  const lines = (der: Buffer): string => (der.toString('base64').match(/.{1,64}/g) ?? []).join('\n');
  const der = sequence(unsigned, algorithm, tlv(0x03, Buffer.from([0]), signature));
  return {
    subject: options.subject,
    privateKey,
    certificate: `-----BEGIN CERTIFICATE-----\n${lines(der)}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
};

/** The organization in the subject of all Crossplane certificates: CA, server and client. */
export const CROSSPLANE = 'Crossplane';

export const crossplaneCA = (): CertificateAuthority => issue({ subject: CROSSPLANE, isCA: true });

/** A client certificate as Crossplane issues it, with the same subject as its CA and a different key. */
export const crossplaneClient = (issuer: CertificateAuthority, more: Partial<CertificateOptions> = {}): Identity =>
  issue({ subject: CROSSPLANE, issuer, usages: [CLIENT_AUTH], ...more });

export const functionServer = (issuer: CertificateAuthority, more: Partial<CertificateOptions> = {}): Identity =>
  issue({ subject: 'function-etcd', issuer, usages: [SERVER_AUTH], dnsNames: ['localhost'], ...more });

/**
 * The rules of Go's crypto/x509 and crypto/tls that OpenSSL does not apply when it parses a certificate or verifies a
 * single signature. etcd is written in Go, so it rejects a certificate that violates any of them.
 * `test/contract/certificates/certificate-rules.test.ts` checks them against real etcd.
 */
import type { X509Certificate } from 'node:crypto';
import { plainText } from '../../api/util/plain-text.ts';
import { children, type Element, readElements, readOid, TAGS } from './der.ts';

const EXTENSIONS = {
  subjectKeyId: '2.5.29.14',
  altNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  authorityKeyId: '2.5.29.35',
  authorityInfo: '1.3.6.1.5.5.7.1.1',
} as const;

/** Go fails to parse a certificate in which any of these is critical. */
const NEVER_CRITICAL: readonly string[] = [
  EXTENSIONS.subjectKeyId,
  EXTENSIONS.authorityKeyId,
  EXTENSIONS.authorityInfo,
];
/** The extensions that Go handles. It rejects a chain with any other critical extension. */
const UNDERSTOOD = /^2\.5\.29\.(15|17|19|30|31|32|33|36|37|54)$/;
/** RSA with SHA-256, SHA-384, SHA-512 or PSS; ECDSA with these hashes; Ed25519. */
const SIGNATURES = /^(1\.2\.840\.113549\.1\.1\.1[0-3]|1\.2\.840\.10045\.4\.3\.[2-4]|1\.3\.101\.112)$/;
/** Go tolerates `*` and `&`, which the standard does not allow. */
const PRINTABLE = /^[A-Za-z0-9 '()+,\-./:=?*&]*$/;

/** GeneralName tags of the only name types that Go handles. */
const NAMES = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;
const isUnderstoodName = ({ tag }: Element): boolean => Object.values<number>(NAMES).includes(tag);

const MIN_RSA_BITS = 1_024;
/** Bounds how long one Secret can block the event loop. */
const MAX_NAME_COMPARISONS = 250_000;

type Extension = { readonly id: string; readonly critical: boolean; readonly items: () => Element[] };

type Fields = {
  readonly hasVersion: boolean;
  readonly serial: Element | undefined;
  readonly signature: string;
  readonly issuer: Element | undefined;
  readonly subject: Element | undefined;
  readonly publicKey: Element | undefined;
  readonly extensions: readonly Extension[];
};

const readFields = ({ raw }: X509Certificate): Fields => {
  const all = children(children(readElements(raw)[0])[0]);
  const hasVersion = all[0]?.tag === 0xa0;
  const [serial, algorithm, issuer, , subject, publicKey, ...optional] = all.slice(hasVersion ? 1 : 0);
  const extensions = children(children(optional.find(({ tag }) => tag === 0xa3))[0]).map((extension) => {
    const [id, ...rest] = children(extension);
    const critical = rest[0]?.tag === TAGS.boolean && rest[0].content[0] !== 0;
    return { id: readOid(id), critical, items: () => children(children(rest.at(-1))[0]) };
  });
  return { hasVersion, serial, signature: readOid(children(algorithm)[0]), issuer, subject, publicKey, extensions };
};

const extensionItems = ({ extensions }: Fields, id: string): Element[] =>
  extensions.find((extension) => extension.id === id)?.items() ?? [];

/** The permitted (0xa0) or excluded (0xa1) names of a CA. */
const constraints = (fields: Fields, which: 0xa0 | 0xa1): Element[] =>
  children(extensionItems(fields, EXTENSIONS.nameConstraints).find(({ tag }) => tag === which)).flatMap((subtree) =>
    children(subtree).slice(0, 1),
  );

const describe = ({ subject }: X509Certificate): string =>
  `certificate "${plainText((subject ?? '').slice(0, 200).replaceAll('\n', ', '), 100)}"`;

/** Applies `rule` and prefixes any problem with the certificate's subject. */
const check = (certificate: X509Certificate, rule: (fields: Fields) => string | undefined): string | undefined => {
  try {
    const problem = rule(readFields(certificate));
    return problem === undefined ? undefined : `${describe(certificate)} ${problem}`;
  } catch (error) {
    if (error instanceof RangeError) return `${describe(certificate)} is not valid DER`;
    throw error;
  }
};

const hasWrongPrintableString = (name: Element | undefined): boolean =>
  children(name)
    .flatMap(children)
    .flatMap(children)
    .some(({ tag, content }) => tag === TAGS.printableString && !PRINTABLE.test(content.toString('latin1')));

const isMalformedName = ({ tag, content }: Element): boolean =>
  tag === NAMES.ip
    ? content.length !== 4 && content.length !== 16
    : isUnderstoodName({ tag, content }) && content.some((byte) => byte > 0x7f);

/**
 * Why Go cannot parse the certificate, if it cannot. One such certificate in its CA file prevents etcd from starting.
 */
export const parseProblem = (certificate: X509Certificate): string | undefined =>
  check(certificate, (fields) => {
    const { serial, issuer, subject, publicKey, extensions } = fields;
    if ((serial?.content[0] ?? 0) >= 0x80) return 'has a negative serial number';
    if ([issuer, subject].some(hasWrongPrintableString)) return 'has a name with an invalid PrintableString';
    if (certificate.publicKey.asymmetricKeyType === 'ec') {
      const [algorithm, point] = children(publicKey);
      if (children(algorithm)[1]?.tag !== TAGS.oid) return 'has explicit curve parameters instead of a named curve';
      if (point?.content[1] !== 4) return 'has a compressed public key';
    }
    if (new Set(extensions.map(({ id }) => id)).size < extensions.length) return 'has a duplicate extension';
    const marked = extensions.find(({ id, critical }) => critical && NEVER_CRITICAL.includes(id));
    if (marked !== undefined) return `marks the extension ${marked.id} as critical`;
    return extensionItems(fields, EXTENSIONS.altNames).some(isMalformedName)
      ? 'has a malformed subject alternative name'
      : undefined;
  });

const unknownCriticalExtension = (fields: Fields): string | undefined => {
  const isUnderstood = ({ id, items }: Extension): boolean => {
    if (id === EXTENSIONS.altNames) return items().some(isUnderstoodName);
    if (id !== EXTENSIONS.nameConstraints) return UNDERSTOOD.test(id);
    return [...constraints(fields, 0xa0), ...constraints(fields, 0xa1)].every(isUnderstoodName);
  };
  const unknown = fields.extensions.find((extension) => extension.critical && !isUnderstood(extension));
  return unknown === undefined ? undefined : `has the unsupported critical extension ${plainText(unknown.id, 100)}`;
};

/** Why Go cannot sign or verify with this certificate's key, if it cannot. */
const keyProblem = ({ publicKey }: X509Certificate, isLeaf: boolean): string | undefined => {
  const { modulusLength = MIN_RSA_BITS, namedCurve } = publicKey.asymmetricKeyDetails ?? {};
  if (publicKey.asymmetricKeyType === 'rsa-pss') return 'has a key of type RSASSA-PSS';
  if (modulusLength < MIN_RSA_BITS) return `has an RSA key of only ${modulusLength} bits`;
  return isLeaf && namedCurve === 'secp224r1' ? 'has a P-224 key, which TLS 1.3 does not support' : undefined;
};

const isWithin = (name: Element, { content: constraint }: Element): boolean => {
  const { length } = name.content;
  if (name.tag === NAMES.ip) {
    // An address, followed by its mask.
    const matches = (byte: number, at: number): boolean =>
      ((byte ^ (constraint[at] ?? 0)) & (constraint[length + at] ?? 0)) === 0;
    return constraint.length === 2 * length && name.content.every(matches);
  }
  const [host, domain] = [name.content.toString('latin1').toLowerCase(), constraint.toString('latin1').toLowerCase()];
  return domain === '' || host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`);
};

/** Name constraints apply to all of the leaf's names, even those that no client uses. */
const forbiddenName = (ca: Fields, leaf: Fields): string | undefined => {
  const [permitted, excluded] = [constraints(ca, 0xa0), constraints(ca, 0xa1)];
  const names = extensionItems(leaf, EXTENSIONS.altNames).filter(({ tag }) => tag === NAMES.dns || tag === NAMES.ip);
  if (names.length * (permitted.length + excluded.length) > MAX_NAME_COMPARISONS) {
    return 'has too many name constraints';
  }
  const name = names.find((candidate) => {
    const applying = (all: readonly Element[]): Element[] => all.filter(({ tag }) => tag === candidate.tag);
    const covers = (constraint: Element): boolean => isWithin(candidate, constraint);
    return applying(excluded).some(covers) || (applying(permitted).length > 0 && !applying(permitted).some(covers));
  });
  if (name === undefined) return undefined;
  const { tag, content } = name;
  const ip = content.length === 4 ? content.join('.') : content.toString('hex').replaceAll(/(.{4})\B/g, '$1:');
  return `has name constraints that forbid ${plainText(tag === NAMES.ip ? ip : content.toString('latin1'), 100)}`;
};

/** Why `ca` may not sign the certificates below it in the chain, if it may not. `below` starts with the leaf. */
const signerProblem = (ca: Fields, below: readonly Fields[], isAnchor: boolean): string | undefined => {
  const basic = extensionItems(ca, EXTENSIONS.basicConstraints);
  const isCa = basic.some(({ tag, content }) => tag === TAGS.boolean && content[0] !== 0);
  // A version 1 certificate has no extensions, and is accepted as an anchor.
  if (!isCa && (ca.hasVersion || !isAnchor)) return 'has signed a certificate, but lacks the basic constraint CA:TRUE';
  const pathLength = basic.find(({ tag }) => tag === TAGS.integer)?.content.reduce((sum, byte) => sum * 256 + byte, 0);
  if (below.length - 1 > (pathLength ?? Infinity)) return `allows only ${pathLength} intermediate CAs below it`;
  // OpenSSL ignores case and string type when comparing names, but Go compares the bytes.
  if (ca.subject?.content.equals(below.at(-1)?.issuer?.content ?? Buffer.alloc(0)) !== true) {
    return 'has a subject that is encoded differently from the issuer of the certificate that it has signed';
  }
  return below[0] === undefined ? undefined : forbiddenName(ca, below[0]);
};

/** Why Go rejects a chain with valid signatures, if it does. The chain runs from the leaf to the trust anchor. */
export const chainProblem = (chain: readonly X509Certificate[]): string | undefined => {
  const below: Fields[] = [];
  for (const certificate of chain) {
    const isAnchor = below.length === chain.length - 1;
    const isLeaf = below.length === 0;
    const problem = check(certificate, (fields) => {
      const isWeak = !isAnchor && !SIGNATURES.test(fields.signature);
      const found =
        unknownCriticalExtension(fields) ??
        keyProblem(certificate, isLeaf) ??
        (isWeak ? 'is signed with an insecure or unsupported algorithm such as SHA-1' : undefined) ??
        (isLeaf ? undefined : signerProblem(fields, below, isAnchor));
      below.push(fields);
      return found;
    });
    if (problem !== undefined) return problem;
  }
  return undefined;
};

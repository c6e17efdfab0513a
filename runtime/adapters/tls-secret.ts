/** Reads a TLS Secret into what the rules check. The private key is only compared with the certificate, and is not returned. */
import type { KeyObject, X509Certificate } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { IN_USE_TYPE } from '../../api/names.ts';
import { plainText } from '../../api/plain-text.ts';
import { present } from '../../api/present.ts';
import type { ObservedCA, ObservedLeaf, ObservedSecret } from '../core/cluster/trust.ts';
import { MAX_CAS, MAX_TRUSTED } from '../core/cluster/trust-limits.ts';
import { secretBytes } from '../ports/secrets.ts';
import { certificatesIn, normalizeCertificates, normalizePrivateKey, privateKeyIn, TooLarge } from './pem.ts';
import { chainProblem, parseProblem } from './x509-rules.ts';

const KEYS = ['tls.crt', 'tls.key', 'ca.crt'] as const;
type Key = (typeof KEYS)[number];

/** Longest chain of certificates in `tls.crt`. Real ones are shorter. */
const DEEPEST = 10;
/** How many authorities of one name are tried for a certificate. Each costs the check of a signature. */
const MAX_NAMESAKES = 10;
/** For all chains of one certificate together. Go has the same limit. */
const MAX_SIGNATURE_CHECKS = 100;
/** Longest subject that is kept. Messages contain it. */
const MAX_SUBJECT_LENGTH = 300;

const USAGES: Readonly<Record<string, 'serverAuth' | 'clientAuth'>> = {
  '1.3.6.1.5.5.7.3.1': 'serverAuth',
  '1.3.6.1.5.5.7.3.2': 'clientAuth',
};
const ANY_USAGE = '2.5.29.37.0';

const fingerprint = ({ fingerprint256 }: X509Certificate): string => fingerprint256.replaceAll(':', '').toLowerCase();

/** A name such as `CN=a, O=b` on one line. OpenSSL puts each part on its own line, and Node returns undefined for an empty name. */
const oneLine = (name: string | undefined): string =>
  plainText(
    (name ?? '')
      .trim()
      .slice(0, 2 * MAX_SUBJECT_LENGTH)
      .replaceAll('\n', ', '),
    MAX_SUBJECT_LENGTH,
  ) || '(no subject)';

/** Times in certificates contain their time zone, GMT, so `Date.parse` reads them correctly. */
const instant = (text: string): number => Date.parse(text);

const dnsNames = ({ subjectAltName }: X509Certificate): string[] =>
  (subjectAltName ?? '').split(', ').flatMap((entry) => (entry.startsWith('DNS:') ? [entry.slice(4)] : []));

/** The usages that every certificate of the chain allows. */
const usagesOf = (chain: readonly X509Certificate[]): ObservedLeaf['usages'] => {
  // `keyUsage` is Node's name for the extended usages. It is undefined if the certificate has none.
  const lists = chain
    .map(({ keyUsage }) => keyUsage as readonly string[] | undefined)
    .filter((usages) => usages !== undefined)
    .filter((usages) => !usages.includes(ANY_USAGE))
    .map((usages) => new Set(usages));
  const [first] = lists;
  return first && [...first].filter((oid) => lists.every((one) => one.has(oid))).map((oid) => USAGES[oid] ?? 'other');
};

type Chain = readonly X509Certificate[];

const startOf = (chain: Chain): number => Math.max(...chain.map(({ validFrom }) => instant(validFrom)));
const endOf = (chain: Chain): number => Math.min(...chain.map(({ validTo }) => instant(validTo)));

/**
 * The chains from the leaf to a trusted authority, the leaf first. There are several if a CA was renewed with the same key, or is
 * cross-signed.
 */
const chainsOf = (leaf: X509Certificate, between: Chain, authorities: Chain): readonly Chain[] => {
  let checks = 0;
  const issuersOf = (subject: X509Certificate, among: Chain): Chain =>
    checks >= MAX_SIGNATURE_CHECKS
      ? []
      : among
          .filter((one) => subject.checkIssued(one))
          .slice(0, MAX_NAMESAKES)
          .filter((one) => checks++ < MAX_SIGNATURE_CHECKS && subject.verify(one.publicKey));
  const extend = (chain: Chain, last: X509Certificate): readonly Chain[] => {
    if (authorities.some((one) => one.fingerprint256 === last.fingerprint256)) return [chain];
    if (chain.length === DEEPEST) return [];
    const unused = between.filter((one) => !chain.includes(one));
    return [
      ...issuersOf(last, authorities).map((anchor) => [...chain, anchor]),
      ...issuersOf(last, unused).flatMap((next) => extend([...chain, next], next)),
    ];
  };
  return extend([leaf], leaf);
};

/** Go accepts a certificate if any of its chains is valid, so a valid chain comes first, and of those the one that lasts longest. */
const bestChain = (chains: readonly Chain[]): { readonly path: Chain; readonly problem: string | undefined } =>
  chains
    .slice(0, MAX_NAMESAKES)
    .map((path) => ({ path, problem: chainProblem(path) }))
    .toSorted(
      (a, b) => Number(a.problem !== undefined) - Number(b.problem !== undefined) || endOf(b.path) - endOf(a.path),
    )[0] ?? { path: [], problem: undefined };

const observedAuthority = (certificate: X509Certificate): ObservedCA => ({
  fingerprint: fingerprint(certificate),
  subject: oneLine(certificate.subject),
  notAfter: instant(certificate.validTo),
  pem: certificate.toString(),
  ...present({ rejected: parseProblem(certificate) }),
});

type Problem = Pick<ObservedSecret, 'unreadable' | 'tooLarge'>;

/** An entry of the Secret cannot be used. */
class Unusable extends Error {
  readonly problem: Problem;
  constructor(problem: Problem) {
    super(problem.tooLarge ?? problem.unreadable);
    this.problem = problem;
  }
}

const problemOf = (key: Key, error: unknown): Problem => {
  if (error instanceof TooLarge) return { unreadable: undefined, tooLarge: `${key}: ${error.message}` };
  // OpenSSL's message could contain details of the private key, so it is not passed on.
  if (key === 'tls.key') return { unreadable: 'tls.key: no private key in PEM format without a passphrase' };
  return { unreadable: `${key}: ${plainText(error instanceof Error ? error.message : String(error), 200)}` };
};

/** Throws {@link Unusable}. */
const parsed = <T>(key: Key, text: string, mostKiB: number, parse: (text: string) => T): T => {
  try {
    const kib = Math.ceil(text.length / 1024);
    if (kib > mostKiB) throw new TooLarge(`it has ${kib} KiB, and at most ${mostKiB} KiB are allowed`);
    return parse(text);
  } catch (error) {
    throw new Unusable(problemOf(key, error));
  }
};

const observedLeaf = (
  leaf: X509Certificate,
  between: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  key: KeyObject,
): ObservedLeaf => {
  const chains = chainsOf(leaf, between, authorities);
  const { path, problem } = bestChain(chains);
  const anchor = path.at(-1);
  const chain = path.length === 0 ? [leaf] : path;
  // The other side parses every certificate that it is sent, also one that the chain does not need.
  const rejected = [leaf, ...between].map(parseProblem).find((one) => one !== undefined) ?? problem;
  return {
    fingerprint: fingerprint(leaf),
    subject: oneLine(leaf.subject),
    issuer: oneLine(leaf.issuer),
    notBefore: Math.min(...[chain, ...chains].map(startOf)),
    notAfter: endOf(chain),
    names: dnsNames(leaf),
    usages: usagesOf(chain),
    keyMatches: leaf.checkPrivateKey(key),
    trustedBy: anchor === undefined ? undefined : fingerprint(anchor),
    intermediates: between.map(fingerprint).join(),
    ...present({ rejected }),
  };
};

const readParts = (secret: Secret, from: Secret): ObservedSecret => {
  const [certificateText, keyText, authorityText] = KEYS.map(
    (key) => secretBytes(key === 'ca.crt' ? from : secret, key)?.toString('latin1') ?? '',
  ) as [string, string, string];
  // The runtime's own copy also has the former authorities while a cluster changes to others.
  const times = from.type === IN_USE_TYPE ? MAX_TRUSTED / MAX_CAS : 1;
  const chain = parsed('tls.crt', certificateText, 64, (pem) => certificatesIn(pem, DEEPEST));
  const authorities = parsed('ca.crt', authorityText, 512 * times, (pem) => certificatesIn(pem, MAX_CAS * times));
  const key = parsed('tls.key', keyText, 32, (pem) => (pem === '' ? undefined : privateKeyIn(pem)));
  const missing = KEYS.filter((_, at) => [certificateText, keyText, authorityText][at] === '');
  const nothing = { type: secret.type ?? 'Opaque', missing, unreadable: undefined, leaf: undefined, authorities: [] };
  if (missing.length > 0 || key === undefined) return nothing;
  const [leaf, ...between] = chain;
  if (leaf === undefined) return { ...nothing, unreadable: 'tls.crt: no certificate in PEM' };
  if (authorities.length === 0) return { ...nothing, unreadable: 'ca.crt: no certificate in PEM' };
  return {
    ...nothing,
    leaf: observedLeaf(leaf, between, authorities, key),
    authorities: authorities.map(observedAuthority),
    isNormalized: certificateText === normalizeCertificates(chain) && keyText === normalizePrivateKey(key, keyText),
  };
};

const read = (secret: Secret, from: Secret): ObservedSecret => {
  try {
    return readParts(secret, from);
  } catch (error) {
    if (!(error instanceof Unusable)) throw error;
    return { type: secret.type ?? 'Opaque', missing: [], leaf: undefined, authorities: [], ...error.problem };
  }
};

/** Results by Secret object, because every pass reads the same Secrets. A cached object never changes, the watch replaces it. */
const readings = new WeakMap<Secret, { readonly from: Secret; readonly observed: ObservedSecret }>();

/** `authorities` is the Secret whose `ca.crt` must have signed the certificate, if that is another one. */
export const readTlsSecret = (secret: Secret, authorities: Secret = secret): ObservedSecret => {
  const present = readings.get(secret);
  if (present?.from === authorities) return present.observed;
  const observed = read(secret, authorities);
  readings.set(secret, { from: authorities, observed });
  return observed;
};

/** `tls.crt` and `tls.key` as members get them, in base64. Only for a Secret in which {@link readTlsSecret} has found a leaf. */
export const normalizedKeyPair = (secret: Secret): Readonly<Record<'tls.crt' | 'tls.key', string>> => {
  const text = (key: Key): string => secretBytes(secret, key)?.toString('latin1') ?? '';
  return {
    'tls.crt': btoa(normalizeCertificates(certificatesIn(text('tls.crt'), DEEPEST))),
    'tls.key': btoa(normalizePrivateKey(privateKeyIn(text('tls.key')), text('tls.key'))),
  };
};

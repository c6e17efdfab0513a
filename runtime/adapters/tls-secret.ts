/**
 * Parses a TLS Secret into the facts that the planner checks. The private key is matched against the certificate but
 * never returned.
 */
import type { KeyObject, X509Certificate } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { IN_USE_TYPE } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { plainText } from '../../api/util/plain-text.ts';
import type { ObservedCA, ObservedLeaf, ObservedSecret } from '../core/cluster/trust.ts';
import { MAX_CAS, MAX_TRUSTED } from '../core/cluster/trust-limits.ts';
import { secretBytes } from '../ports/secrets.ts';
import { decodePastedPem } from './pasted-credential.ts';
import {
  LimitExceededError,
  normalizeCertificates,
  normalizePrivateKey,
  parseCertificates,
  parsePrivateKey,
} from './pem.ts';
import { chainProblem, parseProblem } from './x509-rules.ts';

const KEYS = ['tls.crt', 'tls.key', 'ca.crt'] as const;
type Key = (typeof KEYS)[number];

/** Maximum chain length in `tls.crt`, well above that of real chains. */
const MAX_CHAIN_LENGTH = 10;
/** Maximum number of CAs with the same subject to try for one certificate. Each costs a signature verification. */
const MAX_ISSUER_CANDIDATES = 10;
/** The total for all chains of one certificate, which is also Go's limit. */
const MAX_SIGNATURE_CHECKS = 100;
/** Subjects are truncated because they appear in messages. */
const MAX_SUBJECT_LENGTH = 300;

const USAGES: Readonly<Record<string, 'serverAuth' | 'clientAuth'>> = {
  '1.3.6.1.5.5.7.3.1': 'serverAuth',
  '1.3.6.1.5.5.7.3.2': 'clientAuth',
};
const ANY_USAGE = '2.5.29.37.0';

const fingerprint = ({ fingerprint256 }: X509Certificate): string => fingerprint256.replaceAll(':', '').toLowerCase();

/**
 * Formats a name on one line, as in `CN=a, O=b`. OpenSSL puts each part on its own line, and Node.js returns undefined
 * for an empty name.
 */
const oneLine = (name: string | undefined): string =>
  plainText(
    (name ?? '')
      .trim()
      .slice(0, 2 * MAX_SUBJECT_LENGTH)
      .replaceAll('\n', ', '),
    MAX_SUBJECT_LENGTH,
  ) || '(no subject)';

/** Certificate times include their time zone (GMT), so `Date.parse` handles them correctly. */
const instant = (text: string): number => Date.parse(text);

const alternativeNames = ({ subjectAltName }: X509Certificate, type: 'DNS:' | 'IP Address:'): string[] =>
  (subjectAltName ?? '').split(', ').flatMap((entry) => (entry.startsWith(type) ? [entry.slice(type.length)] : []));

/** The extended key usages that every certificate in the chain allows. */
const allowedUsages = (chain: readonly X509Certificate[]): ObservedLeaf['usages'] => {
  // `keyUsage` is the Node.js name for the extended key usages. It is undefined if the certificate has none.
  const lists = chain
    .map(({ keyUsage }) => keyUsage as readonly string[] | undefined)
    .filter((usages) => usages !== undefined)
    .filter((usages) => !usages.includes(ANY_USAGE))
    .map((usages) => new Set(usages));
  const [first] = lists;
  return first && [...first].filter((oid) => lists.every((list) => list.has(oid))).map((oid) => USAGES[oid] ?? 'other');
};

type Chain = readonly X509Certificate[];

const chainNotBefore = (chain: Chain): number => Math.max(...chain.map(({ validFrom }) => instant(validFrom)));
const chainNotAfter = (chain: Chain): number => Math.min(...chain.map(({ validTo }) => instant(validTo)));

/**
 * Builds the chains from the leaf to a trusted CA, leaf first. There are several if a CA was renewed with the same key
 * or is cross-signed.
 */
const buildChains = (leaf: X509Certificate, intermediates: Chain, authorities: Chain): readonly Chain[] => {
  let checks = 0;
  const findIssuers = (subject: X509Certificate, among: Chain): Chain =>
    checks >= MAX_SIGNATURE_CHECKS
      ? []
      : among
          .filter((issuer) => subject.checkIssued(issuer))
          .slice(0, MAX_ISSUER_CANDIDATES)
          .filter((issuer) => checks++ < MAX_SIGNATURE_CHECKS && subject.verify(issuer.publicKey));
  const extend = (chain: Chain, last: X509Certificate): readonly Chain[] => {
    if (authorities.some((authority) => authority.fingerprint256 === last.fingerprint256)) return [chain];
    if (chain.length === MAX_CHAIN_LENGTH) return [];
    const unused = intermediates.filter((intermediate) => !chain.includes(intermediate));
    return [
      ...findIssuers(last, authorities).map((anchor) => [...chain, anchor]),
      ...findIssuers(last, unused).flatMap((next) => extend([...chain, next], next)),
    ];
  };
  return extend([leaf], leaf);
};

/**
 * Go accepts a certificate if any of its chains is valid, so prefer a valid chain, and then the one that expires last.
 */
const bestChain = (chains: readonly Chain[]): { readonly path: Chain; readonly problem: string | undefined } =>
  chains
    .slice(0, MAX_ISSUER_CANDIDATES)
    .map((path) => ({ path, problem: chainProblem(path) }))
    .toSorted(
      (a, b) =>
        Number(a.problem !== undefined) - Number(b.problem !== undefined) ||
        chainNotAfter(b.path) - chainNotAfter(a.path),
    )[0] ?? { path: [], problem: undefined };

const observeCA = (certificate: X509Certificate): ObservedCA => ({
  fingerprint: fingerprint(certificate),
  subject: oneLine(certificate.subject),
  notAfter: instant(certificate.validTo),
  pem: certificate.toString(),
  ...omitUndefined({ rejected: parseProblem(certificate) }),
});

type Problem = Pick<ObservedSecret, 'unreadable' | 'tooLarge'>;

/** A key of the Secret has unusable content. */
class UnusableEntryError extends Error {
  readonly problem: Problem;
  constructor(problem: Problem) {
    super(problem.tooLarge ?? problem.unreadable);
    this.problem = problem;
  }
}

const describeProblem = (key: Key, error: unknown): Problem => {
  if (error instanceof LimitExceededError) return { unreadable: undefined, tooLarge: `${key}: ${error.message}` };
  // OpenSSL's message is dropped because it could contain details of the private key.
  if (key === 'tls.key') return { unreadable: 'tls.key: not an unencrypted PEM private key' };
  return { unreadable: `${key}: ${plainText(error instanceof Error ? error.message : String(error), 200)}` };
};

/** Throws {@link UnusableEntryError}. */
const parseEntry = <T>(key: Key, text: string, maxKiB: number, parse: (text: string) => T): T => {
  try {
    const kib = Math.ceil(text.length / 1024);
    if (kib > maxKiB) throw new LimitExceededError(`it is ${kib} KiB, which exceeds the limit of ${maxKiB} KiB`);
    return parse(text);
  } catch (error) {
    throw new UnusableEntryError(describeProblem(key, error));
  }
};

/** Go uses the last common name if the subject has several. */
const commonNameOf = (leaf: X509Certificate): string | undefined => [leaf.toLegacyObject().subject?.CN].flat().at(-1);

const observeLeaf = (
  leaf: X509Certificate,
  intermediates: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  key: KeyObject,
): ObservedLeaf => {
  const chains = buildChains(leaf, intermediates, authorities);
  const { path, problem } = bestChain(chains);
  const anchor = path.at(-1);
  const chain = path.length === 0 ? [leaf] : path;
  // The peer parses every certificate that it receives, even those that the chain does not need.
  const rejected = [leaf, ...intermediates].map(parseProblem).find((found) => found !== undefined) ?? problem;
  return {
    fingerprint: fingerprint(leaf),
    subject: oneLine(leaf.subject),
    issuer: oneLine(leaf.issuer),
    notBefore: Math.min(...[chain, ...chains].map(chainNotBefore)),
    notAfter: chainNotAfter(chain),
    names: alternativeNames(leaf, 'DNS:'),
    addresses: alternativeNames(leaf, 'IP Address:'),
    usages: allowedUsages(chain),
    keyMatches: leaf.checkPrivateKey(key),
    trustedBy: anchor === undefined ? undefined : fingerprint(anchor),
    intermediates: intermediates.map(fingerprint).join(),
    ...omitUndefined({ commonName: commonNameOf(leaf), rejected }),
  };
};

const readParts = (secret: Secret, from: Secret): ObservedSecret => {
  const [certificateText, keyText, caText] = KEYS.map((key) =>
    decodePastedPem(secretBytes(key === 'ca.crt' ? from : secret, key)),
  ) as [string, string, string];
  // During a CA rotation, the controller's own copy also contains the previous CAs.
  const times = from.type === IN_USE_TYPE ? MAX_TRUSTED / MAX_CAS : 1;
  const chain = parseEntry('tls.crt', certificateText, 64, (pem) => parseCertificates(pem, MAX_CHAIN_LENGTH));
  const authorities = parseEntry('ca.crt', caText, 512 * times, (pem) => parseCertificates(pem, MAX_CAS * times));
  const key = parseEntry('tls.key', keyText, 32, (pem) => (pem === '' ? undefined : parsePrivateKey(pem)));
  const missing = KEYS.filter((_, at) => [certificateText, keyText, caText][at] === '');
  const nothing = { type: secret.type ?? 'Opaque', missing, unreadable: undefined, leaf: undefined, authorities: [] };
  if (missing.length > 0 || key === undefined) return nothing;
  const [leaf, ...intermediates] = chain;
  if (leaf === undefined) return { ...nothing, unreadable: 'tls.crt: no PEM certificate found' };
  if (authorities.length === 0) return { ...nothing, unreadable: 'ca.crt: no PEM certificate found' };
  return {
    ...nothing,
    leaf: observeLeaf(leaf, intermediates, authorities, key),
    authorities: authorities.map(observeCA),
    isNormalized:
      secretBytes(secret, 'tls.crt')?.toString() === normalizeCertificates(chain) &&
      secretBytes(secret, 'tls.key')?.toString() === normalizePrivateKey(key, keyText),
  };
};

const read = (secret: Secret, from: Secret): ObservedSecret => {
  try {
    return readParts(secret, from);
  } catch (error) {
    if (!(error instanceof UnusableEntryError)) throw error;
    return { type: secret.type ?? 'Opaque', missing: [], leaf: undefined, authorities: [], ...error.problem };
  }
};

/**
 * Memoized by Secret object, because every reconcile reads the same Secrets. The watch replaces cached objects and
 * never mutates them.
 */
const parsedSecrets = new WeakMap<Secret, { readonly from: Secret; readonly observed: ObservedSecret }>();

/** The second argument is the Secret whose `ca.crt` must have signed the certificate, if it is a different one. */
export const readTlsSecret = (secret: Secret, authorities: Secret = secret): ObservedSecret => {
  const present = parsedSecrets.get(secret);
  if (present?.from === authorities) return present.observed;
  const observed = read(secret, authorities);
  parsedSecrets.set(secret, { from: authorities, observed });
  return observed;
};

/**
 * `tls.crt` and `tls.key` as provided to members, in base64. Requires a Secret in which {@link readTlsSecret} found a
 * leaf.
 */
export const normalizedKeyPair = (secret: Secret): Readonly<Record<'tls.crt' | 'tls.key', string>> => {
  const text = (key: Key): string => decodePastedPem(secretBytes(secret, key));
  return {
    'tls.crt': btoa(normalizeCertificates(parseCertificates(text('tls.crt'), MAX_CHAIN_LENGTH))),
    'tls.key': btoa(normalizePrivateKey(parsePrivateKey(text('tls.key')), text('tls.key'))),
  };
};

/**
 * Checks the TLS Secrets of a cluster before any Pod starts with them. An adapter reads what a Secret contains. This file decides
 * what it must contain.
 */
import { clientServiceName, peerServiceName } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Fact, Instant } from './fact.ts';
import { someOf, tooManyTrusted } from './trust-limits.ts';

/** The side that shows a certificate, and the side that checks it. */
export type CertificateRole =
  /** etcd to its clients. */
  | 'server'
  /** Members to each other, as server and as client. */
  | 'peer'
  /** The runtime to etcd. */
  | 'client'
  /** Applications to etcd, if cert-manager issues a certificate for them. */
  | 'consumer';

export type ObservedCA = {
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
  readonly subject: string;
  readonly notAfter: Instant;
  /** The certificate without its key. It is public, so annotations and messages may contain it. */
  readonly pem: string;
  /** Why etcd cannot parse it. etcd does not start with such a certificate among its CAs. */
  readonly rejected?: string | undefined;
};

export type ObservedLeaf = {
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
  readonly subject: string;
  readonly issuer: string;
  readonly notBefore: Instant;
  /** When the chain ends: the earliest end of the leaf and of the certificates that signed it. */
  readonly notAfter: Instant;
  /** DNS names as the certificate has them: `*.demo.team-a.svc`. */
  readonly names: readonly string[];
  /** Extended key usages. Undefined if the certificate does not restrict its use. */
  readonly usages: readonly ('serverAuth' | 'clientAuth' | 'other')[] | undefined;
  readonly keyMatches: boolean;
  /** Fingerprint of the CA in `ca.crt` that signed the chain. Undefined if none of them did. */
  readonly trustedBy: string | undefined;
  /** Fingerprints of the other certificates in `tls.crt`. They can be renewed without the leaf. */
  readonly intermediates?: string | undefined;
  /** Why etcd refuses the certificate or its chain, although OpenSSL reads it. */
  readonly rejected?: string | undefined;
};

/** What a TLS Secret contains, without the private key. */
export type ObservedSecret = {
  readonly type: string;
  /** Those of `tls.crt`, `tls.key` and `ca.crt` that the Secret does not have. */
  readonly missing: readonly string[];
  /** Why a certificate or key cannot be read: `tls.key: not a PEM private key`. */
  readonly unreadable: string | undefined;
  /** What is larger than the runtime reads, and what is allowed: `ca.crt: it has more than 200 certificates…`. */
  readonly tooLarge?: string | undefined;
  readonly leaf: ObservedLeaf | undefined;
  readonly authorities: readonly ObservedCA[];
  /** False if `tls.crt` or `tls.key` differs from the form that the runtime writes. etcd may be unable to read it then. */
  readonly isNormalized?: boolean | undefined;
};

/** The runtime's own copy of a TLS Secret: the certificate that members show, and in `ca.crt` the CAs that all must trust. */
export type ObservedInUse = {
  readonly name: string;
  readonly version: string;
  /** False if a Secret of this name exists that the runtime did not make. */
  readonly ours: boolean;
  /** When the runtime last added a CA to it, or replaced its certificate by one of another CA. */
  readonly changedAt: Instant | undefined;
  readonly secret: ObservedSecret;
};

/**
 * One TLS Secret that the cluster names, and the runtime's copy of it. `undefined` inside a fact means that there is no such
 * Secret.
 */
export type ObservedCertificate = {
  readonly role: CertificateRole;
  readonly secretName: string;
  readonly secret: Fact<ObservedSecret | undefined>;
  /** Resource version of `secret`. */
  readonly version?: string | undefined;
  readonly inUse: Fact<ObservedInUse | undefined>;
};

export type CertificateProblem = {
  readonly reason: Reason;
  readonly message: string;
  readonly role: CertificateRole;
};

const TYPES: readonly string[] = ['kubernetes.io/tls', 'Opaque'];

/** The name of the headless Service. Every certificate that members show to each other has it. */
export const peersName = (cluster: string, namespace: string): string => `${peerServiceName(cluster)}.${namespace}.svc`;

/**
 * The DNS names that a certificate must have. Members have random names, so only a wildcard covers them. A peer also checks the
 * address of a member that connects to it: a name in that member's certificate must resolve to this address. For a wildcard, etcd
 * can only ask reverse DNS. Its names end in the cluster domain, which the runtime does not know. The name of the headless
 * Service resolves to every member and needs no domain, so the certificate must have it as well.
 */
export const namesNeeded = (role: CertificateRole, cluster: string, namespace: string): readonly string[] => {
  const peers = peersName(cluster, namespace);
  switch (role) {
    case 'server':
      return [`*.${peers}`, `${clientServiceName(cluster)}.${namespace}.svc`];
    case 'peer':
      return [`*.${peers}`, peers];
    case 'client':
    case 'consumer':
      return [];
    default:
      return role satisfies never;
  }
};

/** Whether a name in a certificate covers another, as TLS matches them: a wildcard covers exactly one label, and itself. */
export const covers = (pattern: string, name: string): boolean => {
  const [a, b] = [pattern.toLowerCase(), name.toLowerCase()];
  if (a === b) return true;
  if (!a.startsWith('*.')) return false;
  const dot = b.indexOf('.');
  return dot > 0 && b.slice(dot) === a.slice(1) && !b.startsWith('*');
};

const USAGES = {
  server: ['serverAuth'],
  peer: ['serverAuth', 'clientAuth'],
  client: ['clientAuth'],
  consumer: ['clientAuth'],
} as const satisfies Record<CertificateRole, readonly string[]>;

const WORDS = {
  server: 'etcd shows to clients',
  peer: 'members show to each other',
  client: 'the runtime shows to etcd',
  consumer: 'applications show to etcd',
} as const satisfies Record<CertificateRole, string>;

const day = (at: Instant): string => new Date(at).toISOString().replace('.000Z', 'Z');

/** The first problem of a Secret, in the order in which a person would check it. Undefined if it has none. */
export const certificateProblem = (
  certificate: Pick<ObservedCertificate, 'role' | 'secretName' | 'secret' | 'inUse'>,
  cluster: string,
  namespace: string,
  now: Instant,
): CertificateProblem | undefined => {
  const { role, secretName, secret } = certificate;
  const problem = (reason: Reason, what: string): CertificateProblem => ({
    reason,
    role,
    message: `Secret ${secretName}, which holds the certificate that ${WORDS[role]}: ${what}`,
  });
  if (!secret.known) return problem('SecretUnread', secret.why);
  if (secret.value === undefined) return problem('SecretMissing', 'it does not exist in this namespace');
  const { type, missing, unreadable, tooLarge, leaf, authorities } = secret.value;
  if (!TYPES.includes(type)) return problem('SecretWrongType', `its type is ${type}, not ${TYPES.join(' or ')}`);
  if (missing.length > 0) return problem('SecretIncomplete', `it has no ${missing.join(', ')}`);
  if (tooLarge !== undefined) return problem('SecretTooLarge', tooLarge);
  if (unreadable !== undefined || leaf === undefined) {
    return problem('CertificateUnreadable', unreadable ?? 'tls.crt holds no certificate');
  }
  if (!leaf.keyMatches) return problem('KeyMismatch', 'tls.key is not the key of tls.crt');
  if (now >= leaf.notAfter) return problem('CertificateExpired', `tls.crt expired at ${day(leaf.notAfter)}`);
  if (now < leaf.notBefore) return problem('CertificateNotYetValid', `tls.crt is valid from ${day(leaf.notBefore)}`);
  if (leaf.trustedBy === undefined) {
    return problem('CaMismatch', `no authority in its ca.crt has signed tls.crt, whose issuer is ${leaf.issuer}`);
  }
  const uncovered = namesNeeded(role, cluster, namespace).filter(
    (name) => !leaf.names.some((pattern) => covers(pattern, name)),
  );
  if (uncovered.length > 0) {
    return problem(
      'SanMissing',
      `tls.crt does not carry ${uncovered.join(', ')}; it carries ${someOf(leaf.names) || 'no DNS name'}`,
    );
  }
  const unusable = leaf.usages === undefined ? [] : USAGES[role].filter((usage) => !leaf.usages?.includes(usage));
  if (unusable.length > 0)
    return problem(
      'UsageMissing',
      `tls.crt, or a CA that signed it, lacks the extended key usage ${unusable.join(' and ')}`,
    );
  const trusted = inUseOf(certificate)?.authorities ?? [];
  // A CA that members trust already does not stop a renewal: older releases of etcd parse more.
  const added = authorities.find(
    ({ fingerprint, rejected }) => rejected !== undefined && !trusted.some((one) => one.fingerprint === fingerprint),
  );
  if (leaf.rejected !== undefined) return problem('CertificateUnreadable', `etcd refuses tls.crt: ${leaf.rejected}`);
  if (added !== undefined) return problem('CertificateUnreadable', `etcd refuses ca.crt: ${added.rejected}`);
  const excess = tooManyTrusted(trusted, authorities);
  return excess === undefined ? undefined : problem('SecretTooLarge', excess);
};

/** The problem of the first Secret that has one. */
export const firstProblem = (
  certificates: readonly ObservedCertificate[] | undefined,
  cluster: string,
  namespace: string,
  now: Instant,
): CertificateProblem | undefined => {
  for (const certificate of certificates ?? []) {
    const found = certificateProblem(certificate, cluster, namespace, now);
    if (found !== undefined) return found;
  }
  return undefined;
};

const MAX_NOTICE_MS = 30 * 24 * 3_600_000;

/**
 * When the runtime begins to warn that a certificate expires: with a sixth of its life left, and at most thirty days before.
 * cert-manager renews a certificate with a third of its life left, so a warning means that the renewal failed.
 */
export const expiringFrom = ({ notBefore, notAfter }: Pick<ObservedLeaf, 'notBefore' | 'notAfter'>): Instant =>
  notAfter - Math.min(MAX_NOTICE_MS, (notAfter - notBefore) / 6);

/** The runtime's copy of the Secret. Undefined if there is none, or if the runtime did not make the Secret of that name. */
export const inUseOf = ({ inUse }: ObservedCertificate): ObservedSecret | undefined =>
  inUse.known && inUse.value?.ours === true ? inUse.value.secret : undefined;

/** The CA that signed the certificate in this Secret. */
export const anchorOf = ({ leaf, authorities }: ObservedSecret): ObservedCA | undefined =>
  authorities.find(({ fingerprint }) => fingerprint === leaf?.trustedBy);

/**
 * The CAs that both sides need to check this certificate. Until the runtime has its copy, they are those in the claim's Secret.
 */
export const authoritiesOf = (certificate: ObservedCertificate): readonly ObservedCA[] =>
  (inUseOf(certificate) ?? (certificate.secret.known ? certificate.secret.value : undefined))?.authorities ?? [];

type Ending = { readonly secretName: string; readonly notBefore: Instant; readonly notAfter: Instant };

/** The certificate that expires first. */
export const firstToEnd = (certificates: readonly ObservedCertificate[] | undefined): Ending | undefined =>
  (certificates ?? [])
    .flatMap((certificate) => {
      const { secretName, secret } = certificate;
      const leaf = inUseOf(certificate)?.leaf ?? (secret.known ? secret.value?.leaf : undefined);
      return leaf === undefined ? [] : [{ secretName, notBefore: leaf.notBefore, notAfter: leaf.notAfter }];
    })
    .toSorted((a, b) => a.notAfter - b.notAfter || (a.secretName < b.secretName ? -1 : 1))[0];

/** The warning about the certificate that expires first. Undefined while there is time to renew it. */
export const endingSoon = (
  certificates: readonly ObservedCertificate[] | undefined,
  now: Instant,
): { readonly reason: Reason; readonly message: string } | undefined => {
  const first = firstToEnd(certificates);
  return first === undefined || now < expiringFrom(first)
    ? undefined
    : {
        reason: 'CertificateExpiring',
        message: `Secret ${first.secretName}: tls.crt expires at ${day(first.notAfter)} and was not renewed`,
      };
};

/** The CAs that a member trusts, each list as PEM. */
export type Trust = {
  /** CAs of clients' certificates. Only if clients must show one. */
  readonly client?: string | undefined;
  /** CAs of peers' certificates. */
  readonly peer?: string | undefined;
  /** What the member does not check in the certificates of peers, so that it accepts the old members of a takeover. */
  readonly unchecked?: 'name' | 'everything' | undefined;
};

/** The CAs of several Secrets as one PEM text. Each occurs once, in the order of fingerprints, so equal sets give equal texts. */
export const trustBundle = (authorities: readonly ObservedCA[]): string =>
  [...new Map(authorities.map((authority) => [authority.fingerprint, authority])).values()]
    .toSorted((a, b) => (a.fingerprint < b.fingerprint ? -1 : 1))
    .map(({ pem }) => pem)
    .join('');

/**
 * Divides CAs into lists in which no two have the same subject. OpenSSL finds a CA by its subject. If a list has two of one
 * subject without a key identifier, OpenSSL tries only the first. After a change to a new CA with the old name, the runtime would
 * then take members with a certificate of the second for strangers.
 */
export const withoutNamesakes = (authorities: readonly ObservedCA[]): readonly (readonly ObservedCA[])[] => {
  const lists: ObservedCA[][] = [];
  for (const authority of authorities) {
    const list = lists.find((one) => !one.some(({ subject }) => subject === authority.subject));
    if (list === undefined) lists.push([authority]);
    else list.push(authority);
  }
  return lists;
};

/** The first certificate in use that has expired. Open connections outlive it, so members may still answer the runtime. */
export const expiredInUse = (
  certificates: readonly ObservedCertificate[] | undefined,
  now: Instant,
): CertificateProblem | undefined => {
  for (const certificate of certificates ?? []) {
    const { role } = certificate;
    const { notAfter = Infinity } = inUseOf(certificate)?.leaf ?? {};
    if (now < notAfter) continue;
    return {
      reason: 'CertificateExpired',
      role,
      message: `the certificate that ${WORDS[role]} expired at ${day(notAfter)}`,
    };
  }
  return undefined;
};

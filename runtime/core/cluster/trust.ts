/**
 * Validates a cluster's TLS Secrets before any Pod starts with them. An adapter parses each Secret, and this file
 * defines what it must contain.
 */

import { clientServiceHost, peerServiceName } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Fact, Instant } from './fact.ts';
import { known } from './fact.ts';
import type { SecretReason } from './hold-reasons.ts';
import { summarizeNames, tooManyTrusted } from './trust-limits.ts';

/** Who presents a certificate to whom. */
export type CertificateRole =
  /** etcd to its clients. */
  | 'server'
  /** Members to each other, as server and as client. */
  | 'peer'
  /** The controller to etcd. */
  | 'client'
  /** Applications to etcd, if cert-manager issues a certificate for them. */
  | 'consumer'
  /** etcd's JSON gateway to its own member, if it has its own certificate. */
  | 'gateway';

/** Whether the certificate is only presented to etcd, so that a handshake with a member does not show it. */
export const isClientRole = (role: CertificateRole): role is Exclude<CertificateRole, 'server' | 'peer'> =>
  role !== 'server' && role !== 'peer';

export type ObservedCA = {
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
  readonly subject: string;
  readonly notAfter: Instant;
  /** The certificate without its key. It is public, so it may appear in annotations and messages. */
  readonly pem: string;
  /** Why etcd cannot parse it. etcd does not start if such a certificate is among its CAs. */
  readonly rejected?: string | undefined;
};

export type ObservedLeaf = {
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
  readonly subject: string;
  /** The user name that etcd takes from the certificate. */
  readonly commonName?: string | undefined;
  readonly issuer: string;
  readonly notBefore: Instant;
  /** When the chain expires: the earliest expiry of the leaf and its issuers. */
  readonly notAfter: Instant;
  /** The DNS subject alternative names, such as `*.demo.team-a.svc`. */
  readonly names: readonly string[];
  /** The IP addresses among the subject alternative names, as OpenSSL prints them. */
  readonly addresses?: readonly string[] | undefined;
  /** Extended key usages. Undefined if the certificate does not restrict its use. */
  readonly usages: readonly ('serverAuth' | 'clientAuth' | 'other')[] | undefined;
  readonly keyMatches: boolean;
  /** Fingerprint of the CA in `ca.crt` that signed the chain. Undefined if none of them did. */
  readonly trustedBy: string | undefined;
  /** Fingerprints of the other certificates in `tls.crt`, which can be renewed independently of the leaf. */
  readonly intermediates?: string | undefined;
  /** Why etcd rejects the certificate or its chain even though OpenSSL parses it. */
  readonly rejected?: string | undefined;
};

/** What a TLS Secret contains, without the private key. */
export type ObservedSecret = {
  /** cert-manager or the controller has to issue a Secret of this name, but this one was created for something else. */
  readonly isUnrelated?: true;
  readonly type: string;
  /** Which of `tls.crt`, `tls.key` and `ca.crt` are missing. */
  readonly missing: readonly string[];
  /** Why a certificate or key cannot be parsed, such as `tls.key: not a PEM private key`. */
  readonly unreadable: string | undefined;
  /** Which key exceeds a size limit, and what the limit is. */
  readonly tooLarge?: string | undefined;
  readonly leaf: ObservedLeaf | undefined;
  readonly authorities: readonly ObservedCA[];
  /** False if `tls.crt` or `tls.key` differs from the normalized form, in which case etcd may be unable to parse it. */
  readonly isNormalized?: boolean | undefined;
};

/**
 * The controller's copy of a TLS Secret: the certificate that members present and, in `ca.crt`, the CAs that all must
 * trust.
 */
export type ObservedInUse = {
  readonly name: string;
  readonly version: string;
  /** False if a Secret of this name exists that the controller did not create. */
  readonly ours: boolean;
  readonly createdAt?: Instant | undefined;
  /** When the controller last added a CA to it or switched to a certificate from another CA. */
  readonly changedAt: Instant | undefined;
  readonly secret: ObservedSecret;
};

/**
 * One TLS Secret that the cluster references, and the controller's copy of it. A known fact with the value `undefined`
 * means that the Secret does not exist.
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
  readonly reason: SecretReason;
  readonly message: string;
  readonly role: CertificateRole;
};

const TYPES: readonly string[] = ['kubernetes.io/tls', 'Opaque'];

/** The DNS name of the headless Service, which every peer certificate includes. */
export const peersName = (cluster: string, namespace: string): string => `${peerServiceName(cluster)}.${namespace}.svc`;

/**
 * The DNS names that a certificate must include. Members have random names, so only a wildcard covers them.
 *
 * A peer also checks that a name in the certificate of a connecting member resolves to that member's address. For a
 * wildcard, etcd can only use reverse DNS, whose names end in the cluster domain, which is unknown to the controller.
 * Peer certificates therefore also need the name of the headless Service, which resolves to every member without the
 * domain.
 *
 * A server certificate also needs `clientHost`, the name that applications connect to.
 */
export const requiredDNSNames = (
  role: CertificateRole,
  cluster: string,
  namespace: string,
  clientHost: string = clientServiceHost(cluster, namespace),
): readonly string[] => {
  const peers = peersName(cluster, namespace);
  switch (role) {
    case 'server':
      return [`*.${peers}`, clientHost];
    case 'peer':
      return [`*.${peers}`, peers];
    case 'client':
    case 'consumer':
    case 'gateway':
      return [];
    default:
      return role satisfies never;
  }
};

/** Whether a certificate name matches another as in TLS: a wildcard covers exactly one label, and itself. */
export const covers = (pattern: string, name: string): boolean => {
  const [a, b] = [pattern.toLowerCase(), name.toLowerCase()];
  if (a === b) return true;
  if (!a.startsWith('*.')) return false;
  const dot = b.indexOf('.');
  return dot > 0 && b.slice(dot) === a.slice(1) && !b.startsWith('*');
};

const isValidFor = (leaf: ObservedLeaf, name: string): boolean => leaf.names.some((pattern) => covers(pattern, name));

/**
 * The name that applications connect to. That is the client Service, unless the server certificate is only valid for
 * the headless Service, like the one in Cozystack's chart. The certificate in use decides, so that a renewal is refused
 * if it drops the name that applications were given.
 */
export const clientHostOf = (server: ObservedCertificate, cluster: string, namespace: string): string => {
  const leaf = presentedLeaf(server);
  const [preferred, headless] = [clientServiceHost(cluster, namespace), peersName(cluster, namespace)];
  return leaf !== undefined && !isValidFor(leaf, preferred) && isValidFor(leaf, headless) ? headless : preferred;
};

const USAGES = {
  server: ['serverAuth'],
  peer: ['serverAuth', 'clientAuth'],
  client: ['clientAuth'],
  consumer: ['clientAuth'],
  gateway: ['clientAuth'],
} as const satisfies Record<CertificateRole, readonly string[]>;

const ROLE_DESCRIPTIONS = {
  server: 'etcd presents to clients',
  peer: 'members present to each other',
  client: 'the operator presents to etcd',
  consumer: 'applications present to etcd',
  gateway: "etcd's JSON gateway presents to its member",
} as const satisfies Record<CertificateRole, string>;

const formatTime = (at: Instant): string => new Date(at).toISOString().replace('.000Z', 'Z');

/** The first problem of a Secret in troubleshooting order, or undefined if it is valid. */
export const certificateProblem = (
  certificate: Pick<ObservedCertificate, 'role' | 'secretName' | 'secret' | 'inUse'>,
  cluster: string,
  namespace: string,
  now: Instant,
): CertificateProblem | undefined => {
  const { role, secretName, secret } = certificate;
  const problem = (reason: SecretReason, what: string): CertificateProblem => ({
    reason,
    role,
    message: `Secret ${secretName}, which holds the certificate that ${ROLE_DESCRIPTIONS[role]}: ${what}`,
  });
  if (!secret.known) return problem('SecretUnread', secret.why);
  if (secret.value === undefined) return problem('SecretMissing', 'it does not exist in this namespace');
  if (secret.value.isUnrelated)
    return problem(
      'SecretTaken',
      'it was not issued for this cluster, so it is not overwritten; delete it if nothing uses it',
    );
  const { type, missing, unreadable, tooLarge, leaf, authorities: cas } = secret.value;
  if (!TYPES.includes(type)) return problem('SecretWrongType', `its type is ${type}, not ${TYPES.join(' or ')}`);
  if (missing.length > 0) return problem('SecretIncomplete', `it has no ${missing.join(', ')}`);
  if (tooLarge !== undefined) return problem('SecretTooLarge', tooLarge);
  if (unreadable !== undefined || leaf === undefined) {
    return problem('CertificateUnreadable', unreadable ?? 'tls.crt contains no certificate');
  }
  if (!leaf.keyMatches) return problem('KeyMismatch', 'tls.key does not match tls.crt');
  if (now >= leaf.notAfter) return problem('CertificateExpired', `tls.crt expired at ${formatTime(leaf.notAfter)}`);
  if (now < leaf.notBefore)
    return problem('CertificateNotYetValid', `tls.crt is not valid before ${formatTime(leaf.notBefore)}`);
  if (leaf.trustedBy === undefined) {
    return problem('CaMismatch', `tls.crt is not signed by any CA in ca.crt; its issuer is ${leaf.issuer}`);
  }
  const required = requiredDNSNames(role, cluster, namespace, clientHostOf(certificate, cluster, namespace));
  const uncovered = required.filter((name) => !isValidFor(leaf, name));
  if (uncovered.length > 0) {
    return problem(
      'SanMissing',
      `tls.crt is not valid for ${uncovered.join(', ')}; it includes ${summarizeNames(leaf.names) || 'no DNS name'}`,
    );
  }
  const unusable = leaf.usages === undefined ? [] : USAGES[role].filter((usage) => !leaf.usages?.includes(usage));
  if (unusable.length > 0)
    return problem(
      'UsageMissing',
      `tls.crt, or a CA that signed it, lacks the extended key usage ${unusable.join(' and ')}`,
    );
  if (role === 'gateway' && leaf.commonName !== undefined) {
    return problem(
      'CommonNameNotAllowed',
      'tls.crt has a common name, so requests without a login could act as that user; reissue it without one',
    );
  }
  const trusted = inUseOf(certificate)?.authorities ?? [];
  // A CA that members already trust does not block a renewal, because older etcd releases are more lenient.
  const added = cas.find(
    ({ fingerprint, rejected }) => rejected !== undefined && !trusted.some((ca) => ca.fingerprint === fingerprint),
  );
  if (leaf.rejected !== undefined) return problem('CertificateUnreadable', `etcd rejects tls.crt: ${leaf.rejected}`);
  if (added !== undefined) return problem('CertificateUnreadable', `etcd rejects ca.crt: ${added.rejected}`);
  const excess = tooManyTrusted(trusted, cas);
  return excess === undefined ? undefined : problem('SecretTooLarge', excess);
};

/** The problem of the first Secret that has one. */
export const firstCertificateProblem = (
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
 * When the expiry warning starts: with a sixth of the lifetime left, but at most 30 days before expiry. cert-manager
 * renews with a third of the lifetime left, so a warning means that the renewal failed.
 */
export const expiryWarningTime = ({ notBefore, notAfter }: Pick<ObservedLeaf, 'notBefore' | 'notAfter'>): Instant =>
  notAfter - Math.min(MAX_NOTICE_MS, (notAfter - notBefore) / 6);

/** The controller's copy of the Secret. Undefined if there is none or the controller did not create it. */
export const inUseOf = ({ inUse }: ObservedCertificate): ObservedSecret | undefined =>
  inUse.known && inUse.value?.ours === true ? inUse.value.secret : undefined;

/** The certificate that members present. Until the controller has its copy, it comes from the user's Secret. */
const presentedLeaf = (certificate: ObservedCertificate): ObservedLeaf | undefined =>
  inUseOf(certificate)?.leaf ?? (certificate.secret.known ? certificate.secret.value?.leaf : undefined);

/** The CA that signed the certificate in this Secret. */
export const trustAnchor = ({ leaf, authorities: cas }: ObservedSecret): ObservedCA | undefined =>
  cas.find(({ fingerprint }) => fingerprint === leaf?.trustedBy);

/**
 * The CAs that are needed to verify this certificate. Until the controller has its copy, they come from the user's
 * Secret, except for the gateway: members run without its certificate, which must not restart them when it appears.
 */
export const trustedCAs = (certificate: ObservedCertificate): readonly ObservedCA[] => {
  const { role, secret } = certificate;
  return (inUseOf(certificate) ?? (secret.known && role !== 'gateway' ? secret.value : undefined))?.authorities ?? [];
};

type Validity = { readonly secretName: string; readonly notBefore: Instant; readonly notAfter: Instant };

/** The certificate that expires first. */
export const firstToExpire = (certificates: readonly ObservedCertificate[] | undefined): Validity | undefined =>
  (certificates ?? [])
    .flatMap((certificate) => {
      const { secretName } = certificate;
      const leaf = presentedLeaf(certificate);
      return leaf === undefined ? [] : [{ secretName, notBefore: leaf.notBefore, notAfter: leaf.notAfter }];
    })
    .toSorted((a, b) => a.notAfter - b.notAfter || (a.secretName < b.secretName ? -1 : 1))[0];

/** The warning for the certificate that expires first, or undefined while there is still time to renew it. */
export const expiryWarning = (
  certificates: readonly ObservedCertificate[] | undefined,
  now: Instant,
): { readonly reason: Reason; readonly message: string } | undefined => {
  const first = firstToExpire(certificates);
  return first === undefined || now < expiryWarningTime(first)
    ? undefined
    : {
        reason: 'CertificateExpiring',
        message: `Secret ${first.secretName}: tls.crt expires at ${formatTime(first.notAfter)} and has not been renewed`,
      };
};

/** The CAs that a member trusts, as PEM bundles. */
export type Trust = {
  /** CAs for client certificates. Only set with mutual TLS. */
  readonly client?: string | undefined;
  /** CAs for peer certificates. */
  readonly peer?: string | undefined;
  /**
   * The peer certificate checks that the member skips in order to accept the old members of a takeover. With `protocol`,
   * it still listens without TLS, because other members have no certificate yet.
   */
  readonly unchecked?: 'name' | 'everything' | 'protocol' | undefined;
  /** Whether the member's JSON gateway has its own client certificate. */
  readonly gateway?: true | undefined;
};

/** Joins CAs into one PEM bundle, deduplicated and sorted by fingerprint so that equal sets give identical bundles. */
export const trustBundle = (cas: readonly ObservedCA[]): string =>
  [...new Map(cas.map((ca) => [ca.fingerprint, ca])).values()]
    .toSorted((a, b) => (a.fingerprint < b.fingerprint ? -1 : 1))
    .map(({ pem }) => pem)
    .join('');

/**
 * Partitions CAs into lists with unique subjects. OpenSSL looks up a CA by subject and, without a key identifier, tries
 * only the first match. After a rotation to a new CA with the same subject, the controller would otherwise reject
 * members whose certificate was issued by the second one.
 */
export const partitionBySubject = (cas: readonly ObservedCA[]): readonly (readonly ObservedCA[])[] => {
  const lists: ObservedCA[][] = [];
  for (const ca of cas) {
    const list = lists.find((partition) => !partition.some(({ subject }) => subject === ca.subject));
    if (list === undefined) lists.push([ca]);
    else list.push(ca);
  }
  return lists;
};

/** The first certificate in use that has expired. Open connections outlive it, so members may still be responding. */
export const expiredInUse = (
  certificates: readonly ObservedCertificate[] | undefined,
  now: Instant,
): CertificateProblem | undefined => {
  for (const certificate of certificates ?? []) {
    const { role } = certificate;
    const { notAfter = Infinity } = inUseOf(certificate)?.leaf ?? {};
    // The gateway's certificate affects neither the members nor gRPC clients.
    if (now < notAfter || role === 'gateway') continue;
    return {
      reason: 'CertificateExpired',
      role,
      message: `the certificate that ${ROLE_DESCRIPTIONS[role]} expired at ${formatTime(notAfter)}`,
    };
  }
  return undefined;
};

export type Usable = ObservedSecret & { readonly leaf: ObservedLeaf };
export const usable = (secret: ObservedSecret | undefined): Usable | undefined =>
  secret?.leaf === undefined ? undefined : { ...secret, leaf: secret.leaf };

/**
 * The certificate that members currently mount, if it is usable, regardless of whether the others trust it. One that
 * current etcd releases reject still counts, because members may run an older release that accepts it and must remain
 * repairable.
 */
export const currentCertificate = (
  { observed }: { readonly observed: { readonly cluster: string; readonly namespace: string; readonly now: Instant } },
  certificate: ObservedCertificate,
): Usable | undefined => {
  const current = usable(inUseOf(certificate));
  if (current === undefined) return undefined;
  const leaf = { ...current.leaf, rejected: undefined };
  const candidate = { ...certificate, secret: known({ ...current, type: 'Opaque', leaf }) };
  return certificateProblem(candidate, observed.cluster, observed.namespace, observed.now) === undefined
    ? current
    : undefined;
};

/**
 * Delivers a new certificate from the source Secret named in the spec to the members. Members mount a copy that the
 * controller manages, so that a certificate can be held back until every member trusts its CA:
 *
 * 1. All members restart once to trust both CAs.
 * 2. The controller copies the new certificate, without a restart.
 * 3. Once every member presents it, all members restart again to stop trusting the old CA.
 *
 * The copy also records the progress of the rotation, so that it survives a controller restart.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { InUsePurpose } from '../../../api/names.ts';
import type { Hold } from '../cluster/hold.ts';
import type { ObservedPod, ObservedUserSecrets } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import type { Usable } from '../cluster/trust.ts';
import {
  type CertificateRole,
  certificateProblem,
  currentCertificate,
  inUseOf,
  isClientRole,
  type ObservedCA,
  type ObservedCertificate,
  type ObservedInUse,
  type ObservedLeaf,
  trustAnchor,
  trustBundle,
  trustedCAs,
  usable,
} from '../cluster/trust.ts';
import { copiedFrom } from '../members/copied-volumes.ts';
import { hasOutdatedTrust } from '../rollout/restarts.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';
import { statefulSetMembers } from '../takeover/state/old-pods.ts';

export const PURPOSES = {
  server: 'server',
  peer: 'peer',
  client: 'operator-client',
  consumer: 'consumer',
  gateway: 'json-gateway',
} as const satisfies Record<CertificateRole, InUsePurpose>;

/** Time allowed for clients to load a new CA, which is twice what a kubelet takes to update a mounted ConfigMap. */
export const CLIENT_PROPAGATION_MS = 120_000;
/**
 * Debounce delay for Secret changes. Users update several Secrets one after another, and each update on its own would
 * cost a restart.
 */
const DEBOUNCE_MS = 15_000;

/** The part of the cluster state that is needed to evaluate certificates. */
type CertificateState = Pick<ClusterState, 'observed'>;

/** The certificate in the source Secret, if it is usable. */
const sourceCertificate = ({ observed }: CertificateState, certificate: ObservedCertificate): Usable | undefined =>
  certificate.secret.known &&
  certificateProblem(certificate, observed.cluster, observed.namespace, observed.now) === undefined
    ? usable(certificate.secret.value)
    : undefined;

const isSameChain = ({ leaf: a }: Usable, { leaf: b }: Usable): boolean =>
  a.fingerprint === b.fingerprint && a.intermediates === b.intermediates;

const inUseRecord = ({ inUse }: ObservedCertificate): ObservedInUse | undefined =>
  inUse.known ? inUse.value : undefined;

const without = (all: readonly ObservedCA[], some: readonly ObservedCA[]): readonly ObservedCA[] =>
  all.filter(({ fingerprint }) => !some.some((ca) => ca.fingerprint === fingerprint));

/**
 * All Pods that may connect to a peer, including terminating ones. A Pod's trusted CAs are fixed for its lifetime. One that
 * was restored with a copied volume trusts the original's, and is stopped as soon as it has started.
 */
const peerPods = (s: ClusterState): readonly ObservedPod[] =>
  s.slots.flatMap((slot) =>
    copiedFrom(s, slot) === undefined
      ? slot.member.pods.filter(({ seed, phase }) => seed === undefined && phase !== 'Succeeded' && phase !== 'Failed')
      : [],
  );

const podsNotTrusting = (s: ClusterState, role: 'client' | 'peer', { pem }: ObservedCA): readonly ObservedPod[] =>
  peerPods(s).filter(({ trust }) => trust?.[role] !== undefined && !trust[role].includes(pem));

/**
 * The Pods that would reject a certificate from this CA. A member's gRPC gateway connects to the member itself with the
 * server certificate, so if client certificates come from the same CA, members must trust the server certificate too.
 */
const podsRejecting = (s: ClusterState, role: CertificateRole, ca: ObservedCA): readonly ObservedPod[] => {
  if (role !== 'server') return podsNotTrusting(s, role === 'peer' ? 'peer' : 'client', ca);
  const client = s.observed.certificates?.find((certificate) => certificate.role === 'client');
  const offered = client === undefined ? undefined : sourceCertificate(s, client);
  const ofClients = [...(client === undefined ? [] : trustedCAs(client)), ...(offered?.authorities ?? [])];
  return ofClients.some(({ fingerprint }) => fingerprint === ca.fingerprint) ? podsNotTrusting(s, 'client', ca) : [];
};

/**
 * Milliseconds until clients have had enough time to load the most recently added CA. While the Secrets of EtcdUsers
 * do not have it, this is only a lower bound.
 */
const clientPropagationRemainingMs = (s: ClusterState, certificate: ObservedCertificate): number =>
  Math.max(
    s.observed.userSecrets?.[certificate.role]?.recheckMs ?? 0,
    (inUseRecord(certificate)?.changedAt ?? 0) + CLIENT_PROPAGATION_MS - s.observed.now,
  );

/** The controller cannot restart the old members of a takeover to make them trust another CA. */
export const dependsOnOldCA = (s: ClusterState, role: CertificateRole): boolean =>
  role === 'peer'
    ? hasOldMembers(s) && s.quorum?.status.takingOver?.peerAutoTLS !== true
    : statefulSetMembers(s).length > 0;

type UseCertificate = StepOf<'UseCertificate'>;

const useCertificateStep = (
  certificate: ObservedCertificate,
  what: UseCertificate['what'],
  leaf: ObservedLeaf,
  authorities: readonly ObservedCA[],
  ca?: ObservedCA,
): UseCertificate => ({
  do: 'UseCertificate',
  role: certificate.role,
  what,
  from: certificate.secretName,
  fingerprint: leaf.fingerprint,
  authorities: trustBundle(authorities),
  versions: { from: certificate.version, inUse: inUseRecord(certificate)?.version },
  ...(ca === undefined ? {} : { caSubject: ca.subject }),
});

/**
 * The next safe step for one certificate: use it for the first time, trust an additional CA, or deliver a new
 * certificate.
 */
const nextCertificateStep = (s: ClusterState, certificate: ObservedCertificate): Step | undefined => {
  const offer = sourceCertificate(s, certificate);
  const anchor = offer === undefined ? undefined : trustAnchor(offer);
  if (offer === undefined || anchor === undefined) return undefined;
  const current = currentCertificate(s, certificate);
  const trusted = inUseOf(certificate)?.authorities ?? [];
  const all = [...trusted, ...offer.authorities];
  const refused = podsRejecting(s, certificate.role, anchor).length > 0;
  if (current === undefined) return refused ? undefined : useCertificateStep(certificate, 'begin', offer.leaf, all);
  const added = without(offer.authorities, trusted);
  const another = trustAnchor(current)?.fingerprint === anchor.fingerprint ? undefined : anchor;
  if (added.length > 0) return useCertificateStep(certificate, 'widen', current.leaf, all, another ?? added[0]);
  if (isSameChain(current, offer) || refused) return undefined;
  if (another !== undefined && dependsOnOldCA(s, certificate.role)) return undefined;
  const isTooEarly =
    another !== undefined && certificate.role === 'server' && clientPropagationRemainingMs(s, certificate) > 0;
  return isTooEarly ? undefined : useCertificateStep(certificate, 'pass on', offer.leaf, trusted, another);
};

/**
 * Rewrites a copy that is not in the normalized form, which etcd may be unable to read. The certificate and CAs are
 * unchanged, so no member restarts.
 */
const normalization = (s: ClusterState, certificate: ObservedCertificate): Step | undefined => {
  const [current, record] = [currentCertificate(s, certificate), inUseRecord(certificate)];
  if (current?.isNormalized !== false || record === undefined) return undefined;
  const copy = { ...certificate, secretName: record.name, version: record.version };
  return useCertificateStep(copy, 'pass on', current.leaf, current.authorities);
};

export const certificateToUse = (s: ClusterState, certificates = s.observed.certificates ?? []): Step | undefined => {
  for (const certificate of certificates) {
    const step = nextCertificateStep(s, certificate) ?? normalization(s, certificate);
    if (step !== undefined) return step;
  }
  return undefined;
};

/** Reports an unrelated Secret that has the name of the in-use copy. */
export const takenCopy = ({
  inUse,
  secretName,
}: ObservedCertificate): Pick<StepOf<'AskHuman'>, 'reason' | 'message'> | undefined =>
  inUse.known && inUse.value?.ours === false
    ? {
        reason: 'SecretTaken',
        message: `Secret ${inUse.value.name} was not created by the operator, which needs that name for its copy of Secret ${secretName}: delete it if nothing uses it`,
      }
    : undefined;

/** Why a member cannot start with this certificate: neither the one in use nor the one in the source Secret is usable. */
export const findCertificateBlocker = (
  s: ClusterState,
  certificate: ObservedCertificate,
): Pick<Hold, 'reason' | 'message'> | undefined => {
  const { cluster, namespace, now } = s.observed;
  const { inUse, secretName, role } = certificate;
  // Members start without these two.
  if (role === 'consumer' || role === 'gateway') return undefined;
  if (!inUse.known)
    return { reason: 'SecretUnread', message: `cannot read the operator's copy of Secret ${secretName}: ${inUse.why}` };
  if (currentCertificate(s, certificate) !== undefined) return undefined;
  const problem = takenCopy(certificate) ?? certificateProblem(certificate, cluster, namespace, now);
  if (problem !== undefined) return problem;
  const offer = sourceCertificate(s, certificate);
  const anchor = offer === undefined ? undefined : trustAnchor(offer);
  const pods = anchor === undefined ? [] : podsRejecting(s, role, anchor);
  if (anchor === undefined || pods.length === 0) return undefined;
  const isGenerated = role === 'peer' && s.quorum?.spec.tls?.peer?.source === 'Generated';
  const remedy = isGenerated
    ? 'restore the earlier Secret or, if the members have volumes, delete those Pods at once'
    : 'put a certificate from the old CA into the Secret, with both CAs in ca.crt';
  return {
    reason: 'CaChangedAtOnce',
    message: `Secret ${secretName}: its certificate is issued by ${anchor.subject}, which is not trusted by ${pods.map(({ name }) => name).join(', ')}, and their current certificate is lost or has expired: ${remedy}`,
  };
};

// Rotation progress

/** Whether the source Secret has a new certificate that has not been delivered to the members yet. */
const isHeldBack = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const [offer, current] = [sourceCertificate(s, certificate), currentCertificate(s, certificate)];
  return offer !== undefined && current !== undefined && !isSameChain(current, offer);
};

/** The CAs that members trust only because of the previous certificate. */
const obsoleteCAs = (s: CertificateState, certificate: ObservedCertificate): readonly ObservedCA[] => {
  const [offer, current] = [sourceCertificate(s, certificate), currentCertificate(s, certificate)];
  return offer === undefined || current === undefined || !isSameChain(current, offer)
    ? []
    : without(current.authorities, offer.authorities);
};

/**
 * The members that have not been observed presenting the current certificate. Members do not present client
 * certificates, so those are not checked.
 */
const membersNotPresenting = (s: ClusterState, certificate: ObservedCertificate): readonly Slot[] => {
  const { role } = certificate;
  const fingerprint = currentCertificate(s, certificate)?.leaf.fingerprint;
  if (isClientRole(role)) return [];
  // A member that cannot start because of a CA would otherwise keep that CA trusted forever.
  const stopsMembers = obsoleteCAs(s, certificate).some(({ rejected }) => rejected !== undefined);
  return s.occupied.filter(({ pod, member }) => {
    if (stopsMembers && pod?.container.state !== 'running') return false;
    if (member.spec.tls?.[role === 'server' ? 'client' : 'peer'] === undefined) return false;
    const presented = pod?.shows?.[role];
    return presented?.known !== true || presented.value !== fingerprint;
  });
};

type CaSwitches = {
  /** The CA that clients must trust before members present the new server certificate. */
  readonly server: ObservedCA | undefined;
  /** The CAs that members accept from clients now, and those that remain once the old ones are dropped. */
  readonly client: { readonly before: readonly ObservedCA[]; readonly after: readonly ObservedCA[] } | undefined;
};

/** The upcoming steps of a rotation that would disconnect a client whose Secret is outdated. */
export const pendingCaSwitches = (s: CertificateState): CaSwitches => {
  const [server, client] = (['server', 'client'] as const).map((role) => {
    const certificate = s.observed.certificates?.find((certificate) => certificate.role === role);
    const offer = certificate && sourceCertificate(s, certificate);
    const current = certificate && currentCertificate(s, certificate);
    return certificate && offer && current && { certificate, offer, current };
  });
  return {
    server:
      server === undefined || server.offer.leaf.trustedBy === server.current.leaf.trustedBy
        ? undefined
        : trustAnchor(server.offer),
    client:
      client === undefined || obsoleteCAs(s, client.certificate).length === 0
        ? undefined
        : { before: client.current.authorities, after: client.offer.authorities },
  };
};

/** Whether the controller has to check which certificates the members present. */
export const needsPresentedCertificates = (s: CertificateState): boolean =>
  (s.observed.certificates ?? []).some((certificate) => obsoleteCAs(s, certificate).length > 0);

/** Whether a member would reject the source Secret's certificate, judged only by the CA that this Secret has for it. */
const isSourceRejected = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const offer = sourceCertificate(s, certificate);
  const anchor = offer === undefined ? undefined : trustAnchor(offer);
  return anchor === undefined || podsRejecting(s, certificate.role, anchor).length > 0;
};

/**
 * The CA can change while the certificate stays the same, for example from a root to its intermediate, and members must
 * trust it first in that case too.
 */
const isDropReady = (s: ClusterState, certificate: ObservedCertificate): boolean =>
  !isSourceRejected(s, certificate) &&
  (isClientRole(certificate.role)
    ? clientPropagationRemainingMs(s, certificate) === 0
    : membersNotPresenting(s, certificate).length === 0);

/** A short digest of the fingerprints of the certificates that members should present. */
const inUseDigest = (s: ClusterState): string =>
  (s.observed.certificates ?? [])
    .flatMap((certificate) =>
      isClientRole(certificate.role) ? [] : (inUseOf(certificate)?.leaf?.fingerprint.slice(0, 16) ?? []),
    )
    .join('-');

/**
 * Removes all unneeded CAs together, because each removal restarts every member. Before that, it prompts the kubelets
 * to sync the new certificates immediately.
 */
export const dropObsoleteCAs = (s: ClusterState): Step | undefined => {
  const certificates = s.observed.certificates ?? [];
  const withObsoleteCAs = certificates.filter((certificate) => obsoleteCAs(s, certificate).length > 0);
  const certificatesNow = inUseDigest(s);
  const pods = withObsoleteCAs
    .flatMap((certificate) => membersNotPresenting(s, certificate))
    .flatMap(({ pod }) =>
      pod === undefined || pod.deleting || pod.container.state !== 'running' || pod.certificates === certificatesNow
        ? []
        : [{ name: pod.name, uid: pod.uid }],
    );
  if (pods.length > 0) {
    const once = [...new Map(pods.map((pod) => [pod.uid, pod])).values()];
    return { do: 'FetchCertificates', pods: once, certificates: certificatesNow };
  }
  if (certificates.some((certificate) => isHeldBack(s, certificate))) return undefined;
  if (!withObsoleteCAs.every((certificate) => isDropReady(s, certificate))) return undefined;
  const [first] = withObsoleteCAs;
  const [offer, dropped] = first === undefined ? [] : [sourceCertificate(s, first), obsoleteCAs(s, first)[0]];
  return first === undefined || offer === undefined
    ? undefined
    : useCertificateStep(first, 'narrow', offer.leaf, offer.authorities, dropped);
};

/** Milliseconds until members may restart for a CA change. */
export const debounceRemainingMs = (s: ClusterState): number =>
  s.occupied.some((slot) => hasOutdatedTrust(s, slot))
    ? Math.max(
        0,
        ...(s.observed.certificates ?? []).map(
          (certificate) => (inUseRecord(certificate)?.changedAt ?? 0) + DEBOUNCE_MS - s.observed.now,
        ),
      )
    : 0;

export type CaChange = NonNullable<EtcdQuorumStatus['caChange']>;
type Progress = { readonly phase: CaChange['phase']; readonly role: CertificateRole; readonly recheckMs: number };

const ORDER: readonly CaChange['phase'][] = ['TrustingBoth', 'Announcing', 'Delivering', 'DroppingOld'];
const RECHECK_MS = 1_000;

const rotationProgress = (s: ClusterState, certificate: ObservedCertificate): Progress | undefined => {
  const { role } = certificate;
  const [heldBack, hasObsoleteCAs] = [isHeldBack(s, certificate), obsoleteCAs(s, certificate).length > 0];
  if ((heldBack || hasObsoleteCAs) && isSourceRejected(s, certificate))
    return { phase: 'TrustingBoth', role, recheckMs: RECHECK_MS };
  if (heldBack)
    return { phase: 'Announcing', role, recheckMs: Math.max(RECHECK_MS, clientPropagationRemainingMs(s, certificate)) };
  if (hasObsoleteCAs) {
    const recheckMs = isClientRole(role)
      ? Math.max(RECHECK_MS, clientPropagationRemainingMs(s, certificate))
      : RECHECK_MS;
    return { phase: 'Delivering', role, recheckMs };
  }
  if (role !== 'client' && role !== 'peer') return undefined;
  const wanted = s.trust[role] ?? '';
  const differing = peerPods(s).flatMap(({ trust }) =>
    trust?.[role] === undefined || trust[role] === wanted ? [] : [trust[role]],
  );
  if (differing.length === 0) return undefined;
  const missing = trustedCAs(certificate).some(({ pem }) => differing.some((trust) => !trust.includes(pem)));
  return { phase: missing ? 'TrustingBoth' : 'DroppingOld', role, recheckMs: RECHECK_MS };
};

type CaRotation = CaChange & {
  readonly recheckMs: number;
  readonly users?: ObservedUserSecrets['waitingFor'] | undefined;
};

/** The progress of the CA rotation. If several certificates are changing, the phase is that of the slowest. */
export const currentCaRotation = (s: ClusterState): CaRotation | undefined => {
  if (s.clusterID === undefined) return undefined;
  const { userSecrets } = s.observed;
  const changing = (s.observed.certificates ?? []).flatMap((certificate) => rotationProgress(s, certificate) ?? []);
  const [first] = changing.toSorted((a, b) => ORDER.indexOf(a.phase) - ORDER.indexOf(b.phase));
  return first === undefined
    ? undefined
    : {
        phase: first.phase,
        certificates: changing.map(({ role }) => role),
        // The clients' time starts only when a reconcile sees the updated Secrets of EtcdUsers.
        recheckMs: Math.min(...[...changing, ...Object.values(userSecrets ?? {})].map(({ recheckMs }) => recheckMs)),
        users: first.phase === 'TrustingBoth' ? undefined : (userSecrets?.client ?? userSecrets?.server)?.waitingFor,
      };
};

export const describeCaRotation = ({ phase, certificates, users }: CaRotation): string => {
  const what = `CA rotation (certificates: ${certificates.join(', ')})`;
  // No user is named, because each change of the message would be a status update for Crossplane.
  if (users === 'issuer')
    return `${what}: waiting for cert-manager to reissue the certificates of EtcdUsers; see their conditions`;
  if (users === 'secrets') return `${what}: updating the Secrets of EtcdUsers; see their conditions`;
  switch (phase) {
    case 'TrustingBoth':
      return `${what}: restarting members one by one until all trust both the old and the new CA`;
    case 'Announcing':
      return `${what}: giving clients time to read both CAs from the cluster's ConfigMap`;
    case 'Delivering':
      return `${what}: delivering the new certificate and checking that every member presents it`;
    case 'DroppingOld':
      return `${what}: restarting members one by one until none trusts the old CA`;
    default:
      return phase satisfies never;
  }
};

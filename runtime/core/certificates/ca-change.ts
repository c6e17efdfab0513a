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
import { known } from '../cluster/fact.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import {
  anchorOf,
  authoritiesOf,
  type CertificateRole,
  certificateProblem,
  inUseOf,
  type ObservedCA,
  type ObservedCertificate,
  type ObservedInUse,
  type ObservedLeaf,
  type ObservedSecret,
  trustBundle,
} from '../cluster/trust.ts';
import { trustsOthers } from '../updates/rollout.ts';

export const PURPOSES = {
  server: 'server',
  peer: 'peer',
  client: 'operator-client',
  consumer: 'consumer',
} as const satisfies Record<CertificateRole, InUsePurpose>;

/** Time allowed for clients to load a new CA, which is twice what a kubelet takes to update a mounted ConfigMap. */
const CLIENTS_MS = 120_000;
/**
 * Debounce delay for Secret changes. Users update several Secrets one after another, and each update on its own would
 * cost a restart.
 */
const TOGETHER_MS = 15_000;

/** The part of the cluster state that is needed to evaluate certificates. */
type Seen = Pick<ClusterState, 'observed'>;

type Usable = ObservedSecret & { readonly leaf: ObservedLeaf };
const usable = (secret: ObservedSecret | undefined): Usable | undefined =>
  secret?.leaf === undefined ? undefined : { ...secret, leaf: secret.leaf };

/** The certificate in the source Secret, if it is usable. */
const offerOf = ({ observed }: Seen, certificate: ObservedCertificate): Usable | undefined =>
  certificate.secret.known &&
  certificateProblem(certificate, observed.cluster, observed.namespace, observed.now) === undefined
    ? usable(certificate.secret.value)
    : undefined;

/**
 * The certificate that members currently mount, if it is usable, regardless of whether the others trust it. One that
 * current etcd releases reject still counts, because members may run an older release that accepts it and must remain
 * repairable.
 */
const currentOf = ({ observed }: Seen, certificate: ObservedCertificate): Usable | undefined => {
  const current = usable(inUseOf(certificate));
  if (current === undefined) return undefined;
  const leaf = { ...current.leaf, rejected: undefined };
  const judged = { ...certificate, secret: known({ ...current, type: 'Opaque', leaf }) };
  return certificateProblem(judged, observed.cluster, observed.namespace, observed.now) === undefined
    ? current
    : undefined;
};

const isSameChain = ({ leaf: a }: Usable, { leaf: b }: Usable): boolean =>
  a.fingerprint === b.fingerprint && a.intermediates === b.intermediates;

const recordOf = ({ inUse }: ObservedCertificate): ObservedInUse | undefined => (inUse.known ? inUse.value : undefined);

const without = (all: readonly ObservedCA[], some: readonly ObservedCA[]): readonly ObservedCA[] =>
  all.filter(({ fingerprint }) => !some.some((one) => one.fingerprint === fingerprint));

/** All Pods that may connect to a peer, including terminating ones. A Pod's trusted CAs are fixed for its lifetime. */
const podsOf = ({ slots }: ClusterState): readonly ObservedPod[] =>
  slots.flatMap(({ member }) =>
    member.pods.filter(({ seed, phase }) => seed === undefined && phase !== 'Succeeded' && phase !== 'Failed'),
  );

const distrusting = (s: ClusterState, role: 'client' | 'peer', { pem }: ObservedCA): readonly ObservedPod[] =>
  podsOf(s).filter(({ trust }) => trust?.[role] !== undefined && !trust[role].includes(pem));

/**
 * The Pods that would reject a certificate from this CA. A member's gRPC gateway connects to the member itself with the
 * server certificate, so if client certificates come from the same CA, members must trust the server certificate too.
 */
const refusedBy = (s: ClusterState, role: CertificateRole, authority: ObservedCA): readonly ObservedPod[] => {
  if (role !== 'server') return distrusting(s, role === 'peer' ? 'peer' : 'client', authority);
  const client = s.observed.certificates?.find((one) => one.role === 'client');
  const offered = client === undefined ? undefined : offerOf(s, client);
  const ofClients = [...(client === undefined ? [] : authoritiesOf(client)), ...(offered?.authorities ?? [])];
  return ofClients.some(({ fingerprint }) => fingerprint === authority.fingerprint)
    ? distrusting(s, 'client', authority)
    : [];
};

const clientsMs = ({ observed }: ClusterState): number => observed.patience?.clientsMs ?? CLIENTS_MS;

/** Milliseconds until clients have had enough time to load the most recently added CA. */
const clientsKnowIn = (s: ClusterState, certificate: ObservedCertificate): number =>
  Math.max(0, (recordOf(certificate)?.changedAt ?? 0) + clientsMs(s) - s.observed.now);

type UseCertificate = StepOf<'UseCertificate'>;

const use = (
  certificate: ObservedCertificate,
  what: UseCertificate['what'],
  leaf: ObservedLeaf,
  authorities: readonly ObservedCA[],
  authority?: ObservedCA,
): UseCertificate => ({
  do: 'UseCertificate',
  role: certificate.role,
  what,
  from: certificate.secretName,
  fingerprint: leaf.fingerprint,
  authorities: trustBundle(authorities),
  versions: { from: certificate.version, inUse: recordOf(certificate)?.version },
  ...(authority === undefined ? {} : { authority: authority.subject }),
});

/**
 * The next safe step for one certificate: use it for the first time, trust an additional CA, or deliver a new
 * certificate.
 */
const nextUse = (s: ClusterState, certificate: ObservedCertificate): Step | undefined => {
  const offer = offerOf(s, certificate);
  const anchor = offer === undefined ? undefined : anchorOf(offer);
  if (offer === undefined || anchor === undefined) return undefined;
  const current = currentOf(s, certificate);
  const trusted = inUseOf(certificate)?.authorities ?? [];
  const all = [...trusted, ...offer.authorities];
  const refused = refusedBy(s, certificate.role, anchor).length > 0;
  if (current === undefined) return refused ? undefined : use(certificate, 'begin', offer.leaf, all);
  const added = without(offer.authorities, trusted);
  const another = anchorOf(current)?.fingerprint === anchor.fingerprint ? undefined : anchor;
  if (added.length > 0) return use(certificate, 'widen', current.leaf, all, another ?? added[0]);
  if (isSameChain(current, offer) || refused) return undefined;
  const isTooEarly = another !== undefined && certificate.role === 'server' && clientsKnowIn(s, certificate) > 0;
  return isTooEarly ? undefined : use(certificate, 'pass on', offer.leaf, trusted, another);
};

/**
 * Rewrites a copy that an earlier release made byte for byte and that etcd may be unable to read. The certificate and
 * CAs are unchanged, so no member restarts.
 */
const normalization = (s: ClusterState, certificate: ObservedCertificate): Step | undefined => {
  const [current, record] = [currentOf(s, certificate), recordOf(certificate)];
  if (current?.isNormalized !== false || record === undefined) return undefined;
  const copy = { ...certificate, secretName: record.name, version: record.version };
  return use(copy, 'pass on', current.leaf, current.authorities);
};

export const certificateToUse = (s: ClusterState): Step | undefined => {
  for (const certificate of s.observed.certificates ?? []) {
    const step = nextUse(s, certificate) ?? normalization(s, certificate);
    if (step !== undefined) return step;
  }
  return undefined;
};

/** Why no member can start: neither the certificate in use nor the one in the source Secret is usable. */
export const unusable = (s: ClusterState): Pick<StepOf<'AskHuman'>, 'reason' | 'message'> | undefined => {
  const { cluster, namespace, now, certificates = [] } = s.observed;
  for (const certificate of certificates) {
    const { inUse, secretName, role } = certificate;
    // Members do not need the applications' client certificate.
    if (role === 'consumer') continue;
    if (!inUse.known)
      return {
        reason: 'SecretUnread',
        message: `cannot read the operator's copy of Secret ${secretName}: ${inUse.why}`,
      };
    if (inUse.value?.ours === false) {
      return {
        reason: 'SecretTaken',
        message: `Secret ${inUse.value.name} was not created by the operator, which needs that name for its copy of Secret ${secretName}: delete it if nothing uses it`,
      };
    }
    if (currentOf(s, certificate) !== undefined) continue;
    const problem = certificateProblem(certificate, cluster, namespace, now);
    if (problem !== undefined) return problem;
    const offer = offerOf(s, certificate);
    const anchor = offer === undefined ? undefined : anchorOf(offer);
    const pods = anchor === undefined ? [] : refusedBy(s, role, anchor);
    if (anchor !== undefined && pods.length > 0) {
      return {
        reason: 'CaChangedAtOnce',
        message: `Secret ${secretName}: its certificate is issued by ${anchor.subject}, which is not trusted by ${pods.map(({ name }) => name).join(', ')}, and their current certificate is lost or has expired: put a certificate from the old CA into the Secret, with both CAs in ca.crt`,
      };
    }
  }
  return undefined;
};

// Rotation progress

/** Whether the source Secret has a new certificate that has not been delivered to the members yet. */
const isHeldBack = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const [offer, current] = [offerOf(s, certificate), currentOf(s, certificate)];
  return offer !== undefined && current !== undefined && !isSameChain(current, offer);
};

/** The CAs that members trust only because of the previous certificate. */
const surplusOf = (s: Seen, certificate: ObservedCertificate): readonly ObservedCA[] => {
  const [offer, current] = [offerOf(s, certificate), currentOf(s, certificate)];
  return offer === undefined || current === undefined || !isSameChain(current, offer)
    ? []
    : without(current.authorities, offer.authorities);
};

/**
 * The members that have not been observed presenting the current certificate. Members do not present client
 * certificates, so those are not checked.
 */
const lateMembers = (s: ClusterState, certificate: ObservedCertificate): readonly Slot[] => {
  const { role } = certificate;
  const fingerprint = currentOf(s, certificate)?.leaf.fingerprint;
  if (role === 'client' || role === 'consumer') return [];
  // A member that cannot start because of a CA would otherwise keep that CA trusted forever.
  const stopsMembers = surplusOf(s, certificate).some(({ rejected }) => rejected !== undefined);
  return s.occupied.filter(({ pod, member }) => {
    if (stopsMembers && pod?.container.state !== 'running') return false;
    if (member.spec.tls?.[role === 'server' ? 'client' : 'peer'] === undefined) return false;
    const shown = pod?.shows?.[role];
    return shown?.known !== true || shown.value !== fingerprint;
  });
};

/** Whether the controller has to check which certificates the members present. */
export const isShowingAsked = (s: Seen): boolean =>
  (s.observed.certificates ?? []).some((certificate) => surplusOf(s, certificate).length > 0);

/** Whether a member would reject the source Secret's certificate, judged only by the CA that this Secret has for it. */
const isOfferRefused = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const offer = offerOf(s, certificate);
  const anchor = offer === undefined ? undefined : anchorOf(offer);
  return anchor === undefined || refusedBy(s, certificate.role, anchor).length > 0;
};

/**
 * The CA can change while the certificate stays the same, for example from a root to its intermediate, and members must
 * trust it first in that case too.
 */
const isDropReady = (s: ClusterState, certificate: ObservedCertificate): boolean =>
  !isOfferRefused(s, certificate) &&
  (certificate.role === 'client' || certificate.role === 'consumer'
    ? clientsKnowIn(s, certificate) === 0
    : lateMembers(s, certificate).length === 0);

/** A short digest of the fingerprints of the certificates that members should present. */
const inUseNow = (s: ClusterState): string =>
  (s.observed.certificates ?? [])
    .flatMap((certificate) =>
      certificate.role === 'client' || certificate.role === 'consumer'
        ? []
        : (inUseOf(certificate)?.leaf?.fingerprint.slice(0, 16) ?? []),
    )
    .join('-');

/**
 * Removes all unneeded CAs together, because each removal restarts every member. Before that, it prompts the kubelets
 * to sync the new certificates immediately.
 */
export const authorityToDrop = (s: ClusterState): Step | undefined => {
  const certificates = s.observed.certificates ?? [];
  const surplus = certificates.filter((certificate) => surplusOf(s, certificate).length > 0);
  const certificatesNow = inUseNow(s);
  const pods = surplus
    .flatMap((certificate) => lateMembers(s, certificate))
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
  if (!surplus.every((certificate) => isDropReady(s, certificate))) return undefined;
  const [first] = surplus;
  const [offer, dropped] = first === undefined ? [] : [offerOf(s, first), surplusOf(s, first)[0]];
  return first === undefined || offer === undefined
    ? undefined
    : use(first, 'narrow', offer.leaf, offer.authorities, dropped);
};

/** Milliseconds until members may restart for a CA change. */
export const togetherIn = (s: ClusterState): number =>
  s.occupied.some((slot) => trustsOthers(s, slot))
    ? Math.max(
        0,
        ...(s.observed.certificates ?? []).map(
          (certificate) => (recordOf(certificate)?.changedAt ?? 0) + TOGETHER_MS - s.observed.now,
        ),
      )
    : 0;

export type CaChange = NonNullable<EtcdQuorumStatus['caChange']>;
type Progress = { readonly phase: CaChange['phase']; readonly role: CertificateRole; readonly recheckMs: number };

const ORDER: readonly CaChange['phase'][] = ['TrustingBoth', 'Announcing', 'Delivering', 'DroppingOld'];
const LOOK_MS = 1_000;

const progressOf = (s: ClusterState, certificate: ObservedCertificate): Progress | undefined => {
  const { role } = certificate;
  const [heldBack, hasSurplus] = [isHeldBack(s, certificate), surplusOf(s, certificate).length > 0];
  if ((heldBack || hasSurplus) && isOfferRefused(s, certificate))
    return { phase: 'TrustingBoth', role, recheckMs: LOOK_MS };
  if (heldBack) return { phase: 'Announcing', role, recheckMs: Math.max(LOOK_MS, clientsKnowIn(s, certificate)) };
  if (hasSurplus) {
    const recheckMs =
      role === 'client' || role === 'consumer' ? Math.max(LOOK_MS, clientsKnowIn(s, certificate)) : LOOK_MS;
    return { phase: 'Delivering', role, recheckMs };
  }
  if (role === 'server' || role === 'consumer') return undefined;
  const wanted = s.trust[role] ?? '';
  const differing = podsOf(s).flatMap(({ trust }) =>
    trust?.[role] === undefined || trust[role] === wanted ? [] : [trust[role]],
  );
  if (differing.length === 0) return undefined;
  const missing = authoritiesOf(certificate).some(({ pem }) => differing.some((trust) => !trust.includes(pem)));
  return { phase: missing ? 'TrustingBoth' : 'DroppingOld', role, recheckMs: LOOK_MS };
};

/** The progress of the CA rotation. If several certificates are changing, the phase is that of the slowest. */
export const caChangeOf = (s: ClusterState): (CaChange & { readonly recheckMs: number }) | undefined => {
  if (s.clusterID === undefined) return undefined;
  const changing = (s.observed.certificates ?? []).flatMap((certificate) => progressOf(s, certificate) ?? []);
  const [first] = changing.toSorted((a, b) => ORDER.indexOf(a.phase) - ORDER.indexOf(b.phase));
  return first === undefined
    ? undefined
    : {
        phase: first.phase,
        certificates: changing.map(({ role }) => role),
        recheckMs: Math.min(...changing.map(({ recheckMs }) => recheckMs)),
      };
};

export const caChangeMessage = ({ phase, certificates }: CaChange): string => {
  const what = `CA rotation (certificates: ${certificates.join(', ')})`;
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

/**
 * Brings a new certificate from the claim's Secret to the members. Members do not mount that Secret: they mount a copy that the
 * runtime keeps. So the runtime can hold a certificate back until every member trusts the authority that signed it:
 *
 * 1. All members restart once, and then trust both authorities.
 * 2. The runtime copies the new certificate. No member restarts.
 * 3. When every member was seen to show it, all restart once more, and no longer trust the former authority.
 *
 * The copy also tells how far the change is, so another process of the runtime can continue it.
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

/** How long clients get to learn of a new authority: twice what a kubelet takes to update a mounted ConfigMap. */
const CLIENTS_MS = 120_000;
/**
 * How long to wait for further changes of Secrets. People write several Secrets one after the other, and each alone would cost
 * a restart.
 */
const TOGETHER_MS = 15_000;

/** The part of a situation that is needed to judge certificates. */
type Seen = Pick<ClusterState, 'observed'>;

type Usable = ObservedSecret & { readonly leaf: ObservedLeaf };
const usable = (secret: ObservedSecret | undefined): Usable | undefined =>
  secret?.leaf === undefined ? undefined : { ...secret, leaf: secret.leaf };

/** The certificate in the claim's Secret, if it is usable. */
const offerOf = ({ observed }: Seen, certificate: ObservedCertificate): Usable | undefined =>
  certificate.secret.known &&
  certificateProblem(certificate, observed.cluster, observed.namespace, observed.now) === undefined
    ? usable(certificate.secret.value)
    : undefined;

/**
 * The certificate that members mount now, if it is usable. This does not check whether the others trust it. It also counts as
 * usable if present releases of etcd reject it: members may run an older release that accepts it, and must still be repaired.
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

/**
 * Every Pod that may connect to another one, also Pods that are ending. Each trusts the same authorities for its whole life.
 */
const podsOf = ({ slots }: ClusterState): readonly ObservedPod[] =>
  slots.flatMap(({ member }) =>
    member.pods.filter(({ seed, phase }) => seed === undefined && phase !== 'Succeeded' && phase !== 'Failed'),
  );

const distrusting = (s: ClusterState, role: 'client' | 'peer', { pem }: ObservedCA): readonly ObservedPod[] =>
  podsOf(s).filter(({ trust }) => trust?.[role] !== undefined && !trust[role].includes(pem));

/**
 * The Pods that would refuse a certificate of this authority. A member's gRPC gateway connects to the member itself with the
 * server certificate. So if clients need a certificate of the same authority, members must trust the server certificate as
 * well.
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

/** Milliseconds until clients have had enough time to learn of the last new authority. */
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

/** The next safe step for one certificate: use it for the first time, trust another authority, or pass a new certificate on. */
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
 * Rewrites a copy that an earlier release took over byte for byte, and that etcd may be unable to read. Certificate and CAs stay
 * the same, so no member restarts.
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

/** Why no member can start: members have no usable certificate, and cannot use the one in the claim's Secret either. */
export const unusable = (s: ClusterState): Pick<StepOf<'AskHuman'>, 'reason' | 'message'> | undefined => {
  const { cluster, namespace, now, certificates = [] } = s.observed;
  for (const certificate of certificates) {
    const { inUse, secretName, role } = certificate;
    // Members do not need the certificate for applications.
    if (role === 'consumer') continue;
    if (!inUse.known)
      return {
        reason: 'SecretUnread',
        message: `the runtime cannot read its copy of Secret ${secretName}: ${inUse.why}`,
      };
    if (inUse.value?.ours === false) {
      return {
        reason: 'SecretTaken',
        message: `the runtime did not make Secret ${inUse.value.name}, but needs that name for its copy of Secret ${secretName}: delete it if nothing uses it`,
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
        message: `Secret ${secretName}: its certificate comes from ${anchor.subject}, which ${pods.map(({ name }) => name).join(', ')} do not trust, and their present certificate is lost or has expired: put a certificate of the former CA into the Secret, with both CAs in ca.crt`,
      };
    }
  }
  return undefined;
};

// How far the change is

/** Whether the claim's Secret has a new certificate that members do not get yet. */
const isHeldBack = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const [offer, current] = [offerOf(s, certificate), currentOf(s, certificate)];
  return offer !== undefined && current !== undefined && !isSameChain(current, offer);
};

/** Authorities that members trust only because of the former certificate. */
const surplusOf = (s: Seen, certificate: ObservedCertificate): readonly ObservedCA[] => {
  const [offer, current] = [offerOf(s, certificate), currentOf(s, certificate)];
  return offer === undefined || current === undefined || !isSameChain(current, offer)
    ? []
    : without(current.authorities, offer.authorities);
};

/**
 * Members that were not seen to show the present certificate. The runtime shows the client certificate itself, so no member is
 * asked for it.
 */
const lateMembers = (s: ClusterState, certificate: ObservedCertificate): readonly Slot[] => {
  const { role } = certificate;
  const fingerprint = currentOf(s, certificate)?.leaf.fingerprint;
  if (role === 'client' || role === 'consumer') return [];
  // A member that cannot start with a CA would otherwise keep that CA trusted for ever.
  const stopsMembers = surplusOf(s, certificate).some(({ rejected }) => rejected !== undefined);
  return s.occupied.filter(({ pod, member }) => {
    if (stopsMembers && pod?.container.state !== 'running') return false;
    if (member.spec.tls?.[role === 'server' ? 'client' : 'peer'] === undefined) return false;
    const shown = pod?.shows?.[role];
    return shown?.known !== true || shown.value !== fingerprint;
  });
};

/** Whether the runtime has to check which certificates members show. */
export const isShowingAsked = (s: Seen): boolean =>
  (s.observed.certificates ?? []).some((certificate) => surplusOf(s, certificate).length > 0);

/** Whether a member would refuse the certificate of the claim's Secret with only the CA that this Secret has for it. */
const isOfferRefused = (s: ClusterState, certificate: ObservedCertificate): boolean => {
  const offer = offerOf(s, certificate);
  const anchor = offer === undefined ? undefined : anchorOf(offer);
  return anchor === undefined || refusedBy(s, certificate.role, anchor).length > 0;
};

/** The CA can change while the certificate stays, such as from a root to its intermediate CA. Members must trust it first then, too. */
const isDropReady = (s: ClusterState, certificate: ObservedCertificate): boolean =>
  !isOfferRefused(s, certificate) &&
  (certificate.role === 'client' || certificate.role === 'consumer'
    ? clientsKnowIn(s, certificate) === 0
    : lateMembers(s, certificate).length === 0);

/** The fingerprints of the certificates that members should show, as one short text. */
const inUseNow = (s: ClusterState): string =>
  (s.observed.certificates ?? [])
    .flatMap((certificate) =>
      certificate.role === 'client' || certificate.role === 'consumer'
        ? []
        : (inUseOf(certificate)?.leaf?.fingerprint.slice(0, 16) ?? []),
    )
    .join('-');

/**
 * Removes all authorities that are no longer needed in one step, since each removal restarts every member. Before that, it
 * makes kubelets bring the new certificates to the members at once.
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

/** Milliseconds until members may restart because of a changed authority. */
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

/** How far the change of CA is. If several certificates change, the phase is that of the slowest one. */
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
  const what = `change of CA (certificates: ${certificates.join(', ')})`;
  switch (phase) {
    case 'TrustingBoth':
      return `${what}: members restart one by one until all trust both the former and the new CA`;
    case 'Announcing':
      return `${what}: clients get time to read both CAs from the ConfigMap of the cluster`;
    case 'Delivering':
      return `${what}: members get the new certificate, and the runtime checks that each shows it`;
    case 'DroppingOld':
      return `${what}: members restart one by one until none trusts the former CA`;
    default:
      return phase satisfies never;
  }
};

/** Rules that keep members from starting with unusable certificates and deliver new certificates to them. */

import { hasBeenFalseFor } from '../cluster/conditions.ts';
import type { Hold } from '../cluster/hold.ts';
import { NOTHING, wait } from '../cluster/hold.ts';
import { findNewSecretProblem } from '../cluster/named-secrets.ts';
import type { Rule } from '../cluster/rule.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import { type ClusterState, isBootstrapped, type Listed, type Recorded } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { certificateProblem, inUseOf, type ObservedCertificate } from '../cluster/trust.ts';
import { gatewayCertificate, hasForeignGatewayCA, hasGatewayCopy } from '../pods/json-gateway.ts';
import { needsCertificate } from '../rollout/state/inputs.ts';
import {
  certificateToUse,
  currentCaRotation,
  debounceRemainingMs,
  dependsOnOldCA,
  describeCaRotation,
  dropObsoleteCAs,
  findCertificateBlocker,
} from './ca-change.ts';
import { generatePeerCertificate } from './generated-peer.ts';
import { holdForSecret, MISSING_SECRET_MS } from './secret-hold.ts';

/** How long a new cluster waits for the gateway's certificate after the same issuer has signed the operator's. */
const GATEWAY_ISSUANCE_MS = 30_000;

/** The next step for the gateway's certificate, whose problems must never hold up the members. */
const gatewayStep = (s: ClusterState, gateway: ObservedCertificate): Step | undefined =>
  !gateway.inUse.known || gateway.inUse.value?.ours === false || hasForeignGatewayCA(s, gateway)
    ? undefined
    : certificateToUse(s, [gateway]);

/** Lets the first members start with the gateway's certificate, which they would otherwise need a restart to get. */
const waitForGatewayCertificate = (s: Recorded, gateway: ObservedCertificate): Step | undefined => {
  const { cluster, namespace, now, certificates } = s.observed;
  const problem = certificateProblem(gateway, cluster, namespace, now);
  if (problem === undefined || hasGatewayCopy(s) || s.occupied.length > 0) return undefined;
  if (s.quorum.spec.tls?.client?.source === 'Secret') return holdForSecret(s, problem);
  // The user did not ask for this certificate, and the issuer may never sign one without a common name.
  const operator = certificates?.find(({ role }) => role === 'client')?.inUse;
  const remainingMs =
    ((operator?.known === true ? operator.value?.createdAt : undefined) ?? 0) + GATEWAY_ISSUANCE_MS - now;
  return remainingMs > 0 ? wait(problem.reason, problem.message, remainingMs) : undefined;
};

const nextGatewayStep = (s: Recorded, gateway: ObservedCertificate): Step | undefined => {
  if (!isBootstrapped(s)) return gatewayStep(s, gateway) ?? waitForGatewayCertificate(s, gateway);
  // The first copy for a running cluster is left to copyGatewayCertificate.
  const isInUse = inUseOf(gateway) !== undefined || s.occupied.some(({ pod }) => pod?.trust?.gateway === true);
  return isInUse ? gatewayStep(s, gateway) : undefined;
};

/** A certificate that the spec only adds or replaces holds back nothing here, because no member's next Pod needs it. */
const holdForCertificates = (s: Recorded, unusable: readonly ObservedCertificate[]): Hold | undefined => {
  const needed = unusable.find(
    ({ role }) => !isBootstrapped(s) || s.slots.some(({ member }) => needsCertificate(member.spec.tls, role)),
  );
  const certificate = needed ?? unusable[0];
  const blocker = certificate && findCertificateBlocker(s, certificate);
  const problem = needed === undefined ? (findNewSecretProblem(s.observed) ?? blocker) : blocker;
  if (problem === undefined) return undefined;
  const { source } = s.quorum.spec.tls?.[certificate?.role === 'peer' ? 'peer' : 'client'] ?? {};
  const isBeingIssued = !isBootstrapped(s) && problem.reason === 'SecretMissing' && source !== 'Secret';
  const hold =
    isBeingIssued && !hasBeenFalseFor(s.observed, 'Ready', MISSING_SECRET_MS)
      ? wait('Bootstrapping', 'waiting for its certificates to be issued', RETRY_MS)
      : holdForSecret(s, problem);
  return needed === undefined
    ? { ...hold, report: 'Unapplied', holdsBack: NOTHING }
    : { ...hold, holdsBack: 'Certificates' };
};

/**
 * Copies the certificates for the members. As long as they have a usable one, a bad one in the source Secret is only
 * reported. A paused cluster needs no certificate.
 */
export const useCertificates: Rule<Recorded> = {
  whileSuspended: 'report',
  traits: () => ({ report: 'Cause' }),
  evaluate: (s) => {
    const { certificates } = s.observed;
    if (certificates === undefined || s.quorum.spec.replicas === 0) return undefined;
    const generation = generatePeerCertificate(s);
    if (generation !== undefined) return generation;
    const gateway = gatewayCertificate(s);
    const unusable = certificates.filter((certificate) => findCertificateBlocker(s, certificate) !== undefined);
    const others = certificates.filter((certificate) => certificate !== gateway && !unusable.includes(certificate));
    const hold = holdForCertificates(s, unusable);
    if (hold?.holdsBack === 'Certificates') return hold;
    return certificateToUse(s, others) ?? (gateway && nextGatewayStep(s, gateway)) ?? hold;
  },
};

/** Batches all changes to the trusted CAs before the first restart, so that each member restarts only once for them. */
export const collectCaChanges: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const dropped = dropObsoleteCAs(s);
    if (dropped !== undefined) return dropped;
    const ms = debounceRemainingMs(s);
    const change = ms === 0 ? undefined : currentCaRotation(s);
    return change === undefined ? undefined : wait('CaChanging', describeCaRotation(change), ms);
  },
};

/** Copies the gateway's certificate for a running cluster, whose members get it when they next restart. */
export const copyGatewayCertificate: Rule<Listed> = {
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: (s) => {
    const gateway = gatewayCertificate(s);
    return gateway === undefined ? undefined : gatewayStep(s, gateway);
  },
};

export const waitForNewCertificates: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const change = currentCaRotation(s);
    if (change === undefined) return undefined;
    return change.phase === 'Announcing' && change.certificates.some((role) => dependsOnOldCA(s, role))
      ? {
          do: 'AskHuman',
          reason: 'CaChanging',
          message:
            'a certificate has a new CA, which the old members do not trust: replace them by setting spec.takeover.mode to Join, without keepOldMembers',
        }
      : wait('CaChanging', describeCaRotation(change), change.recheckMs);
  },
};

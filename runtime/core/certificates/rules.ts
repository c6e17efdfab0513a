/** Rules that keep members from starting with unusable certificates and deliver new certificates to them. */

import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type ClusterState, isBootstrapped, type Listed, type Recorded } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import { certificateProblem, inUseOf, type ObservedCertificate } from '../cluster/trust.ts';
import { lockConfig, openToClients, stopWrongData } from '../members/identity.ts';
import { gatewayCertificate, hasForeignGatewayCA, hasGatewayCopy } from '../pods/json-gateway.ts';
import {
  certificateToUse,
  currentCaRotation,
  debounceRemainingMs,
  dependsOnOldCA,
  describeCaRotation,
  dropObsoleteCAs,
  findCertificateBlocker,
} from './ca-change.ts';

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
  if (s.quorum.spec.tls?.client?.source === 'Secret') return stopFor(problem);
  // The user did not ask for this certificate, and the issuer may never sign one without a common name.
  const operator = certificates?.find(({ role }) => role === 'client')?.inUse;
  const remainingMs =
    ((operator?.known === true ? operator.value?.createdAt : undefined) ?? 0) + GATEWAY_ISSUANCE_MS - now;
  return remainingMs > 0 ? wait(problem.reason, problem.message, remainingMs) : undefined;
};

const nextStep = (s: Recorded): Step | undefined => {
  const gateway = gatewayCertificate(s);
  const required = certificateToUse(
    s,
    s.observed.certificates?.filter((one) => one !== gateway),
  );
  if (required !== undefined || gateway === undefined) return required;
  if (!isBootstrapped(s)) return gatewayStep(s, gateway) ?? waitForGatewayCertificate(s, gateway);
  // The first copy for a running cluster is left to copyGatewayCertificate.
  const isInUse = inUseOf(gateway) !== undefined || s.occupied.some(({ pod }) => pod?.trust?.gateway === true);
  return isInUse ? gatewayStep(s, gateway) : undefined;
};

const stopFor = ({ reason, message }: Pick<StepOf<'AskHuman'>, 'reason' | 'message'>): Step =>
  reason === 'SecretMissing' || reason === 'SecretUnread'
    ? wait(reason, message, reason === 'SecretUnread' ? RETRY_MS : undefined)
    : { do: 'AskHuman', reason, message };

/**
 * Runs before all rules that start, stop or add members, which need valid certificates, and before the quorum loss
 * check, because members with an expired certificate do not respond either.
 *
 * Running members keep running, and started members are still opened to clients. A paused cluster needs no certificate.
 * A Secret change triggers the next reconcile. As long as members have a usable certificate, a bad one in the source
 * Secret is only reported.
 */
export const useCertificates: Rule<Recorded> = {
  whileSuspended: 'report',
  about: 'Certificates',
  evaluate: (s) => {
    if (s.quorum.spec.replicas === 0) return undefined;
    const problem = findCertificateBlocker(s);
    if (problem === undefined) return nextStep(s);
    const meanwhile = isBootstrapped(s)
      ? (stopWrongData.evaluate(s) ?? lockConfig.evaluate(s) ?? openToClients.evaluate(s))
      : undefined;
    return meanwhile ?? stopFor(problem);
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
  whileSuspended: 'skip',
  evaluate: (s) => {
    const gateway = gatewayCertificate(s);
    return gateway === undefined ? undefined : gatewayStep(s, gateway);
  },
};

/** Runs last, so that no other rule has to wait for kubelets and clients. */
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

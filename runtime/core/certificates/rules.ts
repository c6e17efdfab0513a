/** Rules that keep members from starting with unusable certificates and deliver new certificates to them. */

import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { isBootstrapped, type Listed, type Recorded } from '../cluster/state.ts';
import { lockConfig, openToClients, stopWrongData } from '../members/identity.ts';
import {
  certificateToUse,
  currentCaRotation,
  debounceRemainingMs,
  describeCaRotation,
  dropObsoleteCAs,
  findCertificateBlocker,
} from './ca-change.ts';

/**
 * Runs before all rules that start, stop or add members, which need valid certificates, and before the quorum loss
 * check, because members with an expired certificate do not respond either.
 *
 * Running members keep running, and started members are still opened to clients. A paused cluster needs no certificate.
 * A Secret change triggers the next reconcile. As long as members have a usable certificate, a bad one in the source
 * Secret is only reported.
 */
export const useCertificates: Rule<Recorded> = {
  about: 'Certificates',
  evaluate: (s) => {
    if (s.quorum.spec.replicas === 0) return undefined;
    const problem = findCertificateBlocker(s);
    if (problem === undefined) return certificateToUse(s);
    const { reason, message } = problem;
    const meanwhile = isBootstrapped(s)
      ? (stopWrongData.evaluate(s) ?? lockConfig.evaluate(s) ?? openToClients.evaluate(s))
      : undefined;
    return (
      meanwhile ??
      (reason === 'SecretMissing' || reason === 'SecretUnread'
        ? wait(reason, message, reason === 'SecretUnread' ? RETRY_MS : undefined)
        : { do: 'AskHuman', reason, message })
    );
  },
};

/** Batches all changes to the trusted CAs before the first restart, so that each member restarts only once for them. */
export const collectCaChanges: Rule<Listed> = {
  evaluate: (s) => {
    const dropped = dropObsoleteCAs(s);
    if (dropped !== undefined) return dropped;
    const ms = debounceRemainingMs(s);
    const change = ms === 0 ? undefined : currentCaRotation(s);
    return change === undefined ? undefined : wait('CaChanging', describeCaRotation(change), ms);
  },
};

/** Runs last, so that no other rule has to wait for kubelets and clients. */
export const waitForNewCertificates: Rule<Listed> = {
  evaluate: (s) => {
    const change = currentCaRotation(s);
    return change === undefined ? undefined : wait('CaChanging', describeCaRotation(change), change.recheckMs);
  },
};

/** Keeps members from starting with unusable certificates, and brings new certificates to them. */

import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { isBootstrapped, type Listed, type Recorded } from '../cluster/state.ts';
import { lockConfig, openToClients, stopWrongData } from '../members/identity.ts';
import { authorityToDrop, caChangeMessage, caChangeOf, certificateToUse, togetherIn, unusable } from './ca-change.ts';

/**
 * Comes before all rules that start, stop or add members, since these need valid certificates. It also comes before the check
 * for a lost quorum: with an expired certificate members do not answer either.
 *
 * Running members keep running, and members that have started still open to clients. A paused cluster needs no certificate. The
 * next pass begins when a Secret changes. While members have a usable certificate, a bad one in the claim's Secret is only
 * reported.
 */
export const useCertificates: Rule<Recorded> = {
  about: 'Certificates',
  answer: (s) => {
    if (s.quorum.spec.replicas === 0) return undefined;
    const trouble = unusable(s);
    if (trouble === undefined) return certificateToUse(s);
    const { reason, message } = trouble;
    const meanwhile = isBootstrapped(s)
      ? (stopWrongData.answer(s) ?? lockConfig.answer(s) ?? openToClients.answer(s))
      : undefined;
    return (
      meanwhile ??
      (reason === 'SecretMissing' || reason === 'SecretUnread'
        ? wait(reason, message, reason === 'SecretUnread' ? RETRY_MS : undefined)
        : { do: 'AskHuman', reason, message })
    );
  },
};

/** Collects all changes of trusted CAs before the first member restarts, so that each member restarts only once for them. */
export const collectCaChanges: Rule<Listed> = {
  answer: (s) => {
    const dropped = authorityToDrop(s);
    if (dropped !== undefined) return dropped;
    const ms = togetherIn(s);
    const change = ms === 0 ? undefined : caChangeOf(s);
    return change === undefined ? undefined : wait('CaChanging', caChangeMessage(change), ms);
  },
};

/** Comes last, so that no other rule waits for kubelets and clients. */
export const waitForNewCertificates: Rule<Listed> = {
  answer: (s) => {
    const change = caChangeOf(s);
    return change === undefined ? undefined : wait('CaChanging', caChangeMessage(change), change.recheckMs);
  },
};

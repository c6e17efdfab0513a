/**
 * Keeps the controller's copy of the key that signs JWTs. etcd reads the key only at startup, so a bad one in the user's
 * Secret would go unnoticed until each member restarts and crashes. A usable key is copied at once, because a member that
 * restarts must not get a withdrawn one back.
 */

import type { Rule } from '../cluster/rule.ts';
import type { Recorded } from '../cluster/state.ts';
import { holdForSecret } from './secret-hold.ts';

export const copySigningKeys: Rule<Recorded> = {
  whileSuspended: 'skip',
  // Without the copy, Pods mount the user's Secret.
  isOptional: true,
  evaluate: ({ observed: { signingKeys } }) => {
    if (signingKeys === undefined || signingKeys.copy === 'unavailable') return undefined;
    const isOutdated = signingKeys.keys.some(({ problem, copy }) => problem === undefined && copy !== 'usable');
    return isOutdated || signingKeys.copy === 'hasObsoleteKeys' ? { do: 'CopySigningKeys' } : undefined;
  },
};

export const checkSigningKey: Rule<Recorded> = {
  whileSuspended: 'report',
  traits: () => ({ report: 'Unapplied' }),
  evaluate: (s) => {
    const problem = s.observed.signingKeys?.keys.find(({ isInSpec }) => isInSpec)?.problem;
    return problem === undefined || s.quorum.spec.replicas === 0 ? undefined : holdForSecret(s, problem);
  },
};

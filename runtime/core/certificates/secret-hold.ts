/** The hold for a Secret that cannot be used. */

import { hasBeenFalseFor } from '../cluster/conditions.ts';
import type { Hold } from '../cluster/hold.ts';
import { wait } from '../cluster/hold.ts';
import { RETRY_MS } from '../cluster/rule.ts';
import type { ClusterState } from '../cluster/state.ts';
import { isBootstrapped } from '../cluster/state.ts';

/** A Secret that is applied with the spec, or that cert-manager or another operator creates, exists by then. */
export const MISSING_SECRET_MS = 30_000;

/** A change of the Secret starts the next reconcile. A new cluster waits for it without a limit, as for its volumes. */
export const holdForSecret = (s: ClusterState, { reason, message }: Pick<Hold, 'reason' | 'message'>): Hold => {
  if (reason === 'SecretUnread') return wait(reason, message, RETRY_MS);
  if (reason !== 'SecretMissing') return { do: 'AskHuman', reason, message };
  if (!isBootstrapped(s)) return wait(reason, message);
  return hasBeenFalseFor(s.observed, 'Ready', MISSING_SECRET_MS)
    ? { do: 'AskHuman', reason, message }
    : wait(reason, message, RETRY_MS);
};

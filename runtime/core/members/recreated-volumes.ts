/** Waits for a backup tool that is still filling the volumes which it has recreated. */

import { wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Bootstrapped } from '../cluster/state.ts';

/** Without quorum, later rules would take volumes that are still being filled for lost data. */
export const waitForFiles: Rule<Bootstrapped> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const names = s.occupied.flatMap(({ pod }) => (pod?.awaitsFiles === true && !pod.deleting ? pod.name : []));
    if (names.length === 0 || s.observed.membership.known) return undefined;
    const message = `Velero is restoring the files of ${names.join(', ')}. If that restore has failed, delete these Pods`;
    return wait('Returning', message, RETRY_MS);
  },
};

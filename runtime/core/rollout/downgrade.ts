/**
 * Downgrades to a lower minor version using etcd's downgrade protocol, in which etcd migrates its data before any
 * member changes version.
 */

import { compareMinors, minorOf, needsDowngrade } from '../../../api/upgrade-path.ts';
import { wait } from '../cluster/hold.ts';
import { type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import { isHealthyVoter, type Listed } from '../cluster/state.ts';
import { downgradeUnderWay, isPreparedFor, rolloutRefusal, runningVersions } from './restarts.ts';

export const downgrade: Rule<Listed> = {
  traits: () => ({ report: 'Progress' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { quorum } = s;
    if (quorum.status.operation !== undefined) return undefined;
    const wanted = quorum.spec.version;
    const target = downgradeUnderWay(s);
    // The spec no longer requests the lower version, so cancel the downgrade even if some members have already changed.
    if (target !== undefined && compareMinors(target, wanted) < 0) {
      return { do: 'Downgrade', action: 'cancel', target: minorOf(target) };
    }
    if (!needsDowngrade(runningVersions(s), wanted)) return undefined;
    const refusal = rolloutRefusal(s);
    if (refusal !== undefined) return { do: 'AskHuman', reason: 'UpgradeRefused', message: refusal };
    // A member that is down could not migrate its data and would fail to start afterwards.
    if (!s.occupied.every((slot) => slot.serving && isHealthyVoter(slot))) return undefined;
    if (target === undefined) return { do: 'Downgrade', action: 'enable', target: minorOf(wanted) };
    if (!isPreparedFor(s, wanted)) {
      return wait('Downgrading', `etcd is migrating its data to ${minorOf(wanted)}`, STARTING_RECHECK_MS);
    }
    // The status now reports that the data is migrated, upon which the composition functions give the members the lower
    // version.
    return s.observed.members.some(({ spec }) => compareMinors(spec.version, wanted) <= 0)
      ? undefined
      : wait(
          'Downgrading',
          `etcd has migrated its data to ${minorOf(wanted)}; the members are downgraded one at a time`,
        );
  },
};

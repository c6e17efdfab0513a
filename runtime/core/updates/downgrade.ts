/**
 * Goes back to a lower minor version by etcd's own protocol. etcd first rewrites its data for that version, and only then do
 * members change version.
 */
import { compareMinors, minorOf, needsDowngrade } from '../../../api/upgrade-path.ts';
import { type Rule, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import { isHealthyVoter, type Listed } from '../cluster/state.ts';
import { downgradeUnderWay, isPreparedFor, rolloutRefusal, runningVersions } from './rollout.ts';

export const downgrade: Rule<Listed> = {
  answer: (s) => {
    const { quorum } = s;
    if (quorum.status.operation !== undefined) return undefined;
    const wanted = quorum.spec.version;
    const target = downgradeUnderWay(s);
    // The claim no longer asks for the lower version: cancel the downgrade, even if some members have changed already.
    if (target !== undefined && compareMinors(target, wanted) < 0) {
      return { do: 'Downgrade', action: 'cancel', target: minorOf(target) };
    }
    const running = runningVersions(s);
    if (running === undefined || !needsDowngrade(running, wanted)) return undefined;
    const refusal = rolloutRefusal(s);
    if (refusal !== undefined) return { do: 'AskHuman', reason: 'UpgradeRefused', message: refusal };
    // A member that is down could not rewrite its data, and could not start afterwards.
    if (!s.occupied.every((slot) => slot.serving && isHealthyVoter(slot))) return undefined;
    if (target === undefined) return { do: 'Downgrade', action: 'enable', target: minorOf(wanted) };
    if (!isPreparedFor(s, wanted)) {
      return wait('Downgrading', `etcd rewrites its data for ${minorOf(wanted)}`, STARTING_RECHECK_MS);
    }
    // The data is ready, and the status says so. The functions read that and then give the members the lower version.
    return s.occupied.some(({ member }) => compareMinors(member.spec.version, wanted) <= 0)
      ? undefined
      : wait('Downgrading', `etcd has rewritten its data for ${minorOf(wanted)}; the members follow one at a time`);
  },
};

/** Compares recreated volumes with the cluster's own backups, and asks for a decision if those are ahead. */

import type { Reason } from '../../../api/reasons.ts';
import { allIsolateAlarms } from '../cluster/alarms.ts';
import { NOTHING, wait } from '../cluster/hold.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isBootstrapped, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findComparison, leaderRevision, mayBeBehindBackups } from '../members/recreated-volumes.ts';
import { requireSearch } from './run-search.ts';

const KEEP_VOLUMES = 'set spec.backup.ifExists to Ignore';

/** The cluster adds nothing to its backups until it serves. */
const VALID_MS = { start: Number.POSITIVE_INFINITY, undecided: Number.POSITIVE_INFINITY };

const withAdvice = (failure: string): string =>
  `${failure.replace(/\.$/, '')}. To serve the recreated volumes without comparing them with the backups, ${KEEP_VOLUMES}`;

/** Why the last search for these volumes keeps them from serving, if it does. */
export const findSearchProblem = (
  s: ClusterState,
): { readonly reason: Reason; readonly message: string } | undefined => {
  const result = isBootstrapped(s) ? findComparison(s)?.result : undefined;
  if (result?.reason === undefined) return undefined;
  const { reason, message } = result;
  return { reason: reason as Reason, message: reason === 'BackupExists' ? message : withAdvice(message) };
};

/** Whether recreated volumes keep the cluster from serving, as opposed to members that are still starting on them. */
export const isCheckingVolumes = (s: ClusterState): boolean => {
  if (!isBootstrapped(s)) return false;
  if (s.observed.membership.known) return mayBeBehindBackups(s);
  if (s.occupied.some(({ pod }) => pod?.awaitsFiles === true && !pod.deleting)) return true;
  const comparison = findComparison(s);
  const reason = comparison?.result?.reason;
  return comparison !== undefined && (comparison.result === undefined || (reason ?? 'BackupExists') !== 'BackupExists');
};

/** No member starts before the search has succeeded, because some clients connect to members by name. */
export const searchNewerBackups: Rule<Bootstrapped> = {
  holdsBack: (s) => (findComparison(s) === undefined ? NOTHING : 'StaleVolumes'),
  traits: () => ({ rank: 'cause' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const comparison = findComparison(s);
    if (comparison === undefined) {
      const left = s.observed.searchPods?.known === true ? s.observed.searchPods.value : [];
      return left.length === 0 ? undefined : { do: 'EndSearch', pods: left.map(named) };
    }
    const { backup, request, result } = comparison;
    // A restore in place needs running members, so compareWithBackups asks for the decision.
    if (result?.reason === 'BackupExists') return undefined;
    const options = { resumes: s.clusterID };
    const step = requireSearch(s, { backup, request, options, reason: 'Returning', validMs: VALID_MS });
    return step?.do === 'Wait' && step.reason !== 'Returning' ? { ...step, message: withAdvice(step.message) } : step;
  },
};

const awaitDecision = (s: Listed, message: string): Step => {
  const isBlocked = s.occupied.some(({ pod }) => pod?.etcd.known === true && pod.etcd.value.writesBlocked === true);
  if (!isBlocked && allIsolateAlarms(s)) return { do: 'BlockWrites', reason: 'BackupExists' };
  const { restoring } = s.quorum.status;
  return restoring === undefined
    ? { do: 'AskHuman', reason: 'BackupExists', message }
    : wait('Restoring', `EtcdRestore ${restoring.restore} is preparing the data that replaces the volumes`, RETRY_MS);
};

export const compareWithBackups: Rule<Listed> = {
  holdsBack: 'StaleVolumes',
  traits: () => ({ rank: 'cause' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    if (!mayBeBehindBackups(s)) return undefined;
    const result = findComparison(s)?.result;
    if (result?.reason === 'BackupExists') return awaitDecision(s, result.message);
    const revision = leaderRevision(s);
    if (result === undefined || result.reason !== undefined || revision === undefined)
      return wait('Returning', 'the recreated volumes have not been compared with the backups', STARTING_RECHECK_MS);
    const message = `the recreated volumes have cluster "${s.clusterID}" at revision ${revision}, but ${result.message}, so no client is served. To take the backups, restore them with kubectl etcd restore. To keep the volumes and give up the later writes, ${KEEP_VOLUMES}`;
    // The verdict is recorded, because expiring leases can raise the revision without bringing any data back.
    return { do: 'EndSearch', pods: [], result: { ...result, reason: 'BackupExists', message } };
  },
};

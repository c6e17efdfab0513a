/** Compares the volumes of a cluster that returns to service with its backups, and asks for a decision if needed. */

import type { Reason } from '../../../api/reasons.ts';
import { describePreviousVolumes, unlistedVolumes } from '../bootstrap/previous-volumes.ts';
import { allIsolateAlarms } from '../cluster/alarms.ts';
import { maxOf } from '../cluster/bigints.ts';
import { NOTHING, wait } from '../cluster/hold.ts';
import { RETRY_MS, type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isBootstrapped, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import {
  findComparison,
  findLaterVolumes,
  leaderRevision,
  mayBeBehindBackups,
  mayHaveOlderData,
  returningVolumes,
} from '../members/older-data.ts';
import { endUnusedSearch, recordBackupsAhead, requireSearch } from './run-search.ts';

const KEEP_VOLUMES = 'set spec.backup.ifExists to Ignore';

/** The cluster adds nothing to its backups until it serves. */
const VALID_MS = { start: Number.POSITIVE_INFINITY, undecided: Number.POSITIVE_INFINITY };

const withAdvice = (failure: string): string =>
  `${failure.replace(/\.$/, '')}. To serve the volumes without comparing them with the backups, ${KEEP_VOLUMES}`;

/** Why the last search for these volumes keeps them from serving, if it does. */
export const findSearchProblem = (
  s: ClusterState,
): { readonly reason: Reason; readonly message: string } | undefined => {
  const result = isBootstrapped(s) ? findComparison(s)?.result : undefined;
  if (result?.reason === undefined) return undefined;
  const { reason, message } = result;
  return { reason: reason as Reason, message: reason === 'BackupExists' ? message : withAdvice(message) };
};

/** Whether the comparison keeps the cluster from serving, as opposed to members that are still starting. */
export const isCheckingVolumes = (s: ClusterState): boolean => {
  if (!isBootstrapped(s)) return false;
  if (s.observed.membership.known) return mayHaveOlderData(s);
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
    if (comparison === undefined) return endUnusedSearch(s);
    const { backup, request, result } = comparison;
    // A restore in place needs running members, so compareWithBackups asks for the decision.
    if (result?.reason === 'BackupExists') return undefined;
    const reached = maxOf(returningVolumes(s).flatMap(({ revisionFloor }) => revisionFloor ?? []));
    const options = { resumes: s.clusterID, reached: String(reached) };
    const step = requireSearch(s, { backup, request, options, reason: 'Returning', validMs: VALID_MS });
    return step?.do === 'Wait' && step.reason !== 'Returning' ? { ...step, message: withAdvice(step.message) } : step;
  },
};

const awaitDecision = (s: Listed, reason: 'BackupExists' | 'VolumesExist', message: string): Step => {
  const isBlocked = s.occupied.some(({ pod }) => pod?.etcd.known === true && pod.etcd.value.writesBlocked === true);
  if (!isBlocked && allIsolateAlarms(s)) return { do: 'BlockWrites', reason };
  const { restoring } = s.quorum.status;
  return restoring === undefined
    ? { do: 'AskHuman', reason, message }
    : wait('Restoring', `EtcdRestore ${restoring.restore} is preparing the data that replaces the volumes`, RETRY_MS);
};

const decideAboutBackups = (s: Listed): Step => {
  const result = findComparison(s)?.result;
  if (result?.reason === 'BackupExists') return awaitDecision(s, 'BackupExists', result.message);
  const revision = leaderRevision(s);
  if (result === undefined || result.reason !== undefined || revision === undefined)
    return wait('Returning', 'the volumes have not been compared with the backups', STARTING_RECHECK_MS);
  const { cluster, namespace } = s.observed;
  return recordBackupsAhead(
    result,
    `the volumes have cluster "${s.clusterID}" at revision ${revision}, but ${result.message}, so no client is served. To take the backups, run "kubectl etcd restore ${cluster} -n ${namespace}". To keep the volumes and give up the later writes, ${KEEP_VOLUMES}`,
  );
};

export const compareWithBackups: Rule<Listed> = {
  holdsBack: 'StaleVolumes',
  traits: () => ({ rank: 'cause' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    if (mayBeBehindBackups(s)) return decideAboutBackups(s);
    const later = findLaterVolumes(s);
    if (later === undefined) return undefined;
    if (!later.known) return unlistedVolumes('Returning', later.why);
    const message = `${describePreviousVolumes(later.value)}, which may be newer than this cluster's, so no client is served. To take that data, restore it with kubectl etcd restore. To keep this cluster's data, set spec.storage.ifExists to Ignore`;
    return awaitDecision(s, 'VolumesExist', message);
  },
};

/** Compares the volumes of a cluster that returns to service with its backups, and asks for a decision if needed. */

import type { Reason } from '../../../api/reasons.ts';
import { describePreviousVolumes, unlistedVolumes } from '../bootstrap/previous-volumes.ts';
import { allIsolateAlarms } from '../cluster/alarms.ts';
import { maxOf } from '../cluster/bigints.ts';
import { wait } from '../cluster/hold.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import {
  type Bootstrapped,
  type ClusterState,
  isBootstrapped,
  isLeader,
  isSuspended,
  type Listed,
} from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import {
  findComparison,
  findLaterVolumes,
  hasReached,
  isOutOfService,
  mayBeBehindBackups,
  mayHaveOlderData,
  returningVolumes,
  type SearchResult,
  startsUnreachable,
} from '../members/older-data.ts';
import { isUnreachable } from '../pods/member-config.ts';
import { isVerifiedStart } from '../pods/member-predicates.ts';
import { pendingRestores } from '../restore/restores.ts';
import { endUnusedSearch, recordBackupsAhead, requireSearch, withSchedule } from './run-search.ts';

const KEEP_VOLUMES = 'set spec.backup.ifExists to Ignore';

const NOT_COMPARED = wait('Returning', 'the volumes have not been compared with the backups', STARTING_RECHECK_MS);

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
  if (s.occupied.some(({ pod }) => isUnreachable(pod?.config) && pod?.metrics?.known && pod.metrics.value.hasLeader))
    return true;
  const comparison = findComparison(s);
  const reason = comparison?.result?.reason;
  return comparison !== undefined && (comparison.result === undefined || (reason ?? 'BackupExists') !== 'BackupExists');
};

export const searchNewerBackups: Rule<Bootstrapped> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const comparison = findComparison(s);
    if (comparison === undefined) return endUnusedSearch(s);
    const { backup, request, result } = comparison;
    // stopOlderData asks for the decision.
    if (result?.reason === 'BackupExists') return undefined;
    const reached = maxOf(returningVolumes(s).flatMap(({ revisionFloor }) => revisionFloor ?? []));
    const options = { resumes: s.clusterID, reached: String(reached) };
    const step = requireSearch(s, { backup, request, options, reason: 'Returning', validMs: VALID_MS });
    return step?.do === 'Wait' && step.reason !== 'Returning' ? { ...step, message: withAdvice(step.message) } : step;
  },
};

type Question = { readonly reason: 'BackupExists' | 'VolumesExist'; readonly message: string };

/** What the user has to decide, once newer data has been found. */
const findQuestion = (s: Bootstrapped): Question | undefined => {
  const result = findComparison(s)?.result;
  if (result?.reason === 'BackupExists') return { reason: 'BackupExists', message: withSchedule(s, result.message) };
  const later = findLaterVolumes(s);
  if (later?.known !== true) return undefined;
  const message = `${describePreviousVolumes(later.value)}, which may be newer than this cluster's, so no client is served. To take that data, restore it with kubectl etcd restore. To keep this cluster's data, set spec.storage.ifExists to Ignore`;
  return { reason: 'VolumesExist', message };
};

/**
 * A member that runs also answers the clients that connect to it by name, through the headless Service. So the members
 * stop until the user has decided, which includes asking for a restore in place or a recovery.
 */
export const stopOlderData: Rule<Bootstrapped> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    const question = findQuestion(s);
    const isDecided = pendingRestores(s).length > 0 || s.quorum.spec.recovery?.clusterID === s.clusterID;
    if (question === undefined || isDecided) return undefined;
    const pods = s.occupied.flatMap(({ pod, volume }) =>
      pod?.deleting === false && volume?.deleting === false && isOutOfService(volume) ? [named(pod)] : [],
    );
    return pods.length === 0 || isSuspended(s)
      ? { do: 'AskHuman', ...question }
      : { do: 'DeletePods', reason: question.reason, why: 'newer data exists elsewhere', pods };
  },
};

/** A sidecar that forwards connections to the loopback address lets the leader respond, and its metrics are not read. */
const forwardedRevision = (s: Bootstrapped): bigint | undefined => {
  const etcd = s.occupied.find((slot) => isLeader(s, slot))?.pod?.etcd;
  return etcd?.known === true && etcd.value.raftAppliedIndex >= etcd.value.raftIndex ? etcd.value.revision : undefined;
};

/** Starting a member is pointless if the backups have another cluster ID. Otherwise the leader's revision decides. */
const decideAboutBackups = (s: Bootstrapped, result: SearchResult): Step | undefined => {
  const isSuccessor = (result.source?.clusterID ?? s.clusterID) !== s.clusterID;
  const running = s.occupied.flatMap(({ pod }) => (pod?.metrics?.known === true ? [pod.metrics.value] : []));
  // Volumes may differ in age, and the cluster continues with the leader's data.
  const revision = running.find(({ isCurrent }) => isCurrent)?.revision ?? forwardedRevision(s);
  if (revision !== undefined && hasReached(result, s.clusterID, revision))
    return { do: 'EndSearch', pods: [], result: { ...result, reached: true } };
  if (revision === undefined && !isSuccessor)
    return running.some(({ hasLeader }) => hasLeader) ? NOT_COMPARED : undefined;
  const { cluster, namespace } = s.observed;
  return recordBackupsAhead(
    result,
    `the volumes have cluster "${s.clusterID}"${revision === undefined ? '' : ` at revision ${revision}`}, but ${result.message}, so no client is served. To take the backups, run "kubectl etcd restore ${cluster} -n ${namespace}". To keep the volumes and give up the later writes, ${KEEP_VOLUMES}`,
  );
};

/** A backup tool may have restored Pods that listen for clients, and those that do not are of no use afterwards. */
export const compareWithBackups: Rule<Bootstrapped> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const isComparing = startsUnreachable(s);
    const pods = s.occupied.flatMap(({ pod }) =>
      pod?.deleting === false && !isVerifiedStart(pod) && isUnreachable(pod.config) !== isComparing ? [named(pod)] : [],
    );
    if (pods.length > 0) {
      const why = isComparing
        ? 'its data must first be compared with the backups'
        : 'the comparison with the backups has ended';
      return { do: 'DeletePods', reason: 'Restarting', why, pods };
    }
    const result = findComparison(s)?.result;
    return isComparing && result !== undefined && result.reason === undefined
      ? decideAboutBackups(s, result)
      : undefined;
  },
};

/** A restore in place needs running members. */
export const awaitRestore: Rule<Listed> = {
  traits: () => ({ report: 'Cause' }),
  whileSuspended: 'report',
  evaluate: (s) => {
    const question = findQuestion(s);
    if (question === undefined) {
      const later = findLaterVolumes(s);
      if (later?.known === false) return unlistedVolumes('Returning', later.why);
      return mayBeBehindBackups(s) ? NOT_COMPARED : undefined;
    }
    const isBlocked = s.occupied.some(({ pod }) => pod?.etcd.known === true && pod.etcd.value.writesBlocked === true);
    if (!isBlocked && allIsolateAlarms(s)) return { do: 'BlockWrites', reason: question.reason };
    const { restoring } = s.quorum.status;
    return restoring === undefined
      ? { do: 'AskHuman', ...question }
      : wait('Restoring', `EtcdRestore ${restoring.restore} is preparing the data that replaces the volumes`, RETRY_MS);
  },
};

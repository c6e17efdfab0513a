/** Runs the Pods that read a cluster's backup destinations, and records their combined result in the status. */

import { searchPodName } from '../../../api/names.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { wait } from '../cluster/hold.ts';
import type { HoldReason } from '../cluster/hold-reasons.ts';
import type { ObservedSearchPod } from '../cluster/observed.ts';
import { named, RETRY_MS, STARTING_RECHECK_MS } from '../cluster/rule.ts';
import type { Recorded } from '../cluster/state.ts';
import type { Step, StepOf } from '../cluster/steps.ts';
import type { SearchResult } from '../members/older-data.ts';
import { searchResult } from '../restore/initial-source.ts';
import { describeCause, NO_REPORT, seedResult } from '../restore/seed-failures.ts';
import { archiveLocation } from '../store/archive.ts';
import type { StoreLocation } from '../store/location.ts';
import { locationName, readLocation } from '../store/stores.ts';
import { readSearchReport, type SearchReport } from './search.ts';
import { combineReports, withAdvice } from './two-stores.ts';

type Backup = NonNullable<Recorded['quorum']['spec']['backup']>;

export type Search = {
  readonly backup: Backup;
  /** Fingerprint of everything that the result depends on. */
  readonly request: string;
  readonly options: StepOf<'StartSearch'>['options'];
  /** What the cluster reports during the first search. */
  readonly reason: HoldReason;
  /** How long a result holds that lets the cluster start, and one that needs a decision. */
  readonly validMs: { readonly start: number; readonly undecided: number };
};

const RETRY_AFTER_MS = 20_000;
/** The report of a Pod that finished while the controller was down says nothing about the present. */
const MAX_REPORT_AGE_MS = 900_000;

const reportOf = (pod: ObservedSearchPod): SearchReport => {
  const { report, problem = NO_REPORT } = seedResult(pod, readSearchReport);
  const message = `the cluster does not start until Pod ${pod.name} has read its backup destination: ${describeCause(problem)}`;
  return report ?? { reason: problem.reason, message };
};

const blocked = ({ reason, message }: SearchReport, recheckMs: number): Step =>
  reason === 'BackupExists' ? { do: 'AskHuman', reason, message } : wait(reason as HoldReason, message, recheckMs);

type SearchedStore = { readonly podName: string; readonly location: StoreLocation };

/** The stores to search, or why one of them is invalid. */
const storesOf = ({ destination, second }: Backup, cluster: string): readonly SearchedStore[] | string => {
  const first = readLocation(destination);
  const other = second && readLocation(second);
  if (first.kind === 'unclear') return `spec.backup.destination ${first.why}`;
  if (other?.kind === 'unclear') return `spec.backup.second.destination ${other.why}`;
  return [first, ...(other === undefined ? [] : [other])].map((location) => ({
    podName: searchPodName(cluster, location === other),
    location,
  }));
};

/** An original that keeps writing would otherwise have its data downloaded over and over. */
const withoutMovingSource = (report: SearchReport, last: SearchReport | undefined): SearchReport =>
  report.reason === 'ArchiveOpen' && last?.reason === 'ArchiveOpen' && !equalJson(report.source, last.source)
    ? { reason: report.reason, message: report.message }
    : report;

const endSearch = (
  { quorum }: Recorded,
  { request, options }: Search,
  first: ObservedSearchPod,
  second?: ObservedSearchPod,
): Step => {
  const pods = second === undefined ? [first] : [first, second];
  const last = searchResult(quorum, request);
  const found = second === undefined ? reportOf(first) : combineReports(reportOf(first), reportOf(second));
  const { ancestors: _, ...report } = withoutMovingSource(found, last);
  // A search that merely failed must not discard a volume that took hours to restore.
  const hasFailed =
    report.reason !== undefined && pods.some((pod) => seedResult(pod, readSearchReport).report === undefined);
  const kept = hasFailed ? omitUndefined({ source: last?.source, bump: last?.bump }) : {};
  const step = { do: 'EndSearch', pods: pods.map(named), result: { request, ...kept, ...report } } as const;
  if (options.resumes === undefined) return step;
  // Only the search before the bootstrap finds the histories that the cluster continues.
  const parents = quorum.status.clusterID === undefined ? undefined : quorum.status.backupSearch?.parents;
  return { ...step, result: { ...step.result, ...omitUndefined({ parents }) }, isResuming: true };
};

const runSearch = (s: Recorded, search: Search): Step => {
  const { backup, request, options, reason } = search;
  const { quorum, observed } = s;
  const stores = storesOf(backup, observed.cluster);
  if (typeof stores === 'string') return { do: 'AskHuman', reason: 'RestoreRefused', message: stores };
  const member = s.slots.find((slot) => !slot.member.deleting)?.member;
  const last = searchResult(quorum, request);
  const where = stores.map(({ location }) => locationName(location)).join(' and ');
  // A repeated search keeps reporting the last result, so that conditions and alerts do not flap.
  const searching =
    last?.reason === undefined
      ? wait(reason, `looking for backups in ${where}`, STARTING_RECHECK_MS)
      : blocked(last, RETRY_MS);
  if (member === undefined || observed.searchPods?.known !== true) return searching;
  const pods = observed.searchPods.value;
  const createdFrom = fingerprint([request, member.restartHash, member.spec.helperPods]);
  const obsolete = pods.filter(
    ({ finishedAt = observed.now, ...pod }) =>
      pod.createdFrom !== createdFrom || pod.isNodeLost || observed.now - finishedAt > MAX_REPORT_AGE_MS,
  );
  if (obsolete.length > 0) return { do: 'EndSearch', pods: obsolete.map(named) };
  const found = stores.map(({ podName }) => pods.find(({ name }) => name === podName));
  const unsearched = stores[found.indexOf(undefined)];
  if (unsearched !== undefined) {
    return {
      do: 'StartSearch',
      name: unsearched.podName,
      member: named(member),
      location: archiveLocation(unsearched.location, observed),
      createdFrom,
      options,
    };
  }
  const [first, second] = found;
  // A Pod whose volume does not exist never starts, but the other store may make up for it.
  const running = pods.filter(
    (pod) => pod.state === 'running' && (second === undefined || reportOf(pod).reason !== 'StoreMissing'),
  );
  const stuck = running.find(({ problem }) => problem !== undefined);
  if (stuck !== undefined)
    return blocked(second === undefined ? reportOf(stuck) : withAdvice(reportOf(stuck), stuck === second), RETRY_MS);
  return first === undefined || running.length > 0 ? searching : endSearch(s, search, first, second);
};

/** Returns undefined only while a valid result lets the cluster start. */
export const requireSearch = (s: Recorded, search: Search): Step | undefined => {
  const last = searchResult(s.quorum, search.request);
  if (last === undefined) return runSearch(s, search);
  const { start, undecided } = search.validMs;
  const validMs = last.reason === undefined ? start : last.reason === 'BackupExists' ? undecided : RETRY_AFTER_MS;
  const remainingMs = validMs - Math.abs(s.observed.now - Date.parse(last.at));
  if (remainingMs <= 0) return runSearch(s, search);
  return last.reason === undefined
    ? undefined
    : blocked({ ...last, message: withSchedule(s, last.message) }, remainingMs);
};

/** The advice in a message is about `spec.backup`, which a cluster with a separate schedule does not have. */
export const withSchedule = ({ quorum: { backupSchedule } }: Recorded, message: string): string =>
  backupSchedule === undefined
    ? message
    : `${message.replace(/\.$/, '')}. This store is that of EtcdSnapshotSchedule ${backupSchedule}, so first copy its destination into spec.backup, or delete it to do without its backups`;

/** Deletes the Pods of a search that the spec no longer asks for. */
export const endUnusedSearch = ({ observed: { searchPods } }: Recorded): Step | undefined =>
  searchPods?.known === true && searchPods.value.length > 0
    ? { do: 'EndSearch', pods: searchPods.value.map(named) }
    : undefined;

/** The verdict is recorded, because later writes, such as expiring leases, raise the revision but bring no data back. */
export const recordBackupsAhead = (result: SearchResult, message: string): Step => ({
  do: 'EndSearch',
  pods: [],
  result: { ...result, reason: 'BackupExists', message },
});

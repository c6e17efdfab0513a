/**
 * Holds the bootstrap back until the backup destination has been read, so that a cluster that has lost its volumes
 * neither starts empty nor from older data than the destination has.
 */

import type { Reason } from '../../../api/reasons.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { formCluster } from '../bootstrap/rules.ts';
import type { ObservedSearchPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, STARTING_RECHECK_MS, wait } from '../cluster/rule.ts';
import type { Unbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { currentSearch, searchFingerprint } from '../restore/initial-source.ts';
import { formFromSnapshot } from '../restore/rules.ts';
import { describeCause, NO_REPORT, seedResult } from '../restore/seed-failures.ts';
import { archiveLocation } from '../store/archive.ts';
import type { StoreLocation } from '../store/location.ts';
import { bootstrapSourceURI } from '../store/sources.ts';
import { locationName, readLocation } from '../store/stores.ts';
import { readSearchReport, type SearchReport, searchPodName } from './search.ts';
import { combineReports, withAdvice } from './two-stores.ts';

/** The steps that commit the cluster to its data. The last one follows the seeding, which may have taken hours. */
const COMMITTING_STEPS: readonly Step['do'][] = ['RecordAttempt', 'BeginRestore', 'AdvanceRestore'];
/** The steps with which an empty cluster goes on starting. */
const ATTEMPT_STEPS: readonly Step['do'][] = ['BringUp', 'DeletePods', 'Wait'];

/** How long a result holds. One that needs a decision changes mostly through the spec, which ends it at once. */
const VALID_MS = { start: 120_000, retry: 20_000, undecided: 300_000 };
/** The report of a Pod that finished while the controller was down says nothing about the present. */
const MAX_REPORT_AGE_MS = 900_000;

const reportOf = (pod: ObservedSearchPod): SearchReport => {
  const { report, problem = NO_REPORT } = seedResult(pod, readSearchReport);
  const message = `the cluster does not start until Pod ${pod.name} has read its backup destination: ${describeCause(problem)}`;
  return report ?? { reason: problem.reason, message };
};

const blocked = ({ reason, message }: SearchReport, recheckMs: number): Step =>
  reason === 'BackupExists' ? { do: 'AskHuman', reason, message } : wait(reason as Reason, message, recheckMs);

type Backup = NonNullable<Unbootstrapped['quorum']['spec']['backup']>;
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

const endSearch = ({ quorum }: Unbootstrapped, first: ObservedSearchPod, second?: ObservedSearchPod): Step => {
  const pods = second === undefined ? [first] : [first, second];
  const { ancestors: _, ...report } =
    second === undefined ? reportOf(first) : combineReports(reportOf(first), reportOf(second));
  // A search that merely failed must not discard a volume that took hours to restore.
  const hasFailed =
    report.reason !== undefined && pods.some((pod) => seedResult(pod, readSearchReport).report === undefined);
  const last = hasFailed ? currentSearch(quorum) : undefined;
  const kept = omitUndefined({ source: last?.source, bump: last?.bump });
  return { do: 'EndSearch', pods: pods.map(named), result: { request: searchFingerprint(quorum), ...kept, ...report } };
};

const runSearch = (s: Unbootstrapped, backup: Backup): Step => {
  const { quorum, observed } = s;
  const stores = storesOf(backup, observed.cluster);
  if (typeof stores === 'string') return { do: 'AskHuman', reason: 'RestoreRefused', message: stores };
  const member = s.slots.find((slot) => !slot.member.deleting)?.member;
  const last = currentSearch(quorum);
  const where = stores.map(({ location }) => locationName(location)).join(' and ');
  // A repeated search keeps reporting the last result, so that conditions and alerts do not flap.
  const searching =
    last?.reason === undefined
      ? wait('Bootstrapping', `looking for backups in ${where}`, STARTING_RECHECK_MS)
      : blocked(last, RETRY_MS);
  if (member === undefined || observed.searchPods?.known !== true) return searching;
  const pods = observed.searchPods.value;
  const createdFrom = fingerprint([searchFingerprint(quorum), member.restartHash, member.spec.helperPods]);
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
      options: omitUndefined({
        ifExists: backup.ifExists,
        source: bootstrapSourceURI(quorum.spec),
        replaces: quorum.spec.restore?.replaces,
      }),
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
  return first === undefined || running.length > 0 ? searching : endSearch(s, first, second);
};

export const searchBackups: Rule<Unbootstrapped> = {
  whileSuspended: 'skip',
  about: 'RestoreAtStart',
  evaluate: (s) => {
    const { backup } = s.quorum.spec;
    const { bootstrap } = s.quorum.status;
    if (backup === undefined) return undefined;
    const next = formFromSnapshot.evaluate(s) ?? formCluster.evaluate(s);
    if (next === undefined) return undefined;
    const last = currentSearch(s.quorum);
    const isAttempting = bootstrap !== undefined && bootstrap.abandoned === undefined;
    if (last === undefined && isAttempting && ATTEMPT_STEPS.includes(next.do))
      return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: 'spec.backup has changed' };
    if (!COMMITTING_STEPS.includes(next.do)) return undefined;
    if (last === undefined) return runSearch(s, backup);
    const kind = last.reason === undefined ? 'start' : last.reason === 'BackupExists' ? 'undecided' : 'retry';
    const remainingMs = VALID_MS[kind] - Math.abs(s.observed.now - Date.parse(last.at));
    if (remainingMs <= 0) return runSearch(s, backup);
    return last.reason === undefined ? undefined : blocked(last, remainingMs);
  },
};

/** Combines the searches of a cluster's two backup destinations into one decision. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { maxOf } from '../cluster/bigints.ts';
import { isProvisional, MAX_PARENTS, type SearchReport } from './search.ts';

const hasBackups = ({ reason, source, parents }: SearchReport): boolean =>
  reason === 'BackupExists' || (parents ?? source?.clusterID) !== undefined;

/** A bucket that no longer exists cannot be ahead. Without backups in the other one, its name is probably mistyped. */
const isLost = (report: SearchReport, other: SearchReport): boolean =>
  report.reason === 'StoreMissing' && (hasBackups(other) || other.reason === 'ArchiveOpen');

const dataRevision = ({ source }: SearchReport): bigint => BigInt(source?.revision ?? 0);

/** The data of a cluster comes before the empty database that only raises the revision. */
const rank = (report: SearchReport): bigint => (report.source === undefined ? -1n : dataRevision(report));

const mergeParents = (reports: readonly SearchReport[]): SearchReport['parents'] => {
  const byID = Map.groupBy(
    reports.flatMap(({ parents = [] }) => parents),
    ({ clusterID }) => clusterID,
  );
  const parents = [...byID].map(([clusterID, same]) => ({
    clusterID,
    revision: String(maxOf(same.map(({ revision }) => BigInt(revision)))),
  }));
  return parents.length === 0 ? undefined : parents.slice(0, MAX_PARENTS);
};

/** The cluster starts above the revisions that either store has seen. */
const mergeBumps = (reports: readonly SearchReport[], chosen: SearchReport): string | undefined => {
  const firstRevisions = reports.flatMap((report) =>
    report.bump === undefined ? [] : BigInt(report.bump) + dataRevision(report),
  );
  return firstRevisions.length === 0 ? undefined : String(maxOf(firstRevisions) - dataRevision(chosen));
};

const describeEnds = ({ parents = [] }: SearchReport): string =>
  parents.map(({ clusterID, revision }) => `cluster "${clusterID}" at revision ${revision}`).join(' and ');

/** Whether the report's source continues or replaces a history that ends at this revision in the other store. */
const covers = ({ source, ancestors = [] }: SearchReport, tip: { clusterID: string; revision: string }): boolean =>
  tip.clusterID === source?.clusterID ||
  ancestors.some(
    ({ clusterID, revision = tip.revision }) => clusterID === tip.clusterID && BigInt(tip.revision) <= BigInt(revision),
  );

const ONLY_FIRST = 'To use only the first store, remove spec.backup.second until the cluster runs';
const ONLY_SECOND =
  'To use only the second store, make it spec.backup.destination, with the encryption that it had, and remove spec.backup.second until the cluster runs';

/** Adds how to start without the store that this report is about. */
export const withAdvice = (report: SearchReport, isSecond: boolean): SearchReport =>
  report.reason === 'ArchiveOpen'
    ? report
    : { ...report, message: `${report.message.replace(/\.$/, '')}. ${isSecond ? ONLY_FIRST : ONLY_SECOND}` };

/** What a cluster starts from if both stores allow it to start. */
const chooseNewer = (first: SearchReport, second: SearchReport): SearchReport => {
  const [chosen, other] = rank(second) > rank(first) ? [second, first] : [first, second];
  if (chosen.source?.clusterID !== undefined && other.parents?.some((tip) => !covers(chosen, tip))) {
    const found = `the first store ends with ${describeEnds(first)}, but the second with ${describeEnds(second)}`;
    return { reason: 'BackupExists', message: `${found}. ${ONLY_FIRST}. ${ONLY_SECOND}` };
  }
  const both = [first, second];
  return { ...chosen, ...omitUndefined({ bump: mergeBumps(both, chosen), parents: mergeParents(both) }) };
};

/** Either store may be ahead, because each keeps working while the other is down. So both have to be read. */
export const combineReports = (first: SearchReport, secondReport: SearchReport): SearchReport => {
  const { source } = secondReport;
  const second = source === undefined ? secondReport : { ...secondReport, source: { ...source, second: true } };
  if (isLost(first, second)) return { ...second, message: `spec.backup.destination does not exist; ${second.message}` };
  if (isLost(second, first)) return first;
  const blocking = [first, second].find(({ reason }) => reason !== undefined);
  if (blocking?.reason === undefined) return chooseNewer(first, second);
  const { message } = withAdvice(blocking, blocking === second);
  const isOnlyOpen = [first, second].every((report) => report.reason === undefined || isProvisional(report));
  return { ...(isOnlyOpen ? chooseNewer(first, second) : {}), reason: blocking.reason, message };
};

/** Builds the query and the result of `history`. */
import type { History, HistoryEntry, HistoryQuery } from '../../../api/backup/archive.ts';
import { escapeKey } from '../../../api/util/key-text.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import { earlierHistories } from '../../cluster/archive.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import { ago } from '../../util/terminal.ts';
import { formatTime } from '../../util/time-argument.ts';
import { findTargetBlocker, knownWindows, restoreAtCommand } from '../restore/archive-target.ts';

export type BoundedQuery = HistoryQuery & { readonly since: string };

export type ClusterHistory = BoundedQuery &
  History & {
    readonly apiVersion: typeof OUTPUT_VERSION;
    readonly kind: 'ClusterHistory';
    readonly name: string;
    readonly namespace: string;
    readonly at: string;
    readonly actions: readonly Action[];
  };

/** The agent downloads the log of the whole range, whatever the prefix. */
const DEFAULT_RANGE_MS = 3_600_000;

/** Counts back from the end of the history, which is long ago if the cluster is down or was restored. */
export const defaultSince = (observed: ObservedCluster, clusterID: string, until: string | undefined): string => {
  const end =
    until ??
    knownWindows(observed, clusterID).at(-1)?.to ??
    earlierHistories(observed).find((history) => history.clusterID === clusterID)?.replacedAt;
  return formatTime((end === undefined ? observed.now : Date.parse(end)) - DEFAULT_RANGE_MS);
};

/** Shows how to undo a revision, with the largest deletion as the example, or else the newest revision. */
const suggestRestore = (
  observed: ObservedCluster,
  { clusterID, prefix }: BoundedQuery,
  { entries, windows, skipped }: History,
  kubectl: Kubectl,
): Action[] => {
  // The agent derives its windows from file names, so they can span a damaged segment.
  if (skipped.length > 0) return [];
  const { name, quorum } = observed;
  const before = ({ revision }: HistoryEntry): number => Number(revision) - 1;
  const canUndo = (entry: HistoryEntry): boolean =>
    windows.some(
      (window) => Number(window.fromRevision) <= before(entry) && before(entry) <= Number(window.toRevision),
    ) && findTargetBlocker(observed, { revision: String(before(entry)), clusterID }, undefined, kubectl) === undefined;
  const example = entries
    .filter(canUndo)
    .sort((a, b) => a.deletes - b.deletes)
    .at(-1);
  if (example === undefined) return [];
  const status = ifKnown(quorum)?.status;
  // A recovery to an earlier revision is refused while a survivor is ahead of it, so it takes two steps.
  const isLost = status?.phase === 'QuorumLost';
  const earlier = isLost || clusterID !== status?.clusterID ? clusterID : undefined;
  return [
    ...(isLost
      ? [{ purpose: `${name} has lost quorum, so recover it first`, command: kubectl(`etcd recover ${name}`) }]
      : []),
    ...(isLost || example.deletes === 0 || prefix === ''
      ? []
      : [
          {
            purpose: `to bring back only the keys under this prefix that were deleted in revision ${example.revision} or since`,
            command: kubectl(
              `${restoreAtCommand(name, String(before(example)), earlier)} --prefix=${shellQuote(prefix)}`,
            ),
          },
        ]),
    {
      purpose: `only to roll back the whole cluster, which discards revision ${example.revision} and every later write to any key`,
      command: kubectl(restoreAtCommand(name, String(before(example)), earlier)),
    },
  ];
};

export const historyCommandLine = (name: string, prefix: string, clusterID: string, kubectl: Kubectl): string =>
  prefix.startsWith('-')
    ? `${kubectl(`etcd history ${name} --cluster-id ${clusterID}`)} -- ${shellQuote(prefix)}`
    : kubectl(`etcd history ${name}${prefix === '' ? '' : ` ${shellQuote(prefix)}`} --cluster-id ${clusterID}`);

/** A search covers one cluster ID, so point to the others within its range. */
export const suggestEarlierHistories = (observed: ObservedCluster, query: BoundedQuery, kubectl: Kubectl): Action[] =>
  earlierHistories(observed)
    .filter(
      (history) => history.clusterID !== query.clusterID && Date.parse(history.replacedAt) > Date.parse(query.since),
    )
    .map(({ clusterID, replacedAt }) => ({
      purpose: `list the changes before the restore or recovery ${ago(observed.now, replacedAt)}`,
      command: historyCommandLine(observed.name, query.prefix, clusterID, kubectl),
    }));

export const buildHistory = (
  observed: ObservedCluster,
  query: BoundedQuery,
  history: History,
  kubectl: Kubectl,
): ClusterHistory => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'ClusterHistory',
  name: observed.name,
  namespace: observed.namespace,
  at: new Date(observed.now).toISOString(),
  ...query,
  entries: history.entries.map((entry) => ({
    ...entry,
    keys: entry.keys.map(({ key, deleted }) => ({ key: escapeKey(key), deleted })),
  })),
  truncated: history.truncated,
  windows: history.windows,
  skipped: history.skipped,
  actions: [...suggestEarlierHistories(observed, query, kubectl), ...suggestRestore(observed, query, history, kubectl)],
});

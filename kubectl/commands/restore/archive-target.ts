/** Compares the target of a point-in-time recovery with what is known about the archive. */

import { type ArchiveTarget, type ArchiveWindow, MAX_REPORTED } from '../../../api/backup/archive.ts';
import { isClusterID } from '../../../api/names.ts';
import { revisionRange } from '../../../api/util/revision-range.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import { showHistory } from '../../advice/archive-actions.ts';
import type { Refusal } from '../../advice/progress.ts';
import { ARCHIVE_GUIDE, earlierHistories, isRevision, observedArchive } from '../../cluster/archive.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { contentsOf, type StoreListing } from '../../cluster/stored.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import { ago, since } from '../../util/terminal.ts';

export const describeTarget = ({ time, revision, closed, clusterID }: ArchiveTarget): string =>
  `${time ?? (revision === undefined ? `the ${closed === true ? 'final' : 'last archived'} revision` : `revision ${revision}`)}${clusterID === undefined ? '' : ` of cluster ID ${clusterID}`}`;

/** The arguments for kubectl. */
export const restoreAtCommand = (cluster: string, at: string, clusterID?: string): string =>
  `etcd restore ${cluster} --at ${shellQuote(at)}${clusterID === undefined ? '' : ` --cluster-id ${shellQuote(clusterID)}`}`;

const currentID = ({ quorum }: ObservedCluster): string | undefined => ifKnown(quorum)?.status?.clusterID;

/** @param last the cluster's current revision, if known */
export const describeTargetLoss = (
  observed: ObservedCluster,
  target: ArchiveTarget,
  last: string | undefined,
): string => {
  const { time, revision, clusterID = currentID(observed) } = target;
  if (clusterID !== currentID(observed))
    return `everything written under its current cluster ID, and everything after ${describeTarget(target)}`;
  if (time !== undefined) {
    const span = Date.parse(time) > observed.now ? 'which is in the future' : `the last ${since(observed.now, time)}`;
    return `everything written after ${time} (${span})`;
  }
  if (revision === undefined) return 'any writes that have not been archived when the restore reads the archive';
  return last !== undefined && BigInt(last) > BigInt(revision)
    ? `${revisionRange(BigInt(revision) + 1n, last)}, and any later ones`
    : `everything after revision ${revision} (${last === undefined ? 'amount unknown' : `the cluster is at revision ${last}`})`;
};

/** Just after a restore, the status still describes the previous cluster ID. */
export const knownWindows = (observed: ObservedCluster, clusterID = currentID(observed)): readonly ArchiveWindow[] => {
  const archive = observedArchive(observed);
  return archive?.clusterID === clusterID ? (archive?.windows ?? []) : [];
};

/** The store's windows, if it was read and is where the cluster's archive is. */
export const storedWindows = (
  observed: ObservedCluster,
  store: StoreListing | undefined,
  clusterID = currentID(observed),
): readonly ArchiveWindow[] | undefined => {
  const contents = contentsOf(store);
  const continuous = observed.schedule && ifKnown(observed.schedule);
  const isOwn = continuous?.metadata.name === observed.name || contents?.archiveURI === observedArchive(observed)?.uri;
  return contents !== undefined && isOwn
    ? (contents.histories.find((history) => history.clusterID === clusterID)?.windows ?? [])
    : undefined;
};

/** Negative if the target is before the given point. Revisions have at most 15 digits, so they are safe integers. */
const compareTarget = (target: ArchiveTarget, time: string, revision: string): number =>
  target.time === undefined ? Number(target.revision) - Number(revision) : Date.parse(target.time) - Date.parse(time);

/** Suggests the history that was current at the target's time or, for a revision, the previous one. */
const suggestEarlierHistory = (observed: ObservedCluster, target: ArchiveTarget, kubectl: Kubectl): Action[] => {
  const { time, revision = 'latest', clusterID } = target;
  const all = earlierHistories(observed);
  const found =
    time === undefined ? all[0] : all.findLast(({ replacedAt }) => Date.parse(replacedAt) > Date.parse(time));
  if (found === undefined || found.clusterID === clusterID) return [];
  return [
    {
      purpose: `or use the history that a restore or recovery replaced ${ago(observed.now, found.replacedAt)}, as far as it was archived`,
      command: kubectl(restoreAtCommand(observed.name, time ?? revision, found.clusterID)),
    },
  ];
};

const isCovered = (target: ArchiveTarget, { from, fromRevision, to, toRevision }: ArchiveWindow): boolean =>
  compareTarget(target, from, fromRevision) >= 0 && compareTarget(target, to, toRevision) <= 0;

/**
 * The windows before and after a target that is in none. Anything after the last window is left to the agent, which
 * reads the archive before any member stops.
 */
const findNeighbours = (
  windows: readonly ArchiveWindow[],
  target: ArchiveTarget,
  isComplete: boolean,
): { readonly previous: ArchiveWindow | undefined; readonly next: ArchiveWindow } | undefined => {
  if ((target.time ?? target.revision) === undefined || windows.some((window) => isCovered(target, window)))
    return undefined;
  const index = windows.findIndex(({ to, toRevision }) => compareTarget(target, to, toRevision) <= 0);
  const [previous, next] = [windows[index - 1], windows[index]];
  // A full list in a status may omit older windows.
  const mayBeOmitted = previous === undefined && !isComplete && windows.length >= MAX_REPORTED;
  return next === undefined || mayBeOmitted ? undefined : { previous, next };
};

/** Whether the status, which can be stale, shows that the target cannot be restored. */
export const isRuledOut = (observed: ObservedCluster, target: ArchiveTarget): boolean =>
  findNeighbours(knownWindows(observed, target.clusterID), target, false) !== undefined;

/** What else may lead to a target that the cluster's windows lack. */
const suggestElsewhere = (
  observed: ObservedCluster,
  target: ArchiveTarget,
  store: StoreListing | undefined,
  kubectl: Kubectl,
): Action[] => {
  const at = target.time ?? target.revision ?? '';
  const uri = observedArchive(observed)?.uri;
  if (store?.read === true) {
    return store.histories
      .filter(({ windows }) => windows.some((window) => isCovered(target, window)))
      .map(({ clusterID }) => ({
        purpose: 'or use another history that has this target',
        command: kubectl(restoreAtCommand(observed.name, at, clusterID)),
      }));
  }
  const clusterID = target.clusterID ?? currentID(observed) ?? '';
  if (uri === undefined || !isClusterID(clusterID)) return [];
  const command = kubectl(restoreAtCommand(`${observed.name} ${shellQuote(uri)}`, at, clusterID));
  return [{ purpose: 'if the status may be stale, have the operator check the archive itself', command }];
};

/** Refuses only what the store rules out or, if that could not be read, the status. */
export const findTargetBlocker = (
  observed: ObservedCluster,
  target: ArchiveTarget,
  store: StoreListing | undefined,
  kubectl: Kubectl,
): Refusal | undefined => {
  const { name, schedule } = observed;
  if (schedule?.known === true && observedArchive(observed) === undefined) {
    return [
      `${name} has no continuous backup, because spec.backup.continuous is not set. See ${ARCHIVE_GUIDE}`,
      { purpose: 'list its snapshots and any earlier archive instead', command: kubectl(`etcd restore ${name}`) },
    ];
  }
  if (target.closed === true && (target.clusterID ?? currentID(observed)) === currentID(observed)) {
    return [
      `The history of ${name} is not closed while it runs. Use --at closed with the --cluster-id or URI of another one.`,
      { purpose: 'list the histories', command: kubectl(`etcd restore ${name}`) },
    ];
  }
  const stored = storedWindows(observed, store, target.clusterID);
  const neighbours = findNeighbours(stored ?? knownWindows(observed, target.clusterID), target, stored !== undefined);
  if (neighbours === undefined) return undefined;
  const { previous, next } = neighbours;
  const elsewhere = suggestElsewhere(observed, target, stored === undefined ? undefined : store, kubectl);
  const nearest = (which: string, time: string, revision: string): Action[] => {
    const command = kubectl(restoreAtCommand(name, revision, target.clusterID));
    return isRevision(revision) ? [{ purpose: `restore the ${which}, from ${time}`, command }] : [];
  };
  const refused = `${name} cannot be restored to ${describeTarget(target)}`;
  if (previous !== undefined) {
    return [
      `${refused}, which is in a gap of the archive.`,
      ...nearest('last state before the gap', previous.to, previous.toRevision),
      ...nearest('first state after the gap', next.from, next.fromRevision),
      ...elsewhere,
    ];
  }
  return [
    `${refused}, which is before the oldest restorable window.`,
    ...nearest('oldest state', next.from, next.fromRevision),
    ...(stored === undefined ? suggestEarlierHistory(observed, target, kubectl) : []),
    ...elsewhere,
    { purpose: 'or look for an older snapshot', command: kubectl(`etcd restore ${name}`) },
  ];
};

/** The ways to restore from the archive, for a user who has named no source. Empty without continuous backup. */
export const suggestTargets = (
  observed: ObservedCluster,
  store: StoreListing | undefined,
  kubectl: Kubectl,
): Action[] => {
  if (observedArchive(observed) === undefined) return [];
  const { name } = observed;
  return [
    showHistory(name, kubectl),
    {
      purpose: 'restore to a time or revision. The archive is usually further ahead than its status shows',
      command: kubectl(restoreAtCommand(name, 'TARGET')),
    },
    // The store's own listing offers the histories that really exist.
    ...(store?.read === true ? [] : suggestEarlierHistory(observed, { latest: true }, kubectl)),
  ];
};

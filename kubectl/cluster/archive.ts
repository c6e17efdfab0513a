/** What the API objects record about a cluster's continuous backup. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ArchiveStatus, ArchiveWindow } from '../../api/backup/archive.ts';
import { isClusterID, LABELS } from '../../api/names.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

export const ARCHIVE_GUIDE = 'docs/guides/continuous-backup.md';

type Observed = Pick<ObservedCluster, 'schedule' | 'etcdCluster'>;

/**
 * Undefined without continuous backup, and empty until the archiver has reported. The EtcdCluster is only a fallback,
 * because its status lags and its spec lacks what policies add.
 */
export const observedArchive = ({ schedule, etcdCluster }: Observed): Partial<ArchiveStatus> | undefined => {
  const own = schedule && ifKnown(schedule);
  if (own !== undefined) return own.status?.archive ?? {};
  const cluster = ifKnown(etcdCluster);
  // It is a copy of the schedule's status, although its schema requires no field.
  const copied = cluster?.status?.backups?.archive as ArchiveStatus | undefined;
  return copied ?? (cluster?.spec.backup?.continuous && {});
};

export const ARCHIVING_SUSPENDED = 'Archiving is suspended by spec.backup.suspend, so later writes are not archived.';

export const isArchiveSuspended = ({ schedule, etcdCluster }: Observed): boolean => {
  const backup = (schedule && ifKnown(schedule)?.spec) ?? ifKnown(etcdCluster)?.spec.backup;
  return backup?.continuous !== undefined && backup.suspend === true;
};

/** Whether the archiver was last seen extending a restorable window. */
export const isArchiving = ({ windows = [], lagSeconds, needsBase }: Partial<ArchiveStatus>): boolean =>
  windows.length > 0 && lagSeconds !== undefined && needsBase !== true;

export const archiverSelector = (cluster: string): string => `${LABELS.snapshotOf}=${cluster},${LABELS.archiver}`;

export const isArchiverOf =
  (cluster: string) =>
  ({ metadata: { labels = {} } = {} }: Pod): boolean =>
    labels[LABELS.snapshotOf] === cluster && LABELS.archiver in labels;

export const isRevision = (text: string): boolean => /^[1-9]\d{0,14}$/.test(text);

/** The history of a cluster ID that a restore or a recovery has replaced. */
export type EarlierHistory = { readonly clusterID: string; readonly replacedAt: string };

/** Newest first. The archive may not contain them, or not any more. */
export const earlierHistories = ({ quorum }: Pick<ObservedCluster, 'quorum'>): EarlierHistory[] => {
  const { pastRestores = [], recovered = [] } = ifKnown(quorum)?.status ?? {};
  return [...pastRestores.filter(({ outcome }) => outcome === 'Complete'), ...recovered]
    .flatMap(({ lostClusterID: clusterID = '', at }) => (isClusterID(clusterID) ? [{ clusterID, replacedAt: at }] : []))
    .sort((a, b) => Date.parse(b.replacedAt) - Date.parse(a.replacedAt));
};

/** A restorable window, or the gap between two. The bounds of a gap are the nearest points that can be restored. */
export type ArchiveSpan = ArchiveWindow & { readonly restorable: boolean };

export const withGaps = (windows: readonly ArchiveWindow[]): ArchiveSpan[] =>
  windows.flatMap((window, at) => {
    const next = windows[at + 1];
    const own = { ...window, restorable: true };
    if (next === undefined) return [own];
    const gap = { from: window.to, to: next.from, fromRevision: window.toRevision, toRevision: next.fromRevision };
    return [own, { ...gap, restorable: false }];
  });

/** Whether existing data is kept from serving, or from being taken over, until it matches the backups. */
export const isComparingVolumes = ({ quorum }: ObservedCluster): boolean =>
  ['searchNewerBackups', 'stopOlderData', 'compareWithBackups', 'awaitRestore', 'compareOldMembers'].includes(
    ifKnown(quorum)?.status?.decision?.rule ?? '',
  );

/** Formats the output of `snapshot list`: which snapshots are usable, and what is wrong with the others. */

import { formatBytes } from '../../../api/util/bytes.ts';
import { formatCause } from '../../cluster/status-text.ts';
import { storeText } from '../../cluster/stored-text.ts';
import { ago, type Cell, labelled, type Page, sections, table } from '../../util/terminal.ts';
import {
  ARCHIVE_RESULTS,
  isArchiveFaulty,
  isUsable,
  type RetentionNote,
  type SnapshotInfo,
  type SnapshotList,
} from './model.ts';

export const formatProof = ({ proof, proving, problem }: SnapshotInfo, now: number): string => {
  if (proof === undefined) return proving === true && problem === undefined ? 'running' : 'none';
  const labels = { Passed: 'passed', Failed: 'failed', Blocked: 'inconclusive' } as const;
  const archive = proof.archive === undefined ? '' : `, archive ${ARCHIVE_RESULTS[proof.archive.result]}`;
  return `${labels[proof.result]} ${ago(now, proof.time) ?? '-'}${archive}`;
};

const proofText = (snapshot: SnapshotInfo, now: number): Cell => {
  const text = formatProof(snapshot, now);
  return snapshot.proof === undefined
    ? text
    : { text, tone: snapshot.proof.result === 'Passed' && !isArchiveFaulty(snapshot.proof.archive) ? 'good' : 'bad' };
};

export const PHASE_LABELS = {
  Pending: 'waiting',
  Started: 'in progress',
  Complete: 'complete',
  Failed: 'failed',
} as const;

const snapshotRow = (snapshot: SnapshotInfo, now: number, isAll: boolean): Cell[] => [
  snapshot.name,
  ...(isAll ? [snapshot.cluster] : []),
  snapshot.missing === true || snapshot.keyMissing === true
    ? { text: snapshot.missing === true ? 'missing' : 'key missing', tone: 'bad' }
    : {
        text: PHASE_LABELS[snapshot.phase],
        tone: isUsable(snapshot) ? 'good' : snapshot.phase === 'Failed' ? 'bad' : 'warn',
      },
  ago(now, snapshot.takenAt) ?? '-',
  snapshot.revision ?? '-',
  snapshot.sizeBytes === undefined ? '-' : formatBytes(snapshot.sizeBytes),
  proofText(snapshot, now),
];

const retentionLines = ({ snapshot, noncurrentBytes, unreadable, error }: RetentionNote): string[] =>
  [
    noncurrentBytes !== undefined &&
      `${formatBytes(noncurrentBytes)} was deleted but not freed, because the bucket is versioned. It needs a lifecycle rule that expires noncurrent versions: docs/reference/object-stores.md#versioned-and-locked-buckets`,
    unreadable !== undefined && `skipped snapshots whose manifest cannot be read: ${unreadable}`,
    error,
  ].flatMap((line) => (typeof line === 'string' ? [`Retention after ${snapshot}: ${line}`] : []));

/** `kubectl` builds full command lines for the user to copy. */
export const snapshotsText = (page: Page, list: SnapshotList, kubectl: (rest: string) => string): string => {
  const { items, cluster, namespace } = list;
  const now = Date.parse(list.at);
  const take = `To take one: ${kubectl(`etcd snapshot take ${cluster ?? 'CLUSTER'}`)}`;
  const stored = storeText(page, list.store, now);
  if (items.length === 0) {
    const owner = cluster ?? `Namespace ${namespace}`;
    if (list.store === undefined) return sections([`${owner} has no snapshots. ${take}`]);
    // After a disaster, the backups have outlived their objects, and there is no cluster to take a snapshot of.
    const none = `${owner} has no EtcdSnapshot objects, so any backups are only in the store.`;
    return sections([list.store.read && list.store.start === undefined ? `${none} ${take}` : none], ...stored);
  }
  const isAll = cluster === undefined;
  const head = ['SNAPSHOT', ...(isAll ? ['CLUSTER'] : []), 'STATE', 'CREATED', 'REVISION', 'SIZE', 'RESTORE TEST'];
  const good = items.find(isUsable);
  const isTaking = items.some(({ phase }) => phase === 'Pending' || phase === 'Started');
  return sections(
    table(
      page,
      head,
      items.map((snapshot) => snapshotRow(snapshot, now, isAll)),
    ),
    items.flatMap((snapshot) =>
      snapshot.problem === undefined
        ? []
        : labelled(page, '', [`${snapshot.name}: ${formatCause(now, snapshot.problem)}`], 'warn'),
    ),
    (list.retention ?? []).flatMap(retentionLines).flatMap((line) => labelled(page, '', [line], 'warn')),
    good === undefined
      ? [`None of these snapshots is usable.${isTaking ? '' : ` ${take}`}`]
      : good.proof === undefined && good.proving === undefined && good.problem === undefined
        ? [`To check that the newest one can be restored: ${kubectl(`etcd snapshot prove ${good.name}`)}`]
        : [],
    ...stored,
  );
};

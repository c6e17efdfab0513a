/** Decides what a cluster without volumes starts from, given what its backup destination holds. */

import type { StoredBackups, StoredHistory } from '../../../api/backup/histories.ts';
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { maxOf } from '../cluster/bigints.ts';
import { describeHistories, findHistoryOfSource, findNewest, findTips, type Newest } from './lineage.ts';

export type StartRequest = Pick<NonNullable<EtcdQuorumSpec['backup']>, 'ifExists'> & {
  /** The `sourceURI` of `spec.bootstrap.restore`. */
  readonly source?: string;
  readonly replaces?: string;
};

export type Start = { readonly message: string } & (
  | { readonly from: 'nothing' | 'source' | 'undecided' }
  | (Newest & { readonly history: StoredHistory })
);

const undecided = (message: string): Start => ({ from: 'undecided', message });

const CHOOSE = 'choose the data in spec.bootstrap.restore, or set spec.backup.ifExists to Ignore to start empty';

const directoryOf = ({ archiveURI }: StoredBackups): string => archiveURI.replace(/_archive$/, '');

const startFromBackups = (backups: StoredBackups, { ifExists }: StartRequest): Start => {
  const directory = directoryOf(backups);
  const tips = findTips(backups.histories);
  const [tip, second] = tips;
  const { unidentified } = backups;
  if (unidentified !== undefined)
    return undecided(`${unidentified.uri} may be the newest backup, but ${unidentified.why}: ${CHOOSE}`);
  if (tip === undefined) return { from: 'nothing', message: `${directory} holds no backups` };
  const found = describeHistories(tips);
  if (second !== undefined)
    return undecided(`${directory} holds the backups of clusters ${found}, and none replaces the others: ${CHOOSE}`);
  const newest = findNewest(tip);
  if (typeof newest === 'string')
    return undecided(`the newest backups in ${directory} are of cluster ${found}, but ${newest}: ${CHOOSE}`);
  return ifExists === 'Restore'
    ? { ...newest, history: tip, message: `restoring the newest backup in ${directory}, of cluster ${found}` }
    : undecided(
        `${directory} holds the backups of cluster ${found}: set spec.backup.ifExists to Restore to restore them, or to Ignore to start empty`,
      );
};

/** A source that was left in Git after an earlier restore must not roll the cluster back. */
const startFromSource = (backups: StoredBackups, request: StartRequest, source: string): Start => {
  const directory = directoryOf(backups);
  const tips = findTips(backups.histories);
  const wasRestored = tips.some(({ sources }) => sources.includes(source));
  const continued = wasRestored ? undefined : findHistoryOfSource(backups, source);
  const discarded = tips.filter((tip) => tip !== continued);
  const [newest] = discarded;
  if (newest === undefined) return { from: 'source', message: `${directory} holds no later history than the source` };
  const found = describeHistories(discarded);
  if (newest.clusterID === request.replaces)
    return { from: 'source', message: `spec.bootstrap.restore replaces cluster ${found}` };
  if (wasRestored && request.ifExists === 'Restore') {
    const start = startFromBackups(backups, request);
    return {
      ...start,
      message: `spec.bootstrap.restore has been restored before, so it is not used; ${start.message}`,
    };
  }
  return undecided(
    `spec.bootstrap.restore would discard the data of cluster ${found} in ${directory}. To restore that instead, remove spec.bootstrap and set spec.backup.ifExists to Restore. To discard it, set spec.bootstrap.restore.replaces to "${newest.clusterID}"`,
  );
};

export const decideStart = (backups: StoredBackups, request: StartRequest): Start => {
  const { ifExists, source } = request;
  if (ifExists !== 'Ignore')
    return source === undefined ? startFromBackups(backups, request) : startFromSource(backups, request, source);
  const message = `any backups in ${directoryOf(backups)} are ignored, because spec.backup.ifExists is Ignore`;
  return { from: source === undefined ? 'nothing' : 'source', message };
};

/**
 * How far above the last stored revision a successor starts, at least. It covers the writes that were never stored,
 * and the bumps of several restores that had stored nothing yet.
 */
const MARGIN = 10_000_000_000n;

/**
 * The lowest revision that no client of an earlier cluster has seen. It is rounded, so that repeated searches agree.
 * @param traces the last revisions of all histories, and the first revisions of all earlier clusters
 */
export const firstUnusedRevision = (traces: readonly bigint[]): bigint | undefined =>
  traces.length === 0 ? undefined : (maxOf(traces) / MARGIN + 2n) * MARGIN;

/** Relates the histories in a store and finds the ways to their data, with the operator's own rules. */

import type { StoredBackups, StoredHistory } from '../../api/backup/histories.ts';
import { parseObjectURI, sourceFields } from '../../api/backup/stores.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotDestination } from '../../api/generated/etcdsnapshot.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { findNewest, findTips, hasData } from '../../runtime/core/lineage/lineage.ts';
import { decideStart, type StartRequest } from '../../runtime/core/lineage/start.ts';
import { sourceURI } from '../../runtime/core/store/sources.ts';
import { readLocation } from '../../runtime/core/store/stores.ts';
import { isComparingVolumes } from '../cluster/archive.ts';
import { ifKnown, type ObservedCluster } from '../cluster/observed.ts';
import {
  backupDestination,
  type ListedHistory,
  lacksKey,
  type SpecEdit,
  type StoreContents,
  secondBackupDestination,
  snapshotDirectory,
} from '../cluster/stored.ts';
import { shellQuote } from '../util/shell-quote.ts';
import { isSameAddress } from './archive.ts';

type Restore = NonNullable<NonNullable<EtcdClusterSpec['bootstrap']>['restore']>;

export type StoreContext = {
  readonly observed: ObservedCluster;
  readonly destination: EtcdSnapshotDestination;
  readonly ifExists: StartRequest['ifExists'];
  readonly restore: Restore | undefined;
  /** False if only EtcdSnapshots are left of the cluster, or if its spec cannot be read. */
  readonly hasSpec: boolean;
  /** The GitOps tool that manages the EtcdCluster. */
  readonly keptBy: string | undefined;
  kubectl(rest: string): string;
};

/** Older histories are listed, but commands for all of them would bury the first. */
const MAX_OFFERED = 3;

type Point = {
  readonly history: ListedHistory;
  readonly uri: string;
  readonly revision: string;
  /** Absent for a snapshot. */
  readonly target?: { readonly latest: true } | { readonly revision: string };
};

/** The last state of a history that can be restored, which may be before its end. */
const findLastPoint = (history: ListedHistory, archiveURI: string): Point[] => {
  const newest = findNewest(history);
  if (typeof newest !== 'string') {
    return newest.from === 'archive'
      ? [{ history, uri: archiveURI, revision: history.lastRevision, target: { latest: true } }]
      : [{ history, uri: newest.snapshot.uri, revision: newest.snapshot.revision }];
  }
  const archived = history.windows.at(-1)?.toRevision;
  const snapshot = history.snapshots.find(({ problem }) => problem === undefined);
  if (archived !== undefined && BigInt(archived) >= BigInt(snapshot?.revision ?? 0))
    return [{ history, uri: archiveURI, revision: archived, target: { revision: archived } }];
  return snapshot === undefined ? [] : [{ history, uri: snapshot.uri, revision: snapshot.revision }];
};

const describePoint = ({ history, revision, target }: Point): string => {
  const end = history.unstoredUntil ?? history.lastRevision;
  const lacks = end === revision ? '' : `, without its later writes up to revision ${end}`;
  return `cluster ID ${history.clusterID} from its ${target === undefined ? 'snapshot' : 'archive'} at revision ${revision}${lacks}`;
};

const restoreInPlace = (
  point: Point,
  { observed, destination, kubectl }: StoreContext,
): StoreContents['actions'][0] => {
  const { history, uri, target } = point;
  const isOwnArchive = isSameAddress(observed.schedule && ifKnown(observed.schedule)?.spec, { destination });
  const words =
    target === undefined
      ? [shellQuote(uri), ...(destination.encryption === undefined ? [] : ['--decrypt'])]
      : [
          ...(isOwnArchive ? [] : [shellQuote(uri)]),
          `--at ${'revision' in target ? target.revision : 'latest'} --cluster-id ${history.clusterID}`,
        ];
  return {
    purpose: `restore ${describePoint(point)}. After confirmation, this replaces the current data`,
    command: kubectl(`etcd restore ${observed.name} ${words.join(' ')}`),
  };
};

const uriOf = (source: Restore['source']): string | undefined => {
  const location = readLocation(source);
  return location.kind === 'unclear' ? undefined : sourceURI(location);
};

const buildEdit = (
  { observed, keptBy, kubectl }: StoreContext,
  purpose: string,
  line: string,
  type: 'merge' | 'json',
  patch: object,
): SpecEdit => {
  const command = kubectl(`patch etcdcluster ${observed.name} --type ${type} -p ${shellQuote(JSON.stringify(patch))}`);
  if (keptBy !== undefined) return { purpose: `${purpose} in the manifest that ${keptBy} applies`, line };
  return ifKnown(observed.etcdCluster) === undefined ? { purpose, line } : { purpose, line, command };
};

const setIfExists = (context: StoreContext, ifExists: string, goal: string, dropsSource: boolean): SpecEdit =>
  buildEdit(
    context,
    `to ${goal}, ${dropsSource ? 'remove spec.bootstrap and ' : ''}set this under spec.backup`,
    `ifExists: ${ifExists}`,
    'merge',
    { spec: { backup: { ifExists }, ...(dropsSource ? { bootstrap: null } : {}) } },
  );

const setSource = (backups: StoredBackups, point: Point, context: StoreContext): SpecEdit => {
  const { encryption } = context.destination;
  const object = parseObjectURI(point.uri);
  const source = {
    ...(object && sourceFields(object, context.destination)),
    ...omitUndefined({ encryption, archive: point.target && { ...point.target, clusterID: point.history.clusterID } }),
  } as Restore['source'];
  const request = omitUndefined({ ifExists: context.ifExists, source: uriOf(source) });
  const replaces = [undefined, ...backups.histories.map(({ clusterID }) => clusterID)].find(
    (replacedID) => decideStart(backups, { ...request, ...omitUndefined({ replaces: replacedID }) }).from === 'source',
  );
  const bootstrap = { restore: { source, ...omitUndefined({ replaces }) } };
  const discards = replaces === undefined ? '' : ` and give up cluster ID ${replaces}`;
  return buildEdit(
    context,
    `to restore ${describePoint(point)}${discards}, set this under spec`,
    `bootstrap: ${JSON.stringify(bootstrap)}`,
    // A merge patch would keep the fields of the previous source.
    'json',
    [{ op: 'add', path: '/spec/bootstrap', value: bootstrap }],
  );
};

type Ways = Pick<StoreContents, 'start' | 'actions' | 'edits'>;

const waysBeforeBootstrap = (backups: StoredBackups, points: readonly Point[], context: StoreContext): Ways => {
  const { observed, ifExists, restore, hasSpec } = context;
  if (!hasSpec) return { actions: [], edits: [] };
  const source = restore && uriOf(restore.source);
  const hasSource = restore !== undefined;
  const planned = decideStart(backups, omitUndefined({ ifExists, source, replaces: restore?.replaces }));
  const start = `${planned.from === 'undecided' ? `${observed.name} waits for your decision: ` : ''}${planned.message}`;
  const automatic = decideStart(backups, { ifExists: 'Restore' });
  const newest = 'history' in automatic ? automatic.history.clusterID : undefined;
  const isUndecided = planned.from === 'undecided';
  return {
    start: `With this spec and no retained volumes, the operator would decide: ${start}.`,
    actions: [],
    edits: [
      ...(newest === undefined || 'history' in planned
        ? []
        : [setIfExists(context, 'Restore', `restore the newest data, of cluster ID ${newest}`, hasSource)]),
      ...points
        .map((point) => setSource(backups, point, context))
        .map((edit) => ('history' in planned ? { ...edit, purpose: `optional: ${edit.purpose}` } : edit)),
      ...(isUndecided ? [setIfExists(context, 'Ignore', 'start empty', hasSource)] : []),
    ],
  };
};

const waysWhileRunning = (
  histories: readonly ListedHistory[],
  points: readonly Point[],
  context: StoreContext,
): Ways => {
  const { observed, destination, ifExists } = context;
  const quorum = ifKnown(observed.quorum);
  const phase = quorum?.status?.phase;
  // A restore finds its endpoint and credentials in the live cluster, whatever a manifest says.
  const isOwn = [backupDestination(observed), secondBackupDestination(observed)].some((own) =>
    isSameAddress(own && { destination: own }, { destination }),
  );
  if (!isOwn) return { actions: [], edits: [] };
  const canRestore = phase !== 'QuorumLost' && phase !== 'Paused' && quorum?.spec.medium !== 'Memory';
  const hasOther = histories.some(
    (history) => !history.isCurrent && history.replacedBy.length === 0 && hasData(history),
  );
  const givenUp = isComparingVolumes(observed) ? 'the later writes in the backups' : hasOther && 'the other histories';
  return {
    actions: canRestore ? points.map((point) => restoreInPlace(point, context)) : [],
    edits:
      givenUp !== false && ifExists !== 'Ignore' && ifKnown(observed.etcdCluster)?.spec.backup !== undefined
        ? [setIfExists(context, 'Ignore', `keep the current data and give up ${givenUp}`, false)]
        : [],
  };
};

/** The EtcdSnapshots were read before the store, so one that was complete must be in the listing. */
const findMissingSnapshots = (backups: StoredBackups, { observed, destination }: StoreContext): string[] => {
  const stored = new Set(
    backups.histories.flatMap(({ snapshots }) =>
      snapshots.flatMap((snapshot) => (snapshot.problem === 'Incomplete' ? [] : snapshot.uri)),
    ),
  );
  return (ifKnown(observed.snapshots) ?? [])
    .filter(({ spec, status }) => status?.phase === 'Complete' && isSameAddress(spec, { destination }))
    .filter(({ status }) => {
      const uri = status?.artifact?.uri ?? '';
      return uri.startsWith(snapshotDirectory(backups)) && !stored.has(uri);
    })
    .map(({ metadata }) => metadata.name ?? '');
};

const withoutLocked = (history: ListedHistory): ListedHistory => {
  const { missingKeys, snapshots } = history;
  if (missingKeys === undefined) return history;
  const locked = new Set(missingKeys.snapshots);
  return {
    ...history,
    windows: missingKeys.windows,
    snapshots: snapshots.map((snapshot) =>
      locked.has(snapshot.uri) ? { problem: 'KeyMissing', ...snapshot } : snapshot,
    ),
  };
};

export const describeStore = (backups: StoredBackups, context: StoreContext): StoreContents => {
  const { observed } = context;
  const { pastRestores = [], clusterID = ifKnown(observed.etcdCluster)?.status?.clusterID } =
    ifKnown(observed.quorum)?.status ?? {};
  const tips = findTips(backups.histories);
  const listed = (history: StoredHistory): ListedHistory => {
    const { revisionBefore = '' } =
      pastRestores.find(
        ({ outcome, lostClusterID }) => outcome === 'Complete' && lostClusterID === history.clusterID,
      ) ?? {};
    const isShort = /^\d+$/.test(revisionBefore) && BigInt(revisionBefore) > BigInt(history.lastRevision);
    return {
      ...history,
      isCurrent: history.clusterID === clusterID,
      isNewest: tips.length === 1 && history === tips[0],
      replacedBy: backups.histories
        .filter(
          (other) => other !== history && !tips.includes(history) && !findTips([history, other]).includes(history),
        )
        .map((other) => other.clusterID),
      ...(isShort ? { unstoredUntil: revisionBefore } : {}),
    };
  };
  const histories = backups.histories.map(listed);
  const second = secondBackupDestination(observed);
  const isSecond = isSameAddress(second && { destination: second }, context);
  // A cluster that has not bootstrapped waits for the key.
  const points = (clusterID === undefined ? histories : histories.map(withoutLocked))
    // Without a URI, `restore --at` reads only the first store.
    .filter(({ isCurrent }) => !isCurrent || isSecond || isComparingVolumes(observed))
    .toSorted((a, b) => Math.sign(a.replacedBy.length) - Math.sign(b.replacedBy.length))
    .flatMap((history) => findLastPoint(history, backups.archiveURI))
    .slice(0, MAX_OFFERED);
  const contents: StoreContents = {
    read: true,
    archiveURI: backups.archiveURI,
    ...omitUndefined({ unidentified: backups.unidentified }),
    histories: histories.map(withoutLocked),
    missingSnapshots: findMissingSnapshots(backups, context),
    ...(clusterID === undefined
      ? waysBeforeBootstrap(backups, points, context)
      : waysWhileRunning(histories, points, context)),
  };
  const locked = (ifKnown(observed.snapshots) ?? []).filter((snapshot) => lacksKey(snapshot, observed, contents));
  return locked.length === 0
    ? contents
    : { ...contents, snapshotsWithoutKey: locked.map(({ metadata }) => metadata.name ?? '') };
};

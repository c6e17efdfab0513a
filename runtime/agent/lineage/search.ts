/**
 * `agent search`: finds out what a cluster without volumes starts from, and reserves its revisions. For a cluster with
 * existing data, it only reads how far the backups reach.
 */
import { hash } from 'node:crypto';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import type { StoredHistory } from '../../../api/backup/histories.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { SnapshotKeys } from '../../adapters/encryption-keys.ts';
import { SILENCE_MS } from '../../core/archive/layout.ts';
import { describeHistories, findEndOfLine, findTips } from '../../core/lineage/lineage.ts';
import { MAX_PARENTS, SEARCH_REQUEST_ENV, type SearchReport, type SearchRequest } from '../../core/lineage/search.ts';
import { decideStart, firstUnusedRevision, type Start } from '../../core/lineage/start.ts';
import { fileNameOf, isInDirectory } from '../../core/store/manifest.ts';
import type { SnapshotStore, StoredObject } from '../../ports/snapshot-store.ts';
import { collect, rootOf } from '../archive/archive-store.ts';
import { BUCKETS } from '../archive/etcd-schema.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { encryptStream } from '../encryption/encryption.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { loadSourceKeys } from '../restore/fetch-snapshot.ts';
import { type ReadBackups, readBackups } from './read-backups.ts';

export type SearchTools = {
  readonly store: SnapshotStore;
  readonly keys: SnapshotKeys | undefined;
  /** A writable directory. */
  readonly work: string;
  readonly sleep: (ms: number) => Promise<unknown>;
};

/**
 * How long an open history is watched. An archiver needs the minimum to show up after an outage of the store. Beyond the
 * maximum, the search ends and is repeated, so that the cluster can say what it is waiting for.
 */
const WATCH_MS = { min: 15_000, max: 35_000 };

/** The buckets that etcdutl expects. */
const EMPTY_BUCKETS = [...Object.values(BUCKETS), 'cluster', 'members', 'members_removed'];

const emptySnapshot = async (work: string): Promise<Buffer> => {
  await using directory = await mkdtempDisposable(join(work, 'empty-'));
  const path = join(directory.path, 'snapshot.db');
  {
    using writer = new BoltWriter(path);
    for (const name of EMPTY_BUCKETS) writer.createBucket(name);
    writer.finish();
  }
  const database = await readFile(path);
  return Buffer.concat([database, hash('sha256', database, 'buffer')]);
};

type Reservation = { readonly revision: bigint | undefined; readonly key: string; readonly storeTime: number };

/**
 * Records where the cluster's revisions begin before it serves, in case it is lost before its first backup. The record
 * is an empty snapshot, because a restore is the only way to start an empty cluster at a high revision.
 */
const reserveRevisions = async (
  { location, uid }: SearchRequest,
  histories: readonly StoredHistory[],
  { store, keys, work }: SearchTools,
): Promise<Reservation> => {
  const directory = `${rootOf(location)}starts/`;
  const starts = (await Readable.from(store.list(directory)).toArray()).flatMap(({ key }: StoredObject) => {
    const [, first, writer] = /^(\d{1,19})-(.+)\.db$/.exec(fileNameOf(key)) ?? [];
    return first === undefined || writer === uid || !isInDirectory(key, directory) ? [] : [BigInt(first)];
  });
  const revision = firstUnusedRevision([...starts, ...histories.map(({ lastRevision }) => BigInt(lastRevision))]);
  const name = `${revision ?? 1}-${uid}.db`;
  const key = `${directory}${name}`;
  const plain = await emptySnapshot(work);
  await store.putBytes(
    key,
    keys === undefined ? plain : await collect(encryptStream([plain], { key: keys.current, name })),
  );
  const stored = await store.find(key);
  if (stored === undefined) throw new Error(`${store.uri(key)} does not exist after it was stored`);
  return { revision, key, storeTime: stored.modified };
};

/** Whether an archiver has written to the history recently or does so now. Only the store's clock is used. */
const isInUse = async (
  { location }: SearchRequest,
  { clusterID, isClosed }: StoredHistory,
  lastActive: number | undefined,
  { storeTime }: Reservation,
  { store, sleep }: SearchTools,
): Promise<boolean> => {
  if (isClosed || lastActive === undefined) return false;
  const remainingMs = lastActive + SILENCE_MS - storeTime;
  if (remainingMs > WATCH_MS.max) return true;
  await sleep(Math.max(WATCH_MS.min, remainingMs));
  return (await readBackups(store, location, 'archive')).lastActive.get(clusterID) !== lastActive;
};

const toReport = (
  start: Start,
  backups: ReadBackups,
  { revision, key }: Reservation,
  store: SnapshotStore,
): SearchReport => {
  const pathOf = (uri: string): string => uri.slice(backups.archiveURI.length - '_archive'.length);
  const empty = start.from === 'nothing' && revision !== undefined ? { path: pathOf(store.uri(key)) } : undefined;
  const source =
    'history' in start
      ? {
          ...(start.from === 'snapshot' ? { path: pathOf(start.snapshot.uri) } : {}),
          clusterID: start.history.clusterID,
          revision: start.history.lastRevision,
        }
      : undefined;
  const parents = findTips(backups.histories)
    .slice(0, MAX_PARENTS)
    .map(({ clusterID, lastRevision }) => ({ clusterID, revision: lastRevision }));
  const ancestors = ('history' in start ? start.history.parents : [])
    .slice(0, MAX_PARENTS)
    .map(({ clusterID, revision: last }) => ({ clusterID, ...omitUndefined({ revision: last }) }));
  return {
    message: start.message,
    ...omitUndefined({
      source: source ?? empty,
      bump: revision === undefined ? undefined : String(revision - BigInt(source?.revision ?? 0)),
      parents: parents.length === 0 ? undefined : parents,
      ancestors: ancestors.length === 0 ? undefined : ancestors,
    }),
  };
};

const reportEnd = ({ histories }: ReadBackups, clusterID: string, reached: string = '0'): SearchReport => {
  const end = findEndOfLine(histories, clusterID, BigInt(reached));
  return end === undefined
    ? { message: `there are no backups of cluster "${clusterID}"` }
    : {
        message: `the backups end with cluster ${describeHistories([end])}`,
        source: { clusterID: end.clusterID, revision: end.lastRevision },
      };
};

export const search = async (request: SearchRequest, tools: SearchTools): Promise<SearchReport> => {
  const backups = await readBackups(tools.store, request.location, 'all');
  if (request.resumes !== undefined) return reportEnd(backups, request.resumes, request.reached);
  const start = decideStart(backups, request);
  if (start.from === 'undecided') return { reason: 'BackupExists', message: start.message };
  const reservation = await reserveRevisions(request, backups.histories, tools);
  const report = toReport(start, backups, reservation, tools.store);
  if ('history' in start) {
    const { clusterID } = start.history;
    if (await isInUse(request, start.history, backups.lastActive.get(clusterID), reservation, tools)) {
      const message = `cluster ${clusterID} has written to ${backups.archiveURI} within the last ${SILENCE_MS / 1_000} seconds, so it may still be running. This cluster starts from its data once it has been paused, or has been silent for that long`;
      return { ...report, reason: 'ArchiveOpen', message };
    }
  }
  return report;
};

export const searchCommand = async (work: string, message: string): Promise<SearchReport> => {
  const request = readRequest<SearchRequest>(SEARCH_REQUEST_ENV, 'this command runs only before a cluster serves');
  const store = await openStore(request.location);
  try {
    const report = await search(request, { store, keys: await loadSourceKeys(request.location), work, sleep: pause });
    await writeFile(message, JSON.stringify(report));
    return report;
  } finally {
    store.close();
  }
};

/** `agent history`: lists the archived revisions that changed keys under a prefix. */
import type { History, HistoryEntry, HistoryQuery } from '../../../api/backup/archive.ts';
import { decodeKey } from '../../../api/util/key-text.ts';
import { forEachEventBackwards, type KeyEvent } from '../../adapters/etcd/key-values.ts';
import { inLogOrder, isSegment } from '../../core/archive/layout.ts';
import {
  describeMissing,
  findMissing,
  findWindows,
  formatTime,
  toArchiveWindow,
  withoutReplaced,
} from '../../core/archive/windows.ts';
import { HISTORY_REQUEST_ENV, type HistoryRequest } from '../../core/store/archive.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';
import { ArchiveStore, isUnreadable } from './archive-store.ts';
import type { RevisionRecord } from './records.ts';

const LISTED_KEYS = 3;
const MAX_KEY_BYTES = 200;
const MAX_SKIPPED = 20;

/** Returns undefined if the revision changed nothing under the prefix. */
const summarize = ({ revision, time, events }: RevisionRecord, prefix: Buffer): HistoryEntry | undefined => {
  const counts = { puts: 0, deletes: 0 };
  const first: KeyEvent[] = [];
  forEachEventBackwards(events, (event) => {
    const { keyStart, keyEnd } = event.kv;
    if (prefix.compare(events, keyStart, Math.min(keyEnd, keyStart + prefix.length)) !== 0) return;
    counts[event.deleted ? 'deletes' : 'puts'] += 1;
    if (first.unshift(event) > LISTED_KEYS) first.pop();
  });
  if (first.length === 0) return undefined;
  const keys = first.map(({ deleted, kv: { keyStart, keyEnd } }) => {
    const end = Math.min(keyEnd, keyStart + MAX_KEY_BYTES);
    return { key: `${decodeKey(events.subarray(keyStart, end))}${end < keyEnd ? '…' : ''}`, deleted };
  });
  return { revision: String(revision), time: formatTime(time), ...counts, keys };
};

export const readHistory = async (archive: ArchiveStore, query: HistoryQuery): Promise<History> => {
  const since = query.since === undefined ? 0 : Date.parse(query.since);
  const until = query.until === undefined ? Number.POSITIVE_INFINITY : Date.parse(query.until);
  const prefix = Buffer.from(query.prefix);
  const { objects } = await archive.list();
  if (objects.length === 0) throw new Error(`${archive.uri} contains no archive`);
  const recent = withoutReplaced(objects.filter(isSegment))
    .filter(({ after, last, time }) => last > after && time >= since)
    .toSorted(inLogOrder);
  const end = recent.find(({ time }) => time > until)?.last ?? Number.POSITIVE_INFINITY;
  const segments = recent.filter(({ after }) => after < end).toSorted((a, b) => b.last - a.last);
  const skipped = findMissing(objects)
    .filter(({ last }) => segments.some(({ after }) => after === last))
    .map(describeMissing);
  const entries: HistoryEntry[] = [];
  let oldest = Number.POSITIVE_INFINITY;
  for (const segment of segments) {
    if (entries.length > query.limit) break;
    try {
      await archive.scan([segment], (record) => {
        if (record.type !== 'revision' || record.revision >= oldest || entries.length > query.limit) return;
        oldest = record.revision;
        const entry = since <= record.time && record.time <= until ? summarize(record, prefix) : undefined;
        if (entry !== undefined && (query.deletesOnly !== true || entry.deletes > 0)) entries.push(entry);
      });
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      skipped.push(error.message);
    }
  }
  return {
    entries: entries.slice(0, query.limit).reverse(),
    truncated: entries.length > query.limit,
    windows: findWindows(objects).map(toArchiveWindow),
    skipped: skipped.slice(0, MAX_SKIPPED),
  };
};

export const historyCommand = async (): Promise<History> => {
  const request = readRequest<HistoryRequest>(HISTORY_REQUEST_ENV, 'use kubectl etcd history');
  const { location, clusterID } = request;
  const store = await openStore(location);
  try {
    return await readHistory(new ArchiveStore(store, location, clusterID, await loadKeysFor(location)), request);
  } finally {
    store.close();
  }
};

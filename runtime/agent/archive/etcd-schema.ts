/**
 * How etcd lays out its data in bbolt. This is not a public API, so test/contract/archiver/archive-restore.test.ts checks it
 * against every version in {@link TESTED_MINORS}.
 */

import { minorOf } from '../../../api/upgrade-path.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import { encodeVarint } from '../../adapters/etcd/key-values.ts';
import type { Entry } from '../bbolt/format.ts';
import type { BoltReader } from '../bbolt/reader.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { crc32c } from './crc32c.ts';
import { readUint64, writeUint64 } from './records.ts';

export const TESTED_MINORS: readonly string[] = ['3.5', '3.6', '3.7'];

export const BUCKETS = { alarm: 'alarm', key: 'key', lease: 'lease', meta: 'meta' };
const COMPACTION_KEYS = ['scheduledCompactRev', 'finishedCompactRev'];

/** The key bucket has a row for each change. A row's key is `<revision>_<index>`, followed by `t` for a deletion. */
const ROW_KEY_BYTES = 17;

export const rowKey = (revision: number, index: number, deleted = false): Buffer => {
  const key = Buffer.allocUnsafe(ROW_KEY_BYTES + Number(deleted));
  writeUint64(key, revision, 0);
  key.write('_', 8);
  writeUint64(key, index, 9);
  if (deleted) key.write('t', ROW_KEY_BYTES);
  return key;
};

export const isTombstone = (key: Buffer): boolean => key.length === ROW_KEY_BYTES + 1;

export const rowRevision = (key: Buffer): number => {
  if (key.length !== ROW_KEY_BYTES && !isTombstone(key)) throw new DatabaseDamaged('a revision is malformed');
  return readUint64(key, 0);
};

export const leaseEntry = (id: bigint, ttl: number): Entry => {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(id);
  return { key, value: Buffer.from([1 << 3, ...encodeVarint(id), 2 << 3, ...encodeVarint(BigInt(ttl))]) };
};

/** The entries of the meta bucket that mark the history before `revision` as compacted. */
export const compactionEntries = (revision: number): readonly Entry[] =>
  COMPACTION_KEYS.map((key) => ({ key: Buffer.from(key), value: rowKey(revision, 0) }));

export const assertTested = (version: string): void => {
  if (TESTED_MINORS.includes(minorOf(version))) return;
  throw new Unrestorable(
    'SnapshotFormatUnsupported',
    `continuous backup supports the storage formats of etcd ${TESTED_MINORS.join(', ')}, but not ${plainText(version, 20)}: upgrade the operator, or restore a base snapshot as an ordinary snapshot`,
  );
};

/** The range of revisions that the database can reproduce. Throws if its storage version is untested. */
export const readRevisions = (database: BoltReader): { readonly compacted: number; readonly current: number } => {
  let compacted = 0;
  for (const { key, value } of database.entries(BUCKETS.meta, 'ascending')) {
    const name = key.toString('latin1');
    // etcd 3.5 records no storage version.
    if (name === 'storageVersion') assertTested(value.toString('latin1'));
    if (COMPACTION_KEYS.includes(name)) compacted = Math.max(compacted, rowRevision(value));
  }
  const [last] = database.entries(BUCKETS.key, 'descending');
  // An empty cluster is at revision 1, and a compaction may have removed the last rows.
  return { compacted, current: Math.max(1, compacted, last === undefined ? 0 : rowRevision(last.key)) };
};

/** What HashKV returns for a database that is compacted at its current revision. */
export const computeHashKv = (database: BoltReader): number => {
  let crc = crc32c(Buffer.from(BUCKETS.key));
  for (const { key, value } of database.entries(BUCKETS.key, 'ascending')) {
    if (!isTombstone(key)) crc = crc32c(value, crc32c(key, crc));
  }
  return crc;
};

/** Builds archives without etcd. The contract tests show that real ones look the same. */
import { hash, randomBytes } from 'node:crypto';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import { parseSnapshotKey, type SnapshotKeys } from '../../adapters/encryption-keys.ts';
import { EVENTS_FIELD, encodeVarint, parseKeyValue } from '../../adapters/etcd/key-values.ts';
import { createFileStore } from '../../adapters/files/file-store.ts';
import { baseName } from '../../core/archive/layout.ts';
import { manifestKey, manifestText } from '../../core/store/manifest.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { ArchiveStore } from './archive-store.ts';
import { BUCKETS, isTombstone, rowKey } from './etcd-schema.ts';
import { fetchArchive } from './fetch-archive.ts';
import { BlockBuilder, type LogRecord, type RevisionRecord } from './records.ts';

/** In these archives, revision n is normally written n seconds after the start of 2027. */
export const at = (seconds: number): number => Date.UTC(2027, 0) + seconds * 1_000;
export const iso = (seconds: number): string => new Date(at(seconds)).toISOString();

const field = (number: number, value: Buffer | bigint | number): Buffer =>
  Buffer.isBuffer(value)
    ? Buffer.concat([Buffer.from([(number << 3) | 2, ...encodeVarint(BigInt(value.length))]), value])
    : Buffer.from([number << 3, ...encodeVarint(BigInt(value))]);

/** A change without a value is a deletion. */
export type Change = { key: string; value?: string; lease?: bigint };

export const keyValue = (revision: number, { key, value, lease }: Change): Buffer =>
  Buffer.concat([
    field(1, Buffer.from(key)),
    ...(value === undefined
      ? [field(3, revision)]
      : [field(2, revision), field(3, revision), field(4, 1), field(5, Buffer.from(value))]),
    ...(lease === undefined ? [] : [field(6, lease)]),
  ]);

/** By default, revision n creates the key `kn`. */
const defaultChange = (revision: number): Change => ({ key: `k${revision}`, value: 'v' });

export const revisionRecord = (
  revision: number,
  changes = [defaultChange(revision)],
  time = at(revision),
): RevisionRecord => {
  const events = changes.map((change) => {
    const type = change.value === undefined ? [field(1, 1)] : [];
    return field(EVENTS_FIELD, Buffer.concat([...type, field(2, keyValue(revision, change))]));
  });
  return { type: 'revision', revision, time, events: Buffer.concat(events) };
};

export const mark = (revision: number, seconds: number): LogRecord => ({ type: 'mark', revision, time: at(seconds) });

export const randomKeys = (): SnapshotKeys => {
  const current = parseSnapshotKey('key', randomBytes(32).toString('base64'));
  return { current, ids: [current.id], find: () => current };
};

export const toBlock = (records: readonly LogRecord[]) => {
  const builder = new BlockBuilder();
  for (const record of records) builder.add(record);
  return builder.take();
};

/** The keys that the default changes have created by this revision. */
export const keysAt = (revision: number): string[] =>
  Array.from({ length: revision - 1 }, (_, index) => `k${index + 2}`);

/** Writes the database that the default changes give at this revision. */
export const writeDatabase = (path: string, revision: number, meta: Record<string, Buffer> = {}): void => {
  using writer = new BoltWriter(path);
  const [addRow, addMeta] = [writer.createBucket(BUCKETS.key), writer.createBucket(BUCKETS.meta)];
  for (let one = revision; one > 1; one -= 1) addRow({ key: rowKey(one, 0), value: keyValue(one, defaultChange(one)) });
  for (const [key, value] of Object.entries(meta)) addMeta({ key: Buffer.from(key), value });
  writer.createBucket(BUCKETS.alarm)({ key: Buffer.from('NOSPACE'), value: Buffer.alloc(0) });
  writer.finish();
};

export const openArchiveFixture = async () => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'archive-'));
  const work = join(directory.path, 'work');
  const store = createFileStore({ root: directory.path, name: 'backups' });
  const location = { kind: 'pvc', claimName: 'backups', subPath: 'ns/demo_archive' } as const;

  const history = (clusterID: string, clusterUID = 'uid') => {
    const archive = new ArchiveStore(store, location, clusterID);
    return {
      archive,
      addBase: async (
        revision: number,
        { fileRevision = revision, meta = {}, seconds = revision, state = '0'.repeat(16) } = {},
      ) => {
        writeDatabase(join(directory.path, 'base.db'), fileRevision, meta);
        const database = await readFile(join(directory.path, 'base.db'));
        const bytes = Buffer.concat([database, hash('sha256', database, 'buffer')]);
        const base = { kind: 'base', name: baseName({ revision, time: at(seconds), state }) } as const;
        const manifest = manifestText({
          ...{
            format: 1,
            snapshotUID: 'uid',
            snapshot: 'base',
            namespace: 'ns',
            cluster: 'demo',
            clusterUID,
            clusterID,
          },
          ...{ member: 'demo-0', memberID: '1', etcdVersion: '3.6.16', revision: `${revision}`, takenAt: iso(seconds) },
          ...{ sizeBytes: `${bytes.length}`, sha256: hash('sha256', bytes) },
        });
        await store.putBytes(archive.key(base), bytes);
        await store.putBytes(manifestKey(archive.key(base)), Buffer.from(manifest));
        return { name: base.name, path: join(directory.path, archive.key(base)) };
      },
      addSegment: async (
        after: number,
        last: number,
        options: { records?: LogRecord[]; starts?: true; pack?: true } = {},
      ) => {
        const revisions = Array.from({ length: last - after }, (_, index) => after + index + 1);
        const records =
          options.records ?? revisions.flatMap((revision) => [revisionRecord(revision), mark(revision, revision)]);
        const time = Math.max(at(last), ...records.map((record) => ('time' in record ? record.time : 0)));
        const range = { kind: options.pack ? 'pack' : 'segment', after, last, time, starts: !!options.starts } as const;
        const segment = await archive.writeSegment(range, [toBlock(records)]);
        return { ...segment, path: join(directory.path, archive.key(segment)) };
      },
    };
  };

  const restore = async (target: ArchiveTarget) => {
    const fetched = await fetchArchive({ source: location, version: '3.6.16' }, target, store, work);
    using database = new BoltReader(join(work, 'snapshot.db'));
    const read = (bucket: string) => [...database.entries(bucket, 'ascending')];
    const keys = read(BUCKETS.key).flatMap(({ key, value }) => {
      const { keyStart, keyEnd } = parseKeyValue(value);
      return isTombstone(key) ? [] : value.toString('utf8', keyStart, keyEnd);
    });
    return { ...fetched, keys, leases: read(BUCKETS.lease), alarms: read(BUCKETS.alarm) };
  };

  return { ...history('a1'), history, restore, work, store, location, [Symbol.asyncDispose]: directory.remove };
};

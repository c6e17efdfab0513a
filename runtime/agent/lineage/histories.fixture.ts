/**
 * Simulates the life of a cluster as its backup destination sees it. The formats, the claim, the lineage, the search and
 * the restores are real; etcd, the watch and the store are not.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseKeyValue } from '../../adapters/etcd/key-values.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { baseName } from '../../core/archive/layout.ts';
import type { SearchReport, SearchRequest } from '../../core/lineage/search.ts';
import type { Ancestry } from '../../core/store/archive.ts';
import { manifestKey, manifestText } from '../../core/store/manifest.ts';
import type { Clock } from '../../ports/clock.ts';
import { type SnapshotStore, StoreError } from '../../ports/snapshot-store.ts';
import { at, type Change, keyValue, revisionRecord, toBlock } from '../archive/archive.fixture.ts';
import { ArchiveStore, collect } from '../archive/archive-store.ts';
import { BUCKETS, compactionEntries, rowKey } from '../archive/etcd-schema.ts';
import { fetchArchive } from '../archive/fetch-archive.ts';
import { Catalog } from '../archiver/catalog.ts';
import { Claim } from '../archiver/claim.ts';
import { createHeartbeatTask } from '../archiver/heartbeat.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { fetchSnapshot } from '../restore/fetch-snapshot.ts';
import { surveyHistories } from './record-lineage.ts';
import { search } from './search.ts';

export const LOCATION = { kind: 'pvc', claimName: 'backups', subPath: 'ns/demo_archive' } as const;
export const ARCHIVE_URI = 'pvc://backups/ns/demo_archive';

export type Row = Change & { readonly revision: number };

export type Cluster = {
  readonly uid: string;
  readonly clusterID: string;
  ancestry: Ancestry;
  /** The revision at which it started. */
  readonly first: number;
  /** Each write creates a key of its own, so this is the state as well as the history. */
  rows: readonly Row[];
  /** The last revision that its archiver has stored. */
  archived?: number;
  /** What its last snapshot reported. */
  otherHistory?: string | undefined;
};

export const revisionOf = ({ first, rows }: Pick<Cluster, 'first' | 'rows'>): number =>
  Math.max(first, rows.at(-1)?.revision ?? 0);

/** Without a `clock`, every write advances the store's own by a second. */
export const createMemoryStore = (clock?: Pick<Clock, 'now'>) => {
  const objects = new Map<string, { bytes: Uint8Array; modified: number; owner?: string }>();
  const state = { now: at(0), listingEndsAfter: Number.POSITIVE_INFINITY, denied: /^$/ };
  const tick = (): number => {
    state.now = clock?.now() ?? state.now + 1_000;
    return state.now;
  };
  const authorize = (key: string): void => {
    if (state.denied.test(key)) throw new StoreError('AccessDenied', key, 'denied');
  };
  const describe = (key: string) => {
    const { bytes, modified = 0, owner } = objects.get(key) ?? {};
    return bytes && { key, sizeBytes: BigInt(bytes.length), modified, owner };
  };
  const store: SnapshotStore = {
    uri: (key) => `pvc://backups/${key}`,
    put: async (key, body, { owner }) => {
      const bytes = await collect(body);
      objects.set(key, { bytes, modified: tick(), owner });
    },
    putBytes: async (key, bytes) => void objects.set(key, { bytes, modified: tick() }),
    async *read(key) {
      authorize(key);
      const { bytes } = objects.get(key) ?? {};
      if (bytes === undefined) throw new StoreError('NotFound', `read ${key}`, 'no such object');
      yield bytes;
    },
    find: async (key) => describe(key),
    async *list(prefix) {
      authorize(prefix);
      const keys = [...objects.keys()].filter((key) => key.startsWith(prefix)).sort();
      yield* keys.slice(0, state.listingEndsAfter).flatMap((key) => describe(key) ?? []);
      if (keys.length > state.listingEndsAfter) throw new StoreError('Unavailable', `list ${prefix}`, 'it ended early');
    },
    remove: async (key) => ({ keptAsVersion: !objects.delete(key) }),
    removeUnfinished: async () => undefined,
    close: () => undefined,
  };
  return { store, objects, state };
};

/** The snapshot file of a cluster, which is built at `path`. */
export const buildSnapshot = (cluster: Pick<Cluster, 'first' | 'rows'>, path: string): Buffer => {
  {
    using writer = new BoltWriter(path);
    const [addRow, addMeta] = [writer.createBucket(BUCKETS.key), writer.createBucket(BUCKETS.meta)];
    for (const row of cluster.rows.toReversed())
      addRow({ key: rowKey(row.revision, 0), value: keyValue(row.revision, row) });
    for (const entry of compactionEntries(cluster.first)) addMeta(entry);
    writer.finish();
  }
  const database = readFileSync(path);
  return Buffer.concat([database, hash('sha256', database, 'buffer')]);
};

export const readRows = (work: string): readonly Row[] => {
  using database = new BoltReader(join(work, 'snapshot.db'));
  return [...database.entries(BUCKETS.key, 'ascending')].map(({ value }) => {
    const { keyStart, keyEnd, modRevision } = parseKeyValue(value);
    // The value is the last field, and has one character.
    return {
      revision: modRevision,
      key: value.toString('utf8', keyStart, keyEnd),
      value: value.toString('utf8').slice(-1),
    };
  });
};

export type Destination = Awaited<ReturnType<typeof openDestination>>;

export const openDestination = async () => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'histories-'));
  const { store, objects, state } = createMemoryStore();
  const clock = { ...systemClock, now: () => state.now, elapsed: () => state.now };
  let serial = 0;
  const archiveOf = ({ clusterID }: Cluster): ArchiveStore => new ArchiveStore(store, LOCATION, clusterID);
  const identityOf = ({ uid, clusterID, ancestry }: Cluster) => ({
    namespace: 'ns',
    name: 'demo',
    uid,
    clusterID,
    ...ancestry,
  });

  const storeDatabase = async (cluster: Cluster, key: string, memberID: string): Promise<string> => {
    const bytes = buildSnapshot(cluster, join(directory.path, 'stored.db'));
    await store.putBytes(key, bytes);
    const manifest = manifestText({
      ...{
        format: 1,
        snapshotUID: 'uid',
        snapshot: 'nightly',
        namespace: 'ns',
        cluster: 'demo',
        member: 'demo-0',
        memberID,
      },
      ...{
        clusterUID: cluster.uid,
        clusterID: cluster.clusterID,
        etcdVersion: '3.6.16',
        revision: `${revisionOf(cluster)}`,
      },
      ...{ takenAt: new Date(state.now).toISOString(), sizeBytes: `${bytes.length}`, sha256: hash('sha256', bytes) },
    });
    await store.putBytes(manifestKey(key), Buffer.from(manifest));
    return key;
  };

  /** Stores what the cluster has written since the last call, or else a heartbeat. */
  const flush = async (cluster: Cluster): Promise<string> => {
    const [after, last] = [cluster.archived ?? revisionOf(cluster), revisionOf(cluster)];
    const time = state.now;
    const records = cluster.rows.flatMap((row) =>
      row.revision > after ? revisionRecord(row.revision, [row], time) : [],
    );
    const range = { kind: 'segment', after, last, time, starts: cluster.archived === undefined } as const;
    const archive = archiveOf(cluster);
    const segment = await archive.writeSegment(range, [toBlock([...records, { type: 'mark', revision: last, time }])]);
    cluster.archived = last;
    return archive.key(segment);
  };

  /** Fetches what a report names, as the seed Pod does, or the end of the archive. */
  const restore = async (source: SearchReport['source']): Promise<readonly Row[]> => {
    const { path, ...target } = source ?? { latest: true };
    const work = join(directory.path, 'work');
    if (path === undefined) await fetchArchive({ source: LOCATION, version: '3.6.16' }, target, store, work);
    else await fetchSnapshot({ source: { ...LOCATION, subPath: `ns/demo${path}` }, version: '3.6.16' }, store, work);
    return readRows(work);
  };

  return {
    ...{ store, objects, state, archiveOf, flush, restore },
    create: (settings: Partial<Cluster> = {}): Cluster => {
      serial += 1;
      return { uid: `uid-${serial}`, clusterID: `c${serial}`, ancestry: {}, first: 1, rows: [], ...settings };
    },
    write: (cluster: Cluster): void => {
      serial += 1;
      cluster.rows = [...cluster.rows, { revision: revisionOf(cluster) + 1, key: `k${serial}`, value: 'v' }];
    },
    claimOf: (cluster: Cluster): Claim => new Claim(archiveOf(cluster), cluster.uid, clock),
    base: (cluster: Cluster, memberID = '1'): Promise<string> => {
      const name = baseName({ revision: revisionOf(cluster), time: state.now, state: '0'.repeat(16) });
      return storeDatabase(cluster, archiveOf(cluster).key({ kind: 'base', name }), memberID);
    },
    snapshot: async (cluster: Cluster, memberID = '1', replacesAll = false): Promise<string> => {
      serial += 1;
      const key = await storeDatabase(cluster, `ns/demo/nightly-${serial}.db`, memberID);
      cluster.otherHistory = (await surveyHistories(store, LOCATION, identityOf(cluster), replacesAll))?.clusterID;
      return key;
    },
    heartbeat: async (cluster: Cluster): Promise<void> => {
      const catalog = new Catalog(archiveOf(cluster));
      await catalog.refresh();
      const request = {
        cluster: identityOf(cluster),
        endpoints: [],
        location: LOCATION,
        flushIntervalMs: 0,
        keepForMs: 0,
      };
      await createHeartbeatTask({ catalog, request, log: () => undefined })();
    },
    mark: (cluster: Cluster, kind: 'closed' | 'diverged'): Promise<void> => {
      const name = kind === 'closed' ? String(revisionOf(cluster)) : cluster.uid;
      return store.putBytes(archiveOf(cluster).markerKey({ kind, name }), Buffer.alloc(0));
    },
    search: (request: Partial<SearchRequest>, meanwhile?: () => Promise<unknown>): Promise<SearchReport> => {
      const sleep = async (ms: number): Promise<void> => {
        state.now += ms;
        await meanwhile?.();
      };
      return search(
        { location: LOCATION, uid: 'new', ...request },
        { store, keys: undefined, work: directory.path, sleep },
      );
    },
    [Symbol.asyncDispose]: directory.remove,
  };
};

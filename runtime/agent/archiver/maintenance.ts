/** Merges small segments into packs, and deletes what no restore needs any more. It can be interrupted at any point. */
import { Readable } from 'node:stream';
import { inLogOrder, isBase, isSegment, type Segment } from '../../core/archive/layout.ts';
import { findHorizon, planPacks, selectExpired } from '../../core/archive/maintenance.ts';
import { findReplaced, findWindows } from '../../core/archive/windows.ts';
import { ManifestUnreadable } from '../../core/store/manifest.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { ArchiveStore, isUnreadable, listClusterIDs, ObjectUnusable } from '../archive/archive-store.ts';
import { BLOCK_BYTES, type Block, compressBlock, decompressBlock } from '../archive/records.ts';
import { findDifference } from '../archive/repeated-revisions.ts';
import { lineageKey } from '../lineage/lineage-file.ts';
import { readManifest } from '../snapshot/take-snapshot.ts';
import type { ArchiverContext } from './context.ts';

type Context = Omit<ArchiverContext, 'members' | 'problems' | 'batching'>;

/** After this long, an unfinished upload is not one that another archiver is still working on. */
const ABANDONED_MS = 4 * 3_600_000;
/** Enough to keep up with four segments a second on a slow store. */
const CONCURRENT = { concurrency: 6 };
/** Larger blocks already compress well. */
const SMALL_BLOCK_BYTES = BLOCK_BYTES / 4;

/** Compresses runs of small blocks together, which makes the log of a moderately busy cluster several times smaller. */
const mergeBlocks = (blocks: readonly Block[]): readonly Block[] => {
  const runs: Block[][] = [];
  let room = 0;
  for (const block of blocks) {
    const size = block.rawBytes < SMALL_BLOCK_BYTES ? block.rawBytes : BLOCK_BYTES;
    if (size >= room) {
      runs.push([]);
      room = BLOCK_BYTES;
    }
    runs.at(-1)?.push(block);
    room -= size;
  }
  return runs.flatMap((run) => (run.length === 1 ? run : compressBlock(Buffer.concat(run.map(decompressBlock)))));
};

/**
 * Deletes the histories of the cluster IDs that this EtcdCluster had before a restore or recovery, once they have
 * expired. Those of another EtcdCluster with the same name are left alone, as its snapshots are.
 */
const deleteFormerHistories = async ({ catalog, request, clock, log }: Context): Promise<void> => {
  const { store, location, clusterID } = catalog.archive;
  const horizon = findHorizon({ ...catalog.partition(), now: clock.now(), keepForMs: request.keepForMs });
  // Counting from the start of this history allows a restore to be taken back even after a long outage.
  const [oldest] = findWindows(catalog.partition().usable);
  if (oldest === undefined || oldest.from.time > horizon) return;
  for (const [id, until] of await listClusterIDs(store, location)) {
    if (id === clusterID || until > horizon) continue;
    const former = new ArchiveStore(store, location, id);
    const { objects, incomplete, markers } = await former.list();
    const bases = [...incomplete, ...objects.filter(isBase).toSorted(inLogOrder)];
    const newest = bases.at(-1);
    if (newest === undefined) continue;
    const manifest = await readManifest(store, former.key(newest)).catch((error: unknown) => {
      if (error instanceof ManifestUnreadable || (error instanceof StoreError && error.reason === 'NotFound')) return;
      throw error;
    });
    if (manifest?.clusterUID !== request.cluster.uid) continue;
    await store.removeUnfinished(former.prefix, horizon);
    for (const key of [...markers.map((marker) => former.markerKey(marker)), lineageKey(former)])
      await store.remove(key);
    // The newest manifest goes last, because it shows who owns the rest.
    for (const object of [...objects.filter(isSegment), ...bases]) await former.remove(object);
    log('deleted an expired history', { uri: former.uri });
  }
};

/** Returns the task that runs one round of maintenance. */
export const createMaintenanceTask = (ctx: Context): (() => Promise<void>) => {
  const { catalog, request, clock, log, signal } = ctx;
  const { archive } = catalog;
  /** Segments that are left as they are, for example because they were stored before encryption was enabled. */
  const unreadable = new Set<string>();
  /** The segments that this process has merged into a pack. */
  const packed = new Set<string>();

  const tryRead = async (segment: Segment): Promise<readonly Block[] | undefined> => {
    signal.throwIfAborted();
    try {
      return await archive.readBlocks(segment);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      log('cannot read a segment', { error: error.message });
      if (error instanceof ObjectUnusable && error.isDamaged) catalog.markDamaged(segment);
      else unreadable.add(segment.name);
      return undefined;
    }
  };

  const writePack = async (segments: readonly Segment[]): Promise<void> => {
    const contents: (readonly Block[] | undefined)[] = await Readable.from(segments).map(tryRead, CONCURRENT).toArray();
    const [first, final] = [segments[0], segments.at(-1)];
    // The next round groups the readable segments again.
    if (first === undefined || final === undefined || !contents.every((content) => content !== undefined)) return;
    const time = Math.max(...segments.map((segment) => segment.time));
    const range = { ...first, kind: 'pack', last: final.last, time } as const;
    catalog.add(await archive.writeSegment(range, mergeBlocks(contents.flat())));
    for (const { name } of segments) packed.add(name);
  };

  /** A pack replaces all segments in its range. Those of another archiver that differ from it stay, as evidence. */
  const canReplace = async (pack: Segment, segments: readonly Segment[]): Promise<boolean> => {
    if ((await tryRead(pack)) === undefined) return false;
    const others = segments.filter(({ name }) => !packed.delete(name));
    const revision = await findDifference(archive, pack, others);
    if (revision === undefined) return true;
    log('a pack differs from a segment that it replaces', { pack: pack.name, revision });
    for (const segment of others) catalog.markDamaged(segment);
    return false;
  };

  const listReadable = (): readonly Segment[] =>
    catalog
      .partition()
      .usable.filter(isSegment)
      .filter(({ name }) => !unreadable.has(name));

  return async () => {
    const { incomplete, rejected } = await catalog.refresh();
    for (const base of catalog.partition().damaged.filter(isBase))
      if (!rejected.includes(base.name)) await archive.store.putBytes(archive.rejectionKey(base), Buffer.alloc(0));
    // Only packs of earlier rounds count, so that a restore in progress still finds the segments that it listed.
    const replaced = Map.groupBy(findReplaced(listReadable()), ([, pack]) => pack);
    const abandoned = clock.now() - ABANDONED_MS;
    try {
      for (const object of selectExpired({ ...catalog.partition(), now: clock.now(), keepForMs: request.keepForMs }))
        await catalog.remove(object);
      for (const [pack, pairs] of replaced) {
        const segments = pairs.map(([segment]) => segment);
        if (catalog.has(pack) && (await canReplace(pack, segments)))
          await Readable.from(segments).forEach(catalog.remove.bind(catalog), CONCURRENT);
      }
      for (const base of incomplete) if (base.time < abandoned) await archive.remove(base);
      await archive.store.removeUnfinished(archive.prefix, abandoned);
      await deleteFormerHistories(ctx);
    } finally {
      // Packs keep restores fast even in a store that refuses deletions.
      for (const segments of planPacks(listReadable())) await writePack(segments);
    }
  };
};

/** `agent fetch` for `source.archive`: turns the archive into an ordinary snapshot file at the requested target. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { SnapshotKeys } from '../../adapters/encryption-keys.ts';
import { type ArchiveObject, findFinalRevision, isSegment } from '../../core/archive/layout.ts';
import {
  type Chain,
  describeMissing,
  describeNearest,
  describeOpenArchive,
  describeTarget,
  findChain,
  findHead,
  findLatest,
  findMissing,
  findReplaced,
  findWindows,
  formatTime,
  type Target,
} from '../../core/archive/windows.ts';
import { describeHistories, findTips } from '../../core/lineage/lineage.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import { storeOf } from '../../core/store/stores.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { sync } from '../files/copy-data.ts';
import type { SavedSnapshot } from '../files/save-snapshot.ts';
import { ignoreAccessDenied, readBackups } from '../lineage/read-backups.ts';
import { clearWork, type Fetched, type FetchRequest } from '../restore/fetch-snapshot.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { ArchiveStore, isKeyMissing, type Listing, listClusterIDs, ObjectUnusable } from './archive-store.ts';
import { computeHashKv } from './etcd-schema.ts';
import { fold } from './fold.ts';
import { findMissingKey, readKeyIDs } from './object-keys.ts';
import { withBase } from './open-base.ts';
import { findDifference, mixedLog } from './repeated-revisions.ts';
import { resolveTime } from './resolve-time.ts';

/** How many unusable objects a restore tries to work around. */
const MAX_UNUSABLE = 10;
/** The termination message has room for only a few. */
const MAX_LISTED_IDS = 5;

const unavailable = (detail: string): Unrestorable => new Unrestorable('ArchiveTargetUnavailable', detail);

/** Whether the target is the end of a history, as opposed to a time or revision. */
const isEnd = ({ time, revision }: ArchiveTarget): boolean => (time ?? revision) === undefined;

/** Returns undefined for the end if nothing is restorable. */
const toTarget = ({ time, revision }: ArchiveTarget, { objects, incomplete, markers }: Listing): Target | undefined => {
  if (revision !== undefined) return { by: 'revision', value: Number(revision) };
  if (time === undefined) {
    const latest = findLatest(objects);
    // These show that the end of the log is missing.
    const reached = [findFinalRevision(markers, findHead(objects)) ?? 0, ...incomplete.map((base) => base.revision)];
    return latest && { ...latest, value: Math.max(latest.value, ...reached) };
  }
  if (Number.isNaN(Date.parse(time))) throw unavailable(`${time} is not a time such as 2026-12-24T09:14:00Z`);
  return { by: 'time', value: Date.parse(time) };
};

type Candidate = { readonly clusterID: string; readonly until: number; readonly hasTarget: boolean };

/** All cluster IDs in the archive, newest first. */
const findCandidates = async (
  store: SnapshotStore,
  location: StoreLocation,
  wanted: ArchiveTarget,
): Promise<readonly Candidate[]> => {
  const candidates: Candidate[] = [];
  for (const [clusterID, until] of await listClusterIDs(store, location)) {
    const listing = await new ArchiveStore(store, location, clusterID).list();
    const target = toTarget(wanted, listing);
    const hasTarget =
      target !== undefined && (isEnd(wanted) || findChain(findWindows(listing.objects), target) !== undefined);
    candidates.push({ clusterID, until, hasTarget });
  }
  return candidates.toSorted((a, b) => b.until - a.until);
};

const describeCandidates = (candidates: readonly Candidate[]): string =>
  candidates
    .slice(0, MAX_LISTED_IDS)
    .map(({ clusterID, until }) => `"${clusterID}" (archived until ${formatTime(until)})`)
    .join(' or ');

/** Follows the line of restores and recoveries to its end. The history written last may be that of an empty cluster. */
const selectTip = async (store: SnapshotStore, location: StoreLocation): Promise<string | undefined> => {
  const { archiveURI, histories } = await readBackups(store, location, 'archive');
  const tips = findTips(histories);
  if (tips.length > 1 || tips[0]?.hasDiverged === true) {
    const problem = tips.length > 1 ? 'several histories' : 'a history that its cluster did not continue';
    throw unavailable(`${archiveURI} has ${problem}: set archive.clusterID to ${describeHistories(tips, ' or ')}`);
  }
  return tips[0]?.clusterID;
};

const selectByTarget = async (
  store: SnapshotStore,
  location: StoreLocation,
  wanted: ArchiveTarget,
): Promise<string | undefined> => {
  const uri = store.uri(storeOf(location).key ?? '');
  const all = await findCandidates(store, location, wanted);
  const matching = all.filter(({ hasTarget }) => hasTarget);
  if (matching.length > 1)
    throw unavailable(`${uri} has several histories: set archive.clusterID to ${describeCandidates(matching)}`);
  // Without a match, the error then names the nearest targets of the newest history.
  return [...matching, ...all][0]?.clusterID;
};

const selectClusterID = async (
  store: SnapshotStore,
  location: StoreLocation,
  wanted: ArchiveTarget,
): Promise<string> => {
  const selected = await (isEnd(wanted) ? selectTip(store, location) : selectByTarget(store, location, wanted));
  if (selected !== undefined) return selected;
  const uri = store.uri(storeOf(location).key ?? '');
  throw unavailable(`${uri} contains no archive: the key or subPath must be PREFIX/NAMESPACE/CLUSTER_archive`);
};

/** What the user must know if the restore starts from an older base snapshot than it should. */
const describeSubstitution = (
  objects: readonly ArchiveObject[],
  target: Target,
  { base }: Chain,
): string | undefined =>
  findChain(findWindows(objects), target)?.base.state === base.state
    ? undefined
    : `users and roles are those of ${formatTime(base.time)} and may have changed since, because a later base snapshot is unusable`;

const explainRefusal = async (
  archive: ArchiveStore,
  wanted: ArchiveTarget,
  target: Target | undefined,
  usable: readonly ArchiveObject[],
  unusable: readonly ObjectUnusable[],
): Promise<Unrestorable> => {
  let refusal = `${archive.uri} has no base snapshot, so nothing can be restored from it`;
  if (target !== undefined) {
    const windows = findWindows(usable);
    refusal = `${describeTarget(target)} cannot be restored from ${archive.uri}: ${describeNearest(windows, target)}`;
    const end = windows.findLast(({ to }) => to[target.by] < target.value)?.to.revision;
    const missing = findMissing(usable).find(({ after }) => after === end);
    const failure = unusable.findLast(({ isDamaged }) => isDamaged) ?? unusable[0];
    const cause = failure?.message ?? (missing && describeMissing(missing));
    if (cause !== undefined) return new Unrestorable('ArchiveDamaged', `${cause}; ${refusal}`);
  }
  const others = (await findCandidates(archive.store, archive.location, wanted)).filter(
    ({ clusterID, hasTarget }) => hasTarget && clusterID !== archive.clusterID,
  );
  if (others.length === 0) return unavailable(refusal);
  return unavailable(`${refusal}; to restore another history, set archive.clusterID to ${describeCandidates(others)}`);
};

/** The fold reads only the packs, which may have joined the segments of two writers. */
const assertPacksAgree = async (
  archive: ArchiveStore,
  { objects, markers }: Listing,
  { segments }: Chain,
  { by, value }: Target,
): Promise<void> => {
  if (markers.filter(({ kind }) => kind === 'writers').length === 1) return;
  const needed = new Set(segments);
  for (const [pack, pairs] of Map.groupBy(findReplaced(objects.filter(isSegment)), ([, replacing]) => replacing)) {
    const replaced = needed.has(pack) ? pairs.map(([segment]) => segment) : [];
    const revision = await findDifference(archive, pack, replaced);
    if (revision !== undefined && (by === 'time' || revision <= value)) throw mixedLog(archive, revision);
  }
};

/** Only an archiver reopens an archive, so a cluster that resumed without one has left its final revision behind. */
const readFinalRevision = async (
  { store, location, clusterID }: ArchiveStore,
  { objects, markers }: Listing,
): Promise<number | undefined> => {
  const final = findFinalRevision(markers, findHead(objects));
  if (final === undefined) return undefined;
  const backups = await readBackups(store, location, 'snapshots').catch(ignoreAccessDenied);
  const last = backups?.histories.find((history) => history.clusterID === clusterID)?.lastRevision;
  return Number(last ?? 0) > final ? undefined : final;
};

/** While waiting, only the markers are listed. The history is chosen again now and then, because a restore starts a new one. */
const CLOSE_POLL = { everyMs: 1_000, perListing: 60, listings: 60 };

/** Returns as soon as the archive is closed, or after an hour. Throws {@link Unrestorable} or a StoreError. */
export const waitUntilClosed = async (
  source: StoreLocation,
  store: SnapshotStore,
  sleep: (ms: number) => Promise<unknown>,
): Promise<void> => {
  const { archive: wanted = {} } = source;
  for (let listings = 0; listings < CLOSE_POLL.listings; listings += 1) {
    const archive = new ArchiveStore(store, source, wanted.clusterID ?? (await selectClusterID(store, source, wanted)));
    const listing = await archive.list();
    if ((await readFinalRevision(archive, listing)) !== undefined) return;
    const known = new Set(listing.markers.flatMap(({ kind, name }) => (kind === 'closed' ? name : [])));
    for (let polls = 0; polls < CLOSE_POLL.perListing; polls += 1) {
      await sleep(CLOSE_POLL.everyMs);
      if ((await archive.listMarkers('closed')).some(({ name }) => !known.has(name))) break;
    }
  }
};

/** Appends the digest that ends a snapshot. */
const appendDigest = async (path: string): Promise<SavedSnapshot> => {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path, { highWaterMark: 1024 * 1024 })) hash.update(chunk);
  const digest = hash.copy().digest();
  await appendFile(path, digest, { flush: true });
  return { sha256: hash.update(digest).digest('hex'), snapshotBytes: (await stat(path)).size };
};

const buildSnapshot = async (
  archive: ArchiveStore,
  chain: Chain,
  target: Target,
  options: { readonly work: string; readonly version: string },
): Promise<Fetched> => {
  const resolved = target.by === 'time' ? await resolveTime(archive, chain, target.value) : undefined;
  const revision = resolved?.revision ?? target.value;
  const part = join(options.work, 'snapshot.db.part');
  try {
    const { keys, time, version } = await withBase(archive, chain.base, options, async (database, version) => {
      using output = new BoltWriter(part);
      return { ...(await fold({ ...chain, archive, database, revision }, output)), version };
    });
    using result = new BoltReader(part);
    const hashKv = { hash: computeHashKv(result), compactRevision: String(revision) };
    const saved = await appendDigest(part);
    await rename(part, join(options.work, 'snapshot.db'));
    await sync(options.work);
    return {
      revision: String(revision),
      version,
      clusterID: archive.clusterID,
      takenAt: formatTime(resolved?.time ?? time),
      hashKv,
      promisedKeys: String(keys),
      folded: true,
      ...saved,
    };
  } finally {
    await rm(part, { force: true });
  }
};

type Read<T> = {
  readonly result: T;
  /** The revision at which the archive was closed. */
  readonly final: number | undefined;
  readonly warning: string | undefined;
};

/** Calls `read` with a chain that leads to the target, and again with another if it throws {@link ObjectUnusable}. */
export const readArchive = async <T>(
  source: StoreLocation,
  wanted: ArchiveTarget,
  store: SnapshotStore,
  keys: SnapshotKeys | undefined,
  read: (archive: ArchiveStore, chain: Chain, target: Target) => Promise<T>,
): Promise<Read<T>> => {
  const clusterID = wanted.clusterID ?? (await selectClusterID(store, source, wanted));
  const archive = new ArchiveStore(store, source, clusterID, keys);
  const unusable: ObjectUnusable[] = [];
  let target: Target | undefined;
  let keyMissing: Unrestorable | undefined;
  // A pack, the segments that it replaced or an older base snapshot may stand in for an unusable object.
  for (;;) {
    const listing = await archive.list();
    const { objects, incomplete, rejected } = listing;
    const final = await readFinalRevision(archive, listing);
    if (wanted.closed === true && final === undefined)
      throw new Unrestorable('ArchiveOpen', describeOpenArchive(archive.uri));
    // The end is resolved once, so that damage at the end of the log is reported instead of skipped.
    target ??= toTarget(wanted, listing);
    const usable = objects
      .filter(({ name }) => !unusable.some(({ object }) => object.name === name))
      .filter((object) => findMissingKey(archive, object, keys?.ids ?? []) === undefined);
    const chain = target && findChain(findWindows(usable), target);
    if (target === undefined || chain === undefined)
      throw keyMissing ?? (await explainRefusal(archive, wanted, target, usable, unusable));
    try {
      if (rejected.includes(chain.base.name)) {
        const marker = store.uri(archive.rejectionKey(chain.base));
        throw new ObjectUnusable(
          chain.base,
          `a base snapshot failed a restore test or came from a corrupt member (to use it anyway, delete ${marker})`,
        );
      }
      await assertPacksAgree(archive, listing, chain, target);
      const warning = describeSubstitution([...objects, ...incomplete], target, chain);
      return { result: await read(archive, chain, target), final, warning };
    } catch (error) {
      if (isKeyMissing(error) && keys !== undefined && keyMissing === undefined) {
        keyMissing = error;
        await readKeyIDs(archive, objects);
        continue;
      }
      if (!(error instanceof ObjectUnusable)) throw error;
      if (unusable.push(error) > MAX_UNUSABLE)
        throw new Unrestorable('ArchiveDamaged', `${error.message}, and ${MAX_UNUSABLE} other objects are unusable`);
    }
  }
};

/** The counterpart of `fetchSnapshot`. Throws {@link Unrestorable} or a StoreError. */
export const fetchArchive = async (
  { source, version, loginOptional }: FetchRequest,
  wanted: ArchiveTarget,
  store: SnapshotStore,
  work: string,
  keys?: SnapshotKeys,
): Promise<Fetched> => {
  await clearWork(work);
  const { result, final, warning } = await readArchive(source, wanted, store, keys, (archive, chain, target) =>
    buildSnapshot(archive, chain, target, { work, version }),
  );
  return {
    ...result,
    ...(loginOptional === true ? { loginOptional } : {}),
    ...(result.revision === String(final) ? { closed: true } : {}),
    ...omitUndefined({ warning }),
  };
};

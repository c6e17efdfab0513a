/** `agent fetch` for `source.archive`: turns the archive into an ordinary snapshot file at the requested target. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ArchiveTarget } from '../../../api/archive.ts';
import type { ArchiveObject } from '../../core/archive/layout.ts';
import {
  type Chain,
  describeMissing,
  describeNearest,
  describeTarget,
  findChain,
  findLatest,
  findMissing,
  findWindows,
  formatTime,
  type Target,
} from '../../core/archive/windows.ts';
import type { StoreLocation } from '../../core/store/location.ts';
import { storeOf } from '../../core/store/stores.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { BoltWriter } from '../bbolt/writer.ts';
import { sync } from '../copy-data.ts';
import { clearWork, type Fetched, type FetchRequest } from '../fetch-snapshot.ts';
import type { SavedSnapshot } from '../save-snapshot.ts';
import type { SnapshotKeys } from '../snapshot-keys.ts';
import { Unrestorable } from '../unrestorable.ts';
import { ArchiveStore, listClusterIDs, ObjectUnusable } from './archive-store.ts';
import { computeHashKv } from './etcd-schema.ts';
import { fold } from './fold.ts';
import { withBase } from './open-base.ts';
import { resolveTime } from './resolve-time.ts';

/** How many unusable objects a restore tries to work around. */
const MAX_UNUSABLE = 10;
/** The termination message has room for only a few. */
const MAX_LISTED_IDS = 5;

const unavailable = (detail: string): Unrestorable => new Unrestorable('ArchiveTargetUnavailable', detail);

/** Returns undefined for `latest` if nothing is restorable. */
const toTarget = ({ time, revision }: ArchiveTarget, objects: readonly ArchiveObject[]): Target | undefined => {
  if (revision !== undefined) return { by: 'revision', value: Number(revision) };
  if (time === undefined) return findLatest(objects);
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
    const { objects } = await new ArchiveStore(store, location, clusterID).list();
    const target = toTarget(wanted, objects);
    const hasTarget =
      target !== undefined && (wanted.latest === true || findChain(findWindows(objects), target) !== undefined);
    candidates.push({ clusterID, until, hasTarget });
  }
  return candidates.toSorted((a, b) => b.until - a.until);
};

const describeCandidates = (candidates: readonly Candidate[]): string =>
  candidates
    .slice(0, MAX_LISTED_IDS)
    .map(({ clusterID, until }) => `"${clusterID}" (archived until ${formatTime(until)})`)
    .join(' or ');

/** Never guesses, because the newest history may be that of an empty cluster that GitOps created after a disaster. */
const selectClusterID = async (
  store: SnapshotStore,
  location: StoreLocation,
  wanted: ArchiveTarget,
): Promise<string> => {
  const uri = store.uri(storeOf(location).key ?? '');
  const all = await findCandidates(store, location, wanted);
  const matching = all.filter(({ hasTarget }) => hasTarget);
  if (matching.length > 1)
    throw unavailable(`${uri} has several histories: set archive.clusterID to ${describeCandidates(matching)}`);
  // Without a match, the error then names the nearest targets of the newest history.
  const [selected] = [...matching, ...all];
  if (selected !== undefined) return selected.clusterID;
  throw unavailable(`${uri} contains no archive: the key or subPath must be PREFIX/NAMESPACE/CLUSTER_archive`);
};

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

/** The counterpart of `fetchSnapshot`. Throws {@link Unrestorable} or a StoreError. */
export const fetchArchive = async (
  { source, version, loginOptional }: FetchRequest,
  wanted: ArchiveTarget,
  store: SnapshotStore,
  work: string,
  keys?: SnapshotKeys,
): Promise<Fetched> => {
  await clearWork(work);
  const clusterID = wanted.clusterID ?? (await selectClusterID(store, source, wanted));
  const archive = new ArchiveStore(store, source, clusterID, keys);
  const unusable: ObjectUnusable[] = [];
  let target: Target | undefined;
  // A pack, the segments that it replaced or an older base snapshot may stand in for an unusable object.
  for (;;) {
    const { objects, rejected } = await archive.list();
    // `latest` is resolved once, so that damage at the end of the log is reported instead of skipped.
    target ??= toTarget(wanted, objects);
    const usable = objects.filter(({ name }) => !unusable.some(({ object }) => object.name === name));
    const chain = target && findChain(findWindows(usable), target);
    if (target === undefined || chain === undefined)
      throw await explainRefusal(archive, wanted, target, usable, unusable);
    try {
      if (rejected.includes(chain.base.name)) {
        const marker = store.uri(archive.rejectionKey(chain.base));
        throw new ObjectUnusable(
          chain.base,
          `a base snapshot failed a restore test (to use it anyway, delete ${marker})`,
        );
      }
      const fetched = await buildSnapshot(archive, chain, target, { work, version });
      return { ...fetched, ...(loginOptional === true ? { loginOptional } : {}) };
    } catch (error) {
      if (!(error instanceof ObjectUnusable)) throw error;
      if (unusable.push(error) > MAX_UNUSABLE)
        throw new Unrestorable('ArchiveDamaged', `${error.message}, and ${MAX_UNUSABLE} other objects are unusable`);
    }
  }
};

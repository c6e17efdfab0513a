/**
 * The part of a restore test that covers the archive. It reads the log since the previous test, and checks that a
 * restore to the snapshot's revision gives the snapshot's keys. Two copies that differ are no majority, so the base
 * snapshot is rejected only if a second member has confirmed the other side.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { MAX_REPORTED } from '../../../api/backup/archive.ts';
import { type ArchiveObject, isSegment } from '../../core/archive/layout.ts';
import {
  describeMissing,
  describeNearest,
  findChain,
  findHead,
  findMissing,
  findWindows,
  type RevisionRange,
  withoutReplaced,
} from '../../core/archive/windows.ts';
import type { ArchiveProofReport, ArchiveProofRequest } from '../../core/store/archive.ts';
import { BoltReader } from '../bbolt/reader.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { readManifest } from '../snapshot/take-snapshot.ts';
import { type ArchiveStore, isUnreadable, ObjectUnusable } from './archive-store.ts';
import { isTombstone, readRevisions } from './etcd-schema.ts';
import { scanChain, scanDatabase, type VisitRow } from './fold.ts';
import { withBase } from './open-base.ts';

type ProofOptions = Omit<ArchiveProofRequest, 'directory'> & {
  /** The directory with the verified `snapshot.db`. */
  readonly work: string;
  readonly version: string;
  /** From the snapshot's manifest. */
  readonly confirmedBy?: string | undefined;
  /** How long to wait for the log to reach the snapshot. Defaults to more than the longest flush interval. */
  readonly waitMs?: number;
};

const POLL_INTERVAL_MS = 2_000;
/** The report shares a termination message of 4 KiB with the rest of the test. */
const MAX_MESSAGE_LENGTH = 400;
const MAX_DAMAGED = MAX_REPORTED / 4;

const listOnceArchived = async (
  archive: ArchiveStore,
  revision: number,
  waitMs = 40_000,
): Promise<readonly ArchiveObject[]> => {
  for (const end = performance.now() + waitMs; ; await pause(POLL_INTERVAL_MS)) {
    const { objects } = await archive.list();
    const isArchived = (findHead(objects) ?? 0) >= revision && findWindows(objects).length > 0;
    if (isArchived || performance.now() >= end) return objects;
  }
};

const overlaps = (a: RevisionRange, b: RevisionRange): boolean => a.last > b.after && a.after < b.last;

const findDamagedSegments = async (
  archive: ArchiveStore,
  objects: readonly ArchiveObject[],
  range: RevisionRange,
): Promise<readonly ObjectUnusable[]> => {
  const damaged: ObjectUnusable[] = [];
  // Newest first, because those matter most if the report cannot hold them all.
  for (const segment of withoutReplaced(objects.filter(isSegment)).toSorted((a, b) => b.last - a.last)) {
    if (!overlaps(segment, range) || damaged.length === MAX_DAMAGED) continue;
    try {
      await archive.scan([segment], () => undefined);
    } catch (error) {
      // It is no damage if the archiver has deleted the segment since, or if it has a key that was retired.
      if (!isUnreadable(error)) throw error;
      if (error instanceof ObjectUnusable && error.isDamaged) damaged.push(error);
    }
  }
  return damaged;
};

/** Covers each key's value, revisions, version and lease. */
const digestRows = async (scan: (visit: VisitRow) => unknown): Promise<string> => {
  const hash = createHash('sha256');
  await scan(({ key, value }) => {
    if (!isTombstone(key)) hash.update(key).update(value);
  });
  return hash.digest('hex');
};

const reportDamage = (errors: readonly ObjectUnusable[]): ArchiveProofReport => ({
  result: 'Damaged',
  message: errors.map(({ message }) => message).join('; '),
  damaged: errors.map(({ object }) => object.name),
});

const compareWithSnapshot = async (
  archive: ArchiveStore,
  objects: readonly ArchiveObject[],
  snapshot: BoltReader,
  revision: number,
  options: ProofOptions,
): Promise<ArchiveProofReport> => {
  const windows = findWindows(objects);
  const target = { by: 'revision', value: revision } as const;
  const chain = findChain(windows, target);
  if (chain === undefined) {
    const message = `revision ${revision} is not in the archive: ${describeNearest(windows, target)}`;
    return { result: 'NotCompared', message };
  }
  const { base } = chain;
  const { restored, manifest } = await withBase(archive, base, options, async (database) => ({
    manifest: await readManifest(archive.store, archive.key(base)),
    restored: await digestRows((visit) => scanChain({ ...chain, archive, database, revision }, visit)),
  }));
  const subject = `base snapshot ${base.name} and ${revision - base.revision} revisions of the log`;
  if (restored === (await digestRows((visit) => scanDatabase(snapshot, revision, visit))))
    return { result: 'Equal', message: `${subject} give the same keys as the snapshot` };
  const different = `${subject} give other keys than the snapshot`;
  if (options.confirmedBy === undefined)
    return {
      result: 'Different',
      message: `${different}. No second member confirmed the snapshot, so either may be wrong`,
    };
  return manifest.confirmedBy === undefined
    ? { result: 'Different', message: `${different}, which a second member confirmed`, damaged: [base.name] }
    : {
        result: 'Different',
        message: `${different}. A second member confirmed both snapshots, so neither is rejected`,
      };
};

export const proveArchive = async (archive: ArchiveStore, options: ProofOptions): Promise<ArchiveProofReport> => {
  let read: Pick<ArchiveProofReport, 'revision'> = {};
  const run = async (): Promise<ArchiveProofReport> => {
    using snapshot = new BoltReader(join(options.work, 'snapshot.db'));
    const revision = readRevisions(snapshot).current;
    const objects = await listOnceArchived(archive, revision, options.waitMs);
    const isUsable = ({ name }: ArchiveObject): boolean => options.damaged?.includes(name) !== true;
    const tested = Number(options.testedRevision ?? 0);
    // A test of an older snapshot, which only a user requests, reads the log from its start.
    const range = { after: tested <= revision ? tested : 0, last: Math.min(revision, findHead(objects) ?? 0) };
    const damaged = await findDamagedSegments(archive, objects.filter(isUsable), range);
    if (range.last > 0) read = { revision: String(range.last) };
    if (damaged.length > 0) return reportDamage(damaged);
    const missing = findMissing(objects).filter((gap) => overlaps(gap, range));
    if (missing.length > 0)
      return { result: 'Damaged', message: `${archive.uri}: ${missing.map(describeMissing).join('; ')}` };
    // The archiver may have merged segments while they were being read.
    const current = (await archive.list()).objects.filter(isUsable);
    return await compareWithSnapshot(archive, current, snapshot, revision, options);
  };
  const report = await run().catch((error: unknown): ArchiveProofReport => {
    if (error instanceof ObjectUnusable && error.isDamaged) return reportDamage([error]);
    // If the snapshot itself is malformed, the following steps report that.
    if (!isUnreadable(error) && !(error instanceof DatabaseDamaged)) throw error;
    return { result: 'NotCompared', message: error.message };
  });
  return { ...report, ...read, message: report.message.slice(0, MAX_MESSAGE_LENGTH) };
};

/**
 * The archiver of one cluster. It has no state outside the store. Two archivers of one EtcdCluster store the same
 * revisions and merely overlap, whereas that of a copy is kept out by the {@link Claim}.
 */

import { MAX_REPORTED } from '../../../api/backup/archive.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { KeyUnusable, type SnapshotKeys } from '../../adapters/encryption-keys.ts';
import { lastRevision } from '../../core/archive/layout.ts';
import { findHead, findWindows, formatTime, toArchiveWindow } from '../../core/archive/windows.ts';
import type { ArchiverReport, ArchiverRequest } from '../../core/store/archive.ts';
import { type Clock, sleep } from '../../ports/clock.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { ArchiveStore } from '../archive/archive-store.ts';
import { createBaseTask } from './bases.ts';
import { Catalog } from './catalog.ts';
import { Claim, RENEW_MS } from './claim.ts';
import { Closing } from './closing.ts';
import { type ArchiverContext, attempt, type Log, Problems, repeat } from './context.ts';
import { Follower } from './follower.ts';
import { createHeartbeatTask } from './heartbeat.ts';
import { LogWriter } from './log-writer.ts';
import { createMaintenanceTask } from './maintenance.ts';
import { type MemberAccess, Members } from './members.ts';
import { ReadBatching } from './read-batching.ts';
import { type ResumeState, readResumeState } from './resume.ts';

export type ArchiverTools = MemberAccess & {
  readonly store: SnapshotStore;
  readonly readKeys: () => Promise<SnapshotKeys | undefined>;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
};

export type Archiver = {
  report(): ArchiverReport;
  /**
   * Resolves after the signal was aborted and the buffered log has been stored, or the store has refused it. Rejects if
   * another EtcdCluster has taken the history over.
   */
  readonly stopped: Promise<void>;
};

const UPLOAD_RETRY_MS = { min: 250, max: 5_000 };
const BASE_CHECK_MS = [1_000, 300_000] as const;
const CLOSE_CHECK_MS = [1_000, 5_000] as const;
const KEYS_CHECK_MS = [1_000, 5_000] as const;
const MAINTENANCE_INTERVAL_MS = 600_000;

const pauseAfterStoreError = ({ clock, problems, signal }: ArchiverContext): Promise<void> =>
  sleep(clock, problems.backoffMs('upload', UPLOAD_RETRY_MS.min, UPLOAD_RETRY_MS.max), signal);

/** Uploads at once after a quiet period, and otherwise once per flush interval. */
const uploadContinuously = async (ctx: ArchiverContext, writer: LogWriter, claim: Claim): Promise<void> => {
  const { clock, request, signal } = ctx;
  const upload = (): Promise<boolean> => attempt(ctx, 'upload', () => claim.ensure().then(() => writer.upload()));
  signal.addEventListener('abort', () => writer.onPending());
  let dueAt = 0;
  while (!signal.aborted) {
    const remainingMs = writer.hasBacklog ? 0 : dueAt - clock.elapsed();
    if (writer.hasPending && remainingMs <= 0) {
      dueAt = clock.elapsed() + request.flushIntervalMs;
      if (await upload()) continue;
      dueAt = 0;
      await pauseAfterStoreError(ctx);
    } else {
      const { promise, resolve } = Promise.withResolvers<void>();
      writer.onPending = resolve;
      const cancel = writer.hasPending ? clock.after(remainingMs, resolve) : undefined;
      await promise;
      cancel?.();
    }
  }
  while ((await upload()) && writer.hasPending);
};

const describeArchive = (
  { catalog, clock }: ArchiverContext,
  { archivedUntil }: LogWriter,
  { finalRevision }: Closing,
): NonNullable<ArchiverReport['archive']> => {
  const { usable, locked, damaged } = catalog.summary();
  const { keyIDs, missingKeyIDs } = catalog.describeKeys();
  const all = [...usable, ...locked, ...damaged];
  const head = findHead(all);
  // A new base snapshot is briefly ahead of the log, which is not a gap.
  const windows = findWindows(usable.filter((object) => lastRevision(object) <= (head ?? 0)));
  return {
    ...(head === undefined ? {} : { archivedRevision: String(head) }),
    ...(finalRevision === undefined ? {} : { finalRevision: String(finalRevision) }),
    ...(archivedUntil === undefined
      ? {}
      : { archivedUntil: formatTime(archivedUntil), lagMs: Math.max(0, clock.now() - archivedUntil) }),
    windows: windows.slice(-MAX_REPORTED).map(toArchiveWindow),
    needsBase: head === undefined || windows.at(-1)?.to.revision !== head,
    sizeBytes: all.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    damaged: damaged
      .map(({ name }) => name)
      .toSorted()
      .slice(-MAX_REPORTED),
    ...omitUndefined({ keyIDs: keyIDs?.slice(-MAX_REPORTED), missingKeyIDs: missingKeyIDs?.slice(-MAX_REPORTED) }),
  };
};

export const startArchiver = (request: ArchiverRequest, tools: ArchiverTools): Archiver => {
  const { clock, log } = tools;
  const { clusterID, uid } = request.cluster;
  const archive = new ArchiveStore(tools.store, request.location, clusterID);
  const claim = new Claim(archive, uid, clock);
  const signal = AbortSignal.any([tools.signal, claim.lost]);
  const catalog = new Catalog(archive, request.damaged);
  const members = new Members(request, tools);
  const ctx: ArchiverContext = {
    request,
    catalog,
    members,
    problems: new Problems(clock, log),
    batching: new ReadBatching(clock),
    clock,
    log,
    signal,
  };
  const closing = new Closing(ctx);
  const bases = createBaseTask(ctx);
  let writer: LogWriter | undefined;
  /** The IDs of the keys against which the catalog was last checked. */
  let checkedKeys: string | undefined;

  /** Without a usable Secret, the log continues under the previous key, which the user may put back. */
  const reloadKeys = async (): Promise<void> => {
    try {
      archive.keys = await tools.readKeys();
      catalog.setAvailableKeys(archive.keys?.ids);
    } catch (error) {
      if (error instanceof KeyUnusable) catalog.setAvailableKeys([]);
      throw error;
    }
  };

  const run = async (): Promise<void> => {
    let resumed: ResumeState | undefined;
    const open = async (): Promise<void> => {
      await reloadKeys();
      await claim.acquire();
      await closing.reopen();
      await catalog.refresh();
      resumed = await readResumeState(ctx);
    };
    while (!signal.aborted && !(await attempt(ctx, 'upload', open))) await pauseAfterStoreError(ctx);
    if (signal.aborted || resumed === undefined) return;
    await members.reloadCredentials();
    writer = new LogWriter(catalog, clock, findHead(catalog.all) ?? 0);
    const follower = new Follower(ctx, writer, resumed);
    const checkStore = createHeartbeatTask(ctx);
    const maintain = createMaintenanceTask(ctx);
    const maintenanceMs = Math.min(MAINTENANCE_INTERVAL_MS, request.keepForMs / 6);
    await Promise.all([
      follower.run(),
      uploadContinuously(ctx, writer, claim),
      repeat(ctx, 'heartbeat', [RENEW_MS, RENEW_MS], async () => {
        // An archiver with nothing to write lets its claim expire, so that it keeps no other out.
        if (closing.finalRevision === undefined && !follower.hasDiverged) await claim.renew();
        await checkStore();
      }),
      repeat(ctx, 'close', CLOSE_CHECK_MS, () => closing.check(follower.isFollowing)),
      repeat(ctx, 'keys', KEYS_CHECK_MS, async () => {
        await reloadKeys();
        await catalog.identifyKeys(signal);
        const keys = archive.keys?.ids.join() ?? '';
        if (keys !== checkedKeys) follower.keepHead();
        checkedKeys = keys;
      }),
      repeat(ctx, 'base', BASE_CHECK_MS, async () => {
        // The snapshot of another history would be folded with this log into data that never existed.
        if (follower.isFollowing && claim.isValid && catalog.hasUsableKeys) await bases.takeIfDue();
      }),
      // The first round waits, so that it does not compete with catching up.
      sleep(clock, maintenanceMs / 10, signal).then(() =>
        repeat(ctx, 'maintenance', [maintenanceMs, maintenanceMs], async () => {
          await claim.ensure();
          await maintain().finally(() => follower.keepHead());
        }),
      ),
    ]);
    claim.lost.throwIfAborted();
  };

  return {
    report: () => ({
      clusterID,
      problems: ctx.problems.list(),
      ...(bases.isTaking ? { takingBase: true } : {}),
      ...(writer === undefined || checkedKeys === undefined ? {} : { archive: describeArchive(ctx, writer, closing) }),
    }),
    stopped: run().finally(() => members.close()),
  };
};

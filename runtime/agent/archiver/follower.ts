/**
 * Follows the cluster's revisions through a watch on one member.
 *
 * A member that is cut off keeps its watches open and silent, which looks like a cluster without writes. The follower
 * therefore also asks the members in turn for the current revision. Each response is a mark: once the watch has reached
 * its revision, the log is complete up to the time of the request. A watch that stays behind a mark is moved.
 */
import { FieldCursor } from '../../adapters/etcd/key-values.ts';
import type { Position } from '../../core/archive/windows.ts';
import { sleep } from '../../ports/clock.ts';
import type { EtcdWatchClient, WatchedRevision } from '../../ports/etcd-watch.ts';
import type { ArchiverContext } from './context.ts';
import { createLeaseLogger } from './leases.ts';
import type { LogWriter } from './log-writer.ts';
import { firstSuccess } from './members.ts';
import { divergenceMarker, type ResumeState } from './resume.ts';

const MARK_INTERVAL_MS = 500;
const DISCOVERY_INTERVAL_MS = 10_000;
/** How long a watch may be behind without receiving anything. It doubles each time, in case the cluster is just slow. */
const STALL_MS = { min: 900, max: 30_000 };
const RETRY_MS = { min: 100, max: 2_000, diverged: 60_000 };
/** Failed reads are a problem only if no member has responded for this long. */
const UNCONFIRMED_MS = 3_000;
/**
 * etcd rereads the whole backlog of a watch under a lock for every 1,000 revisions that it sends. Beyond this backlog
 * that would stall writes, so the archiver accepts a gap instead.
 */
const MAX_BACKLOG = 10_000;

class ArchiveDiverged extends Error {
  override readonly name = 'ArchiveDiverged';
}

class BufferFull extends Error {
  override readonly name = 'BufferFull';
}

/** Whether `stored` has all these events, in order. A compaction may have removed some events of a revision. */
const containsEvents = (stored: Buffer, events: Buffer): boolean => {
  let from = 0;
  for (const cursor = new FieldCursor(events); from >= 0 && cursor.next();)
    from = stored.indexOf(events.subarray(cursor.start, cursor.end), from);
  return from >= 0;
};

export class Follower {
  readonly #ctx: ArchiverContext;
  readonly #writer: LogWriter;
  readonly #logLease: (id: bigint) => void;
  /** The events of the last revision in the log, if they are known. */
  #headEvents: Buffer | undefined;
  #unreadableHead: ResumeState['unreadableHead'];
  #resumedLeases: Iterable<bigint>;
  /**
   * Set once the cluster has contradicted the archive. Only a matching revision clears it, as after the repair of a
   * corrupt member. Otherwise the next compaction would make the other history look like this one after a gap.
   */
  #hasDiverged: boolean;
  #hasMarker: boolean;
  #isFollowing = false;
  /** Why the log cannot be continued. */
  #broken: string | undefined;
  #lastWatched: EtcdWatchClient | undefined;
  /** The marks that the watch has not reached yet. */
  #ahead: Position[] = [];
  /** Since when the watch has been behind a mark without receiving anything. */
  #waitingSince: number | undefined;
  #stallMs = STALL_MS.min;

  constructor(
    ctx: ArchiverContext,
    writer: LogWriter,
    { headEvents, unreadableHead, leases, hasDiverged }: ResumeState,
  ) {
    this.#ctx = ctx;
    this.#writer = writer;
    this.#headEvents = headEvents;
    this.#unreadableHead = unreadableHead;
    this.#resumedLeases = leases;
    this.#hasDiverged = hasDiverged;
    this.#hasMarker = hasDiverged;
    this.#logLease = createLeaseLogger(ctx, writer);
  }

  /** Whether the current watch has continued the log up to a mark, so that the cluster has the archive's history. */
  get isFollowing(): boolean {
    return this.#isFollowing;
  }

  get hasDiverged(): boolean {
    return this.#hasDiverged;
  }

  /** Stores the last revision again if it has expired or lost its key, and the cluster has had no write since. */
  keepHead(): void {
    if (this.#isFollowing && this.#headEvents !== undefined) this.#writer.includeHead(this.#headEvents);
  }

  async run(): Promise<void> {
    const { clock, problems, signal } = this.#ctx;
    while (!signal.aborted) {
      try {
        if (!this.#writer.isFull) await this.#watch();
      } catch (error) {
        this.#hasDiverged ||= error instanceof ArchiveDiverged;
        await this.#updateMarker();
        if (!signal.aborted) problems.set('watch', error);
      }
      await sleep(
        clock,
        problems.backoffMs('watch', RETRY_MS.min, this.#hasDiverged ? RETRY_MS.diverged : RETRY_MS.max),
        signal,
      );
    }
  }

  async #updateMarker(): Promise<void> {
    const wanted = this.#hasDiverged;
    if (wanted === this.#hasMarker) return;
    const { store } = this.#ctx.catalog.archive;
    const key = divergenceMarker(this.#ctx);
    try {
      await (wanted ? store.putBytes(key, Buffer.alloc(0)) : store.remove(key));
      this.#hasMarker = wanted;
    } catch (error) {
      this.#ctx.log('cannot update a marker', { key, error: String(error) });
    }
  }

  #assertNotDiverged(): void {
    if (!this.#hasDiverged) return;
    const marker = this.#ctx.catalog.archive.store.uri(divergenceMarker(this.#ctx));
    throw new ArchiveDiverged(`the cluster was found to have another history than the archive, as ${marker} records`);
  }

  async #readMark(client: EtcdWatchClient): Promise<Position> {
    const time = this.#ctx.clock.now();
    return { time, revision: await this.#ctx.members.readRevision(client) };
  }

  /** Takes the member that responds first, giving the others a head start over the one that has just failed. */
  async #selectMember(): Promise<{ readonly client: EtcdWatchClient; readonly mark: Position }> {
    const { members, clock, signal } = this.#ctx;
    await members.reloadCredentials();
    return firstSuccess(
      members.clients.map(async (client) => {
        if (client === this.#lastWatched) await sleep(clock, RETRY_MS.min, signal);
        return { client, mark: await this.#readMark(client) };
      }),
    );
  }

  /** Returns the revision at which the watch starts. */
  #resume(mark: Position): number {
    const { head } = this.#writer;
    if (mark.revision < head)
      throw new ArchiveDiverged(`the cluster is at revision ${mark.revision}, but the archive is at ${head}`);
    const cause = mark.revision - head > MAX_BACKLOG ? 'backlog' : this.#broken;
    this.#broken = undefined;
    // Repeating the last revision shows whether this is the same history. It also makes the watch fail after a
    // compaction at the next revision, some of whose events etcd would then silently omit.
    if (head > 0 && cause === undefined) return head;
    this.#assertNotDiverged();
    if (mark.revision > head) {
      if (head > 0) this.#ctx.log('gap in the log', { from: head + 1, to: mark.revision, cause });
      this.#writer.startAt(mark);
      this.#headEvents = undefined;
      this.#unreadableHead = undefined;
    }
    // A revision that was too large cannot be repeated.
    return cause === 'tooLarge' ? mark.revision + 1 : mark.revision;
  }

  async #watch(): Promise<void> {
    const { request, log } = this.#ctx;
    const { client, mark } = await this.#selectMember();
    const start = { clusterId: request.cluster.clusterID, revision: this.#resume(mark) };
    log('watching', { url: client.url, revision: start.revision });
    this.#lastWatched = client;
    this.#ahead = mark.revision > this.#writer.head ? [mark] : [];
    this.#waitingSince = undefined;
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, this.#ctx.signal]);
    this.#supervise(client, signal).catch((error: unknown) => ended.abort(error));
    try {
      this.#broken = await client.watchAll(start, (watched) => this.#receive(watched), signal);
    } finally {
      this.#isFollowing = false;
      ended.abort();
    }
  }

  #receive({ revision, events, leases }: WatchedRevision): void {
    const writer = this.#writer;
    if (revision === writer.head && this.#headEvents !== undefined) {
      if (!containsEvents(this.#headEvents, events))
        throw new ArchiveDiverged(`revision ${revision} of the cluster differs from the archived one`);
      this.#hasDiverged = false;
      void this.#updateMarker();
    } else if (revision === writer.head && !this.#hasDiverged && this.#unreadableHead !== 'keyMissing') {
      this.#headEvents = events;
      writer.includeHead(events, this.#unreadableHead === 'otherEncryption');
      this.#unreadableHead = undefined;
    }
    if (revision <= writer.head) return;
    this.#assertNotDiverged();
    // The key may be put back, and a restore must then not fold another history into the old one.
    if (this.#unreadableHead === 'keyMissing') {
      this.#broken = 'keyMissing';
      throw new Error(`revision ${writer.head} cannot be compared with the archived one, whose key is missing`);
    }
    if (revision > writer.head + 1) {
      this.#broken = 'skipped';
      throw new Error(`the watch skipped from revision ${writer.head} to ${revision}`);
    }
    if (writer.isFull) throw new BufferFull('the watch is paused until the store has accepted the buffered log');
    writer.appendRevision(events);
    this.#ctx.batching.onRevision();
    this.#headEvents = events;
    this.#waitingSince = undefined;
    for (const id of leases) this.#logLease(id);
    if (this.#ahead.length > 0) this.#confirmMarks();
  }

  #confirmMarks(): void {
    const { head } = this.#writer;
    const reached = this.#ahead.findLast(({ revision }) => revision <= head);
    if (reached === undefined) return;
    this.#ahead = this.#ahead.filter(({ revision }) => revision > head);
    this.#writer.mark(reached);
    this.#isFollowing = true;
    for (const id of this.#resumedLeases) this.#logLease(id);
    this.#resumedLeases = [];
    if (this.#ahead.length === 0) this.#stallMs = STALL_MS.min;
    this.#ctx.problems.clear('watch');
  }

  /** Requests marks until the signal is aborted, and throws if the watch does not keep up with them. */
  async #supervise(watched: EtcdWatchClient, signal: AbortSignal): Promise<void> {
    const { members, clock, problems } = this.#ctx;
    let respondedAt = clock.elapsed();
    let newestTurn = 0;
    // The watch may still work, for example with a password that has just been changed.
    const onFailure = (error: unknown): void => {
      if (!signal.aborted && clock.elapsed() - respondedAt > UNCONFIRMED_MS) problems.set('watch', error);
    };
    for (let turn = 0; ; turn += 1) {
      if (turn % (DISCOVERY_INTERVAL_MS / MARK_INTERVAL_MS) === 0) members.discover().catch(onFailure);
      await sleep(clock, MARK_INTERVAL_MS, signal);
      if (signal.aborted) return;
      this.#assertNotDiverged();
      this.#checkProgress(watched);
      const { clients } = members;
      this.#readMark(clients[turn % clients.length] ?? watched).then((mark) => {
        if (signal.aborted || turn < newestTurn) return;
        [respondedAt, newestTurn] = [clock.elapsed(), turn];
        this.#ahead.push(mark);
        this.#confirmMarks();
        if (this.#ahead.length > 0) this.#waitingSince ??= respondedAt;
      }, onFailure);
    }
  }

  #checkProgress({ url }: EtcdWatchClient): void {
    const behind = (this.#ahead.at(-1)?.revision ?? 0) - this.#writer.head;
    const now = this.#ctx.clock.elapsed();
    const isStalled = now - (this.#waitingSince ?? now) >= this.#stallMs;
    if (isStalled) this.#stallMs = Math.min(STALL_MS.max, 2 * this.#stallMs);
    if (isStalled || behind > 2 * MAX_BACKLOG) throw new Error(`the watch on ${url} is ${behind} revisions behind`);
  }
}

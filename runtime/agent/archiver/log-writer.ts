/** Buffers records and stores them as segments, strictly in order. */
import { firstRevision, lastRevision, type Segment } from '../../core/archive/layout.ts';
import { TARGET_SEGMENT_BYTES } from '../../core/archive/maintenance.ts';
import type { Position } from '../../core/archive/windows.ts';
import type { Instant } from '../../core/cluster/fact.ts';
import type { Clock } from '../../ports/clock.ts';
import { BLOCK_BYTES, type Block, BlockBuilder, type LogRecord } from '../archive/records.ts';
import type { Catalog } from './catalog.ts';

/** The compressed log that is kept while the store is away. It must fit the Pod's lowest memory limit, 256 MiB. */
const MAX_QUEUED_BYTES = 48 * 1024 * 1024;
/** The approximate memory that a queued block needs in addition to its data. */
const BLOCK_OVERHEAD_BYTES = 512;
/** How often a cluster without writes stores a mark, which extends its window and tests the store. */
const HEARTBEAT_MS = 60_000;

type Queued = Block & Pick<Segment, 'after' | 'last' | 'time' | 'starts'> & { readonly completeUntil: Instant };

const memoryBytes = ({ compressed }: Block): number => compressed.length + BLOCK_OVERHEAD_BYTES;

export class LogWriter {
  /** Called whenever there is something new to upload. */
  onPending: () => void = () => undefined;

  readonly #catalog: Catalog;
  readonly #clock: Clock;
  readonly #builder = new BlockBuilder();
  readonly #queue: Queued[] = [];
  #queuedBytes = 0;
  /** Describes the block in the builder. */
  #open: { after: number; time: Instant; starts: boolean; completeUntil: Instant };
  #head: number;
  #stored: number;
  #archivedUntil: Instant | undefined;
  /** Of the marks between two revisions, only the last is worth storing. */
  #unloggedMark: Position | undefined;
  #lastUpload = Number.NEGATIVE_INFINITY;

  /** @param head the last revision in the store, or 0 if the log has not started */
  constructor(catalog: Catalog, clock: Clock, head: number) {
    this.#catalog = catalog;
    this.#clock = clock;
    this.#head = head;
    this.#stored = head;
    this.#open = { after: head, time: 0, starts: false, completeUntil: 0 };
  }

  /** The last revision that was appended. */
  get head(): number {
    return this.#head;
  }

  get archivedUntil(): Instant | undefined {
    return this.#archivedUntil;
  }

  get isFull(): boolean {
    return this.#queuedBytes >= MAX_QUEUED_BYTES;
  }

  get hasPending(): boolean {
    return this.#builder.length > 0 || this.#queue.length > 0;
  }

  /** Whether a whole segment is waiting, so that there is no reason to wait for the flush interval. */
  get hasBacklog(): boolean {
    return this.#queuedBytes >= TARGET_SEGMENT_BYTES;
  }

  /** Starts the log at this mark, leaving a gap after any earlier revisions. */
  startAt(mark: Position): void {
    this.#logMark();
    this.#closeBlock();
    this.#head = mark.revision;
    this.#open = { after: mark.revision, time: 0, starts: true, completeUntil: 0 };
    this.#unloggedMark = mark;
    this.#logMark();
  }

  /** Appends the revision after `head`. */
  appendRevision(events: Buffer): void {
    this.#logMark();
    this.#appendNext(events);
  }

  /**
   * Adds the revision `head` itself unless the log has it, as after a start or a long time without writes. Otherwise a
   * later archiver would have nothing by which to recognize the history. It never closes a gap, because a compaction
   * may have removed some of these events.
   * @param isUnreadable whether the stored copies are known to be of no use
   */
  includeHead(events: Buffer, isUnreadable = false): void {
    this.#closeBlock();
    const head = this.#head;
    const near = this.#catalog.all.filter((object) => firstRevision(object) < head && lastRevision(object) >= head - 1);
    const copies = near.filter((object) => lastRevision(object) >= head);
    const isNeeded =
      copies.length === 0 ? near.length === 0 : isUnreadable || copies.every((copy) => this.#catalog.isLocked(copy));
    if (!isNeeded || this.#queue.some(({ after, last }) => after < head && last >= head - 1)) return;
    this.#head -= 1;
    this.#open = { after: this.#head, time: 0, starts: true, completeUntil: 0 };
    this.#appendNext(events);
  }

  appendLease(id: bigint, ttl: number): void {
    this.#append({ type: 'lease', id, ttl }, this.#clock.now());
  }

  /** The mark's revision must have been appended. */
  mark(mark: Position): void {
    this.#unloggedMark = mark;
    if (mark.revision <= this.#stored) this.#archivedUntil = mark.time;
    if (!this.hasPending && this.#clock.elapsed() - this.#lastUpload >= HEARTBEAT_MS) this.#logMark();
  }

  /**
   * Stores the oldest pending records as one segment. If a failed upload did reach the store, the next one overlaps
   * it, which readers expect.
   */
  async upload(): Promise<void> {
    this.#logMark();
    this.#closeBlock();
    let bytes = 0;
    const blocks: Queued[] = [];
    for (const block of this.#queue) {
      if (bytes >= TARGET_SEGMENT_BYTES || (block.starts && blocks.length > 0)) break;
      blocks.push(block);
      bytes += memoryBytes(block);
    }
    const [first] = blocks;
    if (first === undefined) return;
    const max = (field: 'last' | 'time' | 'completeUntil'): number => Math.max(...blocks.map((block) => block[field]));
    const range = { ...first, kind: 'segment', last: max('last'), time: max('time') } as const;
    this.#catalog.add(await this.#catalog.archive.writeSegment(range, blocks));
    this.#queue.splice(0, blocks.length);
    this.#queuedBytes -= bytes;
    this.#stored = range.last;
    this.#lastUpload = this.#clock.elapsed();
    if (max('completeUntil') > 0) this.#archivedUntil = max('completeUntil');
  }

  #appendNext(events: Buffer): void {
    this.#head += 1;
    const time = this.#clock.now();
    this.#append({ type: 'revision', revision: this.#head, time, events }, time);
  }

  #logMark(): void {
    const mark = this.#unloggedMark;
    if (mark === undefined) return;
    this.#unloggedMark = undefined;
    this.#open.completeUntil = mark.time;
    this.#append({ type: 'mark', revision: mark.revision, time: mark.time }, mark.time);
  }

  #append(record: LogRecord, time: Instant): void {
    const isFirst = this.#builder.length === 0;
    this.#builder.add(record);
    this.#open.time = Math.max(this.#open.time, time);
    if (this.#builder.length >= BLOCK_BYTES) this.#closeBlock();
    if (isFirst) this.onPending();
  }

  #closeBlock(): void {
    if (this.#builder.length === 0) return;
    const block = { ...this.#builder.take(), ...this.#open, last: this.#head };
    this.#queue.push(block);
    this.#queuedBytes += memoryBytes(block);
    this.#open = { after: this.#head, time: 0, starts: false, completeUntil: 0 };
  }
}

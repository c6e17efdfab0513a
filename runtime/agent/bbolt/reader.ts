/**
 * Reads the top-level buckets of a bbolt file. The file comes from a store and is untrusted: a traversal reads no more
 * bytes than the file has, and anything malformed throws {@link DatabaseDamaged}.
 *
 * Reads are synchronous, because a trip to the thread pool for each page would take longer than the rest of a restore.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { DatabaseDamaged } from '../files/verified-database.ts';
import {
  BUCKET_FLAG,
  BUCKET_HEADER_BYTES,
  ELEMENT_BYTES,
  type Entry,
  MAGIC,
  META,
  metaChecksum,
  PAGE,
  PAGE_TYPE,
  VERSION,
} from './format.ts';

const MAX_DEPTH = 16;
/** bbolt may leave several values on one page, each as large as etcd's request limit. */
const MAX_PAGE_BYTES = 128 * 1024 * 1024;
const MAX_BUCKETS = 64;
/** bbolt uses the page size of the machine that created the file. */
const PAGE_SIZES = [4096, 8192, 16_384, 32_768, 65_536];

export type Order = 'ascending' | 'descending';
type Traversal = { readonly order: Order; readonly leafFlags: number; remainingBytes: number; previous?: Buffer };

const damaged = (what: string): DatabaseDamaged => new DatabaseDamaged(`the database is malformed: ${what}`);

const slice = (page: Buffer, start: number, length: number): Buffer => {
  if (start + length > page.length) throw damaged('an element extends beyond its page');
  return page.subarray(start, start + length);
};

const isValidMeta = (page: Buffer): boolean =>
  page.readUInt32LE(META.magic) === MAGIC &&
  page.readUInt32LE(META.version) === VERSION &&
  page.readBigUInt64LE(META.checksum) === metaChecksum(page);

export class BoltReader implements Disposable {
  readonly #file: number;
  readonly #fileBytes: number;
  readonly #pageBytes: number;
  readonly #buckets = new Map<string, Buffer>();

  constructor(path: string) {
    this.#file = openSync(path, 'r');
    try {
      this.#fileBytes = fstatSync(this.#file).size;
      const first = this.#read(0, META.end);
      this.#pageBytes = first.readUInt32LE(META.pageSize);
      if (!isValidMeta(first) || !PAGE_SIZES.includes(this.#pageBytes)) throw damaged('its meta page is invalid');
      const second = this.#read(this.#pageBytes, META.end);
      const isNewer = second.readBigUInt64LE(META.transaction) > first.readBigUInt64LE(META.transaction);
      const meta = isNewer && isValidMeta(second) ? second : first;
      for (const { key, value } of this.#traverse(meta.subarray(META.root), 'ascending', BUCKET_FLAG)) {
        if (this.#buckets.size === MAX_BUCKETS) throw damaged('it has too many buckets');
        this.#buckets.set(key.toString('latin1'), value);
      }
    } catch (error) {
      closeSync(this.#file);
      throw error;
    }
  }

  get bucketNames(): readonly string[] {
    return [...this.#buckets.keys()];
  }

  /** A bucket that does not exist is empty. */
  entries(bucket: string, order: Order): Iterable<Entry> {
    const header = this.#buckets.get(bucket);
    return header === undefined ? [] : this.#traverse(header, order, 0);
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }

  #read(position: number, length: number): Buffer {
    if (position + length > this.#fileBytes) throw damaged('a page is beyond the end of the file');
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(this.#file, bytes, 0, length, position) < length) throw damaged('the file was truncated');
    return bytes;
  }

  #readPage(id: bigint, traversal: Traversal): Buffer {
    const position = Number(id) * this.#pageBytes;
    const start = this.#read(position, this.#pageBytes);
    if (start.readBigUInt64LE(0) !== id) throw damaged(`page ${id} has another ID`);
    const length = (start.readUInt32LE(PAGE.overflow) + 1) * this.#pageBytes;
    traversal.remainingBytes -= length;
    if (length > MAX_PAGE_BYTES || traversal.remainingBytes < 0) throw damaged(`page ${id} is too large or used twice`);
    return length === start.length ? start : this.#read(position, length);
  }

  #traverse(bucket: Buffer, order: Order, leafFlags: number): Iterable<Entry> {
    const traversal = { order, leafFlags, remainingBytes: this.#fileBytes };
    const root = slice(bucket, 0, BUCKET_HEADER_BYTES).readBigUInt64LE(0);
    return this.#visit(
      root === 0n ? bucket.subarray(BUCKET_HEADER_BYTES) : this.#readPage(root, traversal),
      traversal,
      1,
    );
  }

  *#visit(page: Buffer, traversal: Traversal, depth: number): Generator<Entry, void, undefined> {
    const type = slice(page, 0, PAGE.elements).readUInt16LE(PAGE.flags);
    const count = page.readUInt16LE(PAGE.count);
    if (type !== PAGE_TYPE.branch && type !== PAGE_TYPE.leaf) throw damaged(`a page has type ${type}`);
    if (depth > MAX_DEPTH) throw damaged('a tree is too deep');
    let freeBytes = page.length - PAGE.elements - count * ELEMENT_BYTES;
    if (freeBytes < 0) throw damaged('a page has too many elements');
    const isAscending = traversal.order === 'ascending';
    for (let step = 0; step < count; step += 1) {
      const at = PAGE.elements + (isAscending ? step : count - 1 - step) * ELEMENT_BYTES;
      if (type === PAGE_TYPE.branch) {
        yield* this.#visit(this.#readPage(page.readBigUInt64LE(at + 8), traversal), traversal, depth + 1);
        continue;
      }
      if (page.readUInt32LE(at) !== traversal.leafFlags) throw damaged('it has a nested bucket or a stray value');
      const start = at + page.readUInt32LE(at + 4);
      const key = slice(page, start, page.readUInt32LE(at + 8));
      const value = slice(page, start + key.length, page.readUInt32LE(at + 12));
      freeBytes -= key.length + value.length;
      if (freeBytes < 0) throw damaged('the elements of a page overlap');
      if (traversal.previous !== undefined && key.compare(traversal.previous) !== (isAscending ? 1 : -1))
        throw damaged('its keys are out of order');
      traversal.previous = key;
      yield { key, value };
    }
  }
}

/**
 * Writes a new bbolt file in one pass and with constant memory. Each tree is built from its leaves up, and entries
 * arrive in descending order, because a restore reads history from newest to oldest.
 */
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { SYNC_EVERY_BYTES } from '../../adapters/files/steady-writes.ts';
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

const PAGE_BYTES = 4096;
const BATCH_BYTES = 1024 * 1024;
/** Makes bbolt compute the list of free pages when it opens the file, as it does for etcd's own. */
const NO_FREELIST = 2n ** 64n - 1n;

/** A leaf element, or a branch element whose `child` starts with `key`. */
type Element = Entry & { readonly child?: number };
type AppendPage = (type: number, descending: readonly Element[]) => number;

const NO_VALUE = Buffer.alloc(0);
const elementBytes = ({ key, value }: Element): number => ELEMENT_BYTES + key.length + value.length;
const usedBytes = (elements: readonly Element[]): number =>
  elements.reduce((sum, element) => sum + elementBytes(element), PAGE.elements);
const roundToPages = (bytes: number): number => Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES;

/** bbolt panics when it rebalances a branch page with a single child. */
const MIN_ELEMENTS = 2;
/** A page that would waste more than this share is extended instead, so that the file is no larger than etcd's. */
const MAX_UNUSED = 1 / 8;

/** One level of a tree. */
class Level {
  readonly #type: number;
  readonly #appendPage: AppendPage;
  #parent: Level | undefined;
  /** A full page is held back, in case the last element has to join it. */
  #full: Element[] = [];
  #current: Element[] = [];
  #used = PAGE.elements;

  constructor(type: number, appendPage: AppendPage) {
    this.#type = type;
    this.#appendPage = appendPage;
  }

  add(element: Element): void {
    const capacity = roundToPages(this.#used);
    const unused = capacity - this.#used;
    if (elementBytes(element) > unused && unused <= capacity * MAX_UNUSED && this.#current.length >= MIN_ELEMENTS) {
      this.#write(this.#full);
      [this.#full, this.#current, this.#used] = [this.#current, [], PAGE.elements];
    }
    this.#current.push(element);
    this.#used += elementBytes(element);
  }

  /** Returns the root page of the tree. */
  finish(): number {
    const rest = [...this.#full, ...this.#current];
    if (this.#parent === undefined) return this.#appendPage(this.#type, rest);
    this.#write(rest);
    return this.#parent.finish();
  }

  #write(elements: readonly Element[]): void {
    const lowest = elements.at(-1);
    if (lowest === undefined) return;
    const child = this.#appendPage(this.#type, elements);
    this.#parent ??= new Level(PAGE_TYPE.branch, this.#appendPage);
    // The key is copied, because it may be a view of a much larger buffer.
    this.#parent.add({ key: Buffer.from(lowest.key), value: NO_VALUE, child });
  }
}

export class BoltWriter implements Disposable {
  readonly #file: number;
  readonly #buckets = new Map<string, Level>();
  #batch = Buffer.alloc(BATCH_BYTES);
  #batched = 0;
  /** Starts after the meta pages, which are written last. */
  #written = 2 * PAGE_BYTES;
  #synced = 0;

  constructor(path: string) {
    this.#file = openSync(path, 'w', 0o600);
  }

  /** Returns the function that adds an entry to the new bucket. Keys must be added in descending order. */
  createBucket(name: string): (entry: Entry) => void {
    const leaves = new Level(PAGE_TYPE.leaf, (type, elements) => this.#appendPage(type, elements, 0));
    this.#buckets.set(name, leaves);
    return (entry) => leaves.add(entry);
  }

  finish(): void {
    const buckets = [...this.#buckets].map(([name, leaves]): Entry => {
      const value = Buffer.alloc(BUCKET_HEADER_BYTES);
      value.writeBigUInt64LE(BigInt(leaves.finish()));
      return { key: Buffer.from(name, 'latin1'), value };
    });
    const root = this.#appendPage(PAGE_TYPE.leaf, buckets.toSorted(byDescendingKey), BUCKET_FLAG);
    this.#flush();
    for (const id of [0, 1]) {
      const meta = Buffer.alloc(PAGE_BYTES);
      meta.writeBigUInt64LE(BigInt(id));
      meta.writeUInt16LE(PAGE_TYPE.meta, PAGE.flags);
      meta.writeUInt32LE(MAGIC, META.magic);
      meta.writeUInt32LE(VERSION, META.version);
      meta.writeUInt32LE(PAGE_BYTES, META.pageSize);
      meta.writeBigUInt64LE(BigInt(root), META.root);
      meta.writeBigUInt64LE(NO_FREELIST, META.freelist);
      meta.writeBigUInt64LE(BigInt(this.#written / PAGE_BYTES), META.pageCount);
      meta.writeBigUInt64LE(BigInt(id), META.transaction);
      meta.writeBigUInt64LE(metaChecksum(meta), META.checksum);
      this.#writeAt(meta, id * PAGE_BYTES);
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }

  /** Returns the ID of the new page. */
  #appendPage(type: number, descending: readonly Element[], leafFlags: number): number {
    const length = roundToPages(usedBytes(descending));
    if (this.#batched + length > this.#batch.length) this.#flush();
    if (length > this.#batch.length) this.#batch = Buffer.alloc(length);
    const id = (this.#written + this.#batched) / PAGE_BYTES;
    const page = this.#batch.subarray(this.#batched, this.#batched + length);
    this.#batched += length;
    page.writeBigUInt64LE(BigInt(id));
    page.writeUInt16LE(type, PAGE.flags);
    page.writeUInt16LE(descending.length, PAGE.count);
    page.writeUInt32LE(length / PAGE_BYTES - 1, PAGE.overflow);
    let at = PAGE.elements;
    let data = at + descending.length * ELEMENT_BYTES;
    for (const { key, value, child } of descending.toReversed()) {
      const fields =
        child === undefined ? [leafFlags, data - at, key.length, value.length] : [data - at, key.length, child, 0];
      for (const field of fields) at = page.writeUInt32LE(field, at);
      page.set(key, data);
      page.set(value, data + key.length);
      data += key.length + value.length;
    }
    page.fill(0, data);
    return id;
  }

  #flush(): void {
    this.#writeAt(this.#batch.subarray(0, this.#batched), this.#written);
    this.#written += this.#batched;
    this.#batched = 0;
    if (this.#written - this.#synced < SYNC_EVERY_BYTES) return;
    fdatasyncSync(this.#file);
    this.#synced = this.#written;
  }

  #writeAt(bytes: Buffer, position: number): void {
    // A full volume can cause a short write without an error. The next write then fails with the cause.
    for (let at = 0; at < bytes.length;) at += writeSync(this.#file, bytes, at, bytes.length - at, position + at);
  }
}

export const byDescendingKey = (a: Entry, b: Entry): number => b.key.compare(a.key);

/**
 * Reads etcd's `Event` and `KeyValue` messages in place. The `KeyValue` of a put event is exactly what etcd stores in
 * its database, so continuous backup passes it on without decoding or copying the value. Malformed input throws a
 * RangeError.
 */

import type { StoredKey } from '../../ports/etcd-keys.ts';

const VARINT = 0;
const BYTES = 2;

/** Steps through the fields of a protobuf message. It supports the two wire types that these messages use. */
export class FieldCursor {
  field = 0;
  /** The value of an integer field, which is exact only up to 2^53. */
  value = 0;
  /** The position of the current field's content. */
  start = 0;
  end: number;
  readonly #bytes: Buffer;
  readonly #limit: number;

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.end = start;
    this.#limit = end;
  }

  next(): boolean {
    if (this.end === this.#limit) return false;
    const tag = this.#readVarint();
    this.field = tag >>> 3;
    this.start = this.end;
    this.value = this.#readVarint();
    if ((tag & 7) === BYTES) {
      this.start = this.end;
      this.end += this.value;
      if (this.end > this.#limit) throw new RangeError('a field is longer than its message');
    } else if ((tag & 7) !== VARINT) throw new RangeError(`field ${this.field} has wire type ${tag & 7}`);
    return true;
  }

  /** The exact value of an int64 field. */
  int64(): bigint {
    const groups = this.#bytes.subarray(this.start, Math.min(this.end, this.start + 10));
    return BigInt.asIntN(
      64,
      groups.reduceRight((value, byte) => (value << 7n) | BigInt(byte & 0x7f), 0n),
    );
  }

  #readVarint(): number {
    let value = 0;
    for (let scale = 1; this.end < this.#limit && scale < 2 ** 64; scale *= 128) {
      const byte = this.#bytes[this.end++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new RangeError('unterminated varint');
  }
}

export const encodeVarint = (value: bigint): number[] => {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return [...bytes, Number(rest)];
};

/** Positions are offsets into the buffer that was parsed. */
export type KeyValue = {
  readonly start: number;
  readonly end: number;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly modRevision: number;
  readonly lease: bigint | undefined;
};

const KEY_VALUE = { key: 1, createRevision: 2, modRevision: 3, value: 5, lease: 6 };

export const parseKeyValue = (bytes: Buffer, start = 0, end = bytes.length): KeyValue => {
  let [keyStart, keyEnd, modRevision] = [start, start, 0];
  let lease: bigint | undefined;
  for (const cursor = new FieldCursor(bytes, start, end); cursor.next();) {
    if (cursor.field === KEY_VALUE.key) ({ start: keyStart, end: keyEnd } = cursor);
    else if (cursor.field === KEY_VALUE.modRevision) modRevision = cursor.value;
    else if (cursor.field === KEY_VALUE.lease) lease = cursor.int64();
  }
  return { start, end, keyStart, keyEnd, modRevision, lease };
};

/** The key and the value share the message's memory. */
export const decodeKeyValue = (bytes: Buffer): StoredKey => {
  const { keyStart, keyEnd, modRevision, lease } = parseKeyValue(bytes);
  let [value, createRevision] = [bytes.subarray(0, 0), 0];
  for (const cursor = new FieldCursor(bytes); cursor.next();) {
    if (cursor.field === KEY_VALUE.value) value = bytes.subarray(cursor.start, cursor.end);
    else if (cursor.field === KEY_VALUE.createRevision) createRevision = cursor.value;
  }
  return { key: bytes.subarray(keyStart, keyEnd), value, createRevision, modRevision, lease };
};

export type KeyEvent = { readonly deleted: boolean; readonly kv: KeyValue };

/** The number of the `events` field in a WatchResponse. */
export const EVENTS_FIELD = 11;
const EVENT = { type: 1, kv: 2 };

export const parseEvent = (bytes: Buffer, start: number, end: number): KeyEvent => {
  let deleted = false;
  let kv: KeyValue | undefined;
  for (const cursor = new FieldCursor(bytes, start, end); cursor.next();) {
    if (cursor.field === EVENT.type) deleted = cursor.value === 1;
    else if (cursor.field === EVENT.kv) kv = parseKeyValue(bytes, cursor.start, cursor.end);
  }
  if (kv === undefined) throw new RangeError('an event has no key');
  return { deleted, kv };
};

/** Calls `visit` for each event of a revision, last first. `index` is the event's position in its transaction. */
export const forEachEventBackwards = (events: Buffer, visit: (event: KeyEvent, index: number) => void): void => {
  // Only the offsets are collected, because a range delete can have a million events.
  const offsets: number[] = [];
  for (const cursor = new FieldCursor(events); cursor.next();) offsets.push(cursor.start, cursor.end);
  for (let at = offsets.length - 2; at >= 0; at -= 2)
    visit(parseEvent(events, offsets[at] ?? 0, offsets[at + 1] ?? 0), at / 2);
};

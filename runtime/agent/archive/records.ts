/**
 * The records of the log, and the compressed blocks that hold them; see docs/reference/archive-format.md. Malformed
 * input throws a RangeError.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import type { Position } from '../../core/archive/windows.ts';
import { MAX_WATCH_RESPONSE_BYTES } from '../../ports/etcd-watch.ts';

/** `time` is when the archiver received it, which is never before it was committed. */
export type RevisionRecord = Position & { readonly type: 'revision'; readonly events: Buffer };

export type LogRecord =
  | RevisionRecord
  /** Every write that was acknowledged before `time` has at most this revision. */
  | (Position & { readonly type: 'mark' })
  | { readonly type: 'lease'; readonly id: bigint; readonly ttl: number };

const TYPES = { revision: 1, mark: 2, lease: 3 };
/** Offsets in a record, after its type. */
const RECORD = { subject: 1, value: 9, length: 17, payload: 21 };

/** A block is closed once its records have reached this size, so only its last record can be large. */
export const BLOCK_BYTES = 512 * 1024;
export const MAX_BLOCK_BYTES = BLOCK_BYTES + RECORD.payload + MAX_WATCH_RESPONSE_BYTES;
const MAX_RECORDS = Math.ceil((2 * BLOCK_BYTES) / RECORD.payload);
/** The latest time that the name of a segment can hold. */
const MAX_VALUE = 10 ** 13 - 1;

export type Block = { readonly rawBytes: number; readonly compressed: Buffer };

export const writeUint64 = (bytes: Buffer, value: number, at: number): void => {
  bytes.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value >>> 0, at + 4);
};
export const readUint64 = (bytes: Buffer, at: number): number =>
  bytes.readUInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);

export const compressBlock = (raw: Buffer): Block => ({
  rawBytes: raw.length,
  // Copied, because a small result is a view of a 16 KiB buffer, and thousands are queued while the store is away.
  compressed: Buffer.from(zstdCompressSync(raw, { params: { [constants.ZSTD_c_compressionLevel]: 1 } })),
});

export const decompressBlock = ({ rawBytes, compressed }: Block): Buffer => {
  if (rawBytes > MAX_BLOCK_BYTES) throw new RangeError(`a block has ${rawBytes} bytes`);
  try {
    const raw = zstdDecompressSync(compressed, { maxOutputLength: rawBytes, chunkSize: rawBytes + 64 });
    if (raw.length === rawBytes) return raw;
  } catch (cause) {
    throw new RangeError('a block cannot be decompressed', { cause });
  }
  throw new RangeError('a block is truncated');
};

/** Collects records in a buffer that it reuses for each block. */
export class BlockBuilder {
  readonly #reused = Buffer.allocUnsafeSlow(2 * BLOCK_BYTES);
  #bytes: Buffer = this.#reused;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  add(record: LogRecord): void {
    const at = this.#length;
    const payloadBytes = record.type === 'revision' ? record.events.length : 0;
    this.#length += RECORD.payload + payloadBytes;
    if (this.#length > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], this.#length);
    const bytes = this.#bytes;
    bytes[at] = TYPES[record.type];
    if (record.type === 'lease') bytes.writeBigInt64BE(record.id, at + RECORD.subject);
    else writeUint64(bytes, record.revision, at + RECORD.subject);
    writeUint64(bytes, record.type === 'lease' ? record.ttl : record.time, at + RECORD.value);
    bytes.writeUInt32BE(payloadBytes, at + RECORD.length);
    if (record.type === 'revision') bytes.set(record.events, at + RECORD.payload);
  }

  /** Returns the block and starts the next one. */
  take(): Block {
    const block = compressBlock(this.#bytes.subarray(0, this.#length));
    this.#bytes = this.#reused;
    this.#length = 0;
    return block;
  }
}

export const readRecords = (block: Block): LogRecord[] => {
  const bytes = decompressBlock(block);
  const records: LogRecord[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + RECORD.payload + bytes.readUInt32BE(at + RECORD.length);
    const revision = readUint64(bytes, at + RECORD.subject);
    const value = readUint64(bytes, at + RECORD.value);
    if (end > bytes.length || value > MAX_VALUE || records.length === MAX_RECORDS)
      throw new RangeError('a record is out of range');
    const type = bytes[at];
    if (type === TYPES.revision)
      records.push({ type: 'revision', revision, time: value, events: bytes.subarray(at + RECORD.payload, end) });
    else if (type === TYPES.mark) records.push({ type: 'mark', revision, time: value });
    else if (type === TYPES.lease)
      records.push({ type: 'lease', id: bytes.readBigInt64BE(at + RECORD.subject), ttl: value });
    else throw new RangeError(`a record has unknown type ${type}`);
    at = end;
  }
  return records;
};

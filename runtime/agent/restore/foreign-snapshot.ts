/**
 * Converts a file that another tool wrote into a snapshot stream, which is a database followed by its SHA-256. The
 * later steps of a restore therefore need no special cases, and etcdutl still checks the copy on the new volume.
 */
import { createHash } from 'node:crypto';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { type FileFormat, HEAD_BYTES, identifyFormat } from '../files/file-formats.ts';
import { DatabaseDamaged, PAGE_BYTES } from '../files/verified-database.ts';
import { Unrestorable } from './unrestorable.ts';

type Bytes = AsyncIterable<Uint8Array>;

export type ForeignFile = {
  readonly uri: string;
  /** The stored size, which avoids downloading an uncompressed file that will be rejected. */
  readonly sizeBytes: bigint;
  readonly skipHashCheck: boolean;
  /** The largest database that fits on the volume. A small gzip file can expand to any size. */
  readonly maxBytes: number;
};

/** Identifies a stream without consuming it. `close` releases the source if `bytes` is not read to its end. */
const identify = async (chunks: Bytes): Promise<{ format: FileFormat; bytes: Bytes; close(): Promise<unknown> }> => {
  const source = chunks[Symbol.asyncIterator]();
  const first: Uint8Array[] = [];
  for (let length = 0; length < HEAD_BYTES;) {
    const { done, value } = await source.next();
    if (done === true) break;
    first.push(value);
    length += value.length;
  }
  const head = Buffer.concat(first);
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => source };
  }
  return { format: identifyFormat(head), bytes: bytes(), close: async () => source.return?.() };
};

async function* gunzip(chunks: Bytes): AsyncGenerator<Uint8Array> {
  try {
    // An error of either stream is thrown by the iterator, so the callback has nothing to do.
    yield* pipeline(Readable.from(chunks, { objectMode: false }), createGunzip({ chunkSize: 1024 * 1024 }), () => {});
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && String(error.code).startsWith('Z_'))) throw error;
    throw new DatabaseDamaged(`the gzip file is truncated or corrupt (${error.message}): copy it again`);
  }
}

const rejectFormat = (format: FileFormat, uri: string, isCompressed: boolean): void => {
  const file = isCompressed ? `${uri} is a gzip file that contains` : `${uri} is`;
  if (format.is === 'other') {
    throw new Unrestorable(
      'SnapshotFormatUnsupported',
      `${file} ${format.name}, not an etcd snapshot: ${format.advice}`,
    );
  }
  if (isCompressed && (format.is === 'gzip' || format.is === 'sealed')) {
    const inner = format.is === 'gzip' ? 'another gzip file' : 'an encrypted snapshot';
    throw new Unrestorable('SnapshotFormatUnsupported', `${file} ${inner}: decompress it`);
  }
  if (format.is === 'sealed') {
    const advice = 'set encryption.keySecretRef of the source to the Secret with its key';
    throw new Unrestorable('SnapshotKeyMissing', `${file} encrypted: ${advice}`);
  }
};

/** Whether a file of this size is a whole database without a hash. Throws if it is truncated or not accepted. */
const lacksHash = (format: FileFormat, size: bigint, { uri, skipHashCheck }: ForeignFile): boolean => {
  if (format.is !== 'database') return false;
  if (size < format.minBytes) {
    throw new DatabaseDamaged(
      `the database is truncated, with ${size} of at least ${format.minBytes} bytes: copy it again, or use another snapshot`,
    );
  }
  if (size % BigInt(PAGE_BYTES) !== 0n) return false;
  if (skipHashCheck) return true;
  throw new Unrestorable(
    'SnapshotHashMissing',
    `${uri} is a database without the hash that ends a snapshot, such as a copy of member/snap/db. It may lack the member's last writes, and damage can go undetected. To restore it anyway, set skipHashCheck: true in the source`,
  );
};

async function* convert(chunks: Bytes, file: ForeignFile, isCompressed: boolean): AsyncGenerator<Uint8Array> {
  const { format, bytes, close } = await identify(chunks);
  try {
    rejectFormat(format, file.uri, isCompressed);
    if (format.is === 'gzip') return yield* convert(gunzip(bytes), file, true);
    if (!isCompressed) lacksHash(format, file.sizeBytes, file);
    const hash = file.skipHashCheck ? createHash('sha256') : undefined;
    let size = 0;
    for await (const chunk of bytes) {
      size += chunk.length;
      if (size > file.maxBytes) {
        throw new Unrestorable(
          'VolumeTooSmall',
          `${file.uri} expands to more than ${file.maxBytes} bytes, the most that the new volume can restore: increase spec.storage.size`,
        );
      }
      hash?.update(chunk);
      yield chunk;
    }
    if (lacksHash(format, BigInt(size), file) && hash !== undefined) yield hash.digest();
  } finally {
    await close();
  }
}

/**
 * Decompresses gzip, and appends the hash to a database that has none if `skipHashCheck` allows it. A file of no known
 * format passes unchanged, and fails the hash check that follows.
 * @throws {@link Unrestorable} or {@link DatabaseDamaged}
 */
export const toSnapshotStream = (chunks: Bytes, file: ForeignFile): Bytes => convert(chunks, file, false);

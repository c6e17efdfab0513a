/**
 * etcd ends a snapshot stream with the SHA-256 of its contents. This forwards the stream and verifies that digest. If
 * the database was corrupted in transit, the stream fails before its last byte reaches the store, so nothing is stored.
 */
import { createHash } from 'node:crypto';

const DIGEST_BYTES = 32;
/**
 * A database file is a multiple of 512 bytes long, so a stream with the digest is always 32 bytes over such a multiple.
 */
export const PAGE_BYTES = 512;

export class DatabaseDamaged extends Error {
  override readonly name = 'DatabaseDamaged';
}

export type DatabaseSummary = {
  /** Number of bytes forwarded, including etcd's digest. */
  readonly sizeBytes: bigint;
  /** SHA-256 of the same bytes in lowercase hex. */
  readonly sha256: string;
};

export type VerifiedDatabase = {
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Throws unless {@link bytes} has been fully consumed. */
  summary(): DatabaseSummary;
};

/**
 * `bytes` throws {@link DatabaseDamaged} if the stream does not match its digest, and withholds the last chunk until
 * that check has passed. It buffers one chunk plus 32 bytes.
 */
export const verifyDatabaseStream = (
  chunks: AsyncIterable<Uint8Array>,
  onProgress: (bytes: bigint) => void = () => undefined,
): VerifiedDatabase => {
  // Hashing dominates the cost, so one hash computes both digests: the database's is the state of the file's hash
  // before the last 32 bytes.
  const hash = createHash('sha256');
  let size = 0n;
  let summary: DatabaseSummary | undefined;

  async function* bytes(): AsyncGenerator<Uint8Array, void, undefined> {
    // The last 32 bytes so far. They are the digest if the stream ends here.
    let tail = Buffer.alloc(0);
    let lastChunk: Uint8Array | undefined;
    for await (const chunk of chunks) {
      if (chunk.length === 0) continue;
      if (lastChunk !== undefined) yield lastChunk;
      lastChunk = chunk;
      size += BigInt(chunk.length);
      if (chunk.length >= DIGEST_BYTES) {
        hash.update(tail);
        hash.update(chunk.subarray(0, chunk.length - DIGEST_BYTES));
        tail = Buffer.from(chunk.subarray(chunk.length - DIGEST_BYTES));
      } else {
        const pending = Buffer.concat([tail, chunk]);
        const keep = Math.min(DIGEST_BYTES, pending.length);
        hash.update(pending.subarray(0, pending.length - keep));
        tail = pending.subarray(pending.length - keep);
      }
      onProgress(size);
    }
    if (lastChunk === undefined || size <= BigInt(DIGEST_BYTES) || size % BigInt(PAGE_BYTES) !== BigInt(DIGEST_BYTES)) {
      throw new DatabaseDamaged(
        `the snapshot has ${size} bytes, which is not a valid size for a database and its digest: take another snapshot`,
      );
    }
    const expected = tail.toString('hex');
    const computed = hash.copy().digest('hex');
    if (computed !== expected) {
      throw new DatabaseDamaged(
        `the database has SHA-256 ${computed}, but its embedded digest is ${expected}: it is corrupt; take another snapshot, and check the source member if this recurs`,
      );
    }
    summary = { sizeBytes: size, sha256: hash.update(tail).digest('hex') };
    yield lastChunk;
  }

  return {
    bytes: bytes(),
    summary: () => {
      if (summary === undefined) throw new Error('the database has not been fully read');
      return summary;
    },
  };
};

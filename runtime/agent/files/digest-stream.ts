/** Forwards a byte stream while computing its size and SHA-256. */
import { createHash } from 'node:crypto';

export type DigestedStream = {
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Throws unless {@link bytes} has been fully consumed. */
  summary(): { readonly sizeBytes: bigint /** Lowercase hex. */; readonly sha256: string };
};

export const withDigest = (chunks: AsyncIterable<Uint8Array>): DigestedStream => {
  const hash = createHash('sha256');
  let size = 0n;
  let ended = false;
  async function* bytes(): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      size += BigInt(chunk.length);
      yield chunk;
    }
    ended = true;
  }
  return {
    bytes: bytes(),
    summary: () => {
      if (!ended) throw new Error('the stream has not been fully consumed');
      return { sizeBytes: size, sha256: hash.copy().digest('hex') };
    },
  };
};

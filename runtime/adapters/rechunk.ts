/** Splits a byte stream into fixed-size chunks, reusing a small ring of buffers. */

export type Chunk = {
  /** With n buffers, these bytes are overwritten when the consumer requests the nth chunk after this one. */
  readonly bytes: Uint8Array;
  readonly last: boolean;
};

/**
 * Yields chunks of exactly `size` bytes. The last one is flagged and may be shorter, but is empty only if the stream
 * is.
 *
 * Copying into reused buffers is cheaper than retaining the input chunks. Node.js is slow to free memory that has been
 * live for a while, so the process would grow by a multiple of `size`, and allocating memory takes about as long as
 * hashing it.
 * @param buffers how many chunks may be in use at once, including the one being filled
 */
export async function* rechunk(
  stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  size: number,
  buffers: number,
): AsyncGenerator<Chunk, void, undefined> {
  // Allocated lazily, because most databases are too small to need all buffers.
  const allocated: Uint8Array[] = [];
  const buffer = (number: number): Uint8Array => (allocated[number % buffers] ??= Buffer.allocUnsafeSlow(size));
  let number = 0;
  let filling = buffer(number);
  let filled = 0;
  for await (const chunk of stream) {
    for (let from = 0; from < chunk.length;) {
      // Yield a full chunk only once another byte has arrived, which shows that it is not the last.
      if (filled === size) {
        yield { bytes: filling, last: false };
        filling = buffer(++number);
        filled = 0;
      }
      const part = chunk.subarray(from, from + size - filled);
      filling.set(part, filled);
      filled += part.length;
      from += part.length;
    }
  }
  yield { bytes: filling.subarray(0, filled), last: true };
}

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fc } from '../../test/tools/property.ts';
import { rechunk } from './rechunk.ts';

async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

describe('fixed-size chunks of a stream', () => {
  test('contain all bytes in order and have equal size, except for the last, which is flagged', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.uint8Array({ maxLength: 20 })),
        fc.integer({ min: 1, max: 16 }),
        fc.integer({ min: 1, max: 3 }),
        async (chunks, size, buffers) => {
          const observed: { readonly bytes: Buffer; readonly last: boolean }[] = [];
          for await (const { bytes, last } of rechunk(streamOf(chunks), size, buffers)) {
            observed.push({ bytes: Buffer.from(bytes), last });
          }
          assert.ok(Buffer.concat(chunks).equals(Buffer.concat(observed.map(({ bytes }) => bytes))));
          assert.deepEqual(
            observed.map(({ last }) => last),
            observed.map((_, n) => n === observed.length - 1),
          );
          for (const { bytes, last } of observed) assert.ok(last ? bytes.length <= size : bytes.length === size);
          assert.ok(
            observed.length === 1 || (observed.at(-1)?.bytes.length ?? 0) > 0,
            'a chunk is empty only if the stream is empty',
          );
        },
      ),
    );
  });

  test('remain valid until the consumer has requested as many more as there are buffers', async () => {
    const pieces = rechunk(streamOf([Buffer.from('aabbccdd')]), 2, 3);
    const next = async (): Promise<Uint8Array> => {
      const { value } = await pieces.next();
      assert.ok(value);
      return value.bytes;
    };
    const [a, b, c] = [await next(), await next(), await next()];
    assert.deepEqual([a, b, c].map(String), [Buffer.from('aa'), Buffer.from('bb'), Buffer.from('cc')].map(String));
    const d = await next();
    assert.equal(d.buffer, a.buffer, 'the fourth chunk reuses the buffer of the first');
    assert.equal(Buffer.from(b).toString(), 'bb');
  });

  test('close the source when the consumer stops', async () => {
    let ended = false;
    async function* stream(): AsyncGenerator<Uint8Array> {
      try {
        for (;;) yield Buffer.alloc(10);
      } finally {
        ended = true;
      }
    }
    for await (const { last } of rechunk(stream(), 4, 1)) {
      assert.equal(last, false);
      break;
    }
    assert.ok(ended);
  });
});

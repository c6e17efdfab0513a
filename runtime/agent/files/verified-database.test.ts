import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import { DatabaseDamaged, verifyDatabaseStream } from './verified-database.ts';

const withDigest = (database: Uint8Array): Buffer =>
  Buffer.concat([database, createHash('sha256').update(database).digest()]);

async function* cut(bytes: Uint8Array, lengths: readonly number[]): AsyncGenerator<Uint8Array> {
  let at = 0;
  for (const length of lengths) {
    if (at >= bytes.length) return;
    yield bytes.subarray(at, at + length);
    at += length;
  }
  if (at < bytes.length) yield bytes.subarray(at);
}

const collect = async (bytes: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(bytes));

describe('a database streamed from etcd to a store', () => {
  test('arrives unchanged for all chunk sizes, with the digest of the whole stream', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 6 }),
        fc.array(fc.integer({ min: 0, max: 700 }), { maxLength: 12 }),
        async (pages, lengths) => {
          const sent = withDigest(randomBytes(pages * 512));
          const stream = verifyDatabaseStream(cut(sent, lengths));
          assert.ok(sent.equals(await collect(stream.bytes)));
          assert.deepEqual(stream.summary(), {
            sizeBytes: BigInt(sent.length),
            sha256: createHash('sha256').update(sent).digest('hex'),
          });
        },
      ),
    );
  });

  test('fails before its last chunk is forwarded if any bit was flipped', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 1024 + 31 }), fc.integer({ min: 0, max: 7 }), async (at, bit) => {
        const sent = withDigest(randomBytes(1024));
        sent[at] = (sent[at] ?? 0) ^ (1 << bit);
        const passed: Uint8Array[] = [];
        await assert.rejects(async () => {
          for await (const bytes of verifyDatabaseStream(cut(sent, [400, 400])).bytes) passed.push(bytes);
        }, DatabaseDamaged);
        assert.equal(Buffer.concat(passed).length, 800, 'the last chunk is withheld');
      }),
      { numRuns: 50 },
    );
  });

  test('fails if it is truncated, even at a page boundary', async () => {
    const sent = withDigest(randomBytes(2048));
    for (const length of [0, 20, 32, 512, 1024, 2048, 512 + 32, 2048 + 31]) {
      await assert.rejects(collect(verifyDatabaseStream(cut(sent.subarray(0, length), [])).bytes), DatabaseDamaged);
    }
  });

  test('has no summary until it is fully read, because a partial digest would look valid', async () => {
    const stream = verifyDatabaseStream(cut(withDigest(randomBytes(1024)), [100, 100]));
    for await (const _ of stream.bytes) break;
    assert.throws(() => stream.summary(), /has not been fully read/);
  });
});
